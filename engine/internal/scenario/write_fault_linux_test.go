package scenario

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	. "commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// A faultingSystem can make writes to the mappings in one directory fault, while system calls still
// succeed. A full disk does that to a file that has blocks for a page, but not for its whole folio.
type faultingSystem struct {
	*mmaptest.Faults
	dir string

	mu      sync.Mutex
	regions []mmap.Region
}

func newFaultingSystem(dir string) *faultingSystem {
	return &faultingSystem{Faults: mmaptest.NewFaults(segment.OSDisk{}, mmap.OS), dir: "/" + dir + "/"}
}

func (s *faultingSystem) Map(f *os.File, length int64, p mmap.Prot) (mmap.Region, error) {
	region, err := s.Faults.Map(f, length, p)
	if err == nil && strings.Contains(f.Name(), s.dir) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.regions = append(s.regions, region)
	}
	return region, err
}

// protect sets the protection of the mappings from the given byte on.
func (s *faultingSystem) protect(t *testing.T, from, protection int) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, region := range s.regions {
		if mapped := region.Bytes(); mapped != nil {
			noErrors(t, unix.Mprotect(mapped[from:], protection))
		}
	}
}

// failWrites makes the system calls that write to the directory fail.
func (s *faultingSystem) failWrites(err error) {
	s.SetRule(func(op mmaptest.Op, path string) error {
		if op == mmaptest.OpWrite && strings.Contains(path, s.dir) {
			return err
		}
		return nil
	})
}

// consumeInOrder follows n messages of queue 0 of the topic "t" in the background. It reports nil if
// they have all arrived in order.
func consumeInOrder(t *testing.T, s *Store, from, n int64) <-chan error {
	done := make(chan error, 1)
	go func() {
		next := from
		for m, err := range s.Follow(t.Context(), "t", 0, from) {
			if err == nil && m.QueueOffset != next {
				err = fmt.Errorf("got offset %d, want %d", m.QueueOffset, next)
			}
			if next++; err != nil || next == from+n {
				done <- err
				return
			}
		}
		done <- context.Canceled
	}()
	return done
}

func TestWriteFault_MakesConsumersWaitForSpace(t *testing.T) {
	for _, dir := range []string{"index", "consumequeue"} {
		t.Run(dir, func(t *testing.T) {
			sys := newFaultingSystem(dir)
			s := openStore(t, t.TempDir(), small(withSystem(Options{}, sys)))
			put(t, s, keyedMessage("t", "", "a b", body(0)))
			dispatched(t, s)
			done := consumeInOrder(t, s, 0, 3)
			sys.protect(t, 0, unix.PROT_READ)
			put(t, s, keyedMessage("t", "", "a c", body(1)))
			awaitShortage(t, s)
			put(t, s, keyedMessage("t", "", "a d", body(2)))
			sys.protect(t, 0, unix.PROT_READ|unix.PROT_WRITE)
			noErrors(t, <-done)
			dispatched(t, s)
			checkDerived(t, s)
		})
	}
}

func TestWriteFault_StopsDispatchIfTheDiskFails(t *testing.T) {
	for _, dir := range []string{"index", "consumequeue"} {
		t.Run(dir, func(t *testing.T) {
			sys := newFaultingSystem(dir)
			s := openStore(t, t.TempDir(), small(withSystem(Options{}, sys)))
			put(t, s, keyedMessage("t", "", "a", body(0)))
			dispatched(t, s)
			sys.failWrites(syscall.EIO)
			sys.protect(t, 0, unix.PROT_READ)
			put(t, s, keyedMessage("t", "", "b", body(1)))
			err := <-consumeInOrder(t, s, 0, 2)
			if !errors.Is(err, ErrDispatchStopped) || !strings.Contains(err.Error(), syscall.EIO.Error()) {
				t.Errorf("got %v, want ErrDispatchStopped with the I/O error", err)
			}
			sys.SetRule(nil)
			sys.protect(t, 0, unix.PROT_READ|unix.PROT_WRITE)
			awaitQueueEnd(t, s, "t", 2)
		})
	}
}

// The body of the record is written, and its properties fault.
func TestWriteFault_FailsAPutAndLeavesNothingOfIt(t *testing.T) {
	page := os.Getpagesize()
	for _, writeErr := range []error{nil, syscall.EDQUOT, syscall.EIO} {
		t.Run(fmt.Sprint(writeErr), func(t *testing.T) {
			sys := newFaultingSystem("commitlog")
			o := Options{CommitLogFileBytes: 8 * int64(page), Populate: PopulateNone}
			s := openStore(t, t.TempDir(), small(withSystem(o, sys)))
			put(t, s, newMessage("t", 0, body(0)))
			sys.failWrites(writeErr)
			sys.protect(t, 2*page, unix.PROT_READ)
			_, err := s.Put(keyedMessage("t", "", text("key", 1000), strings.Repeat("refused ", 2*page/8-50)))
			if err == nil || errors.Is(err, ErrDiskFull) == (writeErr == syscall.EIO) ||
				writeErr != nil && !errors.Is(err, writeErr) {
				t.Errorf("got %v", err)
			}
			sys.SetRule(nil)
			sys.protect(t, 0, unix.PROT_READ|unix.PROT_WRITE)
			put(t, s, newMessage("t", 0, body(1)))
			noErrors(t, <-consumeInOrder(t, s, 0, 2), s.Close())
			log, err := os.ReadFile(filepath.Join(dirOf(s), "commitlog", segment.FileName(0)))
			if err != nil || strings.Contains(string(log), "refused") {
				t.Errorf("the log has a part of the refused message, or cannot be read: %v", err)
			}
		})
	}
}

// fillVolume uses up the free space of a real file system, and returns a function that frees it.
func fillVolume(t *testing.T, dir string) (free func()) {
	t.Helper()
	filler, err := os.Create(filepath.Join(dir, "filler"))
	noErrors(t, err)
	usage, err := fsutil.Usage(dir)
	noErrors(t, err)
	_ = fsutil.Fallocate(filler, int64(usage.Available)-8<<20) // only faster than writing
	_, err = filler.Seek(0, io.SeekEnd)
	noErrors(t, err)
	for _, size := range []int{64 << 10, 4 << 10, 4 << 10} {
		for err = nil; err == nil; {
			_, err = filler.Write(make([]byte, size))
		}
		if !fsutil.IsDiskFull(err) {
			t.Fatal(err)
		}
		// This returns what the file system had set aside, and makes the store's next writes fault.
		noErrors(t, unix.Syncfs(int(filler.Fd())))
	}
	free = sync.OnceFunc(func() { noErrors(t, filler.Close(), os.Remove(filler.Name())) })
	t.Cleanup(free)
	return free
}

// Read-ahead gives the index large folios on ext4 and XFS, so it faults at certain sizes although
// it has blocks for the next item. On Btrfs, any file can fault.
func TestFullDisk_OnlyDelaysConsumersOnTheGivenVolume(t *testing.T) {
	if *givenVolume == "" {
		t.Skip("needs -volume")
	}
	for _, before := range []int64{100, 500, 2000, 5000, 12_000, 14_100, 16_200, 18_300} {
		t.Run(fmt.Sprint(before), func(t *testing.T) {
			dir := filepath.Join(*givenVolume, "store")
			t.Cleanup(func() { noErrors(t, os.RemoveAll(dir)) })
			o := Options{
				CommitLogFileBytes: 32 << 20, IndexSlots: 1 << 16, IndexItems: 1_000_000,
				DiskWarningPercent: 100, Logger: slog.New(slog.DiscardHandler),
			}
			s := openUnaudited(t, dir, o, largeFiles)
			var stored int64
			tryPut := func() error {
				keys := make([]string, 40)
				for i := range keys {
					keys[i] = strconv.FormatInt(stored*40+int64(i), 10)
				}
				_, err := s.Put(keyedMessage("t", "", strings.Join(keys, " "), "body"))
				if err == nil {
					stored++
				}
				return err
			}
			for range before {
				noErrors(t, tryPut())
			}
			dispatched(t, s)
			const during = 3000
			done := consumeInOrder(t, s, before, during)
			free := fillVolume(t, *givenVolume)
			var err error
			for err == nil && stored < before+during {
				err = tryPut()
			}
			if err != nil && !errors.Is(err, ErrDiskFull) {
				t.Errorf("put on a full disk: %v", err)
			}
			eventually(t, "dispatch fails or ends", func() bool {
				_, end := s.QueueBounds("t", 0)
				return end == stored || s.Snapshot().Failures["dispatch"] != ""
			})
			t.Logf("put: %v; dispatch: %s", err, s.Snapshot().Failures["dispatch"])
			free()
			for stored < before+during {
				eventually(t, "puts are accepted", func() bool {
					err = tryPut()
					return !errors.Is(err, ErrDiskFull)
				})
				noErrors(t, err)
			}
			noErrors(t, <-done, s.Close())
			if report, err := audit.Verify(t.Context(), dir, audit.Options{}); err != nil || !report.Clean() {
				t.Errorf("verify: %v, %+v", err, report)
			}
		})
	}
}

func TestFullDisk_ReservedBlocksCountOnlyIfTheyHelpOnTheGivenVolume(t *testing.T) {
	if *givenVolume == "" {
		t.Skip("needs -volume")
	}
	var volume unix.Statfs_t
	noErrors(t, unix.Statfs(*givenVolume, &volume))
	dir := filepath.Join(*givenVolume, "store")
	t.Cleanup(func() { noErrors(t, os.RemoveAll(dir)) })
	s := openStore(t, dir, small(Options{CommitLogFileBytes: 1 << 20}))
	put(t, s, newMessage("t", 0, "body"))
	onBtrfs := uint32(volume.Type) == unix.BTRFS_SUPER_MAGIC
	got := techniquesOf(s)[TechniqueReservedBlocks]
	if got.InEffect == onBtrfs || strings.Contains(got.Reason, "new space") != onBtrfs {
		t.Errorf("got %+v", got)
	}
}
