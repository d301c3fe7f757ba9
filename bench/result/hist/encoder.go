package hist

import (
	"bytes"
	"compress/zlib"
	"encoding/base64"
	"encoding/binary"
	"math"
)

// The compressed and the plain layer of each encoding start with a magic number, called a cookie.
// These constants omit the bits of wordBits, which give the size of a count in V0 and V1.
const (
	plainV0, compressedV0 = 0x1c849308, 0x1c849309
	plainV1, compressedV1 = 0x1c849301, 0x1c849302
	plainV2, compressedV2 = 0x1c849303, 0x1c849304

	wordBits    = 0xf0
	varintWords = 0x10 // the word size of V2

	// The plain layer starts with a header of these sizes.
	//
	//	V0:     cookie(4) digits(4) lowest(8) highest(8) total count(8)
	//	V1, V2: cookie(4) length(4) index offset(4) digits(4) lowest(8) highest(8) scale(8)
	plainHeaderV0 = 32
	plainHeader   = 40

	// These are the offsets of the fields in those headers.
	digitsAtV0 = 4
	lowestAtV0 = 8
	lengthAt   = 4
	digitsAt   = 12
	lowestAt   = 16
	highestAt  = 24
	scaleAt    = 32

	// The compressed layer starts with cookie(4) length(4).
	compressedHeader = 8

	// A DoubleHistogram is a header and a compressed histogram of integers, whose scale applies.
	doubleCookie = 0x0c72124f
	doubleHeader = 16
)

// Encoder encodes distributions in HdrHistogram's compressed V2 format, as base64. The zero value
// is ready to use. It is not safe for concurrent use.
//
// It replaces the encoder of the hdrhistogram package, which allocates 1 MiB per histogram. A run
// has thousands of them.
type Encoder struct {
	plain   []byte
	deflate *zlib.Writer
	binary  bytes.Buffer
	text    []byte
}

// Encode returns the encoding of d. The result is valid until the next call. Each
// bucket must hold fewer than 2^55 values, because HdrHistogram's varints match Go's only below
// that limit.
func (e *Encoder) Encode(d *Dist) []byte {
	compressed := e.compress(e.encodePlain(d))
	e.text = base64.StdEncoding.AppendEncode(e.text[:0], compressed)
	return e.text
}

// encodePlain returns the plain layer: the header and the counts.
func (e *Encoder) encodePlain(d *Dist) []byte {
	be := binary.BigEndian
	b := append(e.plain[:0], make([]byte, plainHeader)...)
	next := 0
	for c := d.cursor(); c.next(); {
		if c.cell > next {
			b = binary.AppendVarint(b, int64(next-c.cell)) // a negative count is a run of empty cells
		}
		b = binary.AppendVarint(b, c.n)
		next = c.cell + 1
	}
	if next == 0 {
		b = append(b, 0) // an empty histogram still encodes its first cell
	}
	be.PutUint32(b, plainV2|varintWords)
	be.PutUint32(b[lengthAt:], uint32(len(b)-plainHeader))
	be.PutUint32(b[digitsAt:], significantDigits)
	be.PutUint64(b[lowestAt:], lowestNs)
	be.PutUint64(b[highestAt:], HighestNs)
	be.PutUint64(b[scaleAt:], math.Float64bits(1))
	e.plain = b
	return b
}

// compress wraps the plain layer in the compressed one.
func (e *Encoder) compress(plain []byte) []byte {
	if e.deflate == nil {
		e.deflate, _ = zlib.NewWriterLevel(nil, zlib.BestSpeed) // fails only for an invalid level
	}
	e.binary.Reset()
	e.binary.Write(make([]byte, compressedHeader)) // filled in below
	e.deflate.Reset(&e.binary)
	_, _ = e.deflate.Write(plain) // writing to a bytes.Buffer cannot fail
	_ = e.deflate.Close()
	b := e.binary.Bytes()
	binary.BigEndian.PutUint32(b, compressedV2|varintWords)
	binary.BigEndian.PutUint32(b[lengthAt:], uint32(len(b)-compressedHeader))
	return b
}
