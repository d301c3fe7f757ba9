package index

import (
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
	memory   mmap.Region
	encoded  []byte // the slots in their on-disk encoding; initially zero
	pageUsed []bool // for each page, whether any of its slots has been set
}

// newSlotTable returns an empty table. The caller must call release.
func newSlotTable(l Layout) (*slotTable, error) {
	tableBytes := SlotBytes * l.Slots
	memory, err := mmap.Anonymous(int64(tableBytes))
	if err != nil {
		return nil, fmt.Errorf("index: allocate the slot table: %w", err)
	}
	_ = memory.Advise(0, int64(tableBytes), mmap.HugePage) // only an optimization, so ignore errors
	pages := (tableBytes + tablePageBytes - 1) / tablePageBytes
	return &slotTable{memory: memory, encoded: memory.Bytes(), pageUsed: make([]bool, pages)}, nil
}

// release unmaps the table, which must not be used afterward.
func (t *slotTable) release() error { return t.memory.Unmap() }

// prefetch loads a slot into the CPU cache for writing.
func (t *slotTable) prefetch(slot int) {
	mmap.PrefetchWrite(t.encoded[SlotBytes*slot : SlotBytes*(slot+1)])
}

// get returns the item number in a slot, or 0 if the slot is empty. It may run concurrently with
// set.
func (t *slotTable) get(slot int) int32 { return int32(mmap.LoadUint32BE(t.encoded, SlotBytes*slot)) }

// set stores the item number n in a slot.
func (t *slotTable) set(slot int, n int32) {
	mmap.StoreUint32BE(t.encoded, SlotBytes*slot, uint32(n))
	t.pageUsed[SlotBytes*slot/tablePageBytes] = true
}

// exchange is like set, but faster, and returns the slot's previous value. No search may be
// running.
func (t *slotTable) exchange(slot int, n int32) (previous int32) {
	b := t.encoded[SlotBytes*slot:]
	previous = int32(binary.BigEndian.Uint32(b))
	binary.BigEndian.PutUint32(b, uint32(n))
	t.pageUsed[SlotBytes*slot/tablePageBytes] = true
	return previous
}

// reserveBlocks allocates disk blocks for the page of f that holds a slot, so that a full disk
// cannot make writeUsedPages fail later. It does so by writing the page unchanged, unless the page
// is already in use.
func (t *slotTable) reserveBlocks(f *File, slot int) error {
	page := SlotBytes * slot / tablePageBytes
	if t.pageUsed[page] {
		return nil
	}
	from := page * tablePageBytes
	to := min(from+tablePageBytes, len(t.encoded))
	return f.seg.Write(t.encoded[from:to], HeaderBytes+int64(from))
}

// markStalePages marks the pages as used in which f may have slots, so that writeUsedPages replaces
// all of them. The holes of a sparse file stay holes.
func (t *slotTable) markStalePages(f *File) error {
	tableEnd := HeaderBytes + int64(len(t.encoded))
	extents, err := f.seg.DataExtents(HeaderBytes, tableEnd)
	if err != nil {
		return err
	}
	buffer := make([]byte, tablePageBytes)
	for _, e := range extents {
		for page := (e.From - HeaderBytes) / tablePageBytes; page*tablePageBytes < e.To-HeaderBytes; page++ {
			from := HeaderBytes + page*tablePageBytes
			to := min(from+tablePageBytes, tableEnd)
			// The header shifts the table's pages against the file's, so one may reach into a hole.
			if from < e.From || to > e.To {
				if _, err := f.seg.ReadAt(buffer[:to-from], from); err != nil {
					return err
				}
				if allZero(buffer[:to-from]) {
					continue
				}
			}
			t.pageUsed[page] = true
		}
	}
	return nil
}

// readFrom copies the slots of f into an empty table, and drops them from the page cache.
func (t *slotTable) readFrom(f *File) error {
	extents, err := f.seg.DataExtents(HeaderBytes, HeaderBytes+int64(len(t.encoded)))
	if err != nil {
		return err
	}
	for _, e := range extents { // the holes between them are zero, like the empty table
		if _, err := f.seg.ReadAt(t.encoded[e.From-HeaderBytes:e.To-HeaderBytes], e.From); err != nil {
			return err
		}
	}
	_ = f.seg.DropPages(0, int64(len(t.encoded))) // a failure only costs memory
	return nil
}

// writeUsedPages writes the used pages of the table to f. The other pages must already match
// f. Adjacent pages share one system call, because a full default table has 4,883 pages.
func (t *slotTable) writeUsedPages(f *File) error {
	for page := 0; page < len(t.pageUsed); page++ {
		if !t.pageUsed[page] {
			continue
		}
		firstPage := page
		for page < len(t.pageUsed) && t.pageUsed[page] {
			page++
		}
		from, to := firstPage*tablePageBytes, min(page*tablePageBytes, len(t.encoded))
		if err := f.seg.Write(t.encoded[from:to], HeaderBytes+int64(from)); err != nil {
			return err
		}
	}
	return nil
}
