package message

import (
	"encoding/binary"
	"fmt"
	"math"
)

// Kind says what [Check] found at a position in the commit log.
type Kind int

// The results of [Check].
const (
	KindInvalid Kind = iota
	KindRecord
	KindBlank // a blank record, which ends the file
)

// Checksum selects which checksum [Check] verifies.
type Checksum int

// The checksum modes.
const (
	// ChecksumBody verifies the body CRC, which does not cover the topic or the properties.
	ChecksumBody Checksum = iota
	// ChecksumRecord verifies the record CRC, which covers the whole record. A record without a
	// record CRC is invalid.
	ChecksumRecord
	// ChecksumStrongest verifies the whole-record CRC if the record has one, and otherwise the body
	// CRC. It ignores an outdated record CRC that RocketMQ has copied from another record. The
	// store uses it for every read.
	ChecksumStrongest
	// ChecksumNone verifies no checksum, so a partly written record may be accepted.
	ChecksumNone
)

// CheckOptions configures [Check]. The zero value performs the same checks as RocketMQ's default
// recovery.
type CheckOptions struct {
	Checksum Checksum

	// If Position is true, the physical offset stored in the record must equal PhysicalOffset. This
	// check rejects well-formed records that were copied from elsewhere.
	Position       bool
	PhysicalOffset int64

	// BlankSize, if positive, is the number of bytes from the checked position to the end of the
	// file. A blank record must have exactly this size. RocketMQ does not check this.
	BlankSize int64
}

// Defect identifies the check that a record failed.
type Defect int

// The checks, in the order in which [Check] performs them.
const (
	DefectHeader    Defect = iota + 1 // too few bytes for the size and magic fields
	DefectBounds                      // the size field exceeds the available bytes
	DefectBlank                       // a blank record does not end at the end of the file
	DefectUnwritten                   // size and magic are zero, as in unwritten space
	DefectMagic                       // unknown magic number
	DefectField                       // a length field is negative or too large
	DefectPosition                    // the stored physical offset is wrong
	DefectBodyCRC
	DefectRecordCRC // the record CRC is missing or does not match
	DefectLength    // the field lengths do not add up to the record size
)

var defectNames = [...]string{
	DefectHeader:    "header",
	DefectBounds:    "bounds",
	DefectBlank:     "blank size",
	DefectUnwritten: "unwritten",
	DefectMagic:     "magic",
	DefectField:     "field",
	DefectPosition:  "physical offset",
	DefectBodyCRC:   "body crc",
	DefectRecordCRC: "record crc",
	DefectLength:    "total size",
}

func (d Defect) String() string {
	if d > 0 && int(d) < len(defectNames) {
		return defectNames[d]
	}
	return fmt.Sprintf("defect %d", int(d))
}

// A CheckError reports why bytes are not a valid record.
//
// The meaning of Got and Want depends on Defect: a length in bytes, a magic number, an offset, or a
// checksum (-1 if the checksum is missing). For DefectHeader, DefectBounds and DefectField, Want is
// a limit. Want is 0 if no particular value was expected.
type CheckError struct {
	Defect    Defect
	Field     string // name of the invalid field, for DefectField
	Got, Want int64
}

func (e *CheckError) Error() string {
	where := e.Defect.String()
	if e.Field != "" {
		where = e.Field
	}
	switch e.Defect {
	case DefectMagic:
		return fmt.Sprintf("invalid record: unknown %s number %#08x", where, uint32(e.Got))
	case DefectUnwritten:
		return "invalid record: unwritten space (size and magic number are zero)"
	}
	return fmt.Sprintf("invalid record: wrong %s: got %d, expected %d", where, e.Got, e.Want)
}

func newCheckError(defect Defect, got, want int64) *CheckError {
	return &CheckError{Defect: defect, Got: got, Want: want}
}

// Check validates the bytes at a position where a record should start. The slice b begins at that
// position and ends at the last readable byte, which is the end of the file during recovery. The
// results depend on kind:
//
//	KindRecord   size is the size of the record.
//	KindBlank    size is 0. The rest of the file is padding.
//	KindInvalid  err is a *CheckError, and size is 0. The exception is DefectLength, for which size
//	             is the record's size field (1 to len(b)), so that a reader can skip the record.
//
// Check accepts the same records as RocketMQ, except that its bounds checks cannot overflow and
// that CheckOptions.Position and CheckOptions.BlankSize enable two additional checks.
func Check(b []byte, o CheckOptions) (size int, kind Kind, err error) {
	var rec Record
	return rec.check(b, o, prefixSum{})
}

// CheckRecord combines [Check] and [DecodeInto] in one pass. It fills in rec if kind is KindRecord
// and leaves rec unchanged if kind is KindBlank.
func CheckRecord(rec *Record, b []byte, o CheckOptions) (kind Kind, err error) {
	_, kind, err = rec.check(b, o, prefixSum{})
	return kind, err
}

// CopyRecord copies src to dst, which must have the same length, and is then like [CheckRecord] of dst. If
// src is exactly one record, that is faster than the two steps. upcoming may be nil, or what the caller
// will read soon, which the CPU can then prefetch.
func CopyRecord(rec *Record, dst, src, upcoming []byte, o CheckOptions) (kind Kind, err error) {
	var sum prefixSum
	if n := len(src) - crcPropertyBytes; n >= 0 && string(src[n:][:len(PropertyRecordCRC)]) == PropertyRecordCRC {
		sum = prefixSum{bytes: int32(n), crc: copyAndSum(dst, src[:n], upcoming) & crcMask}
		property := [crcPropertyBytes]byte(src[n:]) // a local variable is copied without a call
		*(*[crcPropertyBytes]byte)(dst[n:]) = property
	} else {
		copy(dst, src)
	}
	_, kind, err = rec.check(dst, o, sum)
	return kind, err
}

// check validates the record at the start of b and decodes it into r. A blank record, the padding
// at the end of a log file, gives KindBlank and size 0. Invalid bytes also give size 0, unless the
// only defect is that the fields do not add up to the size. See Check.
func (r *Record) check(b []byte, o CheckOptions, sum prefixSum) (size int, kind Kind, err error) {
	bytesToFileEnd := o.BlankSize
	knowsFileEnd := bytesToFileEnd > 0
	if knowsFileEnd && bytesToFileEnd < BlankBytes { // no header fits, so the rest is padding
		return 0, KindBlank, nil
	}
	sizeField, magic := PeekHeader(b)
	if len(b) < BlankBytes || sizeField > int64(len(b)) {
		_, _, err := RecordSize(b)
		return 0, KindInvalid, err
	}
	size = int(sizeField)
	if magic == MagicBlank {
		if knowsFileEnd && int64(size) != bytesToFileEnd {
			return 0, KindInvalid, newCheckError(DefectBlank, int64(size), bytesToFileEnd)
		}
		return 0, KindBlank, nil
	}
	lastFieldEnd, fault := r.parse(b)
	if fault != nil {
		return 0, KindInvalid, fault
	}
	if o.Position && r.PhysicalOffset != o.PhysicalOffset {
		return 0, KindInvalid, newCheckError(DefectPosition, r.PhysicalOffset, o.PhysicalOffset)
	}
	if fault := r.verifyChecksum(b[:lastFieldEnd], o.Checksum, sum); fault != nil {
		return 0, KindInvalid, fault
	}
	if lastFieldEnd != size { // all other checks have passed, so a reader may skip size bytes
		return size, KindInvalid, newCheckError(DefectLength, int64(size), int64(lastFieldEnd))
	}
	return size, KindRecord, nil
}

// PeekSize returns the size field of the record at the start of b, which may exceed len(b). It returns
// 0 if no record starts there, or the field is above [SizeLimit].
func PeekSize(b []byte) int64 {
	size, magic := PeekHeader(b)
	isRecord := magic == MagicV1 || magic == MagicV2
	if !isRecord || size > SizeLimit(b) {
		return 0
	}
	return size
}

// RecordSize returns the size and magic fields of the record or blank record at the start of b. It
// checks only that b holds both fields and that the size does not exceed len(b). The error is a
// *CheckError with DefectHeader or DefectBounds.
func RecordSize(b []byte) (size int, magic uint32, err error) {
	if len(b) < BlankBytes {
		return 0, 0, newCheckError(DefectHeader, int64(len(b)), BlankBytes)
	}
	sizeField, magic := PeekHeader(b)
	if sizeField > int64(len(b)) {
		return 0, 0, newCheckError(DefectBounds, sizeField, int64(len(b)))
	}
	return int(sizeField), magic, nil
}

// PeekHeader returns the size and magic fields at the start of b without validating them, so the
// size may be negative or exceed len(b). It returns zeros if b is shorter than 8 bytes.
func PeekHeader(b []byte) (size int64, magic uint32) {
	if len(b) < BlankBytes {
		return 0, 0
	}
	return int64(int32(binary.BigEndian.Uint32(b[offSize:]))), binary.BigEndian.Uint32(b[offMagic:])
}

// SizeLimit returns the largest size that the record at the start of b can have, given the length
// of its body. A reader can thus reject a corrupt size before it reads that many bytes. If b ends
// before the body, the result is math.MaxInt32.
func SizeLimit(b []byte) int64 {
	if len(b) < offBornHost { // b ends within the fields that have fixed offsets
		return math.MaxInt32
	}
	sysFlag := int32(binary.BigEndian.Uint32(b[offSysFlag:]))
	bodyStart := bytesBeforeBody(sysFlag) // depends on whether the hosts are IPv4 or IPv6
	if len(b) < bodyStart {
		return math.MaxInt32
	}
	bodyBytes := int32(binary.BigEndian.Uint32(b[bodyStart-bodyLenBytes:]))
	// The topic and the properties each have at most 2 bytes of length and 32,767 of data.
	const maxBytesAfterBody = 2 * (2 + math.MaxInt16)
	return int64(bodyStart) + int64(bodyBytes) + maxBytesAfterBody
}
