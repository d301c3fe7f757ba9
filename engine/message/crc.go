package message

import "hash/crc32"

// This file has the arithmetic of CRC-32 (IEEE) that hash/crc32 does not offer. The function updateCRC
// depends on the architecture.

// sumBytes returns the state of a CRC after the lowest n bytes of word, lowest first. Unlike hash/crc32, it
// needs no slice on the heap.
func sumBytes(state uint32, word uint64, n int) uint32 {
	table := crc32.IEEETable
	for range n {
		state = table[byte(state)^byte(word)] ^ state>>8
		word >>= 8
	}
	return state
}

// A CRC is a polynomial over GF(2), whose top bit is the coefficient of x^0. The CRC of joined bytes
// follows from those of the parts, so the record CRC need not read the body again:
//
//	CRC(a + b) = CRC(a) · x^(8·len(b)) + CRC(b)

// crcOne is the polynomial 1.
const crcOne = 1 << 31

// crcShifts[i][d] is x^(8n) for n = d·2^(11i). Three such digits cover the length of any body.
var crcShifts = func() (shifts [3][1 << crcShiftDigitBits]uint32) {
	step := uint32(crcOne >> 8) // x^8
	for i := range shifts {
		power := uint32(crcOne)
		for digit := range shifts[i] {
			shifts[i][digit] = power
			power = crcMultiply(power, step)
		}
		step = power
	}
	return shifts
}()

const crcShiftDigitBits = 11

// crcShift returns the factor by which appending n bytes multiplies a CRC.
func crcShift(n int) uint32 {
	const digitMask = 1<<crcShiftDigitBits - 1
	shift := crcShifts[0][n&digitMask]
	for i := 1; n > digitMask; i++ {
		n >>= crcShiftDigitBits
		shift = crcMultiply(shift, crcShifts[i][n&digitMask])
	}
	return shift
}

// crcMultiply returns a·b modulo the polynomial of CRC-32.
func crcMultiply(a, b uint32) uint32 {
	// Integer multiplication is carry-less if the factors use only every fourth bit: at most eight
	// products meet in one bit, and their carries stay in the three unused bits above it.
	const m0, m1, m2, m3 = 0x1111111111111111, 0x2222222222222222, 0x4444444444444444, 0x8888888888888888
	a0, a1, a2, a3 := uint64(a)&m0, uint64(a)&m1, uint64(a)&m2, uint64(a)&m3
	b0, b1, b2, b3 := uint64(b)&m0, uint64(b)&m1, uint64(b)&m2, uint64(b)&m3
	product := (a0*b0^a1*b3^a2*b2^a3*b1)&m0 | (a0*b1^a1*b0^a2*b3^a3*b2)&m1 |
		(a0*b2^a1*b1^a2*b0^a3*b3)&m2 | (a0*b3^a1*b2^a2*b1^a3*b0)&m3
	product <<= 1 // the top bit is now x^0

	// The low half has the coefficients of x^32 to x^63, which four steps of the CRC reduce.
	return uint32(product>>32) ^ sumBytes(0, product, 4)
}
