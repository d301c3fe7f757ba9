package mmaptest_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

const fileBytes = 3*4096 + 100

// onBoth runs a test against both the Heap and the operating system, which must behave alike.
func onBoth(t *testing.T, test func(t *testing.T, m mmap.Mapper)) {
	t.Run("os", func(t *testing.T) { test(t, mmap.OS) })
	t.Run("heap", func(t *testing.T) { test(t, mmaptest.NewHeap()) })
}

// newFile creates a file of zeros at path.
func newFile(t *testing.T, path string, size int64) *os.File {
	t.Helper()
	f, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	if err := f.Truncate(size); err != nil {
		t.Fatal(err)
	}
	return f
}

func mapFile(t *testing.T, m mmap.Mapper, f *os.File, size int64) mmap.Region {
	t.Helper()
	r, err := m.Map(f, size, mmap.ReadWrite)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.Unmap(); err != nil && !errors.Is(err, mmap.ErrUnmapped) {
			t.Error(err)
		}
	})
	return r
}

func newRegion(t *testing.T, m mmap.Mapper) (mmap.Region, *os.File) {
	t.Helper()
	f := newFile(t, filepath.Join(t.TempDir(), "file"), fileBytes)
	return mapFile(t, m, f, fileBytes), f
}

func TestMap_RejectsAShortFile(t *testing.T) {
	onBoth(t, func(t *testing.T, m mmap.Mapper) {
		f := newFile(t, filepath.Join(t.TempDir(), "file"), 100)
		for _, length := range []int64{-1, 0, 101} {
			if _, err := m.Map(f, length, mmap.ReadWrite); !errors.Is(err, mmap.ErrRange) {
				t.Errorf("length %d of 100: got %v, want ErrRange", length, err)
			}
		}
		if r := mapFile(t, m, f, 100); len(r.Bytes()) != 100 {
			t.Errorf("mapped %d bytes, want 100", len(r.Bytes()))
		}
	})
}

func TestRegion_MappingAndDescriptorAreCoherent(t *testing.T) {
	onBoth(t, func(t *testing.T, m mmap.Mapper) {
		r, f := newRegion(t, m)
		copy(r.Bytes()[4000:], "stored through the mapping")
		got := make([]byte, 26)
		if n, err := r.ReadAt(got, 4000); n != 26 || err != nil || string(got) != "stored through the mapping" {
			t.Errorf("ReadAt: %q, %d, %v", got, n, err)
		}
		if n, err := r.WriteAt([]byte("written"), 8190); n != 7 || err != nil {
			t.Errorf("WriteAt: %d, %v", n, err)
		}
		if got := r.Bytes()[8190:8197]; string(got) != "written" {
			t.Errorf("mapping shows %q", got)
		}
		second := mapFile(t, m, f, fileBytes)
		second.Bytes()[9] = 9
		if r.Bytes()[9] != 9 {
			t.Error("two mappings of one file differ")
		}
	})
}

func TestRegion_DataSurvivesUnmap(t *testing.T) {
	onBoth(t, func(t *testing.T, m mmap.Mapper) {
		r, f := newRegion(t, m)
		copy(r.Bytes(), "not synced")
		if err := r.Unmap(); err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(f.Name())
		if err != nil {
			t.Fatal(err)
		}
		if len(got) != fileBytes || !bytes.HasPrefix(got, []byte("not synced")) {
			t.Errorf("file has %d bytes and begins %q", len(got), got[:10])
		}
		if again := mapFile(t, m, f, fileBytes); !bytes.Equal(again.Bytes(), got) {
			t.Error("a new mapping shows other bytes than the file has")
		}
	})
}

func TestRegion_DataSurvivesIfAReadOnlyMappingIsUnmappedLast(t *testing.T) {
	onBoth(t, func(t *testing.T, m mmap.Mapper) {
		writer, f := newRegion(t, m)
		reader, err := m.Map(f, fileBytes, mmap.ReadOnly)
		if err != nil {
			t.Fatal(err)
		}
		copy(writer.Bytes(), "not synced")
		if err := errors.Join(writer.Unmap(), reader.Unmap()); err != nil {
			t.Fatal(err)
		}
		got, err := os.ReadFile(f.Name())
		if err != nil || !bytes.HasPrefix(got, []byte("not synced")) {
			t.Errorf("the file begins %.10q: %v", got, err)
		}
	})
}

// calls lists the Region methods that take a range.
func calls(r mmap.Region) map[string]func(off, n int64) error {
	return map[string]func(off, n int64) error{
		"Sync":     r.Sync,
		"SyncData": r.SyncData,
		"WriteAt": func(off, n int64) error {
			_, err := r.WriteAt(make([]byte, max(n, 0)), off)
			return err
		},
		"ReadAt": func(off, n int64) error {
			_, err := r.ReadAt(make([]byte, max(n, 0)), off)
			return err
		},
		"Advise":   func(off, n int64) error { return r.Advise(off, n, mmap.Normal) },
		"Populate": func(off, n int64) error { return r.Populate(off, n, mmap.PopulateWrite) },
		"Lock":     r.Lock,
		"Unlock":   r.Unlock,
	}
}

func TestRegion_RejectsRangesOutsideTheMapping(t *testing.T) {
	const huge = int64(^uint64(0) >> 1)
	onBoth(t, func(t *testing.T, m mmap.Mapper) {
		r, _ := newRegion(t, m)
		for name, call := range calls(r) {
			for _, bad := range [][2]int64{{-1, 1}, {fileBytes, 1}, {0, fileBytes + 1}, {fileBytes + 1, 0}} {
				if err := call(bad[0], bad[1]); !errors.Is(err, mmap.ErrRange) {
					t.Errorf("%s: %d bytes at %d: got %v, want ErrRange", name, bad[1], bad[0], err)
				}
			}
			if name == "WriteAt" || name == "ReadAt" {
				continue // no buffer can be that large
			}
			for _, bad := range [][2]int64{{0, -1}, {1, huge}, {huge, huge}} {
				if err := call(bad[0], bad[1]); !errors.Is(err, mmap.ErrRange) {
					t.Errorf("%s: %d bytes at %d: got %v, want ErrRange", name, bad[1], bad[0], err)
				}
			}
		}
	})
}

// Every range within the mapping is valid, including unaligned and empty ones. Optional calls may
// be unsupported, but must not reject the range.
func TestRegion_AcceptsUnalignedRanges(t *testing.T) {
	onBoth(t, func(t *testing.T, m mmap.Mapper) {
		r, _ := newRegion(t, m)
		optional := map[string]bool{"Populate": true, "Lock": true}
		for name, call := range calls(r) {
			goodRanges := [][2]int64{{0, fileBytes}, {1, 1}, {4095, 2}, {fileBytes - 1, 1}, {fileBytes, 0}, {5, 0}}
			for _, good := range goodRanges {
				err := call(good[0], good[1])
				if err != nil && (!optional[name] || errors.Is(err, mmap.ErrRange)) {
					t.Errorf("%s: %d bytes at %d: %v", name, good[1], good[0], err)
				}
			}
		}
	})
}

func TestRegion_RejectsCallsAfterUnmap(t *testing.T) {
	onBoth(t, func(t *testing.T, m mmap.Mapper) {
		r, _ := newRegion(t, m)
		if err := r.Unmap(); err != nil {
			t.Fatal(err)
		}
		for name, call := range calls(r) {
			if err := call(0, 1); !errors.Is(err, mmap.ErrUnmapped) {
				t.Errorf("%s: got %v, want ErrUnmapped", name, err)
			}
		}
		if err := r.Unmap(); !errors.Is(err, mmap.ErrUnmapped) {
			t.Errorf("second Unmap: got %v, want ErrUnmapped", err)
		}
		if r.Bytes() != nil {
			t.Error("Bytes of an unmapped region are not nil")
		}
	})
}

// A call that races with Unmap either completes or returns an error. It must not cause a data race
// or touch an address that has been reused.
func TestRegion_CallsMayRaceWithUnmap(t *testing.T) {
	onBoth(t, func(t *testing.T, m mmap.Mapper) {
		r, _ := newRegion(t, m)
		started, done := make(chan struct{}, 2), make(chan error, 2)
		for _, call := range []func() error{
			func() error { return r.Sync(0, fileBytes) },
			func() error { return r.Advise(0, fileBytes, mmap.WillNeed) },
		} {
			go func() {
				started <- struct{}{}
				for {
					if err := call(); err != nil {
						done <- err
						return
					}
				}
			}()
		}
		<-started
		<-started
		if err := r.Unmap(); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if err := <-done; !errors.Is(err, mmap.ErrUnmapped) {
				t.Errorf("got %v, want ErrUnmapped", err)
			}
		}
	})
}
