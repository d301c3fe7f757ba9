package index

import "fmt"

// Audit checks that b, the contents of an index file, satisfies the invariants of the format. For
// each violation, it calls fault with a description. It reads every slot and item, and allocates
// four bytes per slot.
//
// Set unfinished if the file's writer is running or has crashed. The hash slots may then be out of
// date, and are not checked.
func (l Layout) Audit(b []byte, unfinished bool, fault func(what string)) {
	faultf := func(format string, args ...any) { fault(fmt.Sprintf(format, args...)) }
	h := DecodeHeader(b)
	switch {
	case int64(len(b)) != l.FileBytes():
		faultf("the index file has %d bytes, expected %d", len(b), l.FileBytes())
		return
	case h.Count < 0 || int(h.Count) > l.Items:
		faultf("the item count in the index header is %d, expected 0 to %d", h.Count, l.Items)
		return
	}
	expected, usedSlots := l.auditItems(b, h, fault)
	for slot, want := range expected.itemInSlot {
		if got := l.Slot(b, slot); got != want && !unfinished {
			faultf("hash slot %d points at item %d, expected %d", slot, got, want)
		}
	}
	if h.Count <= emptyCount { // the remaining checks compare the header with the items
		return
	}
	if first := l.Item(b, 1).Physical; first != h.BeginPhysical {
		faultf("the index header gives the first log offset as %d, but the first item has %d", h.BeginPhysical, first)
	}
	if expected.physical != h.EndPhysical {
		faultf("the index header gives the last log offset as %d, but the last item has %d",
			h.EndPhysical, expected.physical)
	}
	// RocketMQ before 4.8 stores the number of items in UsedSlots, so both values are valid.
	if h.UsedSlots != usedSlots && int(h.UsedSlots) != h.items() {
		faultf("the index header gives %d used slots, but %d are in use", h.UsedSlots, usedSlots)
	}
}

// newestItems describes where the items of a file end.
type newestItems struct {
	itemInSlot []int32 // number of the newest item in each slot
	physical   int64   // log offset in the newest item of all
}

// auditItems checks the order and the links of the items. It returns the values that the slots and
// the header need in order to match these items.
func (l Layout) auditItems(b []byte, h Header, fault func(string)) (expected newestItems, usedSlots int32) {
	faultf := func(n int, format string, args ...any) {
		fault(fmt.Sprintf("index item %d ", n) + fmt.Sprintf(format, args...))
	}
	expected = newestItems{itemInSlot: make([]int32, l.Slots), physical: h.BeginPhysical}
	for n := 1; n < int(h.Count); n++ {
		item := l.Item(b, n)
		if item.Hash < 0 || item.Seconds < 0 {
			faultf(n, "has a negative field: hash %d, seconds %d", item.Hash, item.Seconds)
			continue
		}
		if item.Physical < expected.physical {
			faultf(n, "has log offset %d, which is less than the previous offset, %d", item.Physical, expected.physical)
		}
		expected.physical = item.Physical
		slot := l.SlotOf(item.Hash)
		if item.Previous != expected.itemInSlot[slot] {
			faultf(n, "links to previous item %d, expected %d", item.Previous, expected.itemInSlot[slot])
		}
		if expected.itemInSlot[slot] == noItem {
			usedSlots++
		}
		expected.itemInSlot[slot] = int32(n)
	}
	return expected, usedSlots
}
