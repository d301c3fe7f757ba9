package segment

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"commitlab/engine/mmap/mmaptest"
)

// destroying is a test fixture with file options that use a reaper. It records the reaper's steps.
type destroying struct {
	*Options
	heap  *mmaptest.Heap
	woken atomic.Int32

	mu    sync.Mutex
	steps []DestroyStep
}

func newDestroying(t *testing.T, way Destruction) *destroying {
	t.Helper()
	o, heap := newOptions()
	d := &destroying{Options: o, heap: heap}
	d.FileBytes = 1 << 20
	ro := ReaperOptions{
		Destroy: way, Wake: func() { d.woken.Add(1) }, Optional: o.Optional,
		Observe: func(s DestroyStep) {
			d.mu.Lock()
			defer d.mu.Unlock()
			d.steps = append(d.steps, s)
		},
	}
	if way == DestroyRecycle {
		recycler := NewRecycler(filepath.Join(t.TempDir(), "recycle"), heap, recycleBytes/2)
		if err := recycler.Prepare(t.TempDir()); err != nil {
			t.Fatal(err)
		}
		ro.Recycler = recycler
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

// Each destroy mode performs its documented steps in order, and in the background modes only the
// reaper performs the slow ones.
func TestDestroy_PerformsTheStepsOfEachMode(t *testing.T) {
	for way, want := range map[Destruction]struct{ caller, reaper string }{
		DestroyInline:     {"unlink wait munmap close total", ""},
		DestroyBlocking:   {"unlink wait munmap close total", ""},
		DestroyBackground: {"unlink wait", " munmap close total"},
		DestroyRecycle:    {"recycle wait", " close total"},
	} {
		t.Run(string(way), func(t *testing.T) {
			d := newDestroying(t, way)
			f := newFileAt(t, d.Options, 0)
			f.OfferRecycling()
			if _, err := f.Destroy(start, Never); err != nil {
				t.Fatal(err)
			}
			if got := d.names(); got != want.caller {
				t.Errorf("the caller took %q, want %q", got, want.caller)
			}
			d.run(t)
			if got := d.names(); got != want.caller+want.reaper {
				t.Errorf("in all %q, want %q", got, want.caller+want.reaper)
			}
			if gone, err := f.Destroy(start, Never); !gone || err != nil {
				t.Errorf("gone %v, %v", gone, err)
			}
			freed := d.Reaper.FreedBytes()
			if wantFreed := f.Size(); way == DestroyRecycle && freed != 0 || way != DestroyRecycle && freed != wantFreed {
				t.Errorf("%d bytes freed of %d", freed, wantFreed)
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
// Neither the last reader of a deleted file nor the cleaner unmaps it; both pass it to the reaper.
func TestRelease_LeavesUnmappingToTheReaper(t *testing.T) {
	d := newDestroying(t, DestroyBackground)
	f := newFileAt(t, d.Options, 0)
	appendBytes(t, f, 100, 1)
	v, err := f.View(0, 100)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.Destroy(start, Never); err != nil {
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

// A forced Destroy replaces the readers' pages with zeros and frees the disk blocks. The address
// range is unmapped after the last reader releases it.
func TestDestroy_FreesSpaceAfterTheGracePeriod(t *testing.T) {
	for _, way := range []Destruction{DestroyInline, DestroyBackground} {
		d := newDestroying(t, way)
		f := newFileAt(t, d.Options, 0)
		appendBytes(t, f, 5000, 7)
		v, err := f.View(0, 5000)
		if err != nil {
			t.Fatal(err)
		}
		for _, now := range []time.Time{start, start.Add(time.Second)} {
			if _, err := f.Destroy(now, time.Second); err != nil {
				t.Fatal(err)
			}
		}
		d.run(t)
		if d.Reaper.FreedBytes() != f.Size() || count(d.heap, mmaptest.OpUnmap) != 0 || !v.Revoked() {
			t.Errorf("%s: %d bytes freed, unmapped %d times, revoked %v", way, d.Reaper.FreedBytes(), count(d.heap, mmaptest.OpUnmap), v.Revoked())
		}
		if err := v.Touch(); err != nil {
			t.Error(err)
		}
		v.Release()
		d.run(t)
		if n := count(d.heap, mmaptest.OpUnmap); n != 1 {
			t.Errorf("%s: unmapped %d times", way, n)
		}
		if got := d.names(); !strings.HasPrefix(got, "unlink replace ") || !strings.HasSuffix(got, " wait munmap total") {
			t.Errorf("%s: steps %q", way, got)
		}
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
		if _, err := f.Destroy(start, Never); err != nil {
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

// At most two files wait for reuse. Further files, and files that this process did not create, are
// deleted.
func TestRecycler_AcceptsOnlyAFewFilesOfThisProcess(t *testing.T) {
	d := newDestroying(t, DestroyRecycle)
	dir := t.TempDir()
	for i := range int64(4) {
		base := i * d.FileBytes
		f, err := Next(filepath.Join(dir, FileName(base)), base, d.Options)
		if err != nil {
			t.Fatal(err)
		}
		if i == 0 { // as after a restart
			f.Shutdown()
			if f, err = Open(f.Path(), base, d.Options); err != nil {
				t.Fatal(err)
			}
		}
		f.OfferRecycling()
		if _, err := f.Destroy(start, Never); err != nil {
			t.Fatal(err)
		}
		defer d.run(t)
		if i == 0 && len(entries(t, d.Reaper.opt.Recycler.dir)) != 0 {
			t.Error("a file of an earlier process is recycled")
		}
	}
	if got := entries(t, d.Reaper.opt.Recycler.dir); len(got) != 2 || len(entries(t, dir)) != 0 {
		t.Errorf("recycle directory %v, log %v", got, entries(t, dir))
	}
}

// A file is recycled once it has no readers. It then has the full size, a zeroed first page and all
// positions at 0.
func TestNext_ReusesARecycledFile(t *testing.T) {
	d := newDestroying(t, DestroyRecycle)
	dir := t.TempDir()
	next := func(i int64) *File {
		f, err := Next(filepath.Join(dir, FileName(i*d.FileBytes)), i*d.FileBytes, d.Options)
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	f := next(0)
	appendBytes(t, f, 3*pageBytes, 9)
	f.OfferRecycling()
	if _, err := f.Destroy(start, Never); err != nil {
		t.Fatal(err)
	}
	if g := next(1); g.Recycled() {
		t.Error("the file was recycled before it was closed")
	} else {
		g.Shutdown()
	}
	d.run(t)
	g := next(2)
	defer g.Shutdown()
	if !g.Recycled() || g.Wrote() != 0 || g.Flushed() != 0 || g.ReadPosition() != 0 || g.Base() != 2*d.FileBytes {
		t.Errorf("recycled %v, wrote %d, flushed %d, base %d", g.Recycled(), g.Wrote(), g.Flushed(), g.Base())
	}
	if zero, err := g.zeroUpTo(0, pageBytes); !zero || err != nil {
		t.Errorf("first page is zero %v, %v", zero, err)
	}
	if zero, err := g.zeroUpTo(pageBytes, 2*pageBytes); zero || err != nil {
		t.Errorf("second page is zero %v, %v: so nothing was recycled", zero, err)
	}
	if d.Reaper.opt.Recycler.Used() != 1 || len(entries(t, d.Reaper.opt.Recycler.dir)) != 0 {
		t.Errorf("used %d, left %v", d.Reaper.opt.Recycler.Used(), entries(t, d.Reaper.opt.Recycler.dir))
	}
}

// A failure while moving a file to or from the Recycler loses only that file, never part of the
// log.
func TestRecycler_DeletesAFileOnFailure(t *testing.T) {
	for _, c := range []struct {
		op    mmaptest.Op
		first bool // fail when the file is destroyed rather than when it is reused
	}{
		{op: mmaptest.OpRename, first: true}, {op: mmaptest.OpWrite, first: true}, {op: mmaptest.OpSyncData, first: true},
		{op: mmaptest.OpRename}, {op: mmaptest.OpSyncDir},
	} {
		d := newDestroying(t, DestroyRecycle)
		d.Optional = NewOptionalCalls(quiet())
		d.Reaper.opt.Optional = d.Optional
		dir := t.TempDir()
		f, err := Create(filepath.Join(dir, FileName(0)), 0, d.Options)
		if err != nil {
			t.Fatal(err)
		}
		appendBytes(t, f, 10, 1)
		if c.first {
			d.heap.Fail(errInjected, 1, c.op)
		}
		f.OfferRecycling()
		if _, err := f.Destroy(start, Never); err != nil {
			t.Fatal(err)
		}
		d.run(t)
		if !c.first {
			d.heap.Fail(errInjected, 1, c.op)
		}
		g, err := Next(filepath.Join(dir, FileName(d.FileBytes)), d.FileBytes, d.Options)
		if err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
		if g.Recycled() {
			t.Errorf("%+v: nothing failed", c)
		}
		if got := entries(t, dir); !slices.Equal(got, []string{FileName(d.FileBytes)}) || len(entries(t, d.Reaper.opt.Recycler.dir)) != 0 {
			t.Errorf("%+v: log %v, recycle directory %v", c, got, entries(t, d.Reaper.opt.Recycler.dir))
		}
		g.Shutdown()
	}
}

// A file that waits for reuse stays mapped until the Recycler is closed.
func TestRecycler_KeepsFilesMapped(t *testing.T) {
	d := newDestroying(t, DestroyRecycle)
	dir := t.TempDir()
	calls := func() [2]int { return [2]int{count(d.heap, mmaptest.OpMap), count(d.heap, mmaptest.OpUnmap)} }
	for i := range int64(3) {
		path := filepath.Join(dir, FileName(i*d.FileBytes))
		f, err := Next(path, i*d.FileBytes, d.Options)
		if err != nil {
			t.Fatal(err)
		}
		if err := f.region.Sync(-1, 1); err == nil || !strings.Contains(err.Error(), path) {
			t.Errorf("the mapping's errors do not mention the new name %s: %v", path, err)
		}
		f.OfferRecycling()
		if _, err := f.Destroy(start, Never); err != nil {
			t.Fatal(err)
		}
		d.run(t)
		if got := calls(); got != [2]int{1, 0} {
			t.Errorf("life %d: %d times mapped, %d times unmapped", i, got[0], got[1])
		}
	}
	if err := d.Reaper.opt.Recycler.Close(); err != nil {
		t.Fatal(err)
	}
	if got := calls(); got != [2]int{1, 1} {
		t.Errorf("closed: %d times mapped, %d times unmapped", got[0], got[1])
	}
}

// Recycled files left by a killed process are deleted, but other files in the directory are not.
func TestRecycler_LeftoverFilesAreRemoved(t *testing.T) {
	_, heap := newOptions()
	dir := filepath.Join(t.TempDir(), "recycle")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{FileName(0), FileName(1 << 40), "notes"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("x"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := RemoveRecycled(dir, heap); err != nil {
		t.Fatal(err)
	}
	if got := entries(t, dir); !slices.Equal(got, []string{"notes"}) {
		t.Errorf("left: %v", got)
	}
	if err := EndRecycling(dir, t.TempDir(), heap); err == nil || !exists(dir) {
		t.Errorf("a directory that is not empty was removed: %v", err)
	}
	if err := os.Remove(filepath.Join(dir, "notes")); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := EndRecycling(dir, t.TempDir(), heap); err != nil || exists(dir) {
			t.Errorf("remove: %v", err)
		}
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Error(err)
	}
}
