package commitlog

import (
	"bytes"
	"slices"
)

// A Buffer is reusable memory for copies of records. The zero value is ready for use. With a nil
// Buffer, each copy is an allocation of its own.
type Buffer struct {
	chunk []byte // its length is the part that is kept
}

// copyAlignment makes each copy start in a cache line of its own, which is faster.
const copyAlignment = 64

// Copy returns a copy of record, which the next call overwrites unless Keep is called first.
func (b *Buffer) Copy(record []byte) []byte {
	if b == nil {
		return slices.Clip(bytes.Clone(record))
	}
	if len(record) > cap(b.chunk)-len(b.chunk) {
		b.grow(len(record))
	}
	start := len(b.chunk)
	dst := b.chunk[start : start+len(record) : start+len(record)]
	copy(dst, record)
	return dst
}

// Keep protects the last copy, which has n bytes, until Reset.
func (b *Buffer) Keep(n int) {
	if b != nil {
		b.chunk = b.chunk[:min(len(b.chunk)+alignCopy(n), cap(b.chunk))]
	}
}

// Expect makes room for count records of n bytes each, so that a new buffer allocates only once.
func (b *Buffer) Expect(count, n int) {
	if b != nil && cap(b.chunk) == 0 {
		b.grow(count * alignCopy(n))
	}
}

// Reset lets later copies overwrite all earlier ones.
func (b *Buffer) Reset() { b.chunk = b.chunk[:0] }

// grow starts a larger chunk with room for n bytes. The kept copies stay in the old one.
func (b *Buffer) grow(n int) {
	b.chunk = make([]byte, 0, max(alignCopy(n), 2*len(b.chunk), cap(b.chunk)*5/4))
}

func alignCopy(n int) int { return (n + copyAlignment - 1) &^ (copyAlignment - 1) }
