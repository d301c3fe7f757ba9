package consumequeue

import (
	"errors"
	"os"
	"strings"
	"testing"

	"commitlab/engine/fsutil/dirtest"
	"commitlab/engine/mmap/mmaptest"
)

func names(t testing.TB, dir string) []string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, e := range entries {
		names = append(names, strings.TrimLeft(e.Name(), "0"))
	}
	return names
}

func TestDeleteBefore_DeletesExpiredFilesExceptTheLast(t *testing.T) {
	for _, c := range []struct {
		minPhysical    int64
		deleted, files int
		min            int64
	}{
		{0, 0, 4, 0},
		{400, 0, 4, 4},
		{401, 0, 4, 5},
		{500, 0, 4, 5},
		{501, 1, 3, 6},
		{1400, 2, 2, 14},
		{1500, 2, 2, 15},
		{9999, 3, 1, 17},
	} {
		o, _ := onHeap(5)
		q := openQueue(t, dirtest.Scratch(t), o)
		put(t, q, 0, 17)
		deleted, err := q.DeleteBefore(c.minPhysical)
		if err != nil || deleted != c.deleted || q.Files() != c.files || len(names(t, q.Dir())) != c.files {
			t.Errorf("log starts at %d: %d deleted, %d left (%v); expected %d, %d",
				c.minPhysical, deleted, q.Files(), err, c.deleted, c.files)
		}
		wantRange(t, q, c.min, 17)
		put(t, q, 0, 20) // earlier entries were in deleted files
		q = reopen(t, q, o)
		corrected(t, q, c.minPhysical)
		wantRange(t, q, max(c.min, min(20, (c.minPhysical+99)/100)), 20)
	}
}

// Pre-fill entries at the end of a file must not make the file look expired.
func TestDeleteBefore_IgnoresPrefillEntries(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 3)
	if err := q.SkipTo(6); err != nil {
		t.Fatal(err)
	}
	put(t, q, 6, 12)
	if n, err := q.DeleteBefore(200); n != 0 || err != nil {
		t.Errorf("%d deleted (%v), though offset 2 is live", n, err)
	}
	if n, err := q.DeleteBefore(300); n != 1 || err != nil {
		t.Errorf("%d deleted (%v)", n, err)
	}
	wantRange(t, q, 6, 12)
}

// apache/kafka#8936: Kafka read the zeros after the last entry of a preallocated index as an entry
// with time 0, and deleted recent data.
func TestDeleteBefore_IgnoresTrailingZeros(t *testing.T) {
	o, _ := onHeap(1000)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 50, 60) // pre-fill entries before, zeros after
	if n, err := q.DeleteBefore(55 * recordBytes); n != 0 || err != nil {
		t.Errorf("%d deleted (%v)", n, err)
	}
	wantRange(t, q, 55, 60)
	if offset, u, ok := q.LastEntry(); !ok || offset != 59 || u != entryAt(59) {
		t.Errorf("last entry %d %+v %v", offset, u, ok)
	}
}

// alibaba/rocketmq#300: a queue file that a reader held during cleaning was never deleted, and
// blocked the deletion of later files.
func TestDeleteBefore_IsNotBlockedByReaders(t *testing.T) {
	o, heap := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 22)
	held, err := q.Entries(1, 3)
	if err != nil {
		t.Fatal(err)
	}
	if n, err := q.DeleteBefore(1600); n != 3 || err != nil {
		t.Fatalf("%d deleted (%v)", n, err)
	}
	if got := names(t, q.Dir()); len(got) != 2 || got[0] != "300" {
		t.Errorf("left: %v", got)
	}
	if n, err := q.Reap(); n != 1 || err != nil {
		t.Errorf("%d held (%v)", n, err)
	}
	for i := range 3 {
		if held.At(i) != entryAt(1+int64(i)) {
			t.Errorf("held entry %d became %+v", i, held.At(i))
		}
	}
	held.Release()
	held.Release()
	if n, err := q.Reap(); n != 0 || err != nil || q.Files() != 2 {
		t.Errorf("%d held, %d files (%v)", n, q.Files(), err)
	}
	unmapped := 0
	for _, e := range heap.Trace() {
		if e.Op == mmaptest.OpUnmap {
			unmapped++
		}
	}
	if unmapped != 3 {
		t.Errorf("%d mappings removed", unmapped)
	}
	wantRange(t, q, 16, 22)
}

// apache/rocketmq#9371: files were deleted before the minimum offset was raised, so readers found a
// hole. Min must be raised first.
func TestDeleteBefore_RaisesMinFirst(t *testing.T) {
	o, heap := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 12)
	heap.Fail(os.ErrPermission, 1, mmaptest.OpRemove)
	if _, err := q.DeleteBefore(1000); !errors.Is(err, os.ErrPermission) {
		t.Fatal(err)
	}
	wantRange(t, q, 10, 12)
}

// A file that cannot be unlinked must block the deletion of newer files, so that the queue has no
// gap.
func TestDeleteBefore_StopsAtAFailedUnlink(t *testing.T) {
	for _, op := range []mmaptest.Op{mmaptest.OpRemove, mmaptest.OpSyncDir} {
		o, heap := onHeap(5)
		q := openQueue(t, dirtest.Scratch(t), o)
		put(t, q, 0, 22)
		heap.Fail(os.ErrPermission, 2, op)
		for range 2 {
			if n, err := q.DeleteBefore(2200); n != 0 || !errors.Is(err, os.ErrPermission) {
				t.Fatalf("%d deleted, %v", n, err)
			}
			if got := names(t, q.Dir()); len(got) < 4 || got[len(got)-4] != "100" {
				t.Errorf("left: %v", got)
			}
		}
		if n, err := q.DeleteBefore(2200); n != 4 || err != nil {
			t.Fatalf("%d deleted, %v", n, err)
		}
		if got := names(t, q.Dir()); len(got) != 1 {
			t.Errorf("left: %v", got)
		}
		wantRange(t, q, 22, 22)
	}
}

// A file that cannot be unmapped still counts as deleted, is not retried, and does not block other
// deletions.
func TestDeleteBefore_ContinuesAfterAFailedUnmap(t *testing.T) {
	o, heap := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 22)
	heap.Fail(os.ErrInvalid, 1, mmaptest.OpUnmap)
	if n, err := q.DeleteBefore(700); n != 1 || !errors.Is(err, os.ErrInvalid) {
		t.Errorf("%d deleted, %v; want 1 and what went wrong", n, err)
	}
	if n, err := q.DeleteBefore(700); n != 0 || err != nil {
		t.Errorf("again: %d deleted, %v", n, err)
	}
	heap.Fail(os.ErrInvalid, 1, mmaptest.OpUnmap)
	if err := q.Destroy(); !errors.Is(err, os.ErrInvalid) {
		t.Errorf("destroy: %v", err)
	}
	if got := names(t, q.Dir()); len(got) != 0 {
		t.Errorf("left: %v", got)
	}
}

func TestDestroy_RemovesTheDirectory(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 12)
	held, err := q.Entries(0, 1)
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := q.Destroy(); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := os.Stat(q.Dir()); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("directory: %v", err)
	}
	if held.At(0) != entryAt(0) {
		t.Errorf("held entry became %+v", held.At(0))
	}
	held.Release()
	if n, err := q.Reap(); n != 0 || err != nil {
		t.Errorf("%d held (%v)", n, err)
	}
	if err := q.Put(12, entryAt(12)); !errors.Is(err, ErrClosed) {
		t.Errorf("put: %v", err)
	}
	if q.Min() != q.Max() {
		t.Errorf("[%d, %d)", q.Min(), q.Max())
	}
}
