package message

import (
	"hash/crc32"

	"golang.org/x/sys/cpu"
)

// foldCRC works on blocks of 16 bytes, and needs at least one.
const (
	foldBlockBytes = 16
	maxFoldBytes   = 2047
)

var canFold = cpu.X86.HasAVX && cpu.X86.HasPCLMULQDQ

// shortBytes is the size above which hash/crc32 is faster. From 1 KiB on, it uses wider registers if it can.
var shortBytes = func() int {
	if cpu.X86.HasAVX512VPCLMULQDQ {
		return 1024 + 2*foldBlockBytes - 1
	}
	return maxFoldBytes
}()

// updateCRC returns the CRC-32 of some bytes whose own is crc, followed by b.
//
// hash/crc32 sums the bytes after the last whole block one at a time, which can take as long as the whole
// rest of a record. It therefore gets only the blocks of a long input.
func updateCRC(crc uint32, b []byte) uint32 {
	if len(b) < foldBlockBytes || !canFold {
		return crc32.Update(crc, crc32.IEEETable, b)
	}
	if len(b) > shortBytes {
		n := len(b)&^(foldBlockBytes-1) - foldBlockBytes
		crc, b = crc32.Update(crc, crc32.IEEETable, b[:n]), b[n:]
	}
	return ^foldCRC(^crc, b, &foldFactors[foldBlocks], nil, nil)
}

// copyAndSum copies src to dst, which is at least as long, and returns the CRC-32 of the copy. In one pass, the
// CPU computes while it waits for memory, and prefetches the start of upcoming.
func copyAndSum(dst, src, upcoming []byte) uint32 {
	dst = dst[:len(src)]
	if len(src) < foldBlockBytes || !canFold {
		copy(dst, src)
		return crc32.ChecksumIEEE(dst)
	}
	const partBytes = maxFoldBytes + 1 - foldBlockBytes // which leaves at least one block
	state := ^uint32(0)
	for ; len(src) > maxFoldBytes; dst, src = dst[partBytes:], src[partBytes:] {
		state = foldCRC(state, src[:partBytes], &foldFactors[foldBlocks], &dst[0], &src[partBytes])
	}
	if len(upcoming) == 0 {
		upcoming = src
	}
	return ^foldCRC(state, src, &foldFactors[foldBlocks], &dst[0], &upcoming[0])
}

// foldCRC returns the state of a CRC after b, which has foldBlockBytes to maxFoldBytes. Unless copyTo is nil,
// it also copies b there, and prefetches as many bytes at the address prefetch.
//
//go:noescape
func foldCRC(state uint32, b []byte, factorsEnd *[2]uint64, copyTo, prefetch *byte) uint32

// foldBlocks is the most blocks of one call of foldCRC, with the incomplete first one.
const foldBlocks = maxFoldBytes/foldBlockBytes + 1

// foldFactors has the factors for the two halves of each block. The last element only marks the end.
var foldFactors = func() (factors [foldBlocks + 1][2]uint64) {
	const stateBytes, halfBytes = 4, foldBlockBytes / 2
	for i := range foldBlocks {
		after := (foldBlocks-1-i)*foldBlockBytes + stateBytes
		// The shift aligns a product of 95 bits with the end of a value of 96.
		factors[i] = [2]uint64{uint64(crcShift(after+halfBytes)) << 1, uint64(crcShift(after)) << 1}
	}
	return factors
}()
