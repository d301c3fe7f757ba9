package consumequeue

import (
	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// A queue file grows fast if it has at least fastBytes of unsynced entries. Its pages are then
// handled in groups, because a page fault and a TLB flush for each page cost more than its entries.
const (
	fastBytes  = 32 << 10
	groupBytes = 2 * fastBytes // a sync writes a whole group, so at most twice as much as it must
)

func (q *Queue) growsFast(f *segment.File) bool {
	return q.opt.WriteBack && f.WritePosition()-f.FlushedPosition() >= fastBytes
}

// prefault prepares the next group of pages, if the next n bytes of a fast file reach into it. A
// failure only costs time. The caller must hold putMu.
func (q *Queue) prefault(f *segment.File, n int64) {
	pos := f.WritePosition()
	from := (pos + groupBytes - 1) &^ (groupBytes - 1)
	to := from + groupBytes
	// The end of the file is left out: if another process has truncated it, a write there would hide that.
	if pos+n <= from || to >= f.Size() || !q.growsFast(f) {
		return
	}
	if f.Allocate(pos, to) == nil && f.WriteZeros(from, to) == nil { // one write creates one folio
		_ = f.WithRegion(func(r mmap.Region) error { return r.Populate(from, groupBytes, mmap.PopulateWrite) })
	}
}

// writeProtect prepares the fast files of a queue for a sync. A failure only costs time.
func (q *Queue) writeProtect() {
	for _, f := range unsyncedFiles(q.files) {
		if q.growsFast(f) {
			from := f.FlushedPosition() &^ (groupBytes - 1)
			_ = f.WriteProtect(from, f.WritePosition()-from)
		}
	}
}
