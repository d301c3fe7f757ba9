package index

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

// Audit is like [Reader.Audit] for the contents b of an index file. It also checks their length.
func (l Layout) Audit(b []byte, unfinished bool, fault func(what string)) {
	if int64(len(b)) != l.FileBytes() {
		fault(fmt.Sprintf("the index file has %d bytes, expected %d", len(b), l.FileBytes()))
		return
	}
	_ = Reader{bytes.NewReader(b), l}.Audit(DecodeHeader(b), unfinished, fault) // every read lies within b
}

// Audit checks that the file, whose header is h, satisfies the invariants of the format. For each
// violation, it calls fault with a description. It reads every slot and item, allocates four bytes
// per slot, and fails only if a read fails.
//
// Set unfinished if the file's writer is running or has crashed. The hash slots may then be out of
// date, and are not checked.
func (r Reader) Audit(h Header, unfinished bool, fault func(what string)) error {
	faultf := func(format string, args ...any) { fault(fmt.Sprintf(format, args...)) }
	if h.Count < 0 || int(h.Count) > r.Layout.Items {
		faultf("the item count in the index header is %d, expected 0 to %d", h.Count, r.Layout.Items)
		return nil
	}
	expected, usedSlots, err := r.auditChains(h, unfinished, fault)
	if err != nil {
		return err
	}
	if h.Count <= emptyCount { // the remaining checks compare the header with the items
		return nil
	}
	first, err := r.Item(1)
	if err != nil {
		return err
	}
	if first.Physical != h.BeginPhysical {
		faultf("the index header gives the first log offset as %d, but the first item has %d",
			h.BeginPhysical, first.Physical)
	}
	if expected.physical != h.EndPhysical {
		faultf("the index header gives the last log offset as %d, but the last item has %d",
			h.EndPhysical, expected.physical)
	}
	// RocketMQ before 4.7.1 stores the number of items in UsedSlots, so both values are valid.
	if h.UsedSlots != usedSlots && int(h.UsedSlots) != h.items() {
		faultf("the index header gives %d used slots, but %d are in use", h.UsedSlots, usedSlots)
	}
	return nil
}

// newestItems describes where the items of a file end.
type newestItems struct {
	itemInSlot []int32 // number of the newest item in each slot
	physical   int64   // log offset in the newest item of all
}

// auditChains is like auditItems, but also checks the slots, unless the file is unfinished.
func (r Reader) auditChains(h Header, unfinished bool, fault func(string)) (expected newestItems, usedSlots int32, err error) {
	expected, usedSlots, err = r.auditItems(h, fault)
	if err != nil || unfinished {
		return expected, usedSlots, err
	}
	err = r.each(HeaderBytes, r.Layout.Slots, SlotBytes, func(slot int, b []byte) {
		if got, want := int32(binary.BigEndian.Uint32(b)), expected.itemInSlot[slot]; got != want {
			fault(fmt.Sprintf("hash slot %d points at item %d, expected %d", slot, got, want))
		}
	})
	return expected, usedSlots, err
}

// auditItems checks the order and the links of the items. It returns the values that the slots and
// the header need in order to match these items.
func (r Reader) auditItems(h Header, fault func(string)) (expected newestItems, usedSlots int32, err error) {
	faultf := func(n int, format string, args ...any) {
		fault(fmt.Sprintf("index item %d ", n) + fmt.Sprintf(format, args...))
	}
	expected = newestItems{itemInSlot: make([]int32, r.Layout.Slots), physical: h.BeginPhysical}
	err = r.each(r.Position(1), h.items(), ItemBytes, func(i int, b []byte) {
		n, item := i+1, DecodeItem(b)
		if item.Hash < 0 || item.Seconds < 0 {
			faultf(n, "has a negative field: hash %d, seconds %d", item.Hash, item.Seconds)
			return
		}
		if item.Physical < expected.physical {
			faultf(n, "has log offset %d, which is less than the previous offset, %d", item.Physical, expected.physical)
		}
		expected.physical = item.Physical
		slot := r.Layout.SlotOf(item.Hash)
		if item.Previous != expected.itemInSlot[slot] {
			faultf(n, "links to previous item %d, expected %d", item.Previous, expected.itemInSlot[slot])
		}
		if expected.itemInSlot[slot] == noItem {
			usedSlots++
		}
		expected.itemInSlot[slot] = int32(n)
	})
	return expected, usedSlots, err
}

// each calls visit for count consecutive slots or items of the given size, starting at a position in
// the file.
func (r Reader) each(position int64, count, size int, visit func(i int, b []byte)) error {
	const perRead = 1 << 15
	buffer := make([]byte, min(max(count, 0), perRead)*size)
	for first := 0; first < count; first += perRead {
		n := min(count-first, perRead)
		if _, err := r.File.ReadAt(buffer[:n*size], position+int64(first*size)); err != nil {
			return err
		}
		for i := range n {
			visit(first+i, buffer[i*size:])
		}
	}
	return nil
}
