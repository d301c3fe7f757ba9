package message

import (
	"encoding/binary"
	"math/bits"
)

// crcMask clears the top bit, because the record format stores checksums as non-negative 32-bit
// integers.
const crcMask = 0x7FFFFFFF

// Checksum32 returns the checksum that the record format uses: CRC-32 (IEEE) with the top bit
// cleared. The checksum of an empty slice is 0.
func Checksum32(b []byte) uint32 { return updateCRC(0, b) & crcMask }

// The record CRC is a 20-byte property at the end of a record:
//
//	"__CRC32#" 0x01 dddddddddd 0x02
//
// The ten digits are the checksum in decimal, least significant digit first. The checksum covers
// all bytes of the record before this property.
const (
	crcDigits         = 10
	crcNameBytes      = len(PropertyRecordCRC) + 1
	crcPropertyBytes  = crcNameBytes + crcDigits + 1
	crcPropertyPrefix = PropertyRecordCRC + "\x01"
)

// crcMark is the first property of the records to which this package adds a record CRC. It says that
// the CRC is required. Without it, corruption that destroys the CRC would leave what looks like a
// valid record without one. Its value is empty, so RocketMQ ignores it and does not copy it.
const crcMark = crcPropertyPrefix + "\x02"

// RecordCRCBytes is the number of bytes that Limits.AppendCRC adds to a record. It is one more if
// the properties lack their final separator.
const RecordCRCBytes = len(crcMark) + crcPropertyBytes

// hideRecordCRC removes a required CRC and its mark from p, and reports whether there was one.
func hideRecordCRC(p Properties) (_ Properties, required bool) {
	if len(p) < RecordCRCBytes || string(p[:len(crcMark)]) != crcMark {
		return p, false
	}
	end := len(p) - crcPropertyBytes
	return p[len(crcMark):end:end], true
}

// A prefixSum is the Checksum32 of the first bytes of a record, which is known already. The zero
// value is that of no bytes.
type prefixSum struct {
	bytes int32
	crc   uint32
}

// of returns the Checksum32 of b, which starts with the record.
func (s prefixSum) of(b []byte) uint32 {
	if int(s.bytes) == len(b) {
		return s.crc
	}
	return Checksum32(b)
}

// verifyChecksum verifies the selected checksum of r, whose fields were parsed from b.
func (r *Record) verifyChecksum(b []byte, checksum Checksum, sum prefixSum) *CheckError {
	switch checksum {
	case ChecksumNone:
		return nil
	case ChecksumRecord, ChecksumStrongest:
	default:
		return r.verifyBodyCRC()
	}
	got, stored := int64(-1), int64(0) // -1: the record has no CRC
	// The CRC must be at the very end of the record.
	if crc, ok := parseRecordCRC(b); ok && len(b) == r.Size {
		if got, stored = int64(sum.of(b[:len(b)-crcPropertyBytes])), crc; got == stored {
			return nil // it covers the body too
		}
	}
	if checksum == ChecksumStrongest {
		if bodyFault := r.verifyBodyCRC(); bodyFault != nil || !r.ownsRecordCRC() {
			return bodyFault
		}
	}
	return newCheckError(DefectRecordCRC, got, stored)
}

// ownsRecordCRC reports whether r must have a valid record CRC. The one at its end may belong to another
// record: a broker that adds no record CRCs copies them like any other property. Its copies of delayed and
// forwarded messages end with other properties, but that of a retried message may end with the old CRC.
func (r *Record) ownsRecordCRC() bool {
	if r.CRCRequired {
		return true
	}
	_, hasCRC := parseRecordCRC(r.Properties)
	return hasCRC && !r.Properties.has(propertyRetryTopic)
}

func (r *Record) verifyBodyCRC() *CheckError {
	if len(r.Body) == 0 { // as in RocketMQ
		return nil
	}
	if got := Checksum32(r.Body); got != r.BodyCRC {
		return newCheckError(DefectBodyCRC, int64(got), int64(r.BodyCRC))
	}
	return nil
}

// putRecordCRC writes the record CRC property to dst[0:crcPropertyBytes]. The value is in decimal,
// least significant digit first.
func putRecordCRC(dst []byte, crc uint32) {
	dst = dst[:crcPropertyBytes]
	copy(dst, crcPropertyPrefix)
	digits, high := dst[crcNameBytes:][:crcDigits], byte(crc/1e8)
	binary.LittleEndian.PutUint64(digits, eightDigits(crc%1e8))
	digits[8], digits[9] = '0'+high%10, '0'+high/10
	dst[crcPropertyBytes-1] = propertySeparator
}

// eightDigits returns the decimal digits of n < 1e8 as characters, the least significant one in the
// lowest byte. Each step splits all groups of digits in half at once, and divides by multiplying.
func eightDigits(n uint32) uint64 {
	fours := uint64(n%1e4) | uint64(n/1e4)<<32
	hundreds := fours * 10486 >> 20 & 0x0000007F_0000007F
	twos := (fours - 100*hundreds) | hundreds<<16
	tens := twos * 103 >> 10 & 0x000F_000F_000F_000F
	return (twos - 10*tens) | tens<<8 | 0x30303030_30303030
}

// parseRecordCRC parses the record CRC property at the end of b. It returns false if there is none.
func parseRecordCRC(b []byte) (crc int64, ok bool) {
	if len(b) < crcPropertyBytes {
		return 0, false
	}
	tail := (*[crcPropertyBytes]byte)(b[len(b)-crcPropertyBytes:])
	if string(tail[:crcNameBytes]) != crcPropertyPrefix || tail[crcPropertyBytes-1] != propertySeparator {
		return 0, false
	}
	digits := tail[crcNameBytes:][:crcDigits] // the least significant one is first
	low, ok := parseEightDigits(binary.LittleEndian.Uint64(digits))
	ninth, tenth := digits[8]-'0', digits[9]-'0'
	if !ok || ninth > 9 || tenth > 9 {
		return 0, false
	}
	return int64(low) + int64(ninth)*1e8 + int64(tenth)*1e9, true
}

// parseEightDigits is the inverse of eightDigits. It returns false if a character is not a digit.
func parseEightDigits(characters uint64) (n uint32, ok bool) {
	ones := characters ^ 0x30303030_30303030
	aboveNine := (ones | (ones + 0x06060606_06060606)) & 0xF0F0F0F0_F0F0F0F0
	twos := (ones + 10*(ones>>8)) & 0x00FF_00FF_00FF_00FF
	fours := (twos + 100*(twos>>16)) & 0x0000FFFF_0000FFFF
	return uint32(fours + 1e4*(fours>>32)), aboveNine == 0
}

// headerCRC returns the CRC-32 of a record's size and magic fields, which Encode writes last.
func headerCRC(size, magic uint32) uint32 {
	const initialState = 0xFFFFFFFF
	return ^sumBytes(initialState, bits.ReverseBytes64(uint64(size)<<32|uint64(magic)), 8)
}
