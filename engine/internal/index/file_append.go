package index

import (
	"encoding/binary"

	"commitlab/engine/mmap"
)

// A newItem is one key of a record that is about to be indexed.
type newItem struct {
	hash     int32
	physical int64 // log offset of the record
	storeMs  int64
}

// maxGroupItems is the number of items that can share one update of the header. That saves about 7 %
// of the CPU time for batches of small messages.
const maxGroupItems = 16

// put adds the first of the items and as many others as can be written with it, and returns their
// number. The file must not be full. previousFileEndMs is the last store time in the previous index
// file, or 0 if there is none.
//
// After an error no item has been added, and the call may be retried.
func (f *File) put(items []newItem, previousFileEndMs int64) (added int, err error) {
	first := int(f.nextItem.Load())
	// The hash slots are normally updated in a copy in memory. They must be in the file if:
	//   - The item fills the file.
	//   - The item's time is not past the previous file's end time. After a crash, RocketMQ could
	//     conclude from that time that this file is durable too, and use its slots as they are.
	n, most := 0, min(len(items), maxGroupItems, f.layout.capacity()-first)
	for n < most && items[n].storeMs > previousFileEndMs {
		n++
	}
	slotsInFile := n == 0
	items = items[:max(n, 1)]
	from, to := f.layout.itemPosition(first), f.layout.itemPosition(first+len(items))
	if err := f.seg.Allocate(int64(from), int64(to)); err != nil {
		return 0, err
	}
	if slotsInFile {
		err = f.moveSlotsToFile()
	} else {
		err = f.loadSlotsFor(items)
	}
	if err != nil {
		return 0, err
	}
	if f.writeErr = f.writeItems(f.mapped[from:to], items); f.writeErr != nil {
		f.nextItem.Store(int32(first)) // no slot leads to the items, so the next ones can replace them
		f.writeErr = f.seg.ExplainFault(f.writeErr)
		return 0, f.writeErr
	}
	return len(items), nil
}

// loadSlotsFor prepares the in-memory copy of the hash slots for adding the items.
func (f *File) loadSlotsFor(items []newItem) error {
	if err := f.moveSlotsToMemory(); err != nil {
		return err
	}
	// A file that reserves its disk blocks by writing to them must reserve those of the slots now, so
	// that the slots can be written back later even if the disk is full.
	for i := 0; f.seg.ZeroFills() && i < len(items); i++ {
		if err := f.slotTable.Load().reserveBlocks(f, f.layout.SlotOf(items[i].hash)); err != nil {
			return err
		}
	}
	return nil
}

// writeItems encodes the items into dst, updates the header and links the items into their hash
// chains. Any write to the mapping may fault, so the slots are written last. If they are in the
// mapping, there must be only one item.
func (f *File) writeItems(dst []byte, items []newItem) (err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	be := binary.BigEndian
	first := f.nextItem.Load()
	if first == 1 { // the first item sets the begin fields of the header
		f.beginMs.Store(items[0].storeMs)
		f.beginPhysical.Store(items[0].physical)
		be.PutUint64(f.mapped[beginTimeAt:], uint64(items[0].storeMs))
		be.PutUint64(f.mapped[beginPhysicalAt:], uint64(items[0].physical))
	}
	table := f.slotTable.Load() // nil if the slots are in the file
	beginMs, previousMs, usedSlots := f.beginMs.Load(), f.endMs.Load(), f.usedSlots
	var slots [maxGroupItems]int
	for i, it := range items {
		n, slot := first+int32(i), f.layout.SlotOf(it.hash)
		item := Item{Hash: it.hash, Physical: it.physical, Seconds: secondsBetween(beginMs, it.storeMs)}
		if table != nil {
			item.Previous = table.get(slot)
		} else {
			item.Previous = int32(mmap.LoadUint32BE(f.mapped, f.layout.slotPosition(slot)))
		}
		for earlier, itsSlot := range slots[:i] { // the slots do not lead to those items yet
			if itsSlot == slot {
				item.Previous = first + int32(earlier)
			}
		}
		if item.Previous <= noItem || item.Previous >= n { // the slot is empty or corrupt
			item.Previous = noItem
			usedSlots++
		}
		if n > 1 && it.storeMs < previousMs {
			f.timesOrdered.Store(false) // the clock was set back
		}
		encodeItem(dst[i*ItemBytes:], item)
		slots[i], previousMs = slot, it.storeMs
	}
	last, next := items[len(items)-1], first+int32(len(items))
	be.PutUint32(f.mapped[countAt:], uint32(next))
	be.PutUint32(f.mapped[usedSlotsAt:], uint32(usedSlots))
	be.PutUint64(f.mapped[endPhysicalAt:], uint64(last.physical))
	be.PutUint64(f.mapped[endTimeAt:], uint64(last.storeMs))
	f.nextItem.Store(next) // a search must not find a slot that leads past the last item
	for i, slot := range slots[:len(items)] {
		if table != nil {
			table.set(slot, first+int32(i))
		} else {
			mmap.StoreUint32BE(f.mapped, f.layout.slotPosition(slot), uint32(first))
		}
	}
	f.usedSlots = usedSlots
	f.endPhysical.Store(last.physical)
	f.endMs.Store(last.storeMs)
	if int(next) > f.layout.capacity() {
		f.full.Store(true)
	}
	return nil
}
