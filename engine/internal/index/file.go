package index

import (
	"fmt"
	"math"
	"sync"
	"sync/atomic"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// A File is one index file of a Set. Its header fields are cached in memory, so a search can rule
// out the file without touching its pages.
type File struct {
	layout Layout        // immutable
	seg    *segment.File // immutable
	view   segment.View  // view of the whole file; held while the file is in the set
	mapped []byte        // view.Bytes(); used only by the writer and recovery

	slotTable atomic.Pointer[slotTable] // nil while the slots in the file are current; see moveSlotsToMemory
	slotsMu   sync.RWMutex              // held to replace slotTable; read-locked to read a slot

	// Only the writer and recovery modify the following fields.
	nextItem      atomic.Int32 // at least 1; updated before the slot
	beginMs       atomic.Int64 // 0 if unknown
	endMs         atomic.Int64
	beginPhysical atomic.Int64
	endPhysical   atomic.Int64
	// timesOrdered is true if the store times of the items never decrease, so that all of them lie
	// between beginMs and endMs. This is known only for files written entirely by this process.
	timesOrdered atomic.Bool
	// full reports that the file will not be modified again. It is set after the last write.
	full atomic.Bool

	usedSlots int32 // number of non-empty slots; used only by the writer and recovery
	// writeErr is the fault that interrupted the last items, or nil. The header in the file may then
	// count those items. Only the writer and Sync use it.
	writeErr error

	// coldBefore is the position in the file before which items are probably not in the page cache.
	coldBefore atomic.Int64
	// slotsAreCold means that the slots are probably not in the page cache. It applies to a full
	// file.
	slotsAreCold atomic.Bool
	// Only Step uses the following fields once the file is in the set.
	writtenBackTo    int64 // position in the file
	residencyUnknown bool  // the file existed before Load; see noticeEviction

	durable            atomic.Bool // the file is full and synced, or recovery found it durable
	corruptionReported atomic.Bool
	slotCheck          slotCheck
}

// newFile returns a File for a mapped segment with header h. The File takes ownership of seg.
func (s *Set) newFile(seg *segment.File, h Header) (*File, error) {
	view, err := seg.View(0, s.layout.FileBytes())
	if err != nil {
		return nil, fmt.Errorf("index: %w", err)
	}
	f := &File{layout: s.layout, seg: seg, view: view, mapped: view.Bytes()}
	f.cacheHeader(h)
	return f, nil
}

// cacheHeader caches the fields of the index file header h in memory.
func (f *File) cacheHeader(h Header) {
	nextItem := max(h.Count, emptyCount) // an empty file may also have a count of 0
	f.beginMs.Store(h.BeginMs)
	f.endMs.Store(h.EndMs)
	f.beginPhysical.Store(h.BeginPhysical)
	f.endPhysical.Store(h.EndPhysical)
	f.usedSlots = h.UsedSlots
	f.timesOrdered.Store(nextItem == emptyCount) // the order of existing items is unknown
	f.full.Store(int(nextItem) >= f.layout.Items)
	f.nextItem.Store(nextItem)
}

// Header returns the current header. Only the writer and recovery may call it.
func (f *File) Header() Header {
	return Header{
		BeginMs:       f.beginMs.Load(),
		EndMs:         f.endMs.Load(),
		BeginPhysical: f.beginPhysical.Load(),
		EndPhysical:   f.endPhysical.Load(),
		UsedSlots:     f.usedSlots,
		Count:         f.nextItem.Load(),
	}
}

// Path returns the file's path.
func (f *File) Path() string { return f.seg.Path() }

// Len returns the number of items in the file.
func (f *File) Len() int { return int(f.nextItem.Load()) - 1 }

// outsideTimeRange reports whether the file is known to have no item with a store time in [beginMs,
// endMs].
func (f *File) outsideTimeRange(beginMs, endMs int64) bool {
	if !f.timesOrdered.Load() { // items may then lie outside the header's times
		return false
	}
	return endMs < f.beginMs.Load() || beginMs > f.endMs.Load()
}

// storeTimeBounds returns the earliest and latest possible store time of index item n, in Unix
// milliseconds. An item stores only whole seconds since the file's begin time.
//
// An unknown bound is math.MinInt64 or math.MaxInt64.
func (f *File) storeTimeBounds(n, seconds int32) (earliest, latest int64) {
	beginMs := f.beginMs.Load()
	if beginMs <= 0 || seconds < 0 || f.endMs.Load() < beginMs { // the times are inconsistent
		return math.MinInt64, math.MaxInt64
	}
	earliest = beginMs + int64(seconds)*1000
	latest = earliest + 999 // the last millisecond of that second
	switch {
	case n == 1: // RocketMQ counts the first item's seconds from the previous file
		earliest = beginMs
	case seconds == 0 && !f.timesOrdered.Load(): // the clock may have been set back to before beginMs
		earliest = math.MinInt64
	case seconds == math.MaxInt32: // the value may have been clamped
		latest = math.MaxInt64
	}
	return earliest, latest
}

// releaseView releases the writer's view of a file that is being removed from the set.
func (f *File) releaseView() {
	_ = f.freeSlotTable() // a failure only costs memory
	f.view.Release()
	f.mapped = nil
}

// close closes the file without deleting it. Cursors that hold the file stay valid.
func (f *File) close() {
	f.releaseView()
	f.seg.Shutdown()
}

// hashesAt returns the key hashes that this file holds for the record at the given log offset,
// newest first. It looks only at the end of the file, so the record must be the last one indexed.
func (f *File) hashesAt(physical int64) (hashes []int32, err error) {
	view, err := f.seg.View(0, f.layout.FileBytes())
	if err != nil {
		return nil, nil // the file was deleted concurrently, so it had only older records
	}
	defer view.Release()
	defer mmap.Recover(&err, mmap.GuardFaults())
	for n := f.Len(); n > 0; n-- {
		item := f.layout.Item(view.Bytes(), n)
		if item.Physical != physical {
			break
		}
		hashes = append(hashes, item.Hash)
	}
	return hashes, nil
}
