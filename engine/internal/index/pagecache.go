package index

import (
	"slices"

	"commitlab/engine/internal/segment"
)

// strideBytes is the alignment of the ranges that are written back and dropped. It is one huge
// page, which the kernel can only write or drop as a whole.
const strideBytes = segment.StrideBytes

// wholeStrides rounds a position down to a multiple of strideBytes.
func wholeStrides(position int64) int64 { return position &^ (strideBytes - 1) }

// BorrowedBytes returns how much page cache the index claims beyond Options.CachedBytes. It is safe
// for concurrent use.
func (s *Set) BorrowedBytes() int64 {
	var live int64
	for _, f := range s.Files() {
		live += f.liveBytes(s.logStart.Load())
	}
	return min(max(live-s.opt.CachedBytes, 0), s.opt.MaxBorrowedBytes)
}

// liveBytes estimates how much of the file is needed to find the records from logStart on. It
// assumes that the keys are spread evenly over the log.
func (f *File) liveBytes(logStart int64) int64 {
	begin, end := f.beginPhysical.Load(), f.endPhysical.Load()
	if end < logStart {
		return 0
	}
	live := int64(f.Len()) * ItemBytes
	if begin < logStart {
		share := float64(end-logStart) / float64(end-begin)
		live = int64(share * float64(live))
	}
	if f.full.Load() { // its slots are in the page cache too
		live += int64(f.layout.itemAt(1))
	}
	return live
}

// trimCache keeps the index from filling memory, which would make the kernel reclaim pages in the
// threads that append and dispatch. Failures only cost memory.
//
// The slots of full files may take half of the budget. They are a twentieth of a default file, but
// get a fifth of its reads. The newest items take the rest.
func (s *Set) trimCache() {
	if s.opt.CachedBytes == 0 {
		return
	}
	files := s.Files()
	budget := s.opt.CachedBytes + s.BorrowedBytes()
	keep := budget
	slotBytes := int64(s.layout.itemAt(0))
	for _, f := range slices.Backward(files) {
		f.checkInherited()
		if !f.durable.Load() { // its slots are in a slotTable, or dirty
			continue
		}
		if keep-slotBytes >= budget/2 {
			keep -= slotBytes
		} else {
			f.evictSlots()
		}
	}
	for _, f := range slices.Backward(files) {
		keep -= f.trimItems(keep)
	}
}

// itemRange returns the positions in the file at which its items begin and end.
func (f *File) itemRange() (begin, end int64) {
	return int64(f.layout.itemAt(0)), int64(f.layout.itemAt(int(f.count.Load())))
}

// checkInherited marks a file from before Load as cold, unless its items are in the page cache.
func (f *File) checkInherited() {
	if !f.inherited {
		return
	}
	f.inherited = false
	begin, end := f.itemRange()
	resident, err := f.seg.Resident(begin, end-begin)
	if err == nil && !resident {
		f.cold.Store(end)
		f.coldSlots.Store(true)
	}
}

// evictSlots drops the slots of a durable file from the page cache, once.
func (f *File) evictSlots() {
	if f.slotsEvicted {
		return
	}
	f.slotsEvicted = true
	f.coldSlots.Store(true)
	_ = f.seg.Drop(0, int64(f.layout.itemAt(0)))
}

// trimItems starts the writeback of new items, which never change, and drops all but the newest
// keep bytes of items from the page cache. It returns how many of those bytes the file has used.
func (f *File) trimItems(keep int64) (used int64) {
	first, end := f.itemRange()
	used = min(keep, end-first)
	clean := f.seg.Size() // only clean pages can be dropped
	if !f.durable.Load() {
		first = wholeStrides(first + strideBytes - 1)
		clean = max(f.writtenBack, first)
		if to := wholeStrides(end); to > clean {
			_ = f.seg.StartWriteback(clean, to-clean)
			f.writtenBack = to
		}
	}
	to := min(end-keep, clean)
	if to < f.seg.Size() {
		to = wholeStrides(to)
	}
	if to > max(f.dropped, first) {
		f.cold.Store(max(f.cold.Load(), to))
		_ = f.seg.Drop(first, to-first) // includes the pages that searches have read since
		f.dropped = to
	}
	return used
}

// isCold reports whether the item at the given position is probably not in the page cache.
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
