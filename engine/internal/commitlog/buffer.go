package commitlog

// A Buffer is reusable memory for copies of records. The zero value is ready for use. With a nil
// Buffer, each copy is an allocation of its own.
type Buffer struct {
	chunk []byte // its length is the part that is kept
}

// copyAlignment makes each copy start in a cache line of its own, which is faster.
const copyAlignment = 64

// Next returns n bytes for a copy, which the next call returns again unless Keep is called first.
func (b *Buffer) Next(n int) []byte {
	if b == nil {
		return make([]byte, n)
	}
	if n > cap(b.chunk)-len(b.chunk) {
		b.grow(n)
	}
	return b.chunk[len(b.chunk):][:n:n]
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
