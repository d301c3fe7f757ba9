package index

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"commitlab/engine/mmap"
)

// sectorBytes is the number of bytes that a disk writes atomically. An index item may span two
// sectors.
const sectorBytes = 512

// Recover repairs the loaded files so that the package's invariants hold, and deletes empty files.
// It repairs every file that contradicts its own items and, after an unclean shutdown, every
// file that may not be durable.
//
// Recover must be called before the first Add and must not run concurrently with other methods.
// Afterward, EndPhysical returns the offset that RecoverableEnd predicted.
func (s *Set) Recover() error {
	if err := s.removeLost(); err != nil {
		return err
	}
	files := s.Files()
	plans, err := s.planRecovery()
	if err != nil {
		return err
	}
	s.recoveryPlans = nil
	trustedCount := s.countTrustedFiles(files) // the oldest files, known to be durable
	for i, plan := range plans {
		f := files[i]
		stillFilling := !f.full.Load() && i == len(files)-1
		f.durable.Store(!stillFilling)
		if plan.headerAgrees {
			continue // the file is intact
		}
		if i < trustedCount { // warn, because a crash cannot explain corruption in a durable file
			s.logger.Warn("the header or a slot of an index file contradicts its items; repairing the file",
				"file", f.Path())
		}
		if err := s.repair(f, plan.keepItems); err != nil {
			return err
		}
		f.durable.Store(f.full.Load())
	}
	if err := s.deleteFrom(len(plans)); err != nil { // files without a plan cannot be kept
		return err
	}
	return s.finishTruncation()
}

// RecoverableEnd predicts the log offset of the last record that will still be indexed after
// Recover, or returns -1 if there is none. It changes nothing.
//
// After a clean shutdown, the second result reports whether all keys of that record are indexed. It
// is false if the last file is full, because further keys may have been in a file that was lost.
func (s *Set) RecoverableEnd() (end int64, hasAllKeys bool, err error) {
	plans, err := s.planRecovery()
	if err != nil {
		return -1, false, err
	}
	end = -1
	for _, plan := range plans { // the last file that keeps any items decides
		if plan.keepItems > 0 {
			end = plan.endPhysical
			hasRoom := plan.keepItems < s.layout.capacity()
			hasAllKeys = plan.headerAgrees && hasRoom
		}
	}
	return end, hasAllKeys, nil
}

// KeepsAllKeys reports whether all keys of the last indexed record, r, will still be in the index
// after Recover. It returns false if the index cannot be read.
//
// The caller must first get the record's log offset from RecoverableEnd, which also computes
// s.recoveryPlans, and must call HashKeys on r.
func (s *Set) KeepsAllKeys(r *Record) bool {
	missingKeys := len(r.hashes)
	// Count the record's items, going backward from the last item that is kept.
	err := mmap.Guard(func() error {
		for i, plan := range slices.Backward(s.recoveryPlans) {
			f := s.Files()[i]
			for n := plan.keepItems; n > 0; n-- {
				if f.layout.Item(f.mapped, n).Physical != r.Physical {
					return nil
				}
				missingKeys--
			}
		}
		return nil
	})
	return err == nil && missingKeys <= 0
}

// recoveryPlan describes the leading items of a file that recovery can keep.
type recoveryPlan struct {
	keepItems    int
	firstHash    int32 // hash in the first item
	endPhysical  int64 // log offset in the last item to keep
	headerAgrees bool  // the header is consistent, so the items were not scanned
}

// planRecovery determines how many items of each index file recovery can keep. Everything after a
// lost item or a missing file is dropped, because the index must have no gap. If two files cover
// overlapping log ranges, the whole index is dropped.
//
// It returns one plan for each file that is kept, oldest first.
// The result is cached, so that large files are scanned only once.
func (s *Set) planRecovery() (plans []recoveryPlan, err error) {
	if s.recoveryPlans != nil {
		return s.recoveryPlans, nil
	}
	defer func() { s.recoveryPlans = plans }()
	files := s.Files()
	for i := 1; i < len(files); i++ {
		if files[i].beginPhysical.Load() < files[i-1].endPhysical.Load() {
			s.logger.Warn("two index files cover overlapping ranges of the log; rebuilding the index from the log",
				"file", files[i].Path())
			return nil, nil
		}
	}
	trustedCount := s.countTrustedFiles(files)
	previousEnd := int64(-1) // no record is indexed before the first file
	for i, f := range files {
		plan, err := f.planRecovery(i < trustedCount)
		if err != nil {
			return nil, fmt.Errorf("index: read %s: %w", f.Path(), err)
		}
		begin := f.beginPhysical.Load()
		// A gap between two files is normal if the records in the gap have no keys.
		afterGap := plan.keepItems > 0 && begin > previousEnd
		if afterGap && s.opt.HasKeysBetween != nil && s.opt.HasKeysBetween(previousEnd, begin, plan.firstHash) {
			s.logger.Warn("an index file is missing; rebuilding the index from that point in the log",
				"inFrontOf", f.Path(), "from", previousEnd, "to", begin)
			break
		}
		previousEnd = f.endPhysical.Load()
		plans = append(plans, plan)
		fullAndIntact := plan.keepItems == f.Len() && f.full.Load()
		hasAllItems := plan.headerAgrees || fullAndIntact
		if !hasAllItems { // items may be lost, so drop the later files
			break
		}
	}
	return plans, nil
}

// countTrustedFiles returns how many of the oldest index files are known to be durable, so that
// recovery need not check each of their items.
func (s *Set) countTrustedFiles(files []*File) int {
	if s.opt.Unclean {
		return countDurableFiles(files, s.opt.DurableMs)
	}
	return len(files)
}

// countDurableFiles returns how many of the oldest index files are durable. durableMs comes from
// the checkpoint, and is the end time of the newest file that was full and synced.
func countDurableFiles(files []*File, durableMs int64) int {
	for i, f := range files {
		if f.full.Load() && f.endMs.Load() == durableMs {
			return i + 1
		}
	}
	// No full file has that end time, as can happen after a truncation. Count the files that end
	// by then, except the last file, which may still have been in use.
	n := 0
	for n < len(files)-1 && files[n].endMs.Load() <= durableMs {
		n++
	}
	return n
}

// planRecovery determines how many items of this index file recovery can keep.
//
// If the file is known to be durable, it is enough that the first and last item agree with the
// header, and that checkBeforeUse finds no fault. In other cases the items are scanned.
func (f *File) planRecovery(knownDurable bool) (plan recoveryPlan, err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	h := DecodeHeader(f.mapped)
	itemCount := h.items()
	if knownDurable && itemCount > 0 && itemCount < f.layout.Items {
		first, last := f.layout.Item(f.mapped, 1), f.layout.Item(f.mapped, itemCount)
		if !h.timesAgree(last) {
			return recoveryPlan{}, nil // keep nothing: all item times depend on the header's times
		}
		// knownDurable is wrong if the writer was killed and someone then removed the abort marker.
		// A partly filled file has then lost its slots, so check the last item's slot.
		lastSlot := f.layout.SlotOf(last.Hash)
		slotsStale := !f.full.Load() && uint32(f.layout.Slot(f.mapped, lastSlot)) < uint32(itemCount)
		offsetsAgree := first.Physical == h.BeginPhysical && last.Physical == h.EndPhysical
		hashesValid := first.Hash >= 0 && last.Hash >= 0
		if offsetsAgree && hashesValid && !slotsStale {
			if fault, err := f.checkBeforeUse(); err != nil {
				return recoveryPlan{}, err
			} else if fault != nil {
				return f.planByScanning(), nil
			}
			return recoveryPlan{
				keepItems:    itemCount,
				firstHash:    first.Hash,
				endPhysical:  h.EndPhysical,
				headerAgrees: true,
			}, nil
		}
	}
	return f.planByScanning(), nil
}

// planByScanning returns a plan that keeps the items before the first corrupt one. It may cause a
// memory fault.
func (f *File) planByScanning() recoveryPlan {
	const noLimit = math.MaxInt64
	plan := recoveryPlan{keepItems: f.intactItemsBelow(noLimit)}
	if plan.keepItems > 0 {
		plan.firstHash = f.layout.Item(f.mapped, 1).Hash
		plan.endPhysical = f.layout.Item(f.mapped, plan.keepItems).Physical
	}
	return plan
}

// timesAgree reports whether the time span in an index file's header matches the time offset stored
// in its last item. This is the only way to detect a corrupt begin time, on which all item times
// depend.
func (h *Header) timesAgree(last Item) bool {
	if h.items() == 1 { // RocketMQ counts the first item's seconds from the previous file
		return h.BeginMs == h.EndMs
	}
	return last.Seconds == secondsBetween(h.BeginMs, h.EndMs)
}

// matchesLastItem reports whether item n is the last one, and has the log offset and time that the
// header gives for it.
func (h *Header) matchesLastItem(n int, item Item) bool {
	return n == h.items() && item.Physical == h.EndPhysical && h.timesAgree(item)
}

// checkWholeRange makes segment.File.Erase look for stale data up to the end of the file.
const checkWholeRange = true

// repair shortens an index file to keepItems items, and rebuilds its hash chains. It must not run
// concurrently with other methods.
func (s *Set) repair(f *File, keepItems int) error {
	itemsBefore := f.Len()
	changed, err := s.rebuild(f, keepItems)
	if err != nil {
		return fmt.Errorf("index: repair %s: %w", f.Path(), f.seg.ExplainFault(err))
	}
	if changed {
		s.logger.Info("repaired an index file", "file", f.Path(), "items", f.Len(), "dropped", max(itemsBefore-f.Len(), 0))
	}
	return nil
}

// rebuild recomputes the hash slots, the item links and the header of an index file, keeping
// keepItems items. It reports whether a link or the header has changed.
//
// After a kill, usually only the slots are missing. They then stay in memory, and nothing is written
// or synced, as in normal operation. Otherwise the slots and the header are written with system
// calls, which need less free space than a write fault does.
func (s *Set) rebuild(f *File, keepItems int) (changed bool, err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	if err := f.freeSlotTable(); err != nil {
		return false, err
	}
	table, err := newSlotTable(f.layout)
	if err != nil {
		return false, err
	}
	f.slotTable.Store(table)
	if err := table.markStalePages(f); err != nil {
		return false, err
	}
	// Fix the items before the slots, so that a slot never points at an item with a stale link.
	nextItem := keepItems + 1 // items are numbered from 1
	oldHeader := DecodeHeader(f.mapped)
	h := f.shortenedHeader(oldHeader, nextItem)
	h.UsedSlots, changed = f.relink(table, nextItem)
	changed = changed || h != oldHeader
	itemsEnd := int64(f.layout.itemPosition(nextItem))
	mustWrite := changed || !s.slotsMayStayInMemory(f, itemsEnd)
	if mustWrite {
		if err := f.writeSlotsAndHeader(h); err != nil {
			return false, err
		}
	}
	if err := f.seg.Erase(itemsEnd, checkWholeRange); err != nil {
		return false, err
	}
	if mustWrite {
		if err := f.seg.SyncAll(); err != nil {
			return false, err
		}
	}
	f.cacheHeader(h)
	return changed, nil
}

// slotsMayStayInMemory reports whether put would keep the slots of f in memory, and the disk has
// blocks for them. itemsEnd is the position after the file's last item.
func (s *Set) slotsMayStayInMemory(f *File, itemsEnd int64) bool {
	files := s.Files()
	if i := slices.Index(files, f); f.full.Load() || i > 0 && f.endMs.Load() <= files[i-1].endMs.Load() {
		return false
	}
	return f.seg.Allocate(itemsEnd, itemsEnd+ItemBytes) == nil && !f.seg.ZeroFills()
}

func (f *File) writeSlotsAndHeader(h Header) error {
	if err := f.moveSlotsToFile(); err != nil {
		return err
	}
	encoded := make([]byte, HeaderBytes)
	encodeHeader(encoded, h)
	return f.seg.Write(encoded, 0)
}

// relink adds the items numbered [1, to) to their hash chains. Each item becomes the head of its
// slot in table, and is linked to the previous head. It returns how many empty slots it has filled,
// and whether it had to change a link in the file.
func (f *File) relink(table *slotTable, to int) (usedSlots int32, changed bool) {
	layout := f.layout
	items := f.mapped[layout.itemPosition(1):layout.itemPosition(to)]
	for n := int32(1); len(items) >= ItemBytes; n, items = n+1, items[ItemBytes:] {
		previous := table.exchange(layout.SlotOf(int32(binary.BigEndian.Uint32(items[hashAt:]))), n)
		if int32(binary.BigEndian.Uint32(items[previousAt:])) != previous {
			binary.BigEndian.PutUint32(items[previousAt:], uint32(previous))
			changed = true
		}
		if previous == noItem {
			usedSlots++
		}
	}
	return usedSlots, changed
}

// shortenedHeader returns the header that the file has if only the items 1 to nextItem-1 are kept.
// The caller must set UsedSlots.
func (f *File) shortenedHeader(old Header, nextItem int) Header {
	h := Header{Count: int32(nextItem)}
	itemCount := nextItem - 1
	if itemCount <= 0 {
		return h
	}
	lastItem := f.layout.Item(f.mapped, itemCount)
	h.BeginMs = old.BeginMs
	h.BeginPhysical = old.BeginPhysical
	h.EndPhysical = lastItem.Physical
	switch {
	case h.Count == old.Count && h.EndPhysical == old.EndPhysical: // the last item is unchanged
		h.EndMs = old.EndMs
	case itemCount == 1:
		h.EndMs = old.BeginMs
	default: // the exact time is unknown, so use the last millisecond of the item's second
		h.EndMs = old.BeginMs + int64(lastItem.Seconds)*1000 + 999
	}
	return h
}

// intactItemsBelow returns how many items at the start of the index file are intact and have a log
// offset below limit. It returns 0 if the items contradict the header's times.
func (f *File) intactItemsBelow(limit int64) int {
	h := DecodeHeader(f.mapped)
	if h.BeginMs <= 0 { // without a begin time, no item's time is known
		return 0
	}
	endItem := min(int(h.Count), f.layout.Items)
	previousOffset := h.BeginPhysical
	n := 1 // items are numbered from 1
	for ; n < endItem; n++ {
		item := f.layout.Item(f.mapped, n)
		if f.looksCorrupt(n, item, previousOffset) {
			break
		}
		if item.Physical >= limit { // this item is intact, so all earlier ones are too
			return n - 1
		}
		previousOffset = item.Physical
	}
	lastIntact := n - 1
	// A power failure can leave a disk sector zeroed. If the last item spans two sectors, it may
	// look valid although its second half is lost. Keep it only if it matches the header's end
	// offset and time. The record of a dropped item will be indexed again.
	mayBeTorn := lastIntact > 0 && f.spansSectors(lastIntact)
	if mayBeTorn && !h.matchesLastItem(lastIntact, f.layout.Item(f.mapped, lastIntact)) {
		return lastIntact - 1
	}
	allSurvived := lastIntact > 0 && n == int(h.Count)
	if allSurvived && !h.timesAgree(f.layout.Item(f.mapped, lastIntact)) {
		return 0
	}
	return lastIntact
}

// looksCorrupt reports whether item n is invalid, or may lie in a disk sector that a power failure
// has left zeroed. previousOffset is the log offset in the preceding item, or the header's begin
// offset if n is 1.
func (f *File) looksCorrupt(n int, item Item, previousOffset int64) bool {
	if item.Hash < 0 || item.Seconds < 0 || item == (Item{}) {
		return true
	}
	if item.Hash == 0 && f.spansSectors(n) {
		return true // the hash comes first in an item, so the first sector may be lost
	}
	if n == 1 {
		return item.Physical != previousOffset
	}
	return item.Physical < previousOffset
}

// spansSectors reports whether item n spans two disk sectors.
func (f *File) spansSectors(n int) bool {
	at := f.layout.itemPosition(n)
	return at/sectorBytes != (at+ItemBytes-1)/sectorBytes
}
