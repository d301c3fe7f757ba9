package consumequeue

import (
	"encoding/binary"
	"math"
)

// Positions in a unit.
const (
	atPhysicalOffset = 0
	atSize           = atPhysicalOffset + 8
	atTagsCode       = atSize + 4

	// EntryBytes is the size of a unit. The size of a queue file is a multiple.
	EntryBytes = atTagsCode + 8
)

// A Entry is one entry of a queue.
type Entry struct {
	PhysicalOffset int64 `json:"offset"`   // of the record, in the commit log
	Size           int32 `json:"size"`     // of the record, in bytes
	TagsCode       int64 `json:"tagsCode"` // or due time, or address in the extension file
}

// prefill fills the offsets below the first message of a queue.
var prefill = Entry{Size: math.MaxInt32}

// End is the log offset behind the record.
func (u Entry) End() int64 { return u.PhysicalOffset + int64(u.Size) }

// Valid reports whether u can be in a queue: as the entry of a message or as
// a pre-fill unit. Zero bytes are no valid unit.
func (u Entry) Valid() bool {
	return u.PhysicalOffset >= 0 && u.Size > 0 && u.PhysicalOffset <= math.MaxInt64-int64(u.Size)
}

// IsPrefill reports whether u only fills its place and points at no message.
func (u Entry) IsPrefill() bool { return u == prefill }

// EncodeEntry writes u to the first EntryBytes bytes of dst.
func EncodeEntry(dst []byte, u Entry) {
	_ = dst[EntryBytes-1]
	binary.BigEndian.PutUint64(dst[atPhysicalOffset:], uint64(u.PhysicalOffset))
	binary.BigEndian.PutUint32(dst[atSize:], uint32(u.Size))
	binary.BigEndian.PutUint64(dst[atTagsCode:], uint64(u.TagsCode))
}

// DecodeEntry reads the unit in the first EntryBytes bytes of b, whatever they are.
func DecodeEntry(b []byte) Entry {
	_ = b[EntryBytes-1]
	return Entry{
		PhysicalOffset: int64(binary.BigEndian.Uint64(b[atPhysicalOffset:])),
		Size:           int32(binary.BigEndian.Uint32(b[atSize:])),
		TagsCode:       int64(binary.BigEndian.Uint64(b[atTagsCode:])),
	}
}
