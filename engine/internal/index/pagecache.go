package index

import (
	"os"
	"slices"

	"commitlab/engine/internal/segment"
)

// strideBytes is the alignment of the ranges that are written back and dropped. It is one huge
// page, which the kernel can only write or drop as a whole.
const strideBytes = segment.StrideBytes

// roundDownToStride rounds a position down to a multiple of strideBytes.
func roundDownToStride(position int64) int64 { return position &^ (strideBytes - 1) }

// BorrowedBytes returns how much page cache the index needs in addition to its own budget,
// Options.CachedBytes, to cache the keys of all unexpired records. The result is at most
// Options.MaxBorrowedBytes. It is safe for concurrent use.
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
	if f.full.Load() { // a full file's hash slots are in the page cache too
		bytesBeforeFirstItem := int64(f.layout.itemPosition(1))
		neededBytes += bytesBeforeFirstItem
	}
	return neededBytes
}

// trimCache drops the oldest slots and items from the page cache, until the index fits its budget.
// If memory filled up, the kernel would reclaim pages in the threads that append and dispatch.
// Failures are ignored, because they only cost memory.
func (s *Set) trimCache() {
	if s.opt.CachedBytes == 0 { // caching is left to the kernel
		return
	}
	files := s.Files()
	if s.reloadedTooMuch() { // forget what was dropped, so that it is dropped again
		s.reloaded.Store(0)
		for _, f := range files {
			f.droppedTo, f.slotsEvicted = 0, false
		}
	}
	budget := s.opt.CachedBytes + s.BorrowedBytes()
	budgetLeft := budget
	slotBytes := s.layout.slotsEnd()
	// Hash slots have priority, because they are 5 % of a default file but get 20 % of its reads.
	// Keep those of the newest files, up to half of the budget.
	for _, f := range slices.Backward(files) {
		f.checkResidency()
		if !f.durable.Load() { // its slots are not on disk yet, so they cannot be dropped
			continue
		}
		if budgetLeft-slotBytes >= budget/2 {
			budgetLeft -= slotBytes
		} else {
			f.evictSlots()
		}
	}
	// The newest items get the rest of the budget.
	for _, f := range slices.Backward(files) {
		budgetLeft -= f.trimItems(budgetLeft)
	}
}

// countColdRead accounts for a page that a search has probably read into the page cache.
func (s *Set) countColdRead() {
	s.reloaded.Add(int64(os.Getpagesize()))
	if s.reloadedTooMuch() && s.opt.Wake != nil {
		s.opt.Wake()
	}
}

func (s *Set) reloadedTooMuch() bool { return s.reloaded.Load() > s.opt.CachedBytes/2 }

// itemRange returns the positions in the file at which its items begin and end.
func (f *File) itemRange() (begin, end int64) {
	return f.layout.slotsEnd(), int64(f.layout.itemPosition(int(f.nextItem.Load())))
}

// checkResidency checks, once, whether the items of a file that existed before Load are in the page
// cache. If they are not, it marks the items and the slots as cold. Searches read cold data with a
// system call, to avoid page faults.
func (f *File) checkResidency() {
	if !f.residencyUnknown {
		return
	}
	f.residencyUnknown = false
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
	_ = f.seg.DropPages(0, f.layout.slotsEnd()) // a failure only costs memory
}

// trimItems drops the file's items from the page cache, except for the newest keepBytes. It returns
// keepBytes, or the size of all items if that is smaller. Failures are ignored, because they only
// cost memory.
//
// Dirty pages cannot be dropped, so an unsynced file needs two calls. The first starts the
// writeback of new items, and notes their end in f.writtenBackTo. The next call can drop them. Both
// work in aligned strides of one huge page.
func (f *File) trimItems(keepBytes int64) (keptBytes int64) {
	dropFrom, itemsEnd := f.itemRange()
	keptBytes = min(keepBytes, itemsEnd-dropFrom)
	cleanEnd := f.seg.Size() // items before this position are assumed to be on disk
	if !f.durable.Load() {
		dropFrom = roundDownToStride(dropFrom + strideBytes - 1) // round up, past the slots
		cleanEnd = max(f.writtenBackTo, dropFrom)
		if writeTo := roundDownToStride(itemsEnd); writeTo > cleanEnd {
			_ = f.seg.StartWriteback(cleanEnd, writeTo-cleanEnd)
			f.writtenBackTo = writeTo
		}
	}
	dropTo := min(itemsEnd-keepBytes, cleanEnd)
	if dropTo < f.seg.Size() { // only the end of the file may be unaligned
		dropTo = roundDownToStride(dropTo)
	}
	if dropTo > max(f.droppedTo, dropFrom) { // there is more to drop than in earlier calls
		f.coldBefore.Store(max(f.coldBefore.Load(), dropTo))
		// Start at dropFrom, not at f.droppedTo, because searches may have reloaded dropped pages.
		_ = f.seg.DropPages(dropFrom, dropTo-dropFrom)
		f.droppedTo = dropTo
	}
	return keptBytes
}

// isCold reports whether the item at the given position is probably not in the page cache.
func (f *File) isCold(position int) bool { return int64(position) < f.coldBefore.Load() }

// readCold reads bytes that are probably not in the page cache. mapped is their slice of the file's
// mapping, and position is their position in the file. It uses a system call, because a page fault
// would read far ahead, and Go's scheduler could not reuse the CPU meanwhile.
func (f *File) readCold(mapped []byte, position int) []byte {
	defer f.onColdRead()
	b := make([]byte, len(mapped))
	if _, err := f.seg.ReadAt(b, int64(position)); err != nil {
		return mapped // fall back to the mapping, where a lasting error causes a memory fault
	}
	return b
}
