package index

import "fmt"

// Audit checks that b, the contents of an index file, satisfies the invariants of the format. It
// calls the fault function with a description of each violation. It reads every slot and item, and
// allocates four bytes per slot. The header may count either used slots or items, because RocketMQ
// releases differ in this. If unfinished is set, the file's writer is running or has crashed, so
// the slots need not be current and are not checked.
//
// The fault function also gets the number of the faulty item, or 0 for the header or a slot.
func (l Layout) Audit(b []byte, unfinished bool, fault func(item int, what string)) {
	faultf := func(format string, args ...any) { fault(0, fmt.Sprintf(format, args...)) }
	h := DecodeHeader(b)
	switch {
	case int64(len(b)) != l.FileBytes():
		faultf("the index file has %d bytes, expected %d", len(b), l.FileBytes())
		return
	case h.Count < 0 || int(h.Count) > l.Items:
		faultf("the item count in the index header is %d, expected 0 to %d", h.Count, l.Items)
		return
	}
	newest, used := l.auditItems(b, h, fault)
	for slot, want := range newest.inSlot {
		if got := l.Slot(b, slot); got != want && !unfinished {
			faultf("hash slot %d points at item %d, expected %d", slot, got, want)
		}
	}
	if h.Count <= 1 {
		return
	}
	if first := l.Item(b, 1).Physical; first != h.BeginPhysical {
		faultf("the index header gives the first log offset as %d, but the first item has %d", h.BeginPhysical, first)
	}
	if newest.physical != h.EndPhysical {
		faultf("the index header gives the last log offset as %d, but the last item has %d",
			h.EndPhysical, newest.physical)
	}
	if h.UsedSlots != used && h.UsedSlots != h.Count-1 {
		faultf("the index header gives %d used slots, but %d are in use", h.UsedSlots, used)
	}
}

// newestItems describes where the items of a file end.
type newestItems struct {
	inSlot   []int32 // number of the newest item in each slot
	physical int64   // log offset in the newest item of all
}

// auditItems checks the order and the links of the items. It returns what the slots and the header
// should say about them.
func (l Layout) auditItems(b []byte, h Header, fault func(int, string)) (newest newestItems, usedSlots int32) {
	faultf := func(n int, format string, args ...any) {
		fault(n, fmt.Sprintf("index item %d ", n)+fmt.Sprintf(format, args...))
	}
	newest = newestItems{inSlot: make([]int32, l.Slots), physical: h.BeginPhysical}
	for n := 1; n < int(h.Count); n++ {
		it := l.Item(b, n)
		if it.Hash < 0 || it.Seconds < 0 {
			faultf(n, "has a negative field: hash %d, seconds %d", it.Hash, it.Seconds)
			continue
		}
		if it.Physical < newest.physical {
			faultf(n, "has log offset %d, which is less than the previous offset, %d", it.Physical, newest.physical)
		}
		newest.physical = it.Physical
		slot := l.SlotOf(it.Hash)
		if it.Previous != newest.inSlot[slot] {
			faultf(n, "links to previous item %d, expected %d", it.Previous, newest.inSlot[slot])
		}
		if newest.inSlot[slot] == 0 {
			usedSlots++
		}
		newest.inSlot[slot] = int32(n)
	}
	return newest, usedSlots
}
