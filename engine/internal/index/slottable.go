package index

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"commitlab/engine/mmap"
)

// tablePageBytes is the granularity at which a slotTable tracks which parts are in use.
const tablePageBytes = 4096

// A slotTable is an in-memory copy of an index file's hash slots. It is allocated outside the Go
// heap, in huge pages if available, because it is accessed randomly.
//
// The default table has 20 MB, and a short log uses little of it. The table therefore tracks which
// pages are in use, so that the rest need not be touched.
type slotTable struct {
	memory mmap.Region
	b      []byte // the slots in their on-disk encoding; initially zero
	used   []bool // for each page of b, whether any of its slots has been set
}

// newSlotTable returns an empty table. The caller must call release.
func newSlotTable(l Layout) (*slotTable, error) {
	n := SlotBytes * l.Slots
	memory, err := mmap.Anonymous(int64(n))
	if err != nil {
		return nil, fmt.Errorf("index: allocate the slot table: %w", err)
	}
	_ = memory.Advise(0, int64(n), mmap.HugePage) // only an optimization, so ignore errors
	pages := (n + tablePageBytes - 1) / tablePageBytes
	return &slotTable{memory: memory, b: memory.Bytes(), used: make([]bool, pages)}, nil
}

// release unmaps the table, which must not be used afterward.
func (t *slotTable) release() error { return t.memory.Unmap() }

// prefetch loads a slot into the CPU cache for writing.
func (t *slotTable) prefetch(slot int) {
	mmap.PrefetchWrite(t.b[SlotBytes*slot : SlotBytes*(slot+1)])
}

// get returns the item number in a slot, or 0 if the slot is empty. It may run concurrently with
// set.
func (t *slotTable) get(slot int) int32 { return int32(mmap.LoadUint32BE(t.b, SlotBytes*slot)) }

// set stores the item number n in a slot.
func (t *slotTable) set(slot int, n int32) {
	mmap.StoreUint32BE(t.b, SlotBytes*slot, uint32(n))
	t.used[SlotBytes*slot/tablePageBytes] = true
}

// exchange is like set, but faster, and returns the slot's previous value. No search may be
// running.
func (t *slotTable) exchange(slot int, n int32) (before int32) {
	b := t.b[SlotBytes*slot:]
	before = int32(binary.BigEndian.Uint32(b))
	binary.BigEndian.PutUint32(b, uint32(n))
	t.used[SlotBytes*slot/tablePageBytes] = true
	return before
}

// allocate gives disk blocks to a slot's page of f before its first change, by writing it
// unchanged. A full disk then cannot make writeTo fail.
func (t *slotTable) allocate(f *File, slot int) error {
	page := SlotBytes * slot / tablePageBytes
	if t.used[page] {
		return nil
	}
	from := page * tablePageBytes
	return f.seg.Write(t.b[from:min(from+tablePageBytes, len(t.b))], HeaderBytes+int64(from))
}

// storeTo updates the slots of f to match the table and reports whether any slot changed.
func (t *slotTable) storeTo(f *File) (changed bool, err error) {
	stored, err := f.seg.DataExtents(HeaderBytes, HeaderBytes+int64(len(t.b)))
	if err != nil {
		return false, err
	}
	old := make([]byte, tablePageBytes)
	for page, used := range t.used {
		from := page * tablePageBytes
		to := min(from+tablePageBytes, len(t.b))
		for len(stored) > 0 && stored[0].To <= HeaderBytes+int64(from) {
			stored = stored[1:]
		}
		isHole := len(stored) == 0 || stored[0].From >= HeaderBytes+int64(to)
		if isHole && !used {
			continue
		}
		// On tmpfs, reading a hole through the mapping would need a free block.
		if _, err := f.seg.ReadAt(old[:to-from], HeaderBytes+int64(from)); err != nil {
			return changed, err
		}
		if bytes.Equal(old[:to-from], t.b[from:to]) {
			continue
		}
		changed = true
		for at := from; at < to; at += SlotBytes {
			slot := at / SlotBytes
			want := binary.BigEndian.Uint32(t.b[at:])
			if f.layout.Slot(f.b, slot) != int32(want) {
				mmap.StoreUint32BE(f.b, f.layout.slotAt(slot), want)
			}
		}
	}
	return changed, nil
}

// readFrom copies the slots of f into an empty table, and drops them from the page cache.
func (t *slotTable) readFrom(f *File) error {
	stored, err := f.seg.DataExtents(HeaderBytes, HeaderBytes+int64(len(t.b)))
	if err != nil {
		return err
	}
	for _, e := range stored {
		if _, err := f.seg.ReadAt(t.b[e.From-HeaderBytes:e.To-HeaderBytes], e.From); err != nil {
			return err
		}
	}
	_ = f.seg.Drop(0, int64(len(t.b))) // a failure only costs memory
	return nil
}

// writeTo writes the used pages of the table to f, whose other slots must match the table. It
// writes adjacent pages with one system call, because a full default table has 4,883 pages.
func (t *slotTable) writeTo(f *File) error {
	for page := 0; page < len(t.used); page++ {
		if !t.used[page] {
			continue
		}
		first := page
		for page < len(t.used) && t.used[page] {
			page++
		}
		from, to := first*tablePageBytes, min(page*tablePageBytes, len(t.b))
		if err := f.seg.Write(t.b[from:to], HeaderBytes+int64(from)); err != nil {
			return err
		}
	}
	return nil
}
