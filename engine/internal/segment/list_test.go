package segment

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"commitlab/engine/mmap/mmaptest"
)

// newList creates a list of n files, starting at the log offset base.
func newList(t *testing.T, o *Options, base int64, n int) *List {
	t.Helper()
	q, err := OpenList(filepath.Join(t.TempDir(), "log"), o, quiet())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(q.Close)
	for i := range int64(n) {
		if _, err := q.Create(base + i*o.FileBytes); err != nil {
			t.Fatal(err)
		}
	}
	return q
}

func TestFind_ReturnsTheFileWithTheOffset(t *testing.T) {
	o, _ := newOptions()
	const base = 5 * testFileBytes
	q := newList(t, o, base, 3)
	for offset, want := range map[int64]int{
		-1: -1, 0: -1, base - 1: -1, base: 0, base + testFileBytes - 1: 0, base + testFileBytes: 1,
		base + 3*testFileBytes - 1: 2, base + 3*testFileBytes: -1, 1<<63 - 1: -1,
	} {
		got := slices.Index(q.Files(), q.Find(offset))
		if got != want {
			t.Errorf("offset %d: file %d, want %d", offset, got, want)
		}
	}
	if q.MinOffset() != base || q.Last() != q.Files()[2] {
		t.Errorf("min %d, last %v", q.MinOffset(), q.Last().Path())
	}
	if _, err := q.Files()[0].Destroy(); err != nil {
		t.Fatal(err)
	}
	if q.MinOffset() != base+testFileBytes {
		t.Errorf("min with the first file gone: %d", q.MinOffset())
	}
	q.RemoveFirst(q.Files()[1]) // not the first file
	q.RemoveFirst(q.Files()[0])
	if len(q.Files()) != 2 || q.Find(base) != nil {
		t.Errorf("%d files after the first was removed", len(q.Files()))
	}
}

func TestList_EmptyHasNoOffsets(t *testing.T) {
	o, _ := newOptions()
	q := newList(t, o, 0, 0)
	if q.Last() != nil || q.Find(0) != nil || q.MinOffset() != 0 {
		t.Errorf("last %v, find %v, min %d", q.Last(), q.Find(0), q.MinOffset())
	}
}

func TestTruncate_KeepsTheFileAtTheNewEnd(t *testing.T) {
	for _, c := range []struct {
		end   int64
		files int
		wrote int64 // wrote position of the last remaining file
	}{
		{0, 1, 0},
		{1, 1, 1},
		{testFileBytes - 1, 1, testFileBytes - 1},
		{testFileBytes, 2, 0},
		{testFileBytes + 5, 2, 5},
		{3*testFileBytes - 1, 3, testFileBytes - 1}, {3 * testFileBytes, 3, testFileBytes},
	} {
		o, _ := newOptions()
		q := newList(t, o, 0, 3)
		if err := q.Truncate(c.end); err != nil {
			t.Fatal(err)
		}
		last := q.Last()
		positioned := last.WritePosition() == c.wrote &&
			last.FlushedPosition() == c.wrote
		if len(q.Files()) != c.files || !positioned {
			t.Errorf("truncated to %d: %d files, the last written to %d, want %d, %d",
				c.end, len(q.Files()), last.WritePosition(), c.files, c.wrote)
		}
		for _, f := range q.Files()[:c.files-1] {
			if !f.Full() {
				t.Errorf("truncated to %d: %s is not full", c.end, f.Path())
			}
		}
		if got := entries(t, q.Dir()); len(got) != c.files {
			t.Errorf("truncated to %d: directory holds %v", c.end, got)
		}
	}
}

// A crash between two deletions must not leave a gap between files.
func TestTruncate_DeletesNewestFilesFirst(t *testing.T) {
	o, heap := newOptions()
	q := newList(t, o, 0, 5)
	heap.Fail(errInjected, 1, mmaptest.OpSyncDir)
	if err := q.Truncate(0); !errors.Is(err, errInjected) {
		t.Fatalf("got %v", err)
	}
	want := []string{FileName(0), FileName(testFileBytes), FileName(2 * testFileBytes), FileName(3 * testFileBytes)}
	if got := entries(t, q.Dir()); !slices.Equal(got, want) {
		t.Errorf("after a failure at the first removal: %v, want %v", got, want)
	}
}

func TestOpenList_LoadsFilesAsFull(t *testing.T) {
	o, _ := newOptions()
	q := newList(t, o, 0, 2)
	appendBytes(t, q.Files()[0], 100, 5)
	q.Close()
	again, err := OpenList(q.Dir(), o, quiet())
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	for _, f := range again.Files() {
		if !f.Full() || f.FlushedPosition() != f.Size() {
			t.Errorf("%s: written to %d, flushed to %d", f.Path(), f.WritePosition(), f.FlushedPosition())
		}
	}
	v, err := again.Files()[0].View(99, 2)
	if err != nil || v.Bytes()[0] != 5 || v.Bytes()[1] != 0 {
		t.Errorf("view: %v, %v", v.Bytes(), err)
	}
	v.Release()
}

func TestOpenList_LeaksNothingIfMappingFails(t *testing.T) {
	o, heap := newOptions()
	q := newList(t, o, 0, 3)
	q.Close()
	unmapped := count(heap, mmaptest.OpUnmap)
	heap.SetRule(func(op mmaptest.Op, path string) error {
		if op == mmaptest.OpMap && filepath.Base(path) == FileName(2*testFileBytes) {
			return errInjected
		}
		return nil
	})
	if _, err := OpenList(q.Dir(), o, quiet()); !errors.Is(err, errInjected) {
		t.Fatalf("got %v", err)
	}
	if got := count(heap, mmaptest.OpUnmap) - unmapped; got != 2 {
		t.Errorf("%d of the 2 mapped files were unmapped", got)
	}
	if got := entries(t, q.Dir()); len(got) != 3 {
		t.Errorf("directory holds %v", got)
	}
}

func TestAdd_PanicsOnAGap(t *testing.T) {
	o, _ := newOptions()
	q := newList(t, o, 0, 1)
	f, err := Create(filepath.Join(q.Dir(), FileName(2*testFileBytes)), 2*testFileBytes, o)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Shutdown()
	defer os.Remove(f.Path())
	defer func() {
		if recover() == nil {
			t.Error("a gap in the list went unnoticed")
		}
	}()
	q.Add(f)
}

// In apache/rocketmq#2019, truncating the log removed later files from the list but not from disk,
// so the next startup loaded them again.
func TestTruncate_DeletesLaterFilesFromDisk(t *testing.T) {
	o, heap := newOptions()
	q := newList(t, o, 0, 4)
	for _, f := range q.Files() {
		f.setPositions(testFileBytes)
	}
	const end = testFileBytes + testFileBytes/2
	if err := q.Truncate(end); err != nil {
		t.Fatal(err)
	}
	want := []string{FileName(0), FileName(testFileBytes)}
	got := entries(t, q.Dir())
	if !slices.Equal(got, want) || len(q.Files()) != 2 || count(heap, mmaptest.OpUnmap) != 2 {
		t.Errorf("directory %v, %d files listed, %d mappings removed",
			got, len(q.Files()), count(heap, mmaptest.OpUnmap))
	}
	if last := q.Last(); last.Base()+last.WritePosition() != end {
		t.Errorf("the log ends at %d, want %d", last.Base()+last.WritePosition(), end)
	}
	q.Close()
	again, err := OpenList(q.Dir(), o, quiet())
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	if len(again.Files()) != 2 {
		t.Errorf("opened again: %d files", len(again.Files()))
	}
}

// A file missing from the middle of a list reads as zeros, and nothing changes on disk until
// Truncate. Truncate creates the file only if the list ends after it.
func TestOpenList_UsesAPlaceholderForAMissingFile(t *testing.T) {
	for end, want := range map[int64][]string{
		testFileBytes:     {FileName(0)},
		3 * testFileBytes: {FileName(0), FileName(testFileBytes), FileName(2 * testFileBytes)},
	} {
		for _, late := range []bool{false, true} {
			o, _ := newOptions()
			q := newList(t, o, 0, 3)
			q.Close()
			if err := os.Remove(filepath.Join(q.Dir(), FileName(testFileBytes))); err != nil {
				t.Fatal(err)
			}
			o.LazyOpen = late
			again, err := OpenList(q.Dir(), o, quiet())
			if err != nil {
				t.Fatal(err)
			}
			defer again.Close()
			f := again.Find(testFileBytes)
			if b := []byte{1}; !f.Missing() || again.Files()[2].Missing() {
				t.Error("another file is missing")
			} else if n, err := f.ReadWithoutMapping(b, 5); n != 1 || err != nil || b[0] != 0 {
				t.Errorf("the missing file has %v, %v", b, err)
			}
			if got := entries(t, q.Dir()); len(got) != 2 {
				t.Errorf("opened: %v", got)
			}
			if err := again.Truncate(end); err != nil {
				t.Fatal(err)
			}
			if got := entries(t, q.Dir()); !slices.Equal(got, want) || len(again.Files()) != len(want) {
				t.Errorf("ends at %d: directory holds %v, want %v", end, got, want)
			}
		}
	}
}

func TestAdd_DoesNotCopyTheListEachTime(t *testing.T) {
	const files = 1000
	l, copies := NewList("log", &Options{FileBytes: 1}, nil), 0
	for base := range int64(files) {
		old := l.Files()
		l.Add(&File{base: base, size: 1})
		if len(old) > 0 && &old[0] != &l.Files()[0] {
			copies++
		}
	}
	if copies > files/20 {
		t.Errorf("adding %d files copied the list %d times", files, copies)
	}
}
