package index

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"commitlab/engine/mmap"
)

// sectorBytes is what a disk writes whole. An item may lie in two sectors.
const sectorBytes = 512

// Recover brings the loaded files into a state that the invariants hold for: all
// that may not be durable after an unclean end, else only those whose header
// contradicts their items. Files without items are removed. It runs alone, before
// the first Add; EndPhysical is then what SoundEnd was.
func (s *Set) Recover() error {
	if err := s.removeEmpties(); err != nil {
		return err
	}
	files := s.Files()
	kept, err := s.sound()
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
			s.logger.Warn("the header of an index file contradicts its items; repairing", "file", f.Path())
		}
		if err := s.repair(f, k.items); err != nil {
			return err
		}
		f.durable.Store(f.full.Load())
	}
	if err := s.cut(len(kept)); err != nil {
		return err
	}
	return s.settle()
}

// SoundEnd is the physical offset of the last record whose items Recover will keep, -1 if
// there is none. After an orderly end whole reports that these are all of its items: if
// their file is full, others may have been in one that is lost. It changes nothing.
func (s *Set) SoundEnd() (end int64, whole bool, err error) {
	kept, err := s.sound()
	end = -1
	for _, k := range kept {
		if k.items > 0 {
			end, whole = k.end, k.agrees && k.items < s.layout.Items-1
		}
	}
	return end, whole, err
}

// soundItems is the first part of a file, which recovery can keep.
type soundItems struct {
	items  int
	first  int32 // hash of the first of them
	end    int64 // physical offset of the last of them
	agrees bool  // with the header, so that not all of them were read
}

// sound returns what can be kept of each file. Records are added in order, so nothing is kept
// behind a lost item or a missing file; and nothing at all if a file begins before the end of the
// one in front of it, since it is then in the place of another file. Recover uses what SoundEnd has
// found: an unfinished file may have millions of items, and they are read once.
func (s *Set) sound() (kept []soundItems, err error) {
	if s.kept != nil {
		return s.kept, nil
	}
	defer func() { s.kept = kept }()
	files := s.Files()
	for i := 1; i < len(files); i++ {
		if files[i].beginPhysical.Load() < files[i-1].endPhysical.Load() {
			s.logger.Warn("index files contradict each other; the index has to be built again from the log", "file", files[i].Path())
			return nil, nil
		}
	}
	trusted := s.trusted(files)
	end := int64(-1)
	for i, f := range files {
		k, err := f.sound(i < trusted)
		if err != nil {
			return nil, fmt.Errorf("index: read %s: %w", f.Path(), err)
		}
		if begin := f.beginPhysical.Load(); k.items > 0 && begin > end && s.opt.Keyed != nil && s.opt.Keyed(end, begin, k.first) {
			s.logger.Warn("an index file is missing; from there on the index is built again from the log", "inFrontOf", f.Path(), "from", end, "to", begin)
			break
		}
		end = f.endPhysical.Load()
		kept = append(kept, k)
		if !k.agrees && !(k.items == f.Len() && f.full.Load()) {
			break
		}
	}
	return kept, nil
}

// trusted is how many of the files need not be checked item by item.
func (s *Set) trusted(files []*File) int {
	if s.opt.Unclean {
		return durableFiles(files, s.opt.DurableMs)
	}
	return len(files)
}

// durableFiles is how many of the files, from the oldest on, are durable according to
// the checkpoint, which names the newest one by its end time. If that is not there, as
// after a truncation, times are compared, and the last file is not trusted.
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

// sound reads what can be kept. Of a trusted file the header counts if it agrees with
// the first and last item. Nothing is kept if its times contradict each other, as the
// times of items count from the header's.
func (f *File) sound(trusted bool) (k soundItems, err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	h := DecodeHeader(f.b)
	if n := int(h.Count) - 1; trusted && n > 0 && n < f.layout.Items {
		first, last := f.layout.Item(f.b, 1), f.layout.Item(f.b, n)
		if !h.timed(last) {
			return soundItems{}, nil
		}
		if first.Physical == h.BeginPhysical && last.Physical == h.EndPhysical && first.Hash >= 0 && last.Hash >= 0 {
			return soundItems{n, first.Hash, h.EndPhysical, true}, nil
		}
	}
	if k.items = f.itemsBelow(math.MaxInt64); k.items > 0 {
		k.first, k.end = f.layout.Item(f.b, 1).Hash, f.layout.Item(f.b, k.items).Physical
	}
	return k, nil
}

// timed reports whether the times of a header agree with each other and the last item.
// Nothing else shows that the first time is wrong, and with it all others.
func (h *Header) timed(last Item) bool {
	if h.Count == 2 { // RocketMQ counts the seconds of a first item from the file before
		return h.BeginMs == h.EndMs
	}
	return last.Seconds == secondsBetween(h.BeginMs, h.EndMs)
}

// repair keeps the first items of f, creates slots and links from them, erases the
// rest, and makes the file durable. It runs alone.
//
// An unfinished file in which it changes nothing, as after most kills, is not synced: the start
// would wait for the disk, and without the kill the file would not be durable either (see Step).
func (s *Set) repair(f *File, items int) error {
	before := f.Len()
	h, changed, err := f.rebuild(items + 1)
	if err == nil {
		err = f.seg.Erase(int64(f.layout.itemAt(int(h.Count))), true, &s.opt.Files)
	}
	lost := max(before+1-int(h.Count), 0)
	changed = changed || lost > 0
	if err == nil && (changed || int(h.Count) == f.layout.Items) {
		err = f.seg.SyncAll()
	}
	if err != nil {
		return fmt.Errorf("index: repair %s: %w", f.Path(), err)
	}
	f.adopt(h)
	f.ordered.Store(h.Count == 1)
	s.dropped.Add(int64(lost))
	if changed {
		s.logger.Info("repaired an index file", "file", f.Path(), "items", f.Len(), "dropped", lost)
	}
	return nil
}

// slotsAhead is how many items ahead a rebuild prefetches their slots.
const slotsAhead = 16

// rebuild is the part of repair that works on the mapped bytes: items below number count
// are kept. It returns the header that it wrote.
func (f *File) rebuild(count int) (h Header, changed bool, err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	old := DecodeHeader(f.b)

	// Items first: a link from a slot must find its item.
	slots, err := newSlotTable(f.layout)
	if err != nil {
		return h, false, err
	}
	defer func() { err = errors.Join(err, slots.release()) }()
	h = Header{Count: int32(count)}
	var next [slotsAhead]int // slots of the next items: that of item n at n modulo slotsAhead
	for n := 1 - slotsAhead; n < count; n++ {
		place := &next[(n+slotsAhead)%slotsAhead]
		slot := *place                              // of item n; the place is free for the item slotsAhead behind it
		if ahead := n + slotsAhead; ahead < count { // the slots lie anywhere: each is a miss of the cache
			*place = f.layout.SlotOf(f.layout.Item(f.b, ahead).Hash)
			slots.prefetch(*place)
		}
		if n < 1 {
			continue
		}
		b := f.b[f.layout.itemAt(n):]
		it := decodeItem(b)
		previous := slots.exchange(slot, int32(n))
		if it.Previous != previous {
			it.Previous, changed = previous, true
			encodeItem(b, it)
		}
		if previous == 0 {
			h.UsedSlots++
		}
	}
	differed, err := slots.storeTo(f)
	if err != nil {
		return h, changed, err
	}
	if count > 1 {
		last := f.layout.Item(f.b, count-1)
		h.BeginMs, h.BeginPhysical, h.EndPhysical = old.BeginMs, old.BeginPhysical, last.Physical
		// The exact time of an item that was not the last is not stored.
		h.EndMs = old.EndMs
		if count != int(old.Count) || old.EndPhysical != last.Physical {
			h.EndMs = old.BeginMs
			if count > 2 {
				h.EndMs += int64(last.Seconds)*1000 + 999
			}
		}
	}
	encodeHeader(f.b, h)
	return h, changed || differed || h != old, nil
}

// itemsBelow is the number of items, from the first on, that can be kept and point below
// the physical offset limit.
//
// The log is not read, so a sector that did not reach the disk must show here:
// it lacks the newest of its items, which read as zeros, because items are
// written once and in order. Of an item in two sectors either part can be
// missing. If it is the first, the hash is zero. If it is the second, the item
// behind is missing too, or there is none: so the last item is not kept when it
// lies in two sectors. What is dropped without need is only added once more.
//
// If all items are there but the times of the header contradict them, nothing is kept.
func (f *File) itemsBelow(limit int64) int {
	h := DecodeHeader(f.b)
	if h.BeginMs <= 0 {
		return 0
	}
	count := min(int(h.Count), f.layout.Items)
	before := h.BeginPhysical
	n := 1
	for ; n < count; n++ {
		it := f.layout.Item(f.b, n)
		if it.Hash < 0 || it.Seconds < 0 || it.Physical < before ||
			n == 1 && it.Physical != before || it.Hash == 0 && f.straddles(n) || it == (Item{}) {
			break
		}
		if it.Physical >= limit { // it is there, and so is all in front of it
			return n - 1
		}
		before = it.Physical
	}
	if n > 1 && f.straddles(n-1) {
		n--
	} else if n > 1 && n == int(h.Count) && !h.timed(f.layout.Item(f.b, n-1)) {
		return 0
	}
	return n - 1
}

// straddles reports whether item n lies in two sectors.
func (f *File) straddles(n int) bool {
	at := f.layout.itemAt(n)
	return at/sectorBytes != (at+ItemBytes-1)/sectorBytes
}

// Truncate takes out what points at the physical offset limit or beyond, for
// recovery after the end of the log was found.
func (s *Set) Truncate(limit int64) error {
	for i, f := range s.Files() {
		if f.endPhysical.Load() < limit {
			continue
		}
		if err := s.cut(i + 1); err != nil {
			return err
		}
		var items int
		err := mmap.Guard(func() error { items = f.itemsBelow(limit); return nil })
		if err != nil {
			return fmt.Errorf("index: read %s: %w", f.Path(), err)
		}
		if err := s.repair(f, items); err != nil {
			return err
		}
		f.durable.Store(false)
		break
	}
	return s.settle()
}

// settle destroys the last file if recovery left it no item, and takes over the ends
// of the others.
func (s *Set) settle() error {
	var err error
	if files := s.Files(); len(files) > 0 && files[len(files)-1].Len() == 0 {
		err = s.cut(len(files) - 1)
	}
	s.end = s.EndPhysical()
	s.settleDurable()
	return err
}

// cut destroys the files from number i on, the newest first, so that a crash in
// between leaves no gap.
func (s *Set) cut(i int) error {
	files := s.Files()
	s.setFiles(files[:i:i])
	var errs []error
	for _, f := range slices.Backward(files[i:]) {
		s.logger.Info("removing an index file whose items cannot be kept; those of records in the log are added again", "file", f.Path(), "items", f.Len())
		s.dropped.Add(int64(f.Len()))
		errs = append(errs, f.dropBulk())
		f.disown()
		_, err := f.seg.Destroy(s.opt.Now(), 0)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}
