package index

import (
	"encoding/binary"
	"fmt"
	"math"
	"sync/atomic"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// A File is one index file of a Set. What readers need of the header is kept in
// memory, so that they touch no page of a file that cannot have an answer.
type File struct {
	layout Layout        // immutable
	seg    *segment.File // immutable
	own    segment.View  // the whole file; held until the file leaves the set
	b      []byte        // own.Bytes(), for the writer and recovery only
	bulk   *bulk         // of the writer; nil unless the index is being built

	// Written by the writer and recovery only.
	count         atomic.Int32 // number of the next item, at least 1; stored before a slot leads to the item
	beginMs       atomic.Int64 // 0 if unknown
	endMs         atomic.Int64
	beginPhysical atomic.Int64
	endPhysical   atomic.Int64
	// ordered: all store times are known not to fall, so that begin and end bound
	// them. Only what this process wrote is known.
	ordered atomic.Bool
	// full: no more stores come; set after the last one.
	full atomic.Bool

	used int32 // slots with items; of the writer and recovery

	durable atomic.Bool // synced since it became full, or found durable by Open
	damaged atomic.Bool // a bad link was met and reported
}

// newFile takes over a mapped segment whose header is h.
func newFile(layout Layout, seg *segment.File, h Header) (*File, error) {
	own, err := seg.View(0, layout.FileBytes())
	if err != nil {
		return nil, fmt.Errorf("index: %w", err)
	}
	f := &File{layout: layout, seg: seg, own: own, b: own.Bytes()}
	f.adopt(h)
	return f, nil
}

// adopt takes the header's values over into memory.
func (f *File) adopt(h Header) {
	count := max(h.Count, 1)
	f.beginMs.Store(h.BeginMs)
	f.endMs.Store(h.EndMs)
	f.beginPhysical.Store(h.BeginPhysical)
	f.endPhysical.Store(h.EndPhysical)
	f.used = h.UsedSlots
	f.ordered.Store(count == 1)
	f.full.Store(int(count) >= f.layout.Items)
	f.count.Store(count)
}

// Header is the header now. It is for the writer and recovery only.
func (f *File) Header() Header {
	return Header{
		BeginMs: f.beginMs.Load(), EndMs: f.endMs.Load(),
		BeginPhysical: f.beginPhysical.Load(), EndPhysical: f.endPhysical.Load(),
		UsedSlots: f.used, Count: f.count.Load(),
	}
}

// Path is the name the file was opened under.
func (f *File) Path() string { return f.seg.Path() }

// Len is the number of items.
func (f *File) Len() int { return int(f.count.Load()) - 1 }

// put adds an item; the file is not full. If a store faults, the item does not
// count, or no slot leads to it: putting it again is right in either case.
func (f *File) put(hash int32, physical, storeMs int64) (err error) {
	at, it := f.layout.itemAt(int(f.count.Load())), Item{Hash: hash, Physical: physical}
	if f.bulk != nil { // memory of the process: no store faults, so none is guarded
		item, err := f.room()
		if err != nil {
			return err
		}
		f.enter(f.bulk.head, item, it, storeMs)
		if f.full.Load() {
			return f.finish() // after an error EndBuild tries again
		}
		return nil
	}
	if err := f.seg.Back(int64(at + ItemBytes)); err != nil {
		return err
	}
	defer mmap.Recover(&err, mmap.GuardFaults())
	f.enter(f.b, f.b[at:], it, storeMs)
	return nil
}

// enter stores the next item to its place and makes it the newest of its slot. head has the
// bytes of the header. Both lie in the file, or in memory while the index is built.
func (f *File) enter(head, place []byte, it Item, storeMs int64) {
	n, slot := f.count.Load(), f.layout.SlotOf(it.Hash)
	if f.bulk != nil { // nothing searches it yet
		it.Previous = f.bulk.slots.exchange(slot, n)
	} else if it.Previous = int32(mmap.LoadUint32BE(f.b, f.layout.slotAt(slot))); it.Previous < 0 || it.Previous >= n {
		it.Previous = 0
	}
	if n == 1 {
		f.beginMs.Store(storeMs)
		f.beginPhysical.Store(it.Physical)
		binary.BigEndian.PutUint64(head[beginTimeAt:], uint64(storeMs))
		binary.BigEndian.PutUint64(head[beginPhysicalAt:], uint64(it.Physical))
	} else {
		// Note: the original takes the first item's seconds from the end of the
		// previous file, which makes its time too late (see File.times).
		it.Seconds = secondsBetween(f.beginMs.Load(), storeMs)
		if storeMs < f.endMs.Load() && f.ordered.Load() {
			f.ordered.Store(false)
		}
	}
	encodeItem(place, it)
	binary.BigEndian.PutUint32(head[countAt:], uint32(n+1))
	f.count.Store(n + 1) // in order: a process that is killed has stored what is above, if the slot leads to it
	if f.bulk == nil {
		mmap.StoreUint32BE(f.b, f.layout.slotAt(slot), uint32(n))
	}

	if it.Previous == 0 {
		f.used++
		binary.BigEndian.PutUint32(head[usedSlotsAt:], uint32(f.used))
	}
	if f.endPhysical.Load() != it.Physical || n == 1 {
		f.endPhysical.Store(it.Physical)
		binary.BigEndian.PutUint64(head[endPhysicalAt:], uint64(it.Physical))
	}
	if f.endMs.Load() != storeMs || n == 1 {
		f.endMs.Store(storeMs)
		binary.BigEndian.PutUint64(head[endTimeAt:], uint64(storeMs))
	}
	if int(n)+1 == f.layout.Items {
		f.full.Store(true)
	}
}

// prefetch prefetches the cache line of a hash's slot.
func (f *File) prefetch(hash int32) {
	slot := f.layout.SlotOf(hash)
	if f.bulk != nil {
		f.bulk.slots.prefetch(slot)
		return
	}
	at := f.layout.slotAt(slot)
	mmap.PrefetchWrite(f.b[at : at+SlotBytes])
}

// misses reports that no item of the file can lie in [beginMs, endMs].
func (f *File) misses(beginMs, endMs int64) bool {
	return f.ordered.Load() && (endMs < f.beginMs.Load() || beginMs > f.endMs.Load())
}

// times is the range in which the store time of item n lies, as far as it is known. A
// clock that was set back before begin leaves 0 seconds; a file that ends before it
// begins, by such a clock or by damage, has no known times. The original
// stores a first item with the seconds since the end of the previous file,
// although it lies at begin.
func (f *File) times(n, seconds int32) (earliest, latest int64) {
	begin := f.beginMs.Load()
	if begin <= 0 || seconds < 0 || f.endMs.Load() < begin {
		return math.MinInt64, math.MaxInt64
	}
	earliest = begin + int64(seconds)*1000
	latest = earliest + 999
	switch {
	case n == 1:
		earliest = begin
	case seconds == 0 && !f.ordered.Load():
		earliest = math.MinInt64
	case seconds == math.MaxInt32:
		latest = math.MaxInt64
	}
	return earliest, latest
}

// disown releases the view of the writer, when the file leaves the set.
func (f *File) disown() {
	f.own.Release()
	f.b = nil
}

// close closes the file and keeps it on disk. Cursors in it stay valid.
func (f *File) close() {
	_ = f.dropBulk() // of a set that could not be built: nothing reads the file
	f.disown()
	f.seg.Shutdown()
}

// hashesAt returns the hashes of the last items, as far as they are of the
// record at physical, newest first.
func (f *File) hashesAt(physical int64) (hashes []int32, err error) {
	if err := f.writeItems(); err != nil {
		return nil, err
	}
	held, err := f.seg.View(0, f.layout.FileBytes())
	if err != nil {
		return nil, nil // taken down meanwhile: it has only older records
	}
	defer held.Release()
	defer mmap.Recover(&err, mmap.GuardFaults())
	for n := f.Len(); n > 0; n-- {
		it := f.layout.Item(held.Bytes(), n)
		if it.Physical != physical {
			break
		}
		hashes = append(hashes, it.Hash)
	}
	return hashes, nil
}
