package index

import (
	"encoding/binary"
	"hash/crc32"
	"path/filepath"

	"commitlab/engine/mmap"
)

// To recompute the slots of a nearly full file, recovery would read 400 MB of items. Step therefore
// saves the slots now and then, as they were after a certain item, which it syncs first. The store
// keeps their checksum in its checkpoint. If the slots in the file still have that checksum after a
// crash, recovery reads only the later items. Otherwise it reads all of them.

// itemsPerSlotSave is the number of new items after which the slots are saved. That happens twice
// in a file of the default size.
const itemsPerSlotSave = 7_000_000

// SlotsSum returns a checksum that speeds up crash recovery. Step occasionally saves the hash slots
// of the file being filled, and this is the checksum of the last save, or 0 if there is none. After
// a crash, pass it as Options.SlotsSum, so that recovery scans only the items added since that
// save. It is safe for concurrent use.
func (s *Set) SlotsSum() uint32 {
	for _, f := range s.Files() {
		if !f.durable.Load() {
			return f.slotsSum.Load()
		}
	}
	return 0
}

// saveSlots writes a snapshot of f's in-memory hash slots to disk, so that crash recovery has to
// scan only the items that are added later. It stores the snapshot's checksum in f.slotsSum, with
// which recovery verifies the slots. The writer may add items meanwhile.
func (s *Set) saveSlots(f *File) (err error) {
	view, err := f.seg.View(0, f.layout.FileBytes())
	if err != nil {
		return nil // the file has been deleted
	}
	defer view.Release()
	defer mmap.Recover(&err, mmap.GuardFaults())
	snapshot := slotsSnapshot{file: f, mapped: view.Bytes(), table: f.slotTable.Load()}
	snapshot.items = int32(f.Len())
	lastItem := f.layout.Item(snapshot.mapped, int(snapshot.items))
	if f.newestItemInSlot(snapshot.mapped, f.layout.SlotOf(lastItem.Hash)) < snapshot.items {
		snapshot.items-- // the writer has counted the last item, but not yet updated its slot
	}
	if err := s.sync(f); err != nil { // the items must be durable before the slots that cover them
		return err
	}
	// Write in pieces, so that a sync of the log waits for one piece at most.
	checksum := nameSum(f.Path())
	buf := make([]byte, strideBytes)
	for firstSlot := 0; firstSlot < f.layout.Slots; firstSlot += len(buf) / SlotBytes {
		remainingBytes := (f.layout.Slots - firstSlot) * SlotBytes
		piece := buf[:min(len(buf), remainingBytes)]
		snapshot.read(piece, firstSlot)
		if err := snapshot.write(piece, firstSlot); err != nil {
			return err
		}
		if err := s.sync(f); err != nil {
			return err
		}
		checksum = crc32.Update(checksum, crc32.IEEETable, piece)
	}
	f.slotsSum.Store(checksum)
	return nil
}

// nameSum returns the checksum of an index file's name. It seeds the checksum of the slots, so that
// a saved checksum does not match a rebuilt file, which has another name.
func nameSum(path string) uint32 { return crc32.ChecksumIEEE([]byte(filepath.Base(path))) }

// A slotsSnapshot stands for the slots of a file as they were when it had a certain number of
// items.
type slotsSnapshot struct {
	file   *File
	mapped []byte     // the whole file
	table  *slotTable // the file's table at that time or earlier; may be nil or released
	items  int32
}

// read fills piece with the slots from firstSlot on, as they were when the file had s.items items.
// It may cause a memory fault.
func (s slotsSnapshot) read(piece []byte, firstSlot int) {
	f := s.file
	f.slotsMu.RLock()
	defer f.slotsMu.RUnlock()
	currentSlots := s.mapped[HeaderBytes:]
	if t := f.slotTable.Load(); t != nil {
		currentSlots = t.encoded
	}
	for at := 0; at < len(piece); at += SlotBytes {
		itemNumber := int32(mmap.LoadUint32BE(currentSlots, firstSlot*SlotBytes+at))
		// Follow the chain back past the items that were added later.
		for itemNumber > s.items && int(itemNumber) <= f.Len() {
			previous := f.layout.Item(s.mapped, int(itemNumber)).Previous
			itemNumber = min(previous, itemNumber-1) // always move backward, even if the link is corrupt
		}
		binary.BigEndian.PutUint32(piece[at:], uint32(itemNumber))
	}
}

// write writes piece, a part of the snapshot, to the file's hash slots from firstSlot on. It does
// nothing if the file already holds slots that are at least as new.
func (s slotsSnapshot) write(piece []byte, firstSlot int) error {
	f := s.file
	f.storeMu.Lock()
	defer f.storeMu.Unlock()
	if s.table == nil || s.table != f.slotTable.Load() {
		return nil // the slots were already in the file, or the writer has since moved them there
	}
	return f.seg.Write(piece, int64(f.layout.slotPosition(firstSlot)))
}

// savedItems returns how many items the file had when its hash slots were last saved. Those items
// are durable, so recovery need not scan them. It returns 0 unless the slots in the file match sum,
// the checksum of that save.
func (f *File) savedItems(sum uint32) int {
	if sum == 0 { // no slots were saved
		return 0
	}
	slots := make([]byte, f.layout.Slots*SlotBytes)
	_, err := f.seg.ReadAt(slots, HeaderBytes)
	if err != nil {
		return 0 // recovery then reads all items
	}
	itemCount := min(f.Len(), f.layout.capacity()) // the header's count may be corrupt
	return SavedItems(f.Path(), slots, itemCount, sum)
}

// SavedItems returns how many items an index file had when its hash slots were last saved. Those
// items are durable, so recovery keeps them without reading them.
//
// slots holds the slots as read from the file. checksum comes from the checkpoint, and is 0 if no
// slots were saved. The result is 0 if the slots do not match checksum, or refer to an item past
// itemCount.
func SavedItems(path string, slots []byte, itemCount int, checksum uint32) int {
	if checksum == 0 || crc32.Update(nameSum(path), crc32.IEEETable, slots) != checksum {
		return 0
	}
	_, highestItem := countSlots(slots) // the newest item is always the head of its slot
	if highestItem > itemCount {
		return 0
	}
	return highestItem
}

// countSlots returns the number of slots in use, and the highest item number in them.
func countSlots(slots []byte) (usedSlots int32, highestItem int) {
	for at := 0; at < len(slots); at += SlotBytes {
		if n := binary.BigEndian.Uint32(slots[at:]); n != noItem {
			usedSlots++
			highestItem = max(highestItem, int(n))
		}
	}
	return usedSlots, highestItem
}
