package index

import (
	"encoding/binary"
	"io"
)

// A Reader reads parts of an index file without mapping it. It does not validate what it reads.
type Reader struct {
	File   io.ReaderAt
	Layout Layout
}

// Slot returns the number of the newest item in a slot, or 0 if the slot is empty.
func (r Reader) Slot(slot int) (int, error) {
	var b [SlotBytes]byte
	_, err := r.File.ReadAt(b[:], int64(r.Layout.slotPosition(slot)))
	return int(int32(binary.BigEndian.Uint32(b[:]))), err
}

// FindSlot is like Slot for a file whose slots have not been written. It searches the items
// backward, starting with the number lastItem.
func (r Reader) FindSlot(slot, lastItem int) (int, error) {
	const itemsPerRead = 1 << 15
	buffer := make([]byte, min(lastItem, itemsPerRead)*ItemBytes)
	for ; lastItem > 0; lastItem -= itemsPerRead {
		count := min(lastItem, itemsPerRead)
		firstItem := lastItem - count + 1
		if _, err := r.File.ReadAt(buffer[:count*ItemBytes], r.Position(firstItem)); err != nil {
			return 0, err
		}
		for i := count - 1; i >= 0; i-- {
			if r.Layout.SlotOf(DecodeItem(buffer[i*ItemBytes:]).Hash) == slot {
				return firstItem + i, nil
			}
		}
	}
	return 0, nil
}

// Item returns item n.
func (r Reader) Item(n int) (Item, error) {
	var b [ItemBytes]byte
	_, err := r.File.ReadAt(b[:], r.Position(n))
	return DecodeItem(b[:]), err
}

// Position returns the position of item n in the file, in bytes.
func (r Reader) Position(n int) int64 { return int64(r.Layout.itemPosition(n)) }
