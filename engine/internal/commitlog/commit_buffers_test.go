package commitlog

import (
	"testing"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap/mmaptest"
)

func TestCommit_WritesZerosAheadOfSmallGroupsOnce(t *testing.T) {
	for name, c := range map[string]struct {
		sync      bool
		bodyBytes int
		zeros     bool
	}{
		"small groups":       {true, smallGroupBytes / 4, true},
		"large groups":       {true, smallGroupBytes, false},
		"asynchronous flush": {false, smallGroupBytes / 4, false},
	} {
		l, heap := newLog(t, func(o *Options) {
			o.SyncFlush, o.SyncPath = c.sync, segment.SyncPwrite
			o.Files.FileBytes, o.TransientBufferBytes = 4*maxZeroAheadBytes, maxZeroAheadBytes
		})
		var records []Position
		var reached int64 // the highest offset written
		extending := 0    // syncs that included a block which had never been written
		for l.Appended() < 2*maxZeroAheadBytes {
			before := reached
			records = append(records, mustAppend(t, l, c.bodyBytes))
			if err := l.Flush(); err != nil {
				t.Fatal(err)
			}
			for _, e := range heap.Trace() {
				if e.Op == mmaptest.OpWrite {
					reached = max(reached, e.Off+e.N)
				}
			}
			if reached > before {
				extending++
			}
		}
		if c.zeros && extending > 3 || !c.zeros && reached != l.Appended() {
			t.Errorf("%s: %d of %d syncs wrote new blocks, up to %d in a log of %d bytes",
				name, extending, len(records), reached, l.Appended())
		}
		for _, p := range records {
			view, err := l.files.Last().View(p.End()-int64(c.bodyBytes), 1)
			if err != nil || view.Bytes()[0] != 'b' {
				t.Fatalf("%s: the record at %d was overwritten, or %v", name, p.PhysicalOffset, err)
			}
			view.Release()
		}
	}
}
