package scenario

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	. "commitlab/engine"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// limitDescriptors lowers the limit on file descriptors until restore is called or the test ends.
// The test must not be parallel.
func limitDescriptors(t *testing.T, most uint64) (restore func()) {
	t.Helper()
	var before unix.Rlimit
	noErrors(t, unix.Getrlimit(unix.RLIMIT_NOFILE, &before))
	noErrors(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: most, Max: before.Max}))
	restore = sync.OnceFunc(func() { noErrors(t, unix.Setrlimit(unix.RLIMIT_NOFILE, &before)) })
	t.Cleanup(restore)
	return restore
}

// brisk returns options with which the queues are synced, and the log is limited to four files,
// within milliseconds.
func brisk(o Options) Options {
	o = small(o)
	o.MaxLogBytes = 4 * o.CommitLogFileBytes
	o.CleanInterval, o.DeleteFileInterval = 5*time.Millisecond, time.Millisecond
	o.FlushIntervalConsumeQueue, o.FlushConsumeQueueThoroughInterval = 5*time.Millisecond, 5*time.Millisecond
	return o
}

// grow appends the given number of files to the log.
func grow(t *testing.T, s *Store, files int64) {
	t.Helper()
	size := s.Options().CommitLogFileBytes
	for end := s.Snapshot().CommitLog.AppendedOffset + files*size; s.Snapshot().CommitLog.AppendedOffset < end; {
		eventually(t, "a put", func() bool {
			_, err := s.Put(newMessage("busy", 0, text("filler", int(size/8))))
			return err == nil
		})
	}
}

// wantRetention checks that the store deletes everything that it holds now, once the log has grown.
func wantRetention(t *testing.T, s *Store) {
	t.Helper()
	end := s.Snapshot().CommitLog.AppendedOffset
	grow(t, s, 6)
	eventually(t, "retention resumes", func() bool { return s.Snapshot().CommitLog.MinOffset >= end })
}

// onceAt returns a simulated disk that calls do before the first operation op on a path that
// contains part.
func onceAt(op mmaptest.Op, part string, do func()) *mmaptest.Faults {
	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	do = sync.OnceFunc(do)
	disk.SetRule(func(o mmaptest.Op, path string) error {
		if o == op && strings.Contains(path, part) {
			do()
		}
		return nil
	})
	return disk
}

// The process runs out of descriptors just before the store opens a directory to sync it.
func TestDescriptorShortage_EndsWithItsCause(t *testing.T) {
	skipIfShort(t)
	for name, c := range map[string]struct {
		op        mmaptest.Op
		path      string
		extension bool
	}{
		"first sync of a queue":      {mmaptest.OpSyncFile, "consumequeue/new", false},
		"first sync of an extension": {mmaptest.OpSyncFile, "consumequeue_ext/new", true},
		"first sync of the index":    {mmaptest.OpSyncFile, "index", false},
		"deletion of a log file":     {mmaptest.OpRemove, "commitlog", false},
	} {
		t.Run(name, func(t *testing.T) {
			began, log := make(chan func(), 1), &warnings{}
			o := brisk(Options{ConsumeQueueExt: c.extension, IndexSlots: 10, IndexItems: 3, Logger: log.logger()})
			o = withDisk(o, onceAt(c.op, c.path, func() { began <- limitDescriptors(t, 0) }))
			s := openStore(t, scratch(t), o)
			if c.op == mmaptest.OpRemove {
				for len(began) == 0 {
					_, _ = s.Put(newMessage("new", 0, text("filler", 1000))) // fails once the shortage begins
				}
			} else {
				put(t, s, keyedMessage("new", "", "a b", body(0))) // fills the index file
			}
			end := <-began
			eventually(t, "the failure", func() bool {
				return log.count("background service", syscall.EMFILE.Error()) > 0
			})
			end()
			wantRetention(t, s)
			noErrors(t, s.Close())
			if !openStore(t, dirOf(s), o).Snapshot().Recovery.Clean {
				t.Errorf("the shutdown was not clean:\n%s", log)
			}
		})
	}
}

func TestDescriptorShortage_DoesNotDisableAnExtension(t *testing.T) {
	o := small(Options{ConsumeQueueExt: true, DisableIndex: true})
	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	dir, _ := written(t, o, false, newMessage("t", 0, body(0)))
	o = withMapper(o, disk)
	s := openStore(t, dir, o)
	disk.SetRule(func(op mmaptest.Op, path string) error {
		if op == mmaptest.OpMap && strings.Contains(path, "consumequeue_ext") {
			return syscall.ENOMEM
		}
		return nil
	})
	put(t, s, newMessage("t", 0, body(1)))
	dispatched(t, s)
	disk.SetRule(nil)
	put(t, s, newMessage("t", 0, body(2)))
	dispatched(t, s)
	q := partsOf(s).Queues.Get("t", 0)
	e, _ := q.Read(2)
	if _, ok := q.ReadExt(e.TagsCode); !ok {
		t.Error("a message that was put after the shortage has no extension entry")
	}
}

// syncfs reports the write errors of all files on the file system.
func TestWriteErrorOfAnotherProgram_DoesNotAffectTheStore(t *testing.T) {
	for _, foreign := range []error{syscall.EIO, syscall.ENOSPC} {
		disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
		log := &warnings{}
		o := brisk(withDisk(Options{MaxMappedQueues: 2, Logger: log.logger()}, disk))
		o.FlushIntervalConsumeQueue = never // retention syncs all queues at once
		disk.Fail(foreign, 1, mmaptest.OpSyncFS)
		s := openStore(t, scratch(t), o)
		for id := range int32(50) {
			put(t, s, newMessage("t", id, body(0)))
		}
		wantRetention(t, s)
		noErrors(t, s.Close())
		if log.count(foreign.Error()) == 0 || log.count("disk is full") > 0 {
			t.Errorf("want a warning about %q and none about a full disk, got:\n%s", foreign, log)
		}
	}
}

// The kernel forgets a write error when it evicts a file that is not open. Only syncfs reports it,
// and not on every file system.
func TestWriteErrorOfAClosedQueueFile_IsRepairedByTheNextOpen(t *testing.T) {
	skipIfShort(t)
	t.Run("unexpired", func(t *testing.T) { loseClosedQueueFile(t, syscall.EIO, func(*Store) {}) })
	t.Run("no syncfs", func(t *testing.T) { loseClosedQueueFile(t, errors.ErrUnsupported, func(*Store) {}) })
	t.Run("during retention", func(t *testing.T) {
		loseClosedQueueFile(t, syscall.EIO, func(s *Store) { wantRetention(t, s) })
	})
	t.Run("expired", func(t *testing.T) {
		loseClosedQueueFile(t, syscall.EIO, func(s *Store) {
			wantRetention(t, s)
			eventually(t, "the entry expires", func() bool { return partsOf(s).Queues.Get("t", 7).Min() == 1 })
		})
	})
}

// On overlayfs, syncfs succeeds after a write error, so each queue needs a sync of its own.
func TestClose_DoesNotRelyOnSyncfsOnOverlayfs(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	o := small(withSystem(Options{MaxMappedQueues: 1}, disk))
	o.FlushIntervalConsumeQueue = never
	s := openUnaudited(t, mountOverlay(t), o, "its Close fails")
	for id := range int32(10) {
		put(t, s, newMessage("t", id, body(0)))
	}
	dispatched(t, s)
	disk.SetRule(func(op mmaptest.Op, path string) error {
		if (op == mmaptest.OpSync || op == mmaptest.OpSyncFile) && strings.Contains(path, "/t/7/") {
			return syscall.EIO
		}
		return nil
	})
	if err := s.Close(); !errors.Is(err, syscall.EIO) {
		t.Errorf("Close: got %v, want the write error", err)
	}
}

// loseClosedQueueFile lets the first sync lose the only entry of a queue, and checks that the store
// reports the loss and keeps its offsets.
func loseClosedQueueFile(t *testing.T, syncfsErr error, beforeClose func(*Store)) {
	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	dir := scratch(t)
	lose := sync.OnceValue(func() error {
		o := small(Options{})
		path := filepath.Join(dir, "consumequeue", "t", "7", segment.FileName(0))
		noErrors(t, os.WriteFile(path, make([]byte, o.ConsumeQueueFileBytes), 0o644))
		return syncfsErr
	})
	disk.SetRule(func(op mmaptest.Op, _ string) error {
		if op == mmaptest.OpSyncFS {
			return lose()
		}
		return nil
	})
	o := brisk(withDisk(Options{MaxMappedQueues: 2}, disk))
	o.FlushIntervalConsumeQueue = never
	s := openStore(t, dir, o)
	for id := range int32(10) {
		put(t, s, newMessage("t", id, body(0)))
	}
	beforeClose(s)
	if err := s.Close(); !errors.Is(err, segment.ErrTruncated) {
		t.Errorf("Close: got %v, want a report of the lost entry", err)
	}
	wantNextOffsets(t, openStore(t, dir, o), "t", 10, 1)
}

func TestDescriptorLimit_IsNotUsedUpByTheQueues(t *testing.T) {
	if !inNamespace(t) { // a new process, because the simulated disks of other tests keep files open
		return
	}
	for name, c := range map[string]struct{ queues, each int }{"many queues": {600, 5}, "many files": {10, 400}} {
		t.Run(name, func(t *testing.T) {
			limitDescriptors(t, 256)
			log := &warnings{}
			o := small(Options{
				CommitLogFileBytes:    64 << 10,
				ConsumeQueueFileBytes: 10 * consumequeue.EntryBytes,
				Logger:                log.logger(),
			})
			dir := scratch(t)
			s := openStore(t, dir, o)
			for i := range c.queues * c.each {
				put(t, s, newMessage("t", int32(i%c.queues), body(i/c.queues)))
			}
			dispatched(t, s)
			noErrors(t, s.Close())
			s = openStore(t, dir, o)
			for id := range int32(c.queues) {
				wantBodies(t, s, "t", id, c.each)
			}
			if log.String() != "" {
				t.Errorf("warnings:\n%s", log)
			}
		})
	}
}

// Compare cockroachdb/pebble#1178.
func TestDescriptorLimit_IsSharedByAllStores(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	const limit, stores, queues = 512, 5, 150
	limitDescriptors(t, limit)
	for range stores {
		s := openStore(t, scratch(t), small(Options{}))
		for id := range int32(queues) {
			put(t, s, newMessage("t", id, body(0)))
		}
		dispatched(t, s)
		if open := len(names(t, "/proc/self/fd")); open > limit/2 {
			t.Fatalf("the stores hold %d of %d descriptors", open, limit)
		}
		for id := range int32(queues) {
			wantBodies(t, s, "t", id, 1)
		}
	}
}

func TestFailedSync_IsReported(t *testing.T) {
	for _, part := range []string{"commitlog", "consumequeue", "index"} {
		disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
		log := &warnings{}
		o := brisk(withMapper(Options{IndexSlots: 10, IndexItems: 3, Logger: log.logger()}, disk))
		s := openUnaudited(t, scratch(t), o, "a sync fails")
		disk.SetRule(func(op mmaptest.Op, path string) error {
			if isSync(op) && strings.Contains(path, part) {
				return syscall.EIO
			}
			return nil
		})
		put(t, s, keyedMessage("t", "", "a b", body(0)))
		_ = s.Flush() // fails only for the commit log
		eventually(t, "the failure of "+part+" in the snapshot and the log", func() bool {
			reported := strings.Contains(s.Snapshot().Failures[part], syscall.EIO.Error())
			return reported && log.count("level=ERROR", part) == 1
		})
	}
}

// wantNextOffsets checks the offset that Put assigns in each of the first queues of a topic.
func wantNextOffsets(t *testing.T, s *Store, topic string, queues int32, want int64) {
	t.Helper()
	wrong := 0
	for id := range queues {
		if put(t, s, unwaited(topic, id, "next")).QueueOffset != want {
			wrong++
		}
	}
	if wrong > 0 {
		t.Errorf("%d of %d queues do not continue at offset %d", wrong, queues, want)
	}
}

// Another program fills the disk while the entries of new queues are only in memory.
func TestFullDisk_KeepsTheOffsetsOfNewQueues(t *testing.T) {
	if !inNamespace(t) {
		return
	}
	const queues, each = 1000, 3
	disk, log := mountMemory(t, "32m"), &warnings{}
	dir := filepath.Join(disk, "store")
	o := small(Options{
		Flush: FlushSync, CommitLogFileBytes: 64 << 10, FlushIntervalConsumeQueue: never, Logger: log.logger(),
		CleanInterval: 5 * time.Millisecond, DeleteFileInterval: time.Millisecond,
		FileReserved:       time.Millisecond,
		DiskMaxUsedPercent: 75, DiskCleanForciblyPercent: 85, DiskWarningPercent: 90,
	})
	s := openUnaudited(t, dir, o, "it is closed on a full disk")
	for i := range queues * each {
		put(t, s, newMessage("t", int32(i/each), body(i)))
	}
	dispatched(t, s)
	filler := fillAtOnce(t, disk)
	eventually(t, "retention deletes a file", func() bool { return logOf(s).MinOffset() > 0 })
	stopService(s, "clean")
	// Let retention delete all that it will. A pass may fail for lack of space.
	for logStart := int64(0); logOf(s).MinOffset() > logStart; {
		logStart = logOf(s).MinOffset()
		_ = partsOf(s).Cleaner.RunPass(time.Now())
	}
	_ = s.Close() // fails unless retention has freed enough space
	remove(t, filler)
	wantNextOffsets(t, openStore(t, dir, small(Options{CommitLogFileBytes: o.CommitLogFileBytes})), "t", queues, each)
}

// fillAtOnce creates a file that takes nearly all free space in one step, and returns its path.
func fillAtOnce(t *testing.T, dir string) string {
	t.Helper()
	var fs unix.Statfs_t
	f, err := os.Create(filepath.Join(dir, "filler"))
	noErrors(t, err, unix.Statfs(dir, &fs))
	noErrors(t, unix.Fallocate(int(f.Fd()), 0, 0, int64(fs.Bavail)*fs.Bsize-256<<10), f.Close())
	return f.Name()
}

// The test takes away the entries that were never synced, as a power failure would.
func TestRetention_KeepsOffsetsWithAllQueuesMapped(t *testing.T) {
	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	o := small(withMapper(Options{MaxMappedQueues: AllQueues, FileReserved: time.Millisecond}, disk))
	s := withUnsyncedQueues(t, o, 0)
	if d, err := s.DeleteExpired(); err != nil || d.Files == 0 {
		t.Fatalf("deleted %d files, error %v", d.Files, err)
	}
	dir := kill(t, s)
	synced := false
	for _, e := range disk.Trace() {
		synced = synced || isSync(e.Op) && strings.Contains(e.Path, "quiet")
	}
	if !synced {
		remove(t, filepath.Join(dir, "consumequeue", "quiet"))
	}
	wantNextOffsets(t, openStore(t, dir, small(Options{})), "quiet", 1, 2)
}

// Open finds a full disk and cannot write the queues that a kill has lost. It deletes the files
// before the last record of the quiet queue, and no more.
func TestOpen_KeepsOffsetsThatItCannotSave(t *testing.T) {
	s := withUnsyncedQueues(t, oneMapped(Options{}), 0)
	put(t, s, newMessage("quiet", 0, body(0)))
	dispatched(t, s)
	noErrors(t, partsOf(s).QueueFlusher.SyncAll())
	var last PutResult
	for i := range 2 {
		last = put(t, s, newMessage("quiet", 0, body(i+1)))
		grow(t, s, 2)
	}
	dispatched(t, s)
	expire(t)
	const topic = "quiet"
	_, want := s.QueueBounds(topic, 0)

	disk := mmaptest.NewFaults(segment.OSDisk{}, mmap.OS)
	disk.Fail(syscall.ENOSPC, 1<<62, mmaptest.OpAllocate, mmaptest.OpWrite)
	o := thresholds(s.Options(), &fakeDisk{percent: 100})
	o.FileReserved = time.Millisecond
	o.DeleteFileInterval = never
	o = withDisk(o, disk)
	full := openUnaudited(t, kill(t, s), o, "its disk stays full")
	got, file := full.Snapshot().CommitLog.MinOffset, last.PhysicalOffset-last.PhysicalOffset%o.CommitLogFileBytes
	if got != file {
		t.Errorf("the log starts at %d, want %d", got, file)
	}
	if _, got := openStore(t, kill(t, full), s.Options()).QueueBounds(topic, 0); got != want {
		t.Errorf("the queue continues at offset %d, want %d", got, want)
	}
}
