package torture

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// Data that a killed process left in the page cache is lost in a later power failure, unless either
// process synced it. The test writes files through a recorder, loads the image into a simulated
// disk, and then simulates the power failure.
func TestImage_HoldsOnlySyncedData(t *testing.T) {
	root := t.TempDir()
	i := directory(root).syncedImage()
	const size = 4 * mmaptest.SectorBytes
	old, fresh, unnamed := "commitlog/old", "commitlog/fresh", "index/unnamed"
	removed := "index/removed"
	for _, name := range []string{"commitlog", "index"} {
		if err := os.MkdirAll(filepath.Join(i.StoreDir, name), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	write := func(name string, content []byte) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(i.StoreDir, name), content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write(old, bytes.Repeat([]byte{'o'}, size))
	write("checkpoint", []byte("in the root"))
	if err := i.create(); err != nil {
		t.Fatal(err)
	}

	r := &recorder{image: i}
	withMapping := func(name string, act func(f *os.File, region mmap.Region) error) {
		t.Helper()
		f, err := os.OpenFile(filepath.Join(i.StoreDir, name), os.O_RDWR|os.O_CREATE, 0o644)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if err := f.Truncate(size); err != nil {
			t.Fatal(err)
		}
		region, err := r.Map(f, size, mmap.ReadWrite)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(act(f, region), region.Unmap()); err != nil {
			t.Fatal(err)
		}
	}
	withMapping(old, func(_ *os.File, region mmap.Region) error {
		copy(region.Bytes()[100:], "synced")
		copy(region.Bytes()[1000:], "cached")
		return region.SyncData(100, 6)
	})
	withMapping(fresh, func(f *os.File, region mmap.Region) error {
		err := errors.Join(r.SyncFile(f), r.SyncDir(filepath.Dir(f.Name())))
		copy(region.Bytes()[1000:], "cached")
		return err
	})
	withMapping(removed, func(f *os.File, region mmap.Region) error {
		copy(region.Bytes(), "synced")
		return errors.Join(region.Sync(0, 6), r.SyncDir(filepath.Dir(f.Name())), r.Remove(f.Name()))
	})
	withMapping(removed, func(*os.File, mmap.Region) error { return nil }) // recreate the file without syncing it
	withMapping(unnamed, func(f *os.File, region mmap.Region) error {
		copy(region.Bytes(), "synced")
		return region.Sync(0, 6)
	})

	afterPowerFailure := func(h *mmaptest.Heap, name string) []byte {
		t.Helper()
		clone := filepath.Join(t.TempDir(), "clone")
		if err := h.CrashClone(i.StoreDir, clone, nil); err != nil {
			t.Fatal(err)
		}
		content, err := os.ReadFile(filepath.Join(clone, name))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			t.Fatal(err)
		}
		return content
	}
	h := mmaptest.NewHeap()
	h.LoseNames = true
	if err := i.loadInto(h); err != nil {
		t.Fatal(err)
	}
	want := bytes.Repeat([]byte{'o'}, size)
	copy(want[100:], "synced")
	if got := afterPowerFailure(h, old); !bytes.Equal(got, want) {
		t.Errorf("after the power failure, %s has the wrong contents %q", old, got)
	}
	if got := afterPowerFailure(h, fresh); !bytes.Equal(got, make([]byte, size)) {
		t.Errorf("after the power failure, %s has the wrong contents %q", fresh, got)
	}
	for _, name := range []string{unnamed, removed} {
		if got := afterPowerFailure(h, name); got != nil {
			t.Errorf("%s survived although its directory was not synced: %q", name, got)
		}
	}
	if got := afterPowerFailure(h, "checkpoint"); string(got) != "in the root" {
		t.Errorf("after the power failure, the checkpoint has the wrong contents %q", got)
	}

	// The next process sees the unsynced data in the page cache and syncs it.
	f, err := os.OpenFile(filepath.Join(i.StoreDir, old), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	region, err := h.Map(f, size, mmap.ReadWrite)
	if err != nil {
		t.Fatal(err)
	}
	copy(want[1000:], "cached")
	if !bytes.Equal(region.Bytes(), want) {
		t.Errorf("the page cache has the wrong contents %q", region.Bytes())
	}
	if err := errors.Join(region.Sync(0, size), h.SyncDir(filepath.Join(i.StoreDir, "index"))); err != nil {
		t.Fatal(err)
	}
	if got := afterPowerFailure(h, old); !bytes.Equal(got, want) {
		t.Errorf("%s has the wrong contents %q after it was synced", old, got)
	}
	if got := afterPowerFailure(h, unnamed); !bytes.HasPrefix(got, []byte("synced\x00")) {
		t.Errorf("%s has the wrong contents %q after its directory was synced", unnamed, got)
	}
}

// If no image directory exists, the whole store is treated as durable.
func TestImage_TreatsStoreAsDurableByDefault(t *testing.T) {
	root := t.TempDir()
	i := directory(root).syncedImage()
	path := filepath.Join(i.StoreDir, "commitlog", "file")
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte("durable"), 0o644); err != nil {
		t.Fatal(err)
	}
	h := mmaptest.NewHeap()
	h.LoseNames = true
	clone := filepath.Join(root, "clone")
	if err := errors.Join(i.loadInto(h), h.CrashClone(i.StoreDir, clone, nil)); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(filepath.Join(clone, "commitlog", "file")); err != nil || string(got) != "durable" {
		t.Errorf("got %q, %v", got, err)
	}
}
