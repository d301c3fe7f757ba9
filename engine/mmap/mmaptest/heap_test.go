package mmaptest_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// The appender writes past its published position while the flusher syncs up to that position,
// often in the same page. The race detector would report a Sync that read any byte outside its
// range.
func TestHeap_SyncReadsOnlyItsRange(t *testing.T) {
	r, f := newRegion(t, mmaptest.NewHeap())
	var appended atomic.Int64
	var wg sync.WaitGroup
	wg.Go(func() {
		for i := range int64(fileBytes) {
			r.Bytes()[i] = byte(i)
			appended.Store(i + 1)
		}
	})
	for flushed := int64(0); flushed < fileBytes; {
		end := appended.Load()
		if err := r.Sync(flushed, end-flushed); err != nil {
			t.Fatal(err)
		}
		flushed = end
	}
	wg.Wait()
	got, err := os.ReadFile(f.Name())
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, r.Bytes()) {
		t.Error("the file has other bytes than were synced")
	}
}

func TestHeap_ExposesUseAfterUnmap(t *testing.T) {
	r, _ := newRegion(t, mmaptest.NewHeap())
	view := r.Bytes()
	copy(view, "record")
	if err := r.Unmap(); err != nil {
		t.Fatal(err)
	}
	if want := bytes.Repeat([]byte{0xDE}, fileBytes); !bytes.Equal(view, want) {
		t.Errorf("bytes after unmap are still %q", view[:6])
	}
}

func TestFail_StopsAfterTheGivenNumberOfCalls(t *testing.T) {
	h := mmaptest.NewHeap()
	f := newFile(t, filepath.Join(t.TempDir(), "file"), fileBytes)
	h.Fail(syscall.ENOMEM, 1, mmaptest.OpMap)
	if _, err := h.Map(f, fileBytes, mmap.ReadWrite); !errors.Is(err, syscall.ENOMEM) {
		t.Fatalf("got %v, want ENOMEM", err)
	}
	r := mapFile(t, h, f, fileBytes)
	h.Fail(syscall.EIO, 2, mmaptest.OpSync, mmaptest.OpSyncData)
	for i, call := range []func(off, n int64) error{r.Sync, r.SyncData} {
		if err := call(0, 1); !errors.Is(err, syscall.EIO) {
			t.Errorf("sync %d: got %v, want EIO", i, err)
		}
	}
	if err := r.Sync(0, 1); err != nil {
		t.Errorf("third sync: %v", err)
	}
	h.Fail(syscall.EPERM, 1, mmaptest.OpLock)
	if err := r.Lock(0, 1); !errors.Is(err, syscall.EPERM) {
		t.Errorf("lock: got %v, want EPERM", err)
	}
	h.Fail(errors.ErrUnsupported, 1, mmaptest.OpAllocate)
	if err := h.Fallocate(f, fileBytes); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("allocate: got %v, want ErrUnsupported", err)
	}
}

func TestTrace_ListsCallsInOrder(t *testing.T) {
	h := mmaptest.NewHeap()
	dir := t.TempDir()
	path := filepath.Join(dir, "file")
	f := newFile(t, path, 0)
	h.Record(mmaptest.Event{Op: "create", Path: path})
	h.Fail(syscall.EIO, 1, mmaptest.OpSync, mmaptest.OpSyncData)
	if err := h.Fallocate(f, 4096); err != nil {
		t.Fatal(err)
	}
	if err := h.SyncFile(f); err != nil {
		t.Fatal(err)
	}
	if err := h.SyncDir(dir); err != nil {
		t.Fatal(err)
	}
	r := mapFile(t, h, f, 4096)
	if err := r.Sync(0, 10); err == nil {
		t.Fatal("no injected error")
	}
	if err := r.SyncData(10, 5); err != nil {
		t.Fatal(err)
	}
	if err := h.Remove(path); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, e := range h.Trace() {
		got = append(got, e.String())
	}
	want := []string{
		"create " + path + " [0,0)",
		"allocate " + path + " [0,4096)",
		"syncfile " + path,
		"syncdir " + dir,
		"map " + path + " [0,4096)",
		"sync " + path + " [0,10)",
		"syncdata " + path + " [10,15)",
		"remove " + path,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("trace (-want +got):\n%s", diff)
	}
}

func TestHeap_PunchHoleIsVisibleInMappings(t *testing.T) {
	h := mmaptest.NewHeap()
	r, f := newRegion(t, h)
	for i := range r.Bytes() {
		r.Bytes()[i] = 1
	}
	if err := h.PunchHole(f, 4096, fileBytes-4096); err != nil {
		t.Fatal(err)
	}
	want := append(bytes.Repeat([]byte{1}, 4096), make([]byte, fileBytes-4096)...)
	if !bytes.Equal(r.Bytes(), want) {
		t.Error("the mapping does not show the hole, or more than it")
	}
}
