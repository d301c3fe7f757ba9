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

// saveSlotsItems is the number of new items after which the slots are saved. That happens twice in
// a file of the default size.
const saveSlotsItems = 7_000_000

// SlotsSum returns the checksum of the slots that were saved last, for Options.SlotsSum, or 0 if no
// unfinished file has any. It is safe for concurrent use.
func (s *Set) SlotsSum() uint32 {
	for _, f := range s.Files() {
		if !f.durable.Load() {
			return f.slotsSum.Load()
		}
	}
	return 0
}

// saveSlots makes the current items and slots of f durable. The writer may add items meanwhile.
func (s *Set) saveSlots(f *File) (err error) {
	held, err := f.seg.View(0, f.layout.FileBytes())
	if err != nil {
		return nil // the file has been deleted
	}
	defer held.Release()
	defer mmap.Recover(&err, mmap.GuardFaults())
	state := slotsState{file: f, mapped: held.Bytes(), table: f.slots.Load()}
	state.items = int32(f.Len())
	last := f.layout.Item(state.mapped, int(state.items))
	if f.newest(state.mapped, f.layout.SlotOf(last.Hash)) < state.items {
		state.items-- // the writer has not linked it yet
	}
	if err := s.sync(f); err != nil {
		return err
	}
	// Write in pieces, so that a sync of the log waits for one piece at most.
	sum := nameSum(f.Path())
	room := make([]byte, strideBytes)
	for first := 0; first < f.layout.Slots; first += len(room) / SlotBytes {
		piece := room[:min(len(room), (f.layout.Slots-first)*SlotBytes)]
		state.read(piece, first)
		if err := state.write(piece, first); err != nil {
			return err
		}
		if err := s.sync(f); err != nil {
			return err
		}
		sum = crc32.Update(sum, crc32.IEEETable, piece)
	}
	f.slotsSum.Store(sum)
	return nil
}

// nameSum is the start of the checksum of the slots, so that it does not apply to a rebuilt file.
func nameSum(path string) uint32 { return crc32.ChecksumIEEE([]byte(filepath.Base(path))) }

// A slotsState stands for the slots of a file as they were when it had a certain number of items.
type slotsState struct {
	file   *File
	mapped []byte     // the whole file
	table  *slotTable // the file's table at that time or earlier; may be nil or released
	items  int32
}

// read fills piece with the slots from the number first on. It may cause a memory fault.
func (s slotsState) read(piece []byte, first int) {
	f := s.file
	f.slotsMu.RLock()
	defer f.slotsMu.RUnlock()
	current := s.mapped[HeaderBytes:]
	if t := f.slots.Load(); t != nil {
		current = t.b
	}
	for at := 0; at < len(piece); at += SlotBytes {
		n := int32(mmap.LoadUint32BE(current, first*SlotBytes+at))
		// Follow the chain back past the items that were added later.
		for n > s.items && int(n) <= f.Len() {
			n = min(f.layout.Item(s.mapped, int(n)).Previous, n-1) // ends even if a link is corrupt
		}
		binary.BigEndian.PutUint32(piece[at:], uint32(n))
	}
}

// write writes the result of read to the file, unless the writer has put its own slots there.
func (s slotsState) write(piece []byte, first int) error {
	f := s.file
	f.storeMu.Lock()
	defer f.storeMu.Unlock()
	if s.table == nil || s.table != f.slots.Load() {
		return nil
	}
	return f.seg.Write(piece, int64(f.layout.slotAt(first)))
}

// savedItems returns the number of items that the slots in the file cover, if those slots have the
// given checksum. Otherwise it returns 0.
func (f *File) savedItems(sum uint32) int {
	if sum == 0 {
		return 0
	}
	slots := make([]byte, f.layout.Slots*SlotBytes)
	_, err := f.seg.ReadAt(slots, HeaderBytes)
	if err != nil {
		return 0
	}
	return SavedItems(f.Path(), slots, min(f.Len(), f.layout.Items-1), sum)
}

// SavedItems returns how many items recovery keeps without reading them. It takes the path, the
// slots and the number of items of an index file, and the checksum from the checkpoint.
func SavedItems(path string, slots []byte, items int, sum uint32) int {
	if sum == 0 || crc32.Update(nameSum(path), crc32.IEEETable, slots) != sum {
		return 0
	}
	_, newest := countSlots(slots)
	if newest > items {
		return 0
	}
	return newest
}

// countSlots returns the number of slots in use, and the highest item number in them.
func countSlots(slots []byte) (used int32, newest int) {
	for at := 0; at < len(slots); at += SlotBytes {
		if n := binary.BigEndian.Uint32(slots[at:]); n != 0 {
			used++
			newest = max(newest, int(n))
		}
	}
	return used, newest
}
