package index

import "fmt"

// Audit checks a whole file b against the invariants of the format and calls fault for
// each violation. It reads every slot and item and takes four bytes of memory per slot.
// The used slots may be as in any release.
func (l Layout) Audit(b []byte, fault func(what string)) {
	faultf := func(format string, args ...any) { fault(fmt.Sprintf(format, args...)) }
	h := DecodeHeader(b)
	switch {
	case int64(len(b)) != l.FileBytes():
		faultf("file has %d bytes, expected %d", len(b), l.FileBytes())
		return
	case h.Count < 0 || int(h.Count) > l.Items:
		faultf("count %d is not in [0, %d]", h.Count, l.Items)
		return
	}
	newest := make([]int32, l.Slots)
	used, before := int32(0), h.BeginPhysical
	for n := 1; n < int(h.Count); n++ {
		it := l.Item(b, n)
		if it.Hash < 0 || it.Seconds < 0 {
			faultf("item %d: hash %d, seconds %d: negative", n, it.Hash, it.Seconds)
			continue
		}
		if it.Physical < before {
			faultf("item %d: physical offset %d after %d", n, it.Physical, before)
		}
		before = it.Physical
		slot := l.SlotOf(it.Hash)
		if it.Previous != newest[slot] {
			faultf("item %d: previous is %d, expected %d", n, it.Previous, newest[slot])
		}
		if newest[slot] == 0 {
			used++
		}
		newest[slot] = int32(n)
	}
	for slot, want := range newest {
		if got := l.Slot(b, slot); got != want {
			faultf("slot %d: leads to item %d, expected %d", slot, got, want)
		}
	}
	if h.Count <= 1 {
		return
	}
	if first := l.Item(b, 1).Physical; first != h.BeginPhysical {
		faultf("begin physical offset is %d, first item has %d", h.BeginPhysical, first)
	}
	if before != h.EndPhysical {
		faultf("end physical offset is %d, last item has %d", h.EndPhysical, before)
	}
	if h.UsedSlots != used && h.UsedSlots != h.Count-1 {
		faultf("used slots is %d, counted %d", h.UsedSlots, used)
	}
}
