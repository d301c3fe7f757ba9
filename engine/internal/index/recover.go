package index

import (
	"errors"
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
	kept, err := s.recoverable()
	if err != nil {
		return err
	}
	s.kept = nil
	trusted := s.trusted(files)
	for i, k := range kept {
		f := files[i]
		f.durable.Store(f.full.Load() || i < len(files)-1)
		if k.agrees {
			continue
		}
		if i < trusted {
			s.logger.Warn("the header or a slot of an index file contradicts its items; repairing the file",
				"file", f.Path())
		}
		if err := s.repair(f, k.saved, k.items); err != nil {
			return err
		}
		f.durable.Store(f.full.Load())
	}
	if err := s.deleteFrom(len(kept)); err != nil {
		return err
	}
	return s.settle()
}

// RecoverableEnd predicts the log offset of the last record that will still be indexed after
// Recover, or returns -1 if there is none. It changes nothing.
//
// After a clean shutdown, the second result reports whether all keys of that record are indexed. It
// is false if the last file is full, because further keys may have been in a file that was lost.
func (s *Set) RecoverableEnd() (end int64, whole bool, err error) {
	kept, err := s.recoverable()
	end = -1
	for _, k := range kept {
		if k.items > 0 {
			end = k.end
			whole = k.agrees && k.items < s.layout.Items-1
		}
	}
	return end, whole, err
}

// KeepsAllKeys reports whether Recover will keep an item for each key of r, which must be the
// prepared record at the offset that RecoverableEnd has returned. A failed read gives false.
func (s *Set) KeepsAllKeys(r *Record) bool {
	missing := len(r.hashes)
	err := mmap.Guard(func() error {
		for i, k := range slices.Backward(s.kept) {
			f := s.Files()[i]
			for n := k.items; n > 0; n-- {
				if f.layout.Item(f.b, n).Physical != r.Physical {
					return nil
				}
				missing--
			}
		}
		return nil
	})
	return err == nil && missing <= 0
}

// recoverableItems describes the leading items of a file that recovery can keep.
type recoverableItems struct {
	items  int
	saved  int   // how many of them are durable and covered by the slots in the file
	first  int32 // hash in the first item
	end    int64 // log offset in the last item to keep
	agrees bool  // the header is consistent, so the items were not scanned
}

// recoverable determines how many items of each index file recovery can keep. Everything after a
// lost item or a missing file is dropped, because the index must have no gap. If two files cover
// overlapping log ranges, the whole index is dropped.
//
// The result is cached, so that large files are scanned only once.
func (s *Set) recoverable() (kept []recoverableItems, err error) {
	if s.kept != nil {
		return s.kept, nil
	}
	defer func() { s.kept = kept }()
	files := s.Files()
	for i := 1; i < len(files); i++ {
		if files[i].beginPhysical.Load() < files[i-1].endPhysical.Load() {
			s.logger.Warn("two index files cover overlapping ranges of the log; rebuilding the index from the log",
				"file", files[i].Path())
			return nil, nil
		}
	}
	trusted := s.trusted(files)
	end := int64(-1)
	for i, f := range files {
		k, err := f.recoverable(i < trusted, s.opt.SlotsSum)
		if err != nil {
			return nil, fmt.Errorf("index: read %s: %w", f.Path(), err)
		}
		begin := f.beginPhysical.Load()
		afterGap := k.items > 0 && begin > end
		if afterGap && s.opt.HasKeysBetween != nil && s.opt.HasKeysBetween(end, begin, k.first) {
			s.logger.Warn("an index file is missing; rebuilding the index from that point in the log",
				"inFrontOf", f.Path(), "from", end, "to", begin)
			break
		}
		end = f.endPhysical.Load()
		kept = append(kept, k)
		fullAndIntact := k.items == f.Len() && f.full.Load()
		if !k.agrees && !fullAndIntact {
			break
		}
	}
	return kept, nil
}

// trusted returns how many of the oldest index files are known to be durable, so that recovery need
// not check each of their items.
func (s *Set) trusted(files []*File) int {
	if s.opt.Unclean {
		return durableFiles(files, s.opt.DurableMs)
	}
	return len(files)
}

// durableFiles returns how many of the oldest index files are durable according to the checkpoint.
// durableMs is the end time of the newest durable file. After a truncation, no full file may match
// that time exactly. In that case, every file that ends by durableMs counts as durable, unless it
// is the last file.
func durableFiles(files []*File, durableMs int64) int {
	for i, f := range files {
		if f.full.Load() && f.endMs.Load() == durableMs {
			return i + 1
		}
	}
	n := 0
	for n < len(files)-1 && files[n].endMs.Load() <= durableMs {
		n++
	}
	return n
}

// recoverable determines how many items of this index file recovery can keep. If the file is
// trusted to be durable, the items are scanned only if the header disagrees with the first or last
// one. Nothing is kept if the header's times are inconsistent, because item times are stored
// relative to them.
func (f *File) recoverable(trusted bool, slotsSum uint32) (k recoverableItems, err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	h := DecodeHeader(f.b)
	n := int(h.Count) - 1
	if trusted && n > 0 && n < f.layout.Items {
		first, last := f.layout.Item(f.b, 1), f.layout.Item(f.b, n)
		if !h.timesAgree(last) {
			return recoverableItems{}, nil
		}
		// The slots are stale if the writer was killed and the abort marker was then removed.
		stale := !f.full.Load() && uint32(f.layout.Slot(f.b, f.layout.SlotOf(last.Hash))) < uint32(n)
		offsetsAgree := first.Physical == h.BeginPhysical && last.Physical == h.EndPhysical
		hashesValid := first.Hash >= 0 && last.Hash >= 0
		if offsetsAgree && hashesValid && !stale {
			return recoverableItems{items: n, first: first.Hash, end: h.EndPhysical, agrees: true}, nil
		}
	}
	if !trusted {
		k.saved = f.savedItems(slotsSum)
	}
	k.items = f.itemsBelow(k.saved, math.MaxInt64)
	if k.items < k.saved { // the file is corrupt
		k.saved = 0
	}
	if k.items > 0 {
		k.first = f.layout.Item(f.b, 1).Hash
		k.end = f.layout.Item(f.b, k.items).Physical
	}
	return k, nil
}

// timesAgree reports whether the time span in an index file's header matches the time offset stored
// in its last item. This is the only way to detect a corrupt begin time, on which all item times
// depend.
func (h *Header) timesAgree(last Item) bool {
	if h.Count == 2 { // RocketMQ counts the first item's seconds from the previous file
		return h.BeginMs == h.EndMs
	}
	return last.Seconds == secondsBetween(h.BeginMs, h.EndMs)
}

// confirms reports whether item n is the last one, and has the log offset and time that the header
// gives for it.
func (h *Header) confirms(n int, it Item) bool {
	return n == int(h.Count)-1 && it.Physical == h.EndPhysical && h.timesAgree(it)
}

// checkWholeRange makes segment.File.Erase look for stale data up to the end of the file.
const checkWholeRange = true

// repair shortens an index file to the given number of items, rebuilds its hash chains and syncs
// it. It must not run concurrently with other methods.
//
// The sync is skipped for a partly filled file that needed no change. Such files are not synced in
// normal operation either.
func (s *Set) repair(f *File, saved, items int) error {
	if err := f.dropSlots(); err != nil {
		return err
	}
	before := f.Len()
	h, changed, err := f.rebuild(saved, items+1)
	if err == nil {
		err = f.seg.Erase(int64(f.layout.itemAt(int(h.Count))), checkWholeRange, &s.opt.Files)
	}
	lost := max(before+1-int(h.Count), 0)
	changed = changed || lost > 0
	needsSync := changed || int(h.Count) == f.layout.Items
	if err == nil && needsSync {
		err = f.seg.SyncAll()
	}
	if err != nil {
		return fmt.Errorf("index: repair %s: %w", f.Path(), err)
	}
	f.adopt(h)
	f.ordered.Store(h.Count == 1)
	if changed {
		s.logger.Info("repaired an index file", "file", f.Path(), "items", f.Len(), "dropped", lost)
	}
	return nil
}

// slotsAhead is the prefetch distance, in items, that is used while the hash chains of an index
// file are rebuilt.
const slotsAhead = 16

// rebuild recomputes the hash chains and the header of an index file from items saved+1 to count-1.
// Unless saved is 0, the slots in the file must cover exactly the earlier items. It returns the new
// header and reports whether anything changed.
func (f *File) rebuild(saved, count int) (h Header, changed bool, err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	old := DecodeHeader(f.b)

	// Fix the items before the slots, so that a slot never points at an item with a stale link.
	slots, err := newSlotTable(f.layout)
	if err != nil {
		return h, false, err
	}
	defer func() { err = errors.Join(err, slots.release()) }()
	var savedSlots int32
	if saved > 0 {
		if _, err := f.seg.ReadAt(slots.b, HeaderBytes); err != nil {
			return h, false, err
		}
		savedSlots, _ = countSlots(slots.b)
	}
	newSlots, itemsChanged := f.relink(slots, saved+1, count)
	slotsChanged, err := slots.storeTo(f)
	if err != nil {
		return h, false, err
	}
	h = f.shortenedHeader(old, count)
	h.UsedSlots = savedSlots + newSlots
	encodeHeader(f.b, h)
	return h, itemsChanged || slotsChanged || h != old, nil
}

// relink enters the items [from, to) into a slot table and corrects their links. It returns the
// number of slots that were empty before, and reports whether any link has changed.
func (f *File) relink(slots *slotTable, from, to int) (newSlots int32, changed bool) {
	// Slots are random, so each would be a cache miss without a prefetch.
	var upcoming [slotsAhead]int // ring buffer of the slots of the next items
	prefetch := func(n int) {
		if n < to {
			slot := f.layout.SlotOf(f.layout.Item(f.b, n).Hash)
			upcoming[n%slotsAhead] = slot
			slots.prefetch(slot)
		}
	}
	for i := range slotsAhead {
		prefetch(from + i)
	}
	for n := from; n < to; n++ {
		slot := upcoming[n%slotsAhead]
		prefetch(n + slotsAhead)

		b := f.b[f.layout.itemAt(n):]
		it := decodeItem(b)
		previous := slots.exchange(slot, int32(n))
		if it.Previous != previous {
			it.Previous = previous
			encodeItem(b, it)
			changed = true
		}
		if previous == 0 {
			newSlots++
		}
	}
	return newSlots, changed
}

// shortenedHeader returns the header for the items before number count, without UsedSlots.
func (f *File) shortenedHeader(old Header, count int) Header {
	h := Header{Count: int32(count)}
	items := count - 1
	if items <= 0 {
		return h
	}
	last := f.layout.Item(f.b, items)
	h.BeginMs = old.BeginMs
	h.BeginPhysical = old.BeginPhysical
	h.EndPhysical = last.Physical
	switch {
	case h.Count == old.Count && h.EndPhysical == old.EndPhysical:
		h.EndMs = old.EndMs
	case items == 1:
		h.EndMs = old.BeginMs
	default: // the exact time is unknown, so use the latest that the last item can have
		h.EndMs = old.BeginMs + int64(last.Seconds)*1000 + 999
	}
	return h
}

// itemsBelow counts the items from the start of the index file up to the first one that is corrupt
// or has a log offset of at least limit. It returns 0 if the items contradict the header's times.
//
// A disk sector lost in a power failure shows as zeros, because items are written once and in
// order. An item that spans two sectors can lose either half. A lost first half leaves a zero hash,
// but a lost second half cannot be seen in the item itself. The last surviving item is therefore
// not counted if it spans two sectors, unless the header confirms it. The caller then indexes its
// record again.
//
// The items up to the number "saved" are taken to be intact.
func (f *File) itemsBelow(saved int, limit int64) int {
	h := DecodeHeader(f.b)
	if h.BeginMs <= 0 {
		return 0
	}
	count := min(int(h.Count), f.layout.Items)
	before := h.BeginPhysical
	if saved > 0 {
		before = f.layout.Item(f.b, saved).Physical
	}
	n := saved + 1
	for ; n < count; n++ {
		it := f.layout.Item(f.b, n)
		if f.looksCorrupt(n, it, before) {
			break
		}
		if it.Physical >= limit { // this item is intact, so all earlier ones are too
			return n - 1
		}
		before = it.Physical
	}
	last := n - 1
	mayBeTorn := last > saved && f.straddles(last)
	if mayBeTorn && !h.confirms(last, f.layout.Item(f.b, last)) {
		return last - 1
	}
	allSurvived := last > 0 && n == int(h.Count)
	if allSurvived && !h.timesAgree(f.layout.Item(f.b, last)) {
		return 0
	}
	return last
}

// looksCorrupt reports whether item n is invalid or may have been lost. It takes the log offset in
// the preceding item, or for the first item the header's begin offset.
func (f *File) looksCorrupt(n int, it Item, before int64) bool {
	if it.Hash < 0 || it.Seconds < 0 || it == (Item{}) {
		return true
	}
	if it.Hash == 0 && f.straddles(n) {
		return true // its first half may be lost
	}
	if n == 1 {
		return it.Physical != before
	}
	return it.Physical < before
}

// straddles reports whether item n spans two disk sectors.
func (f *File) straddles(n int) bool {
	at := f.layout.itemAt(n)
	return at/sectorBytes != (at+ItemBytes-1)/sectorBytes
}

// Truncate removes the index items of all records at or after the given log offset. Recovery calls
// it once the end of the log is known.
func (s *Set) Truncate(limit int64) error {
	for i, f := range s.Files() {
		if f.endPhysical.Load() < limit {
			continue
		}
		if err := s.deleteFrom(i + 1); err != nil {
			return err
		}
		const saved = 0 // the saved slots may cover items that are removed
		var items int
		err := mmap.Guard(func() error {
			items = f.itemsBelow(saved, limit)
			return nil
		})
		if err != nil {
			return fmt.Errorf("index: read %s: %w", f.Path(), err)
		}
		if err := s.repair(f, saved, items); err != nil {
			return err
		}
		f.durable.Store(false)
		break
	}
	return s.settle()
}

// settle deletes the last file if recovery left it empty, and recomputes the set's end offset and
// durable time.
func (s *Set) settle() error {
	var err error
	if files := s.Files(); len(files) > 0 && files[len(files)-1].Len() == 0 {
		err = s.deleteFrom(len(files) - 1)
	}
	s.end = s.EndPhysical()
	s.settleDurable()
	return err
}

// deleteFrom deletes the files at index i and later. It deletes the newest first, so that a crash
// in between leaves no gap.
func (s *Set) deleteFrom(i int) error {
	files := s.Files()
	s.setFiles(files[:i:i])
	var errs []error
	for _, f := range slices.Backward(files[i:]) {
		s.logger.Info("removing an index file that cannot be kept; records that are still in the log will be indexed again",
			"file", f.Path(), "items", f.Len())
		f.releaseView()
		_, err := f.seg.Destroy(s.opt.Now(), 0)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
