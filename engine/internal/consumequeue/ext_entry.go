package consumequeue

import (
	"encoding/binary"
	"math"
)

// Layout of an entry in an extension file. All integers are big-endian and signed.
//
//	offset  width  field
//	     0      2  entry size        20 + n
//	     2      8  tags code         the value that the address replaces in the queue
//	    10      8  store timestamp   Unix time in milliseconds
//	    18      2  filter length     n
//	    20      n  filter            bitmap
//
// If the next entry would leave fewer than 4 bytes free, the file ends with an entry size of -1 and
// the entry goes into the next file.
const (
	atExtSize         = 0
	atExtTagsCode     = atExtSize + 2
	atExtStoreTime    = atExtTagsCode + 8
	atExtFilterLength = atExtStoreTime + 8
	extHeadBytes      = atExtFilterLength + 2

	// MaxExtEntryBytes is the maximum size of an extension entry.
	MaxExtEntryBytes = math.MaxInt16

	extSpareBytes     = 4
	extEndMarker      = -1
	extEndMarkerBytes = 2

	// maxFilterBytes is the maximum size of the filter bitmap in an extension entry.
	maxFilterBytes = MaxExtEntryBytes - extHeadBytes
)

// Extension addresses are smaller than every 32-bit hash and every timestamp, so they cannot be
// confused with a real tags code.
const (
	maxExtAddress = math.MinInt32 - 1
	maxExtOffset  = maxExtAddress - math.MinInt64
)

// IsExtAddress reports whether a tags code is the address of an extension entry.
func IsExtAddress(tagsCode int64) bool { return tagsCode <= maxExtAddress }

// extAddress converts a byte offset in the extension files to an address. Addresses count up from
// math.MinInt64, so that they cannot be confused with a real tags code.
func extAddress(offset int64) int64 { return offset + math.MinInt64 }

// An ExtEntry holds the information that a queue's extension stores for one message.
type ExtEntry struct {
	TagsCode       int64 // the real tags code, never an address
	StoreTimestamp int64 // Unix time in milliseconds
	Filter         []byte
}

func (e *ExtEntry) size() int64 { return extHeadBytes + int64(len(e.Filter)) }

// encode writes e to the first e.size() bytes of dst.
func (e *ExtEntry) encode(dst []byte) {
	binary.BigEndian.PutUint16(dst[atExtSize:], uint16(e.size()))
	binary.BigEndian.PutUint64(dst[atExtTagsCode:], uint64(e.TagsCode))
	binary.BigEndian.PutUint64(dst[atExtStoreTime:], uint64(e.StoreTimestamp))
	binary.BigEndian.PutUint16(dst[atExtFilterLength:], uint16(len(e.Filter)))
	copy(dst[extHeadBytes:], e.Filter)
}

// extSizeAt returns the size of the extension entry at the start of b, or false if there is no
// valid entry. bytesToFileEnd is counted from the start of b, and may exceed len(b).
func extSizeAt(b []byte, bytesToFileEnd int64) (size int64, ok bool) {
	if len(b) < extHeadBytes {
		return 0, false
	}
	size = int64(int16(binary.BigEndian.Uint16(b[atExtSize:])))
	filterBytes := int64(int16(binary.BigEndian.Uint16(b[atExtFilterLength:])))
	consistent := filterBytes >= 0 && size == extHeadBytes+filterBytes
	fits := size <= int64(len(b)) && size <= bytesToFileEnd-extSpareBytes
	return size, consistent && fits
}

// ExtOffset converts an address to a byte offset in the extension files. Addresses count up from
// math.MinInt64, which stands for byte 0.
func ExtOffset(address int64) int64 { return address - math.MinInt64 }

// DecodeExt decodes the extension entry at the start of b and appends its filter bitmap to buf. It
// returns false if there is no valid entry. bytesToFileEnd is counted from the start of b.
func DecodeExt(b []byte, bytesToFileEnd int64, buf []byte) (e ExtEntry, ok bool) {
	size, ok := extSizeAt(b, bytesToFileEnd)
	if !ok {
		return ExtEntry{}, false
	}
	return ExtEntry{
		TagsCode:       int64(binary.BigEndian.Uint64(b[atExtTagsCode:])),
		StoreTimestamp: int64(binary.BigEndian.Uint64(b[atExtStoreTime:])),
		Filter:         append(buf, b[extHeadBytes:size]...),
	}, true
}
