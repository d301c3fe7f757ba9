package segment

import (
	"errors"
	"os"
	"syscall"
	"testing"

	"commitlab/engine/mmap/mmaptest"
)

// Goal: how far blocks are reserved ahead of a writer, and that a disk without room is an
// error that leaves the file as it was.
func TestBlocksFollowTheWriter(t *testing.T) {
	o, heap := newOptions()
	o.Allocate, o.FileBytes = Stepwise, 4<<20
	f := newFileAt(t, o, 0)
	for _, step := range []struct{ end, backed int64 }{
		{1, 4096}, {4096, 4096}, {8192, 16384}, {8193, 16384}, {1 << 20, 2 << 20}, {2<<20 + 1, 3<<20 + 4096}, {4 << 20, 4 << 20},
	} {
		if _, err := f.Reserve(step.end - f.Wrote()); err != nil || f.backed != step.backed {
			t.Errorf("up to byte %d: blocks for %d (%v), want %d", step.end, f.backed, err, step.backed)
		}
	}
	f.backed = 4096
	heap.Fail(syscall.ENOSPC, 2, mmaptest.OpAllocate)
	if _, err := f.Reserve(5000); !errors.Is(err, syscall.ENOSPC) || f.backed != 4096 {
		t.Errorf("on a full disk: %v, blocks for %d", err, f.backed)
	}
	heap.Fail(syscall.ENOSPC, 1, mmaptest.OpAllocate) // there is room for the bytes, and no more
	if _, err := f.Reserve(5000); err != nil || f.backed != 8192 {
		t.Errorf("on an almost full disk: %v, blocks for %d", err, f.backed)
	}
	if err := f.Trim(); err != nil || f.backed != 0 {
		t.Errorf("trim: %v, blocks for %d", err, f.backed)
	}
}

// Goal: fallocate extends a file, and so would hide that another process has cut it.
func TestReservingBlocksDoesNotHideACut(t *testing.T) {
	o, _ := newOptions()
	o.Allocate, o.FileBytes = Stepwise, 4<<20
	f := newFileAt(t, o, 0)
	if err := os.Truncate(f.path, 0); err != nil {
		t.Fatal(err)
	}
	if err := f.Back(1 << 20); !errors.Is(err, ErrCut) {
		t.Errorf("got %v, want %v", err, ErrCut)
	}
}
