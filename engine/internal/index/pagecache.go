package index

import (
	"slices"

	"commitlab/engine/internal/segment"
)

// strideBytes is the alignment of the ranges that are written back and dropped. It is one huge page,
// which the kernel can only write or drop as a whole.
const strideBytes = segment.StrideBytes

// trimCache keeps the index from filling memory, which would make the kernel reclaim pages in the
// threads that append and dispatch. It starts the writeback of new items, which never change, and
// drops all but the newest Options.CachedBytes from the page cache. Failures only cost memory.
func (s *Set) trimCache() {
	keep := s.opt.CachedBytes
	if keep == 0 {
		return
	}
	for _, f := range slices.Backward(s.Files()) {
		items, end := int64(s.layout.itemAt(0)), int64(s.layout.itemAt(int(f.count.Load())))
		if f.inherited {
			f.inherited = false
			if resident, err := f.seg.Resident(items, end-items); err == nil && !resident {
				f.cold.Store(end)
			}
		}
		// Only clean pages can be dropped. The slots stay dirty until the file is durable.
		first, clean := int64(0), f.seg.Size()
		if !f.durable.Load() {
			first = (items + strideBytes - 1) &^ (strideBytes - 1)
			clean = max(f.writtenBack, first)
			if to := end &^ (strideBytes - 1); to > clean {
				_ = f.seg.StartWriteback(clean, to-clean)
				f.writtenBack = to
			}
		}
		to := min(end-keep, clean)
		if to < f.seg.Size() {
			to &^= strideBytes - 1
		}
		if to > max(f.dropped, first) {
			f.cold.Store(max(f.cold.Load(), to))
			_ = f.seg.Drop(first, to-first) // includes the pages that searches have read since
			f.dropped = to
		}
		keep = max(keep-(end-first), 0)
	}
}

// isCold reports whether the byte at the given position is probably not in the page cache.
func (f *File) isCold(at int) bool { return int64(at) < f.cold.Load() }

// readCold returns a copy of mapped, the bytes at the given position. It reads them with a system
// call, because a page fault would read far ahead and block one of Go's Ps meanwhile. If that fails
// it returns mapped, so that reading the mapping gives the bytes or the error.
func (f *File) readCold(mapped []byte, at int) []byte {
	b := make([]byte, len(mapped))
	if _, err := f.seg.ReadAt(b, int64(at)); err != nil {
		return mapped
	}
	return b
}
