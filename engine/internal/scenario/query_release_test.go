package scenario

import (
	"path/filepath"
	"testing"

	. "commitlab/engine"
	"commitlab/engine/mmap/mmaptest"
)

// The 40 keys have the same hash, so each query skips many candidates. Close unmaps only the files that nobody holds.
func TestQuery_HoldsNoFile(t *testing.T) {
	t.Parallel()
	heap := newHeap(t)
	s := openStore(t, scratch(t), small(withSystem(Options{CommitLogFileBytes: 1 << 20}, heap)))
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
	if n := calls(heap, mmaptest.OpUnmap, layoutOf(s).IndexDir()); n != 1 {
		t.Errorf("Close unmapped %d index files, want 1, which no cursor should still hold", n)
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
	logDir := layoutOf(s).CommitLogDir()
	if mapped, unmapped := calls(heap, mmaptest.OpMap, logDir), calls(heap, mmaptest.OpUnmap, logDir); mapped != unmapped {
		t.Errorf("%d of %d log files are unmapped: a candidate is still held", unmapped, mapped)
	}
}

// calls returns the number of calls of kind op on files in dir.
func calls(heap *mmaptest.Heap, op mmaptest.Op, dir string) (n int) {
	for _, e := range heap.Trace() {
		if e.Op == op && filepath.Dir(e.Path) == dir {
			n++
		}
	}
	return n
}
