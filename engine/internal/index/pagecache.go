package index

import "commitlab/engine/mmap"

// strideBytes is the alignment of the ranges that are written back.
const strideBytes = mmap.HugePageBytes

// maxWatchedFiles is the most older files that one Step asks the kernel about. With the default layout,
// they hold 320 million keys.
const maxWatchedFiles = 16

// watchPageCache starts the writeback of new items, so that the kernel can evict them, and notes
// what it has evicted. It looks at the last file, and at a few of the others in turn.
//
// No part of the index is marked as cold, because a lookup may search every index file to find one
// record.
func (s *Set) watchPageCache() {
	files := s.Files()
	if len(files) == 0 {
		return
	}
	last, older := files[len(files)-1], files[:len(files)-1]
	last.startWriteback() // the others are full, so Step syncs them
	last.noticeEviction()
	for range min(len(older), maxWatchedFiles) {
		s.nextWatched = (s.nextWatched + 1) % len(older)
		older[s.nextWatched].noticeEviction()
	}
}

// itemRange returns the positions in the file at which its items begin and end.
func (f *File) itemRange() (begin, end int64) {
	return f.layout.slotsEnd(), int64(f.layout.itemPosition(int(f.nextItem.Load())))
}

// startWriteback starts writing the strides that have been filled with items since the last call.
func (f *File) startWriteback() {
	begin, end := f.itemRange()
	from, to := max(begin, f.writtenBackTo), end&^(strideBytes-1)
	if to > from && !f.durable.Load() {
		_ = f.seg.StartWriteback(from, to-from) // the sync of the file reports any error
		f.writtenBackTo = to
	}
}

// noticeEviction asks the kernel whether the oldest items and the first slots are still cached. If
// not, it marks them as cold. Searches read cold data with a system call, to avoid page faults.
func (f *File) noticeEviction() {
	evicted := func(from, to int64) bool {
		resident, err := f.seg.Resident(from, to-from)
		return !resident && err == nil
	}
	begin, end := f.itemRange()
	if f.residencyUnknown && evicted(begin, end) { // Load has cached some pages, in no order of age
		f.coldBefore.Store(end)
	}
	f.residencyUnknown = false
	if from := max(begin, f.coldBefore.Load()); from < end {
		f.coldBefore.Store(f.skipEvicted(from, end))
	}
	if f.durable.Load() && !f.slotsAreCold.Load() {
		f.slotsAreCold.Store(evicted(0, min(begin, strideBytes)))
	}
}

// skipEvicted returns the position in [pos, end] from which the file seems to be in the page cache.
// The kernel evicts old pages first, so it stops at the first stride that is wholly cached, or
// about which the kernel cannot say.
func (f *File) skipEvicted(pos, end int64) int64 {
	for pos < end {
		n := min(strideBytes, end-pos)
		if resident, err := f.seg.Resident(pos, n); resident || err != nil {
			break
		}
		pos += n
	}
	return pos
}

// isCold reports whether the item at the given position is probably not in the page cache.
func (f *File) isCold(position int) bool { return int64(position) < f.coldBefore.Load() }

// readCold reads bytes that are probably not in the page cache. mapped is their slice of the file's
// mapping, and position is their position in the file. It uses a system call, because a page fault
// would read far ahead, and Go's scheduler could not reuse the CPU meanwhile.
func (f *File) readCold(mapped []byte, position int) []byte {
	b := make([]byte, len(mapped))
	if _, err := f.seg.ReadAt(b, int64(position)); err != nil {
		return mapped // fall back to the mapping, where a lasting error causes a memory fault
	}
	return b
}
