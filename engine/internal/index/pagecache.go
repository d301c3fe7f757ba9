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
	var liveBytes int64
	for _, f := range s.Files() {
		liveBytes += f.liveBytes(s.logStart.Load())
	}
	excessBytes := max(liveBytes-s.opt.CachedBytes, 0)
	return min(excessBytes, s.opt.MaxBorrowedBytes)
}

// liveBytes estimates how much of the file is needed to find the records from logStart on. It
// assumes that the keys are spread evenly over the log.
func (f *File) liveBytes(logStart int64) int64 {
	begin, end := f.beginPhysical.Load(), f.endPhysical.Load()
	if end < logStart {
		return 0
	}
	neededBytes := int64(f.Len()) * ItemBytes
	if begin < logStart {
		unexpiredShare := float64(end-logStart) / float64(end-begin)
		neededBytes = int64(unexpiredShare * float64(neededBytes))
	}
	if f.full.Load() { // its slots are in the page cache too
		neededBytes += int64(f.layout.itemPosition(1))
	}
	return neededBytes
}

// trimCache drops the oldest slots and items from the page cache, until the index fits its budget.
// Full memory would make the kernel reclaim pages in the threads that append and dispatch. Failures
// are ignored, because they only cost memory.
//
// The slots of full files may take half of the budget. They are a twentieth of a default file, but
// get a fifth of its reads. The newest items take the rest.
func (s *Set) trimCache() {
	if s.opt.CachedBytes == 0 { // caching is left to the kernel
		return
	}
	files := s.Files()
	budget := s.opt.CachedBytes + s.BorrowedBytes()
	budgetLeft := budget
	slotBytes := s.layout.slotsEnd()
	for _, f := range slices.Backward(files) {
		f.checkInherited()
		if !f.durable.Load() { // its slots are in a slotTable, or dirty
			continue
		}
		if budgetLeft-slotBytes >= budget/2 {
			budgetLeft -= slotBytes
		} else {
			f.evictSlots()
		}
	}
	for _, f := range slices.Backward(files) {
		budgetLeft -= f.trimItems(budgetLeft)
	}
}

// itemRange returns the positions in the file at which its items begin and end.
func (f *File) itemRange() (begin, end int64) {
	return f.layout.slotsEnd(), int64(f.layout.itemPosition(int(f.count.Load())))
}

// checkInherited checks, once, whether the items of a file that existed before Load are in the page
// cache. If they are not, it marks the items and the slots as cold.
func (f *File) checkInherited() {
	if !f.inherited {
		return
	}
	f.inherited = false
	begin, end := f.itemRange()
	resident, err := f.seg.Resident(begin, end-begin)
	if err != nil {
		return // the marks are only an optimization
	}
	if !resident {
		f.coldBefore.Store(end)
		f.slotsAreCold.Store(true)
	}
}

// evictSlots drops the slots of a durable file from the page cache, once.
func (f *File) evictSlots() {
	if f.slotsEvicted {
		return
	}
	f.slotsEvicted = true
	f.slotsAreCold.Store(true)
	_ = f.seg.Drop(0, f.layout.slotsEnd()) // a failure only costs memory
}

// trimItems drops all but the newest keepBytes of items from the page cache, and returns how much
// of that allowance the file uses. If the file is not durable, it also starts the writeback of new
// items, so that a later call can drop them. Failures are ignored, because they only cost memory.
func (f *File) trimItems(keepBytes int64) (keptBytes int64) {
	dropFrom, itemsEnd := f.itemRange()
	keptBytes = min(keepBytes, itemsEnd-dropFrom)
	cleanEnd := f.seg.Size() // only clean pages can be dropped
	if !f.durable.Load() {
		dropFrom = wholeStrides(dropFrom + strideBytes - 1) // round up, past the slots
		cleanEnd = max(f.writtenBackTo, dropFrom)
		if writeTo := wholeStrides(itemsEnd); writeTo > cleanEnd {
			_ = f.seg.StartWriteback(cleanEnd, writeTo-cleanEnd)
			f.writtenBackTo = writeTo
		}
	}
	dropTo := min(itemsEnd-keepBytes, cleanEnd)
	if dropTo < f.seg.Size() { // only the end of the file may be unaligned
		dropTo = wholeStrides(dropTo)
	}
	if dropTo > max(f.droppedTo, dropFrom) {
		f.coldBefore.Store(max(f.coldBefore.Load(), dropTo))
		// Start at dropFrom, not at f.droppedTo, because searches may have reloaded dropped pages.
		_ = f.seg.Drop(dropFrom, dropTo-dropFrom)
		f.droppedTo = dropTo
	}
	return keptBytes
}

// isCold reports whether the item at the given position is probably not in the page cache.
func (f *File) isCold(position int) bool { return int64(position) < f.coldBefore.Load() }

// readCold returns a copy of mapped, the bytes at the given position. It reads them with a system
// call, because a page fault would read far ahead and block one of Go's Ps meanwhile. If that fails
// it returns mapped, so that reading the mapping gives the bytes or the error.
func (f *File) readCold(mapped []byte, position int) []byte {
	b := make([]byte, len(mapped))
	if _, err := f.seg.ReadAt(b, int64(position)); err != nil {
		return mapped
	}
	return b
}
