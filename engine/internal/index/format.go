package index

import (
	"encoding/binary"
	"fmt"
	"math"
)

// The sizes in bytes of the parts of an index file, and RocketMQ's default numbers of slots and
// items.
const (
	HeaderBytes = 40
	SlotBytes   = 4
	ItemBytes   = 20

	DefaultSlots = 5_000_000
	DefaultItems = 20_000_000
)

// Items are numbered from 1, so that 0 can mean "none".
const (
	noItem     = 0 // the item number in an empty slot, and at the end of a hash chain
	emptyCount = 1 // Header.Count, the number of the next item, in a file without items
)

// noBase is the base offset given to package segment. Index files are not parts of one byte stream.
const noBase = 0

// Offsets of the fields in the file header.
const (
	beginTimeAt     = 0
	endTimeAt       = 8
	beginPhysicalAt = 16
	endPhysicalAt   = 24
	usedSlotsAt     = 32
	countAt         = 36
)

// Offsets of the fields in an index item.
const (
	hashAt     = 0
	physicalAt = 4
	secondsAt  = 12
	previousAt = 16
)

// A Layout gives the number of hash slots and items in an index file. The file header does not
// record them.
type Layout struct {
	Slots int
	Items int // includes item 0, which is never used
}

// Check returns an error if the layout is invalid. As in RocketMQ, every position in the file must
// fit in a signed 32-bit integer.
func (l Layout) Check() error {
	if l.Slots < 1 || l.Items < 2 {
		return fmt.Errorf("index: invalid layout of %d slots and %d items; at least 1 slot and 2 items are required",
			l.Slots, l.Items)
	}
	if l.Slots > math.MaxInt32 || l.Items > math.MaxInt32 || l.FileBytes() > math.MaxInt32 {
		return fmt.Errorf("index: a file with %d slots and %d items would exceed the limit of %d bytes",
			l.Slots, l.Items, math.MaxInt32)
	}
	return nil
}

// FileBytes returns the size of an index file with this layout.
func (l Layout) FileBytes() int64 {
	return HeaderBytes + SlotBytes*int64(l.Slots) + ItemBytes*int64(l.Items)
}

// SlotOf returns the number of the slot for a key hash.
func (l Layout) SlotOf(hash int32) int { return int(uint32(hash) % uint32(l.Slots)) }

func (l Layout) slotPosition(slot int) int { return HeaderBytes + SlotBytes*slot }
func (l Layout) itemPosition(n int) int    { return HeaderBytes + SlotBytes*l.Slots + ItemBytes*n }

// slotsEnd returns the position in the file at which the slots end and the items begin.
func (l Layout) slotsEnd() int64 { return int64(l.itemPosition(0)) }

// capacity returns the number of items in a full file. Item 0 is never used.
func (l Layout) capacity() int { return l.Items - 1 }

// Slot returns the number of the newest item in a slot, given the file contents b. The value is not
// validated.
func (l Layout) Slot(b []byte, slot int) int32 {
	return int32(binary.BigEndian.Uint32(b[l.slotPosition(slot):]))
}

// Item returns item n, given the file contents b. The item is not validated.
func (l Layout) Item(b []byte, n int) Item { return DecodeItem(b[l.itemPosition(n):]) }

// A Header holds the fields at the start of an index file, in their order on disk.
type Header struct {
	BeginMs       int64 `json:"beginMs"`       // store time of the first item, Unix ms
	EndMs         int64 `json:"endMs"`         // store time of the last item
	BeginPhysical int64 `json:"beginPhysical"` // log offset in the first item
	EndPhysical   int64 `json:"endPhysical"`   // log offset in the last item
	UsedSlots     int32 `json:"usedSlots"`     // RocketMQ before 4.7.1 counts items instead
	Count         int32 `json:"count"`         // number of the next item; 0 or 1 if empty
}

// items returns the number of items in the file, which is also the number of the last one.
func (h *Header) items() int { return int(h.Count) - 1 }

// DecodeHeader decodes the header at the start of b. It panics if b is shorter than HeaderBytes.
func DecodeHeader(b []byte) (h Header) {
	if _, err := binary.Decode(b, binary.BigEndian, &h); err != nil {
		panic(err) // b is too short
	}
	return h
}

func encodeHeader(b []byte, h Header) {
	if _, err := binary.Encode(b, binary.BigEndian, h); err != nil {
		panic(err) // b is too short
	}
}

// An Item is the index entry for one key of one record.
type Item struct {
	Hash     int32 // message.KeyHash of the key; never negative
	Physical int64 // offset of the record in the commit log
	Seconds  int32 // whole seconds from Header.BeginMs to the store time; at least 0
	Previous int32 // number of the next older item in the slot; 0 ends the chain
}

// DecodeItem decodes the item at the start of b. It panics if b is shorter than ItemBytes.
func DecodeItem(b []byte) Item {
	_ = b[ItemBytes-1] // one bounds check for all fields
	return Item{
		Hash:     int32(binary.BigEndian.Uint32(b[hashAt:])),
		Physical: int64(binary.BigEndian.Uint64(b[physicalAt:])),
		Seconds:  int32(binary.BigEndian.Uint32(b[secondsAt:])),
		Previous: int32(binary.BigEndian.Uint32(b[previousAt:])),
	}
}

func encodeItem(b []byte, it Item) {
	_ = b[ItemBytes-1] // one bounds check for all fields
	binary.BigEndian.PutUint32(b[hashAt:], uint32(it.Hash))
	binary.BigEndian.PutUint64(b[physicalAt:], uint64(it.Physical))
	binary.BigEndian.PutUint32(b[secondsAt:], uint32(it.Seconds))
	binary.BigEndian.PutUint32(b[previousAt:], uint32(it.Previous))
}

// secondsBetween returns the value of an item's Seconds field: the whole seconds from beginMs to
// storeMs, clamped to [0, math.MaxInt32]. It returns 0 if beginMs is unknown (not positive).
func secondsBetween(beginMs, storeMs int64) int32 {
	if beginMs <= 0 || storeMs <= beginMs {
		return 0
	}
	return int32(min((storeMs-beginMs)/1000, math.MaxInt32))
}
