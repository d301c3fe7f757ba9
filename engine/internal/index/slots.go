package index

import (
	"encoding/binary"
	"errors"
	"fmt"

	"commitlab/engine/mmap"
)

// The slots of the file that is being filled are kept in a slotTable, and are rarely written.
// Keys hash to random slots, so in the file's mapping a few thousand keys would make all 20 MB
// dirty, and the kernel would write them again and again, each time ahead of the log's next sync.
// Recovery recomputes the slots of such a file from its items.

// moveSlotsToMemory moves the file's slots into memory, unless they are there already. Only the
// writer may call it.
func (f *File) moveSlotsToMemory() error {
	if f.slotTable.Load() != nil {
		return nil
	}
	t, err := newSlotTable(f.layout)
	if err != nil {
		return err
	}
	if f.Len() > 0 { // an empty file's slots are all zero, like the new table
		if err := t.readFrom(f); err != nil {
			return errors.Join(fmt.Errorf("index: read slots: %w", err), t.release())
		}
	}
	f.slotsMu.Lock()
	defer f.slotsMu.Unlock()
	f.slotTable.Store(t)
	return nil
}

// moveSlotsToFile moves the slots from memory to the file, unless they are there already. After an
// error they are still in memory. Only the writer may call it.
func (f *File) moveSlotsToFile() error {
	if t := f.slotTable.Load(); t != nil {
		if err := t.writeUsedPages(f); err != nil {
			return fmt.Errorf("index: write slots: %w", err)
		}
	}
	return f.freeSlotTable()
}

// freeSlotTable frees the slots in memory without writing them.
func (f *File) freeSlotTable() error {
	if f.slotTable.Load() == nil {
		return nil
	}
	f.slotsMu.Lock()
	defer f.slotsMu.Unlock()
	return f.slotTable.Swap(nil).release()
}

// newestItemInSlot returns the number of the newest item in a slot, or 0. mapped is a view of the
// whole file. It is safe for concurrent use, and may cause a memory fault.
func (f *File) newestItemInSlot(mapped []byte, slot int) int32 {
	f.slotsMu.RLock()
	defer f.slotsMu.RUnlock()
	if table := f.slotTable.Load(); table != nil { // the slots in the file may be out of date
		return table.get(slot)
	}
	position := f.layout.slotPosition(slot)
	if f.slotsAreCold.Load() && f.full.Load() {
		// The slot is probably not in the page cache. readCold avoids a major page fault.
		encoded := f.readCold(mapped[position:position+SlotBytes], position)
		return int32(binary.BigEndian.Uint32(encoded))
	}
	return int32(mmap.LoadUint32BE(mapped, position))
}

// prefetch loads the slot for a hash into the CPU cache. It is safe for concurrent use, even while
// the file is being unmapped, because a prefetch of unmapped memory does nothing.
func (f *File) prefetch(hash int32) {
	slot := f.layout.SlotOf(hash)
	if t := f.slotTable.Load(); t != nil {
		t.prefetch(slot)
	} else {
		f.seg.PrefetchLines(int64(f.layout.slotPosition(slot)), SlotBytes)
	}
}
