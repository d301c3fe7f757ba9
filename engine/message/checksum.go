package message

import "hash/crc32"

// crcMask clears the top bit, because the record format stores checksums as non-negative 32-bit
// integers.
const crcMask = 0x7FFFFFFF

// Checksum32 returns the checksum that the record format uses: CRC-32 (IEEE) with the top bit
// cleared. The checksum of an empty slice is 0.
func Checksum32(b []byte) uint32 { return crc32.ChecksumIEEE(b) & crcMask }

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

// putRecordCRC writes the record CRC property to dst[0:crcPropertyBytes]. The value is in decimal,
// least significant digit first.
func putRecordCRC(dst []byte, crc uint32) {
	dst = dst[:crcPropertyBytes]
	copy(dst, crcPropertyPrefix)
	for i := crcNameBytes; i < crcNameBytes+crcDigits; i++ {
		dst[i] = '0' + byte(crc%10)
		crc /= 10
	}
	dst[crcPropertyBytes-1] = propertySeparator
}

// parseRecordCRC parses the record CRC property at the end of b. It returns false if there is none.
func parseRecordCRC(b []byte) (crc int64, ok bool) {
	if len(b) < crcPropertyBytes {
		return 0, false
	}
	tail := b[len(b)-crcPropertyBytes:]
	if string(tail[:crcNameBytes]) != crcPropertyPrefix || tail[crcPropertyBytes-1] != propertySeparator {
		return 0, false
	}
	// The least significant digit is stored first.
	for i := crcNameBytes + crcDigits - 1; i >= crcNameBytes; i-- {
		if tail[i] < '0' || tail[i] > '9' {
			return 0, false
		}
		crc = crc*10 + int64(tail[i]-'0')
	}
	return crc, true
}

// headerCRC returns the CRC-32 of a record's size and magic fields, which Encode writes last. It
// does not call hash/crc32, because that would make the 8 bytes escape to the heap.
func headerCRC(size, magic uint32) uint32 {
	// This is the standard table-driven CRC-32, over the bytes in big-endian order.
	crc := ^uint32(0)
	header := uint64(size)<<32 | uint64(magic)
	for shift := 56; shift >= 0; shift -= 8 {
		next := byte(header >> shift)
		crc = crc32.IEEETable[byte(crc)^next] ^ crc>>8
	}
	return ^crc
}
