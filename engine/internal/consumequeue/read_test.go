package consumequeue

import (
	"math"
	"os"
	"testing"

	"commitlab/engine/fsutil/dirtest"
)

func TestEntries_StopsAtEndOfFileOrQueue(t *testing.T) {
	o, _ := onHeap(5)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 13)
	for _, c := range []struct {
		from  int64
		limit int
		want  int
	}{
		{0, 1, 1},
		{0, 5, 5},
		{0, 99, 5},
		{3, 2, 2},
		{3, 3, 2},
		{4, 9, 1},
		{5, 99, 5},
		{10, 99, 3},
		{12, math.MaxInt, 1},
	} {
		entries, err := q.Entries(c.from, c.limit)
		if err != nil {
			t.Fatal(err)
		}
		if entries.First() != c.from || entries.Len() != c.want {
			t.Errorf("from %d, at most %d: first %d, %d entries; expected %d",
				c.from, c.limit, entries.First(), entries.Len(), c.want)
		}
		for offset, u := range entries.All() {
			if u != entryAt(offset) {
				t.Errorf("offset %d: %+v", offset, u)
			}
		}
		for range entries.All() {
			break
		}
		entries.Release()
		if entries.Len() != 0 {
			t.Error("entries are left after Release")
		}
	}
	for _, limit := range []int{0, -1} {
		if _, err := q.Entries(0, limit); err != ErrNotFound {
			t.Errorf("limit %d: %v", limit, err)
		}
	}
	var none Entries
	none.Release()
	if none.Len() != 0 {
		t.Error("the zero Entries is not empty")
	}
}

// e2b-dev/infra#3385: a page that cannot be read from disk must cause a failed read, not a crash.
func TestRead_ReturnsPageFaultsAsErrors(t *testing.T) {
	o := onDisk(1024)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 1024)
	path := q.files.Last().Path()
	if err := os.Truncate(path, 4096); err != nil {
		t.Fatal(err)
	}
	if u, ok := q.Read(1000); ok {
		t.Errorf("read %+v", u)
	}
	if _, err := q.Entries(1000, 5); err == nil {
		t.Error("entries of a page that does not exist")
	}
	if u, ok := q.Read(10); !ok || u != entryAt(10) {
		t.Errorf("read next to the corruption: %+v, %v", u, ok)
	}
	if err := q.Put(1000, entryAt(1000)); err == nil {
		t.Error("compared with a page that does not exist")
	}
	q.Close() // the truncated queue would fail its invariant check
}

func TestRead_DoesNotAllocate(t *testing.T) {
	o := onDisk(100)
	q := openQueue(t, dirtest.Scratch(t), o)
	put(t, q, 0, 250)
	var sum int64
	for name, read := range map[string]func(){
		"Read":        func() { u, _ := q.Read(130); sum += u.PhysicalOffset },
		"Read beyond": func() { u, _ := q.Read(999); sum += u.PhysicalOffset },
		"Entries": func() {
			entries, _ := q.Entries(130, 32)
			for i := range entries.Len() {
				sum += entries.At(i).PhysicalOffset
			}
			entries.Release()
		},
		"LastEntry": func() { at, _, _ := q.LastEntry(); sum += at },
		"again":     func() { sum += int64(len(q.Dir())); _ = q.Put(130, entryAt(130)) },
	} {
		if n := testing.AllocsPerRun(100, read); n != 0 {
			t.Errorf("%s allocates %v times", name, n)
		}
	}
	if sum == 0 {
		t.Error("nothing was read")
	}
}
