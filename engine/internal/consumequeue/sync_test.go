package consumequeue

import (
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"

	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap/mmaptest"
)

// After a power failure, only the entries that Sync covered are guaranteed to exist.
func TestSync_MakesEntriesDurable(t *testing.T) {
	o, heap := onHeap(4)
	dir := dirtest.Scratch(t)
	q := openQueue(t, dir, o)
	// Sync within a file, at its end, and across several files.
	for _, n := range []int64{3, 4, 9, 16} {
		put(t, q, q.Max(), n)
		if _, err := q.Sync(0); err != nil {
			t.Fatal(err)
		}
		put(t, q, n, n+1)
		after := filepath.Join(dirtest.Scratch(t), "after")
		if err := heap.CrashClone(dir, after, nil); err != nil {
			t.Fatal(err)
		}
		o.CleanShutdown = false
		wantRange(t, openQueue(t, after, o), 0, n)
	}
	if n, err := q.Sync(0); err != nil || n != EntryBytes {
		t.Errorf("sync of one entry: %d bytes, %v", n, err)
	}
	if n, err := q.Sync(0); err != nil || n != 0 {
		t.Errorf("sync of nothing: %d bytes, %v", n, err)
	}
}

func TestSync_WaitsForEnoughDirtyPages(t *testing.T) {
	o, heap := onHeap(1000) // 4.9 pages
	q := openQueue(t, dirtest.Scratch(t), o)
	syncs := func() (n int) {
		for _, e := range heap.Trace() {
			if e.Op == mmaptest.OpSync {
				n++
			}
		}
		return n
	}
	for _, c := range []struct {
		entries int64
		pages   int
		bytes   int64
	}{
		{400, 2, 0}, {410, 2, 8200}, {410, 1, 0}, {600, 2, 0}, {600, 0, 3800},
		{999, 4, 0}, {1000, 4, 8000}, // a full file is always synced
	} {
		put(t, q, q.Max(), c.entries)
		before := syncs()
		n, err := q.Sync(c.pages)
		if err != nil || n != c.bytes || (syncs() > before) != (n > 0) {
			t.Errorf("%d entries, at least %d pages: %d bytes, %v; expected %d", c.entries, c.pages, n, err, c.bytes)
		}
	}
}

// apache/rocketmq#678: RocketMQ's checkpoint treats the newest entry in memory as durable. Here
// only Sync reports entries as durable, and never again after a failure, because the pages may be
// lost even if a later sync succeeds.
func TestSync_FailureIsPermanent(t *testing.T) {
	o, heap := onHeap(4)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 10)
	broken := errors.New("input/output error")
	heap.Fail(broken, 1, mmaptest.OpSync, mmaptest.OpSyncData)
	if _, err := q.Sync(0); !errors.Is(err, broken) || !errors.Is(err, errSyncFailed) {
		t.Errorf("sync: %v", err)
	}
	for range 2 {
		if n, err := q.Sync(0); n != 0 || !errors.Is(err, errSyncFailed) {
			t.Errorf("sync after a failed one: %d bytes, %v", n, err)
		}
	}
	put(t, q, 10, 12) // Put and Read still work
	wantRange(t, q, 0, 12)
}

// The kernel reports a writeback error only once, possibly to the sync that makes a full file's
// name durable. That failure must also count as a failed sync of the queue.
func TestSync_FailsAfterAFailedNameSync(t *testing.T) {
	o, heap := onHeap(4)
	o.Files.DeferMetadataSync = true
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 8)
	broken := errors.New("input/output error")
	heap.Fail(broken, 1, mmaptest.OpSyncFile)
	if err := q.Put(8, entryAt(8)); !errors.Is(err, broken) {
		t.Errorf("put that needs another file: %v", err)
	}
	put(t, q, 8, 12) // Put still works
	if _, err := q.Sync(0); !errors.Is(err, broken) || !errors.Is(err, errSyncFailed) {
		t.Errorf("sync: %v; want the failure", err)
	}
	if _, err := q.Sync(0); !errors.Is(err, errSyncFailed) {
		t.Errorf("another sync: %v", err)
	}
}

// heldDisk, once armed, blocks one file sync and then fails it, or blocks one directory sync.
type heldDisk struct {
	segment.Disk
	armFile, armDir atomic.Pointer[error]
	held, release   chan struct{}
}

func newHeldDisk(d segment.Disk) *heldDisk {
	return &heldDisk{Disk: d, held: make(chan struct{}), release: make(chan struct{})}
}

func (d *heldDisk) hold(armed *atomic.Pointer[error]) error {
	err := armed.Swap(nil)
	if err == nil {
		return nil
	}
	close(d.held)
	<-d.release
	return *err
}

func (d *heldDisk) SyncFile(f *os.File) error {
	if err := d.hold(&d.armFile); err != nil {
		return err
	}
	return d.Disk.SyncFile(f)
}

func (d *heldDisk) SyncDir(dir string) error {
	if err := d.hold(&d.armDir); err != nil {
		return err
	}
	return d.Disk.SyncDir(dir)
}

// A Sync that runs concurrently with a failing sync of a file name must not report the entries as
// durable.
func TestSync_FailsDuringAFailingNameSync(t *testing.T) {
	o, heap := onHeap(4)
	d := newHeldDisk(heap)
	o.Files.DeferMetadataSync, o.Files.Disk = true, d
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 8)
	broken := errors.New("input/output error")
	d.armFile.Store(&broken)
	named, synced := make(chan error, 1), make(chan error, 1)
	go func() { named <- q.Put(8, entryAt(8)) }() // syncs the name of the full file
	<-d.held
	go func() {
		_, err := q.Sync(2)
		synced <- err
	}()
	close(d.release)
	if err := <-named; !errors.Is(err, broken) {
		t.Errorf("the name: %v", err)
	}
	if err := <-synced; !errors.Is(err, errSyncFailed) {
		t.Errorf("the entries: %v, want ErrSyncFailed", err)
	}
}

// A temporarily missing directory loses no data, so Sync may be retried. This also applies to the
// extension's directory, which is synced first.
func TestSync_CanBeRetriedAfterAMissingDirectory(t *testing.T) {
	for _, extended := range []bool{false, true} {
		o, heap := onHeap(4)
		o.Files.DeferMetadataSync = true
		if extended {
			o.ExtRoot, o.ExtFileBytes = dirtest.Scratch(t), 1000
		}
		q := openQueue(t, dirtest.Scratch(t), o)
		if err := q.PutExtended(0, entryAt(0), 1000); err != nil {
			t.Fatal(err)
		}
		for _, moved := range []error{syscall.ENOTDIR, syscall.ENOENT, nil} {
			if moved != nil {
				heap.Fail(moved, 1, mmaptest.OpSyncDir)
			}
			if _, err := q.Sync(0); !errors.Is(err, moved) || errors.Is(err, errSyncFailed) {
				t.Errorf("extended %v: sync: %v, want %v", extended, err, moved)
			}
		}
	}
}

// Running out of file descriptors loses no data, and the next Sync makes the file name durable.
func TestSync_CanBeRetriedAfterRunningOutOfDescriptors(t *testing.T) {
	o, heap := onHeap(4)
	o.Files.DeferMetadataSync = true
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 8)
	heap.Fail(syscall.EMFILE, 1, mmaptest.OpSyncDir)
	if err := q.Put(8, entryAt(8)); !errors.Is(err, syscall.EMFILE) {
		t.Errorf("the name: %v", err)
	}
	put(t, q, 8, 20)
	if _, err := q.Sync(0); err != nil {
		t.Errorf("the entries: %v", err)
	}
}

// Deleting a topic's directories during a sync is no failed sync.
func TestSync_IgnoresConcurrentDeletion(t *testing.T) {
	o := onDisk(4)
	d := newHeldDisk(o.Files.Disk)
	o.Files.DeferMetadataSync, o.Files.Disk = true, d
	q := openQueue(t, filepath.Join(dirtest.Scratch(t), "t", "0"), o)
	put(t, q, 0, 6)
	var none error
	d.armDir.Store(&none)
	synced := make(chan error, 1)
	go func() {
		_, err := q.Sync(0)
		synced <- err
	}()
	<-d.held
	if err := q.Destroy(); err != nil {
		t.Fatal(err)
	}
	close(d.release)
	if err := <-synced; err != nil {
		t.Errorf("sync during the deletion: %v", err)
	}
	if _, err := q.Sync(0); err != nil {
		t.Errorf("sync after it: %v", err)
	}
}
