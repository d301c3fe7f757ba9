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
	itemFault := func(n int, format string, args ...any) {
		fault(n, fmt.Sprintf("index item %d ", n)+fmt.Sprintf(format, args...))
	}
	h := DecodeHeader(b)
	switch {
	case int64(len(b)) != l.FileBytes():
		faultf("the index file has %d bytes, expected %d", len(b), l.FileBytes())
		return
	case h.Count < 0 || int(h.Count) > l.Items:
		faultf("the item count in the index header is %d, expected 0 to %d", h.Count, l.Items)
		return
	}
	newest := make([]int32, l.Slots)
	used, before := int32(0), h.BeginPhysical
	for n := 1; n < int(h.Count); n++ {
		it := l.Item(b, n)
		if it.Hash < 0 || it.Seconds < 0 {
			itemFault(n, "has a negative field: hash %d, seconds %d", it.Hash, it.Seconds)
			continue
		}
		if it.Physical < before {
			itemFault(n, "has log offset %d, which is less than the previous offset, %d", it.Physical, before)
		}
		before = it.Physical
		slot := l.SlotOf(it.Hash)
		if it.Previous != newest[slot] {
			itemFault(n, "links to previous item %d, expected %d", it.Previous, newest[slot])
		}
		if newest[slot] == 0 {
			used++
		}
		newest[slot] = int32(n)
	}
	for slot, want := range newest {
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
	if before != h.EndPhysical {
		faultf("the index header gives the last log offset as %d, but the last item has %d", h.EndPhysical, before)
	}
	if h.UsedSlots != used && h.UsedSlots != h.Count-1 {
		faultf("the index header gives %d used slots, but %d are in use", h.UsedSlots, used)
	}
}
