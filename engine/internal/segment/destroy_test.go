package segment

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"commitlab/engine/mmap/mmaptest"
)

// destroying is a test fixture with file options that use a reaper. It records the reaper's steps.
type destroying struct {
	*Options
	heap  *mmaptest.Heap
	woken atomic.Int32

	mu    sync.Mutex
	steps []DestroyPhase
}

func newDestroying(t *testing.T, way Destruction) *destroying {
	t.Helper()
	o, heap := newOptions()
	d := &destroying{Options: o, heap: heap}
	d.FileBytes = 1 << 20
	ro := ReaperOptions{
		Destroy: way, Wake: func() { d.woken.Add(1) },
		Observe: func(s DestroyPhase) {
			d.mu.Lock()
			defer d.mu.Unlock()
			d.steps = append(d.steps, s)
		},
	}
	d.Reaper = NewReaper(ro)
	return d
}

// names returns the names of the recorded steps.
func (d *destroying) names() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	var names []string
	for _, s := range d.steps {
		names = append(names, s.Name)
	}
	return strings.Join(names, " ")
}

// run calls the reaper's Step until it has no work.
func (d *destroying) run(t *testing.T) (calls int) {
	t.Helper()
	for {
		n, err := d.Reaper.Step(start)
		if err != nil {
			t.Fatal(err)
		}
		if n == 0 {
			return calls
		}
		calls++
	}
}

// Each destroy mode performs its documented steps in order, and in the background mode only the
// reaper performs the slow ones.
func TestDestroy_PerformsTheStepsOfEachMode(t *testing.T) {
	for way, want := range map[Destruction]struct{ caller, reaper string }{
		DestroyBlocking:   {"unlink wait munmap close total", ""},
		DestroyBackground: {"unlink wait", " munmap close total"},
	} {
		t.Run(string(way), func(t *testing.T) {
			d := newDestroying(t, way)
			f := newFileAt(t, d.Options, 0)
			if _, err := f.Destroy(); err != nil {
				t.Fatal(err)
			}
			if got := d.names(); got != want.caller {
				t.Errorf("the caller took %q, want %q", got, want.caller)
			}
			d.run(t)
			if got := d.names(); got != want.caller+want.reaper {
				t.Errorf("in all %q, want %q", got, want.caller+want.reaper)
			}
			if gone, err := f.Destroy(); !gone || err != nil {
				t.Errorf("gone %v, %v", gone, err)
			}
			if freed := d.Reaper.FreedBytes(); freed != f.Size() {
				t.Errorf("%d bytes freed of %d", freed, f.Size())
			}
			if exists(f.Path()) {
				t.Error("the name is still there")
			}
			for _, s := range d.steps {
				if s.Path != f.Path() || s.Start.IsZero() || s.Duration < 0 || s.Bytes > f.Size() {
					t.Errorf("step %+v", s)
				}
			}
		})
	}
}

// In OpenHFT/Chronicle-Queue#457, unmapping caused latency spikes in the thread that did it.
// The last reader of a deleted file passes it to the reaper, even if Destroy would have freed it.
func TestRelease_LeavesUnmappingToTheReaper(t *testing.T) {
	d := newDestroying(t, DestroyBackground)
	d.FreeInDestroy = true
	f := newFileAt(t, d.Options, 0)
	appendBytes(t, f, 100, 1)
	v, err := f.View(0, 100)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Destroy(); err != nil {
		t.Fatal(err)
	}
	if d.Reaper.Backlog() != 0 || !f.Held() {
		t.Errorf("held %v, backlog %d: a reader has it", f.Held(), d.Reaper.Backlog())
	}
	v.Release()
	if n := count(d.heap, mmaptest.OpUnmap); n != 0 {
		t.Error("the reader unmapped the file")
	}
	if d.Reaper.Backlog() != 1 || d.woken.Load() != 1 {
		t.Errorf("backlog %d, woken %d times, want 1 and 1", d.Reaper.Backlog(), d.woken.Load())
	}
	d.run(t)
	if n := count(d.heap, mmaptest.OpUnmap); n != 1 || d.Reaper.Backlog() != 0 {
		t.Errorf("unmapped %d times, backlog %d", n, d.Reaper.Backlog())
	}
}

// Stop drains the reaper's backlog, and a reader that releases a file later tears it down itself.
func TestReaper_LeavesWorkToTheLastReaderAfterStop(t *testing.T) {
	d := newDestroying(t, DestroyBackground)
	var views []View
	for range 2 {
		f := newFileAt(t, d.Options, 0)
		appendBytes(t, f, 10, 1)
		v, err := f.View(0, 10)
		if err != nil {
			t.Fatal(err)
		}
		views = append(views, v)
		if _, err := f.Destroy(); err != nil {
			t.Fatal(err)
		}
	}
	views[0].Release()
	d.Reaper.Stop()
	if n := count(d.heap, mmaptest.OpUnmap); n != 1 {
		t.Errorf("after Stop: unmapped %d times, want 1", n)
	}
	views[1].Release()
	if n := count(d.heap, mmaptest.OpUnmap); n != 2 || d.Reaper.Backlog() != 0 {
		t.Errorf("after the late release: unmapped %d times, backlog %d", n, d.Reaper.Backlog())
	}
}

// dirSyncHook is a Disk that calls a function instead of syncing a directory.
type dirSyncHook struct {
	Disk
	sync func() error
}

func (d dirSyncHook) SyncDir(string) error { return d.sync() }

// The space is free before the directory is synced, but the deletion is not done until that
// succeeds.
func TestDestroy_FreesFirstAndRetriesTheSyncOfTheDirectory(t *testing.T) {
	d := newDestroying(t, DestroyBackground)
	d.FreeInDestroy = true
	f := newFileAt(t, d.Options, 0)
	var result error
	syncs := 0
	d.Disk = dirSyncHook{d.Disk, func() error {
		if syncs++; d.Reaper.FreedBytes() != f.Size() {
			t.Errorf("%d of %d bytes are free at the sync", d.Reaper.FreedBytes(), f.Size())
		}
		return result
	}}
	for _, result = range []error{syscall.EMFILE, nil, nil} {
		if done, err := f.Destroy(); done != (result == nil) || !errors.Is(err, result) {
			t.Errorf("the sync returns %v: got done %v and %v", result, done, err)
		}
	}
	if syncs != 2 {
		t.Errorf("got %d syncs, want one that fails and one that succeeds", syncs)
	}
}
