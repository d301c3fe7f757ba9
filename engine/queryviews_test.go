package engine

import (
	"path/filepath"
	"testing"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap/mmaptest"
)

// A query releases the candidates that it skips and holds the messages that it returns. The 40 keys
// have the same hash, and the log file of a closed store is unmapped with its last reference.
func TestQuery_HoldsOnlyWhatItReturns(t *testing.T) {
	heap := mmaptest.NewHeap()
	s := openStore(t, scratch(t), small(Options{Dispatch: On, Mapper: heap, Disk: heap, LogSettings: LogSettings{CommitLogFileBytes: 1 << 20}}))
	keys := colliding(40)
	var want []int64
	for _, key := range keys {
		want = append(want, put(t, s, keyedMessage("t", "", key, "body of "+key)).PhysicalOffset)
	}
	dispatched(t, s)
	var queries []Query
	for _, key := range keys {
		queries = append(queries, Query{Topic: "t", Key: key, Limit: 32})
	}
	found, err := tryQuery(s, queries...)
	if err != nil {
		t.Fatal(err)
	}
	views := found.Messages
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if n := calls(heap, mmaptest.OpUnmap, s.dir.Index()); n != 1 {
		t.Errorf("%d index files were unmapped by Close, want the one that cursors have let go", n)
	}
	if len(views) != len(keys) {
		t.Fatalf("%d answers, want %d", len(views), len(keys))
	}
	for i := range views {
		v := &views[i]
		if v.PhysicalOffset != want[i] || string(v.Body) != "body of "+keys[i] || len(v.Bytes()) != v.Size {
			t.Errorf("answer %d: record at %d with body %q in %d bytes", i, v.PhysicalOffset, v.Body, len(v.Bytes()))
		}
	}
	before := calls(heap, mmaptest.OpUnmap, s.dir.CommitLog()) // a file that was prepared
	found.Release()
	if n := calls(heap, mmaptest.OpUnmap, s.dir.CommitLog()); n != before+1 {
		t.Errorf("%d log files unmapped after the last view, want one: a view of what was passed over is held", n-before)
	}
}

// Goal: with indexHugePages every index file is asked to lie in large pages, new or found, and nothing
// else is unless the options say so. It takes two calls, for the pages and against
// reading ahead; other advice is one.
func TestIndexLiesInLargePages(t *testing.T) {
	dir := scratch(t)
	for opened := range 2 {
		heap := mmaptest.NewHeap()
		s := openStore(t, dir, small(Options{Dispatch: On, Mapper: heap, Disk: heap, IndexSettings: IndexSettings{IndexSlots: 7, IndexItems: 11, IndexHugePages: On}, FileSettings: FileSettings{Advise: segment.AdviseNormal}}))
		for i := range 25 * (1 - opened) {
			put(t, s, keyedMessage("t", "", "k", body(i)))
		}
		dispatched(t, s)
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if maps, advised := calls(heap, mmaptest.OpMap, s.dir.Index()), calls(heap, mmaptest.OpAdvise, s.dir.Index()); maps != 3 || advised != 2*maps {
			t.Errorf("store %d: %d index files mapped, %d calls of madvise, want 3 and 6", opened, maps, advised)
		}
		if n := calls(heap, mmaptest.OpAdvise, s.dir.CommitLog()); n > 0 {
			t.Errorf("store %d: %d calls of madvise for the log", opened, n)
		}
	}
}

// calls is how many calls of a kind there were for files in dir.
func calls(heap *mmaptest.Heap, op mmaptest.Op, dir string) (n int) {
	for _, e := range heap.Trace() {
		if e.Op == op && filepath.Dir(e.Path) == dir {
			n++
		}
	}
	return n
}
