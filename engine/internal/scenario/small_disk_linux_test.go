package scenario

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	. "commitlab/engine"
	"commitlab/engine/enginetest"
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// A plainDisk is a file system that can neither reserve blocks nor punch holes.
type plainDisk struct{ segment.OSDisk }

func (plainDisk) Fallocate(*os.File, int64) error        { return errors.ErrUnsupported }
func (plainDisk) PunchHole(*os.File, int64, int64) error { return errors.ErrUnsupported }

const largeFiles = "its files are too large to be read in full"

func TestSmallStore_TakesLittleDiskWithoutFallocate(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	t.Run("on a disk", func(t *testing.T) { checkSmallWithoutFallocate(t, t.TempDir()) })
	t.Run("in memory", func(t *testing.T) { checkSmallWithoutFallocate(t, scratch(t)) }) // where even reads allocate
}

func checkSmallWithoutFallocate(t *testing.T, dir string) {
	o := withDisk(ignoringDiskUsage(Options{CommitLogFileBytes: 32 << 20, IndexItems: 1000}), plainDisk{})
	for round := range 3 {
		s := openUnaudited(t, dir, o, largeFiles)
		for i := range 3 {
			put(t, s, keyedMessage(fmt.Sprint("t", i), "", "key", body(i)))
		}
		dispatched(t, s)
		if used := usedBytes(t, dir); used > 6<<20 {
			t.Fatalf("round %d: the store takes %d KiB", round, used>>10)
		}
		checkDerived(t, s)
		noErrors(t, s.Close())
		if round == 1 { // a crash with a torn write, which Open must erase
			f, err := os.OpenFile(filepath.Join(dir, "commitlog", segment.FileName(0)), os.O_WRONLY, 0)
			noErrors(t, err)
			_, err = f.WriteAt([]byte("torn"), 100_000)
			noErrors(t, err, f.Close(), os.WriteFile(filepath.Join(dir, "abort"), nil, 0o644))
		}
	}
}

func TestFullDisk_CausesNoFaultWithoutFallocate(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	dir := mountMemory(t, "8m")
	o := withDisk(Options{DiskWarningPercent: 100}, plainDisk{})
	s := openUnaudited(t, filepath.Join(dir, "store"), o, largeFiles)
	m := keyedMessage("t", "", "key", text("body", 100_000))
	put(t, s, m)
	dispatched(t, s)
	fill(t, dir, 0)
	var err error
	for err == nil {
		_, err = s.Put(m)
	}
	if fault := new(*mmap.FaultError); !errors.Is(err, ErrDiskFull) || errors.As(err, fault) {
		t.Errorf("got %v, want ErrDiskFull without a fault", err)
	}
	dispatched(t, s)
	noErrors(t, partsOf(s).Index.Sync(), s.Close())
}

// In etcd-io/etcd#14832, preallocation filled a small volume. Here messages fill 82 % of one, just
// below the level at which files are deleted by force.
func TestReservations_DoNotFillTheDisk(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	for _, c := range everyOther([]struct{ volume, file int64 }{{16, 0}, {48, 0}, {70, 0}, {90, 0}, {48, 16}}) {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			dir := filepath.Join(mountMemory(t, fmt.Sprint(c.volume, "m")), "store")
			m := keyedMessage("t", "", "key", text("body", 100_000))
			for _, percent := range []int64{1, 50, 82} {
				s := openUnaudited(t, dir, Options{CommitLogFileBytes: c.file << 20}, largeFiles)
				for logOf(s).Appended() < c.volume<<20*percent/100 {
					put(t, s, m)
				}
				dispatched(t, s)
				eventually(t, "only the data counts as used", func() bool {
					err := partsOf(s).DiskWatch.Check()
					return err == nil && int64(partsOf(s).DiskWatch.UsedPercent()) <= percent+3
				})
				noErrors(t, partsOf(s).DiskWatch.FullError(), s.Close())
			}
		})
	}
}

// exhaust uses up the blocks and the inodes of the file system at dir.
func exhaust(t *testing.T, dir string) {
	t.Helper()
	filler, err := os.OpenFile(filepath.Join(dir, "filler"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	noErrors(t, err)
	defer filler.Close()
	for err == nil {
		var f *os.File
		f, err = os.CreateTemp(dir, "")
		if err == nil {
			err = f.Close()
		}
	}
	for err = nil; err == nil; {
		_, err = filler.Write(make([]byte, 1024))
	}
	if !fsutil.IsDiskFull(err) {
		t.Fatal(err)
	}
}

func TestDeletion_NeedsNoFreeBlocksOrInodes(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	disk := mountMemory(t, "8m,nr_inodes=200")
	dir := filepath.Join(disk, "store")
	o := small(enginetest.HoldLoops(Options{CommitLogFileBytes: 64 << 10, FileReserved: time.Millisecond}, "clean"))
	s := openStore(t, dir, o)
	for i := range 50 {
		put(t, s, keyedMessage(fmt.Sprint("t", i%5), "", "key", text(body(i), 10_000)))
	}
	dispatched(t, s)
	for _, topic := range []string{"t0", "t1"} {
		exhaust(t, disk)
		noErrors(t, s.DeleteTopic(topic))
	}
	exhaust(t, disk)
	if start, err := s.DeleteOldest(logOf(s).Appended()); start == 0 || err != nil {
		t.Errorf("DeleteOldest: the log starts at %d, error %v", start, err)
	}
	noErrors(t, s.Close())
	exhaust(t, disk)
	s = openStore(t, dir, o)
	noErrors(t, s.DeleteTopic("t2"))
	eventually(t, "expired files are deleted", func() bool {
		exhaust(t, disk)
		d, err := s.DeleteExpired()
		noErrors(t, err)
		return d.Files > 0
	})
	noErrors(t, s.Close())
	exhaust(t, disk)
	if queues := openStore(t, dir, o).Queues(); len(queues) != 2 {
		t.Errorf("queues %v, want those of t3 and t4", queues)
	}
}
