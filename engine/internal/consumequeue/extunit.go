package consumequeue

import (
	"encoding/binary"
	"math"
)

// Layout of a unit in an extension file; all integers are big-endian and signed.
//
//	offset  width  field
//	     0      2  unit size         20 + n
//	     2      8  tags code         the hash, which the queue has no room for
//	    10      8  store timestamp   epoch ms
//	    18      2  filter length     n
//	    20      n  filter            bitmap
//
// Where the next unit does not fit with 4 bytes to spare, a unit size of -1 sends
// the reader to the next file.
const (
	atExtSize         = 0
	atExtTagsCode     = atExtSize + 2
	atExtStoreTime    = atExtTagsCode + 8
	atExtFilterLength = atExtStoreTime + 8
	extHeadBytes      = atExtFilterLength + 2

	// MaxExtEntryBytes is the size of the largest unit.
	MaxExtEntryBytes = math.MaxInt16

	extSpareBytes = 4
	extEndMarker  = -1

	// MaxFilterBytes is the size of the largest filter.
	MaxFilterBytes = MaxExtEntryBytes - extHeadBytes
)

// Addresses of extension units lie below every hash of 32 bits and every time, so
// that no tags code can be both.
const (
	maxExtAddress = math.MinInt32 - 1
	maxExtOffset  = maxExtAddress - math.MinInt64
)

// IsExtAddress reports whether a tags code is the address of an extension unit.
func IsExtAddress(tagsCode int64) bool { return tagsCode <= maxExtAddress }

// extAddress is the reverse of ExtOffset.
func extAddress(offset int64) int64 { return offset + math.MinInt64 }

// An ExtEntry is what the extension of a queue has of a message.
type ExtEntry struct {
	TagsCode         int64 // the real one
	StoreTimestampMs int64 // epoch ms
	Filter           []byte
}

func (u *ExtEntry) size() int64 { return extHeadBytes + int64(len(u.Filter)) }

// encode writes u to the first u.size() bytes of dst.
func (u *ExtEntry) encode(dst []byte) {
	binary.BigEndian.PutUint16(dst[atExtSize:], uint16(u.size()))
	binary.BigEndian.PutUint64(dst[atExtTagsCode:], uint64(u.TagsCode))
	binary.BigEndian.PutUint64(dst[atExtStoreTime:], uint64(u.StoreTimestampMs))
	binary.BigEndian.PutUint16(dst[atExtFilterLength:], uint16(len(u.Filter)))
	copy(dst[extHeadBytes:], u.Filter)
}

// extSizeAt returns the size of the unit at the start of b; false if there is none. From
// there to the end of the file it is left bytes; b may have fewer.
func extSizeAt(b []byte, left int64) (size int64, ok bool) {
	if len(b) < extHeadBytes {
		return 0, false
	}
	size = int64(int16(binary.BigEndian.Uint16(b[atExtSize:])))
	filter := int64(int16(binary.BigEndian.Uint16(b[atExtFilterLength:])))
	return size, filter >= 0 && size == extHeadBytes+filter && size <= int64(len(b)) && size <= left-extSpareBytes
}

// ExtOffset is the byte of the extension that an address leads to.
func ExtOffset(address int64) int64 { return address - math.MinInt64 }

// DecodeExt reads the unit at the start of b, which is left bytes before the end of its file,
// and appends the filter to buf. It returns false if there is none.
func DecodeExt(b []byte, left int64, buf []byte) (u ExtEntry, ok bool) {
	size, ok := extSizeAt(b, left)
	if !ok {
		return ExtEntry{}, false
	}
	return decodeExt(b[:size], buf), true
}

func decodeExt(b, buf []byte) ExtEntry {
	return ExtEntry{
		TagsCode:         int64(binary.BigEndian.Uint64(b[atExtTagsCode:])),
		StoreTimestampMs: int64(binary.BigEndian.Uint64(b[atExtStoreTime:])),
		Filter:           append(buf, b[extHeadBytes:]...),
	}
}
