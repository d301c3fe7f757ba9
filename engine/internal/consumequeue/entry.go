package consumequeue

import (
	"encoding/binary"
	"math"
)

// Offsets of the fields in a queue entry.
const (
	atPhysicalOffset = 0
	atSize           = atPhysicalOffset + 8
	atTagsCode       = atSize + 4

	// EntryBytes is the size of a queue entry. The size of a queue file is a multiple of it.
	EntryBytes = atTagsCode + 8
)

// SubstituteSize is the size in an entry that only marks the end of a rebuilt queue, whose last
// record is gone. Such an entry has no tags code.
const SubstituteSize = 1

// An Entry is one element of a consume queue. It locates a record in the commit log.
type Entry struct {
	PhysicalOffset int64 `json:"offset"`   // log offset of the record
	Size           int32 `json:"size"`     // record size in bytes
	TagsCode       int64 `json:"tagsCode"` // tags hash, delivery time or extension address
}

// prefillEntry is the placeholder entry for a queue offset that has no message.
var prefillEntry = Entry{Size: math.MaxInt32}

// End returns the log offset after the entry's record.
func (e Entry) End() int64 { return e.PhysicalOffset + int64(e.Size) }

// Valid reports whether the entry is well-formed, either as a message or as a pre-fill entry. An
// all-zero entry is not valid.
func (e Entry) Valid() bool {
	// The last condition keeps End from overflowing.
	return e.PhysicalOffset >= 0 && e.Size > 0 && e.PhysicalOffset <= math.MaxInt64-int64(e.Size)
}

// IsPrefill reports whether the entry is a placeholder that refers to no message.
func (e Entry) IsPrefill() bool { return e == prefillEntry }

// IsMessage reports whether the entry refers to a record: it is valid and not a placeholder.
func (e Entry) IsMessage() bool { return e.Valid() && !e.IsPrefill() }

// SameRecord reports whether two entries are equal apart from their tags codes.
func (e Entry) SameRecord(other Entry) bool {
	return e.PhysicalOffset == other.PhysicalOffset && e.Size == other.Size
}

// EncodeEntry writes e to the first EntryBytes bytes of dst.
func EncodeEntry(dst []byte, e Entry) {
	_ = dst[EntryBytes-1] // one bounds check for all fields
	binary.BigEndian.PutUint64(dst[atPhysicalOffset:], uint64(e.PhysicalOffset))
	binary.BigEndian.PutUint32(dst[atSize:], uint32(e.Size))
	binary.BigEndian.PutUint64(dst[atTagsCode:], uint64(e.TagsCode))
}

// DecodeEntry decodes the first EntryBytes bytes of b without validating them.
func DecodeEntry(b []byte) Entry {
	_ = b[EntryBytes-1] // one bounds check for all fields
	return Entry{
		PhysicalOffset: int64(binary.BigEndian.Uint64(b[atPhysicalOffset:])),
		Size:           int32(binary.BigEndian.Uint32(b[atSize:])),
		TagsCode:       int64(binary.BigEndian.Uint64(b[atTagsCode:])),
	}
}
