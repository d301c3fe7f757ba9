package message

import (
	"hash/crc32"
	"math/rand/v2"
	"testing"
)

func randomBytes(n int) []byte {
	b := make([]byte, n)
	rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

func TestUpdateCRC_AgreesWithTheStandardLibrary(t *testing.T) {
	const start = 0x12345678
	b := randomBytes(1100)
	for n := range b {
		if got, want := updateCRC(start, b[:n]), crc32.Update(start, crc32.IEEETable, b[:n]); got != want {
			t.Errorf("%d bytes: got %#x, want %#x", n, got, want)
		}
	}
}

func TestCRCShift_JoinsTheCRCsOfTwoParts(t *testing.T) {
	const head = 88
	b := randomBytes(head + 9<<20)
	for _, n := range []int{0, 1, 2047, 2048, 2049, 1<<22 - 1, 1 << 22, 9<<20 - 5} {
		got := crcMultiply(crc32.ChecksumIEEE(b[:head]), crcShift(n)) ^ crc32.ChecksumIEEE(b[head:head+n])
		if want := crc32.ChecksumIEEE(b[:head+n]); got != want {
			t.Errorf("%d bytes: got %#x, want %#x", n, got, want)
		}
	}
}
