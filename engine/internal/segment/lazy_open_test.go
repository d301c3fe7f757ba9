package segment

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"commitlab/engine/mmap/mmaptest"
)

// newLazyList creates n files, each filled with its number starting at 1, and loads them lazily.
func newLazyList(t *testing.T, o *Options, n int) *List {
	t.Helper()
	q := newList(t, o, 0, n)
	for i, f := range q.Files() {
		appendBytes(t, f, int(o.FileBytes), byte(i+1))
	}
	q.Close()
	o.LazyOpen = true
	late, err := OpenList(q.Dir(), o, quiet())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(late.Close)
	return late
}

// wantView checks that a view of the file has the expected contents.
func wantView(t *testing.T, f *File, fill byte) {
	t.Helper()
	v, err := f.View(5, 100)
	if err != nil {
		t.Errorf("view of %s: %v", f.Path(), err)
		return
	}
	defer v.Release()
	if !bytes.Equal(v.Bytes(), bytes.Repeat([]byte{fill}, 100)) {
		t.Errorf("%s shows %v", f.Path(), v.Bytes())
	}
}

func TestLazyOpen_MapsOnlyUsedFiles(t *testing.T) {
	o, heap := newOptions()
	q := newLazyList(t, o, 3)
	mapped := count(heap, mmaptest.OpMap)
	for i, f := range q.Files() {
		got := make([]byte, 50)
		wantBytes := bytes.Repeat([]byte{byte(i + 1)}, 50)
		if n, err := f.ReadWithoutMapping(got, 7); n != 50 || err != nil || !bytes.Equal(got, wantBytes) {
			t.Errorf("peek: %v, %d, %v", got, n, err)
		}
		if n, err := f.ReadWithoutMapping(got, f.Size()-10); n != 10 || err == nil {
			t.Errorf("peek beyond the end: %d, %v", n, err)
		}
		if !f.Full() || f.FlushedPosition() != f.Size() || f.Opened() {
			t.Errorf("%s: written to %d, flushed to %d, opened %v",
				f.Path(), f.WritePosition(), f.FlushedPosition(), f.Opened())
		}
		if n, err := f.Sync(SyncMsync); n != 0 || err != nil {
			t.Errorf("sync: %d, %v", n, err)
		}
	}
	wantView(t, q.Files()[1], 2)
	wantView(t, q.Files()[1], 2)
	if got := count(heap, mmaptest.OpMap) - mapped; got != 1 || !q.Files()[1].Opened() {
		t.Errorf("%d mappings for one file", got)
	}
	got := make([]byte, 1)
	if _, err := q.Files()[1].ReadWithoutMapping(got, 9); err != nil || got[0] != 2 {
		t.Errorf("peek into an open file: %v, %v", got, err)
	}
	if err := q.EnsureOpen(); err != nil || count(heap, mmaptest.OpMap)-mapped != 3 {
		t.Errorf("%d mappings for three files (%v)", count(heap, mmaptest.OpMap)-mapped, err)
	}
}

// Data marked with MarkUnsynced is synced, whether or not its file was opened before.
func TestLazyOpen_SyncsDataMarkedUnsynced(t *testing.T) {
	o, _ := newOptions()
	q := newLazyList(t, o, 2)
	q.MarkUnsynced(testFileBytes + 100)
	if n, err := q.Files()[0].Sync(SyncPwrite); n != 0 || err != nil || q.Files()[0].Opened() {
		t.Errorf("the first file: %d, %v", n, err)
	}
	if n, err := q.Files()[1].Sync(SyncPwrite); n != testFileBytes-100 || err != nil {
		t.Errorf("the second file: %d, %v", n, err)
	}
}

func TestLazyOpen_ConcurrentFirstUsesMapOnce(t *testing.T) {
	o, heap := newOptions()
	q := newLazyList(t, o, 4)
	mapped := count(heap, mmaptest.OpMap)
	var group sync.WaitGroup
	for range 8 {
		group.Go(func() {
			for i, f := range q.Files() {
				wantView(t, f, byte(i+1))
			}
		})
	}
	group.Wait()
	if got := count(heap, mmaptest.OpMap) - mapped; got != 4 {
		t.Errorf("%d mappings of 4 files", got)
	}
}

func TestLazyOpen_RetriesAFailedOpen(t *testing.T) {
	o, heap := newOptions()
	q := newLazyList(t, o, 1)
	f := q.Last()
	heap.Fail(errInjected, 2, mmaptest.OpMap)
	if _, err := f.View(0, 1); !errors.Is(err, errInjected) || f.refs.state.Load()>>1 != 1 {
		t.Errorf("view: %v, %d references", err, f.refs.state.Load()>>1)
	}
	if err := q.EnsureOpen(); !errors.Is(err, errInjected) {
		t.Errorf("use: %v", err)
	}
	wantView(t, f, 1)
	q.Close()
	if f.EnsureOpen() != nil || f.Available() {
		t.Error("a file opened on first use was not closed normally")
	}
}

// First use fails if the file on disk has changed since the list was loaded.
func TestLazyOpen_RejectsAChangedFile(t *testing.T) {
	o, _ := newOptions()
	q := newLazyList(t, o, 2)
	if err := os.Truncate(q.Files()[0].Path(), 100); err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(q.Files()[1].Path()); err != nil {
		t.Fatal(err)
	}
	for _, f := range q.Files() {
		if _, err := f.View(0, 1); err == nil || errors.Is(err, ErrClosed) || !strings.Contains(err.Error(), f.Path()) {
			t.Errorf("view: %v", err)
		}
	}
}

// In every destroy mode, a file that was never opened only needs to be unlinked.
func TestLazyOpen_OnlyUnlinksAnUnusedFile(t *testing.T) {
	for _, way := range []Destruction{DestroyBlocking, DestroyBackground} {
		t.Run(string(way), func(t *testing.T) {
			d := newDestroying(t, way)
			d.FileBytes = testFileBytes
			q := newLazyList(t, d.Options, 2)
			before := len(d.heap.Trace())
			f := q.Files()[0]
			if _, err := f.Destroy(); err != nil {
				t.Fatal(err)
			}
			d.run(t)
			gone, err := f.Destroy()
			if !gone || err != nil || exists(f.Path()) || d.Reaper.FreedBytes() != f.Size() {
				t.Errorf("gone %v (%v), name there %v, %d bytes freed",
					gone, err, exists(f.Path()), d.Reaper.FreedBytes())
			}
			for _, e := range d.heap.Trace()[before:] {
				if e.Op != mmaptest.OpRemove && e.Op != mmaptest.OpSyncDir {
					t.Errorf("%s of a file that was never opened", e.Op)
				}
			}
			if err := f.EnsureOpen(); !errors.Is(err, ErrClosed) {
				t.Errorf("use: %v", err)
			}
		})
	}
}

// A reader that found a file just before it was destroyed must never see a newer file of the same
// name. The test takes the reference first and opens the file only after the replacement.
func TestLazyOpen_NeverOpensANewerFileOfTheSameName(t *testing.T) {
	o, heap := newOptions()
	q := newLazyList(t, o, 1)
	f := q.Last()
	mapped := count(heap, mmaptest.OpMap)
	if !f.refs.tryAcquire() {
		t.Fatal("closed")
	}
	if gone, err := f.Destroy(); gone || err != nil {
		t.Fatalf("destroyed under a reader: %v, %v", gone, err)
	}
	if err := os.WriteFile(f.Path(), make([]byte, testFileBytes), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := f.ensureOpen(); !errors.Is(err, ErrClosed) {
		t.Errorf("first use: %v", err)
	}
	f.release()
	if gone, err := f.Destroy(); !gone || err != nil || count(heap, mmaptest.OpMap) != mapped {
		t.Errorf("gone %v (%v), %d mappings", gone, err, count(heap, mmaptest.OpMap)-mapped)
	}
	if !exists(f.Path()) {
		t.Error("the later file is gone")
	}
}

// Errors in a directory are detected when the list is loaded, with or without LazyOpen.
func TestLazyOpen_ValidatesTheDirectoryOnLoad(t *testing.T) {
	for name, change := range map[string]func(dir string) error{
		"name": func(dir string) error {
			return os.Rename(filepath.Join(dir, FileName(testFileBytes)), filepath.Join(dir, FileName(testFileBytes+1)))
		},
		"size": func(dir string) error { return os.Truncate(filepath.Join(dir, FileName(0)), 2*testFileBytes) },
	} {
		t.Run(name, func(t *testing.T) {
			o, _ := newOptions()
			q := newLazyList(t, o, 3)
			if err := change(q.Dir()); err != nil {
				t.Fatal(err)
			}
			_, err := OpenList(q.Dir(), o, quiet())
			o.LazyOpen = false
			if _, early := OpenList(q.Dir(), o, quiet()); err == nil || early == nil || err.Error() != early.Error() {
				t.Errorf("lazy: %v, eager: %v", err, early)
			}
		})
	}
	o, _ := newOptions()
	q := newLazyList(t, o, 1)
	if err := os.WriteFile(filepath.Join(q.Dir(), FileName(testFileBytes)), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	again, err := OpenList(q.Dir(), o, quiet())
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	if got := entries(t, q.Dir()); !slices.Equal(got, []string{FileName(0), FileName(testFileBytes)}) {
		t.Errorf("opened: %v", got)
	}
	if err := again.Truncate(testFileBytes); err != nil {
		t.Fatal(err)
	}
	if got := entries(t, q.Dir()); !slices.Equal(got, []string{FileName(0)}) {
		t.Errorf("changed: %v", got)
	}
}

// PrefetchLines never opens a file, whatever range it is given.
func TestLazyOpen_PrefetchDoesNotOpenAFile(t *testing.T) {
	o, heap := newOptions()
	q := newLazyList(t, o, 1)
	mapped := count(heap, mmaptest.OpMap)
	f := q.Files()[0]
	for _, opened := range []bool{false, true} {
		for _, pos := range []int64{-1, 0, 100, o.FileBytes - 1, o.FileBytes} {
			for _, n := range []int64{-1, 0, 1, o.FileBytes, 1 << 62} {
				f.PrefetchLines(pos, n)
			}
		}
		if n := count(heap, mmaptest.OpMap) - mapped; f.Opened() != opened || opened != (n == 1) {
			t.Errorf("opened %v with %d mappings, want %v", f.Opened(), n, opened)
		}
		wantView(t, f, 1)
	}
}
