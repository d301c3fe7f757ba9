package consumequeue

import (
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap/mmaptest"
)

// Put, then power cut: only what Sync covered is sure to be there.
func TestSyncMakesEntriesDurable(t *testing.T) {
	for _, path := range []segment.SyncPath{segment.SyncMsync, segment.SyncFdatasync} {
		o, heap := onHeap(4)
		o.SyncPath = path
		dir := t.TempDir()
		q := openQueue(t, dir, o)
		for _, n := range []int64{3, 4, 9, 16} { // within a file, at its end, over several
			put(t, q, q.Max(), n)
			if _, err := q.Sync(0); err != nil {
				t.Fatal(err)
			}
			put(t, q, n, n+1)
			after := filepath.Join(t.TempDir(), "after")
			if err := heap.CrashClone(dir, after, nil); err != nil {
				t.Fatal(err)
			}
			o.Clean = false
			wantRange(t, openQueue(t, after, o), 0, n)
		}
		if n, err := q.Sync(0); err != nil || n != EntryBytes {
			t.Errorf("sync of one unit: %d bytes, %v", n, err)
		}
		if n, err := q.Sync(0); err != nil || n != 0 {
			t.Errorf("sync of nothing: %d bytes, %v", n, err)
		}
	}
}

func TestSyncWaitsForPages(t *testing.T) {
	o, heap := onHeap(1000) // 4.9 pages
	q := openQueue(t, t.TempDir(), o)
	syncs := func() (n int) {
		for _, e := range heap.Trace() {
			if e.Op == mmaptest.OpSync {
				n++
			}
		}
		return n
	}
	for _, c := range []struct {
		units int64
		pages int
		bytes int64
	}{
		{400, 2, 0}, {410, 2, 8200}, {410, 1, 0}, {600, 2, 0}, {600, 0, 3800},
		{999, 4, 0}, {1000, 4, 8000}, // a full file goes at once
	} {
		put(t, q, q.Max(), c.units)
		before := syncs()
		n, err := q.Sync(c.pages)
		if err != nil || n != c.bytes || (syncs() > before) != (n > 0) {
			t.Errorf("%d units, at least %d pages: %d bytes, %v; expected %d", c.units, c.pages, n, err, c.bytes)
		}
	}
}

// B-40 (apache/rocketmq#678): in the Java store the checkpoint takes the newest unit in
// memory for the newest on disk. Here the word that the queue is durable is Sync's, and
// after a failure it is never given again: the pages may be lost though a later call
// succeeds.
func TestB40_AfterAFailedSyncNothingCountsAsDurable(t *testing.T) {
	o, heap := onHeap(4)
	q := openQueue(t, t.TempDir(), o)
	put(t, q, 0, 10)
	broken := errors.New("input/output error")
	heap.Fail(broken, 1, mmaptest.OpSync, mmaptest.OpSyncData)
	if _, err := q.Sync(0); !errors.Is(err, broken) || !errors.Is(err, ErrSyncFailed) {
		t.Errorf("sync: %v", err)
	}
	for range 2 {
		if n, err := q.Sync(0); n != 0 || !errors.Is(err, ErrSyncFailed) {
			t.Errorf("sync after a failed one: %d bytes, %v", n, err)
		}
	}
	put(t, q, 10, 12) // dispatch goes on, reads too
	wantRange(t, q, 0, 12)
}

// The kernel reports once that it lost what was written to a file, and the sync that the
// name of a full file needs may be the one that gets the report. Then nothing of the
// queue counts as durable any more.
func TestAFailedSyncOfANameIsAFailedSync(t *testing.T) {
	o, heap := onHeap(4)
	o.Files.SyncLater = true
	q := openQueue(t, t.TempDir(), o)
	put(t, q, 0, 8)
	broken := errors.New("input/output error")
	heap.Fail(broken, 1, mmaptest.OpSyncFile)
	if err := q.Put(8, unit(8)); !errors.Is(err, broken) {
		t.Errorf("put that needs another file: %v", err)
	}
	put(t, q, 8, 12) // dispatch goes on
	if _, err := q.Sync(0); !errors.Is(err, broken) || !errors.Is(err, ErrSyncFailed) {
		t.Errorf("sync: %v; want the failure", err)
	}
	if _, err := q.Sync(0); !errors.Is(err, ErrSyncFailed) {
		t.Errorf("another sync: %v", err)
	}
}

// heldDisk holds one sync of a file, which then fails, or of a directory, once armed.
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

// A sync of the units beside a failing sync of the name must not report them as durable.
func TestSyncBesideAFailingSyncOfTheName(t *testing.T) {
	o, heap := onHeap(4)
	d := newHeldDisk(heap)
	o.Files.SyncLater, o.Files.Disk = true, d
	q := openQueue(t, t.TempDir(), o)
	put(t, q, 0, 8)
	broken := errors.New("input/output error")
	d.armFile.Store(&broken)
	named, synced := make(chan error, 1), make(chan error, 1)
	go func() { named <- q.Put(8, unit(8)) }() // needs the name of the full file
	<-d.held
	go func() {
		_, err := q.Sync(2)
		synced <- err
	}()
	close(d.release)
	if err := <-named; !errors.Is(err, broken) {
		t.Errorf("the name: %v", err)
	}
	if err := <-synced; !errors.Is(err, ErrSyncFailed) {
		t.Errorf("the units: %v, want ErrSyncFailed", err)
	}
}

// A directory that is away for a while loses nothing, either; that of the extension is synced
// first.
func TestASyncWithoutADirectoryIsTriedAgain(t *testing.T) {
	for _, extended := range []bool{false, true} {
		o, heap := onHeap(4)
		o.Files.SyncLater = true
		if extended {
			o.ExtRoot, o.ExtFileBytes = t.TempDir(), 1000
		}
		q := openQueue(t, t.TempDir(), o)
		if err := q.PutExtended(0, unit(0), 1000); err != nil {
			t.Fatal(err)
		}
		for _, away := range []error{syscall.ENOTDIR, syscall.ENOENT, nil} {
			if away != nil {
				heap.Fail(away, 1, mmaptest.OpSyncDir)
			}
			if _, err := q.Sync(0); !errors.Is(err, away) || errors.Is(err, ErrSyncFailed) {
				t.Errorf("extended %v: sync: %v, want %v", extended, err, away)
			}
		}
	}
}

// Want of descriptors loses nothing: the next sync makes the name durable.
func TestANameWithoutADescriptorIsTriedAgain(t *testing.T) {
	o, heap := onHeap(4)
	o.Files.SyncLater = true
	q := openQueue(t, t.TempDir(), o)
	put(t, q, 0, 8)
	heap.Fail(syscall.EMFILE, 1, mmaptest.OpSyncDir)
	if err := q.Put(8, unit(8)); !errors.Is(err, syscall.EMFILE) {
		t.Errorf("the name: %v", err)
	}
	put(t, q, 8, 20)
	if _, err := q.Sync(0); err != nil {
		t.Errorf("the units: %v", err)
	}
}

// Seen: the deletion of a topic, with its directories, was taken for a failed sync.
func TestANameThatIsDeletedMeanwhileIsNoFailure(t *testing.T) {
	o := onDisk(4)
	d := newHeldDisk(o.Files.Disk)
	o.Files.SyncLater, o.Files.Disk = true, d
	q := openQueue(t, filepath.Join(t.TempDir(), "t", "0"), o)
	put(t, q, 0, 6)
	var none error
	d.armDir.Store(&none)
	synced := make(chan error, 1)
	go func() {
		_, err := q.Sync(0)
		synced <- err
	}()
	<-d.held
	if err := q.Destroy(time.Now()); err != nil {
		t.Fatal(err)
	}
	close(d.release)
	if err := <-synced; err != nil {
		t.Errorf("sync beside the deletion: %v", err)
	}
	if _, err := q.Sync(0); err != nil {
		t.Errorf("sync after it: %v", err)
	}
}
