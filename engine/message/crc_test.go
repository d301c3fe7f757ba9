package message

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"os"
	"slices"
	"syscall"
	"testing"
)

func randomBytes(n int) []byte {
	b := make([]byte, n)
	rand.NewChaCha8([32]byte{}).Read(b)
	return b
}

func TestUpdateCRC_AgreesWithTheStandardLibrary(t *testing.T) {
	const start = 0x12345678
	b := randomBytes(4200)
	for n := range b {
		checkCRC(t, start, b[:n])
	}
}

func checkCRC(t *testing.T, start uint32, b []byte) {
	t.Helper()
	if got, want := updateCRC(start, b), crc32.Update(start, crc32.IEEETable, b); got != want {
		t.Errorf("%d bytes after the CRC %#x: got %#x, want %#x", len(b), start, got, want)
	}
	const margin = 32
	dst, zeros := make([]byte, margin+len(b)+margin), make([]byte, margin)
	got, want := copyAndSum(dst[margin:], b, b[len(b)/2:]), crc32.ChecksumIEEE(b)
	if got != want || !bytes.Equal(dst, slices.Concat(zeros, b, zeros)) {
		t.Errorf("a copy of %d bytes has the CRC %#x, want %#x and the same bytes", len(b), got, want)
	}
}

// The bytes lie at both ends of a page whose neighbors cannot be read, so one byte too many crashes.
func FuzzUpdateCRC(f *testing.F) {
	pageBytes := os.Getpagesize()
	pages, err := syscall.Mmap(-1, 0, 3*pageBytes, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		f.Fatal(err)
	}
	defer syscall.Munmap(pages)
	err = errors.Join(syscall.Mprotect(pages[:pageBytes], syscall.PROT_NONE), syscall.Mprotect(pages[2*pageBytes:], syscall.PROT_NONE))
	if err != nil {
		f.Fatal(err)
	}
	for n := range 50 {
		f.Add(uint32(n)<<26, randomBytes(n))
		f.Add(uint32(n), randomBytes(1030+n))
		f.Add(uint32(n), randomBytes(2020+n))
	}
	page := pages[pageBytes : 2*pageBytes]
	f.Fuzz(func(t *testing.T, start uint32, b []byte) {
		n := copy(page, b)
		checkCRC(t, start, page[:n])
		copy(page[pageBytes-n:], b)
		checkCRC(t, start, page[pageBytes-n:])
	})
}

func BenchmarkChecksum(b *testing.B) {
	for _, n := range []int{24, 100, 215, 600, 1139, 4000} {
		data := randomBytes(n)
		for _, c := range []struct {
			name string
			sum  func([]byte) uint32
		}{{"library", crc32.ChecksumIEEE}, {"store", Checksum32}} {
			b.Run(fmt.Sprintf("size=%d/by=%s", n, c.name), func(b *testing.B) {
				for b.Loop() {
					c.sum(data)
				}
			})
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
