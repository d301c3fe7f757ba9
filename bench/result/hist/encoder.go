package hist

import (
	"bytes"
	"compress/zlib"
	"encoding/base64"
	"encoding/binary"
	"math"
)

// The compressed and the plain layer of each encoding start with a magic number, called a cookie.
// These constants omit the bits of countSizeMask, which give the size of a count in V0 and V1.
const (
	plainV0, compressedV0 = 0x1c849308, 0x1c849309
	plainV1, compressedV1 = 0x1c849301, 0x1c849302
	plainV2, compressedV2 = 0x1c849303, 0x1c849304

	countSizeMask    = 0xf0
	countSizeShift   = 4    // the position of countSizeMask
	varintCountsFlag = 0x10 // the value of those bits in V2

	// The plain layer starts with a header of these sizes.
	//
	//	V0:     cookie(4) digits(4) lowest(8) highest(8) total count(8)
	//	V1, V2: cookie(4) length(4) index offset(4) digits(4) lowest(8) highest(8) scale(8)
	plainHeaderBytesV0 = 32
	plainHeaderBytes   = 40

	// These are the offsets of the fields in those headers.
	digitsAtV0 = 4
	lowestAtV0 = 8
	lengthAt   = 4
	digitsAt   = 12
	lowestAt   = 16
	highestAt  = 24
	scaleAt    = 32

	// The compressed layer starts with cookie(4) length(4).
	compressedHeaderBytes = 8

	// A DoubleHistogram is a header and a compressed histogram of integers, whose scale applies.
	doubleCookie      = 0x0c72124f
	doubleHeaderBytes = 16
)

// Encoder encodes distributions in HdrHistogram's compressed V2 format, as base64. The zero value
// is ready to use. It is not safe for concurrent use.
//
// It replaces the encoder of the hdrhistogram package, which allocates 1 MiB per histogram. A run
// has thousands of them.
type Encoder struct {
	plain      []byte
	zlibWriter *zlib.Writer
	compressed bytes.Buffer
	text       []byte
}

// Encode returns the encoding of d. The result is valid until the next call. Each
// bucket must hold fewer than 2^55 values, because HdrHistogram's varints match Go's only below
// that limit.
func (e *Encoder) Encode(d *Dist) []byte {
	compressed := e.compress(e.encodePlain(d))
	e.text = base64.StdEncoding.AppendEncode(e.text[:0], compressed)
	return e.text
}

// encodePlain returns the uncompressed V2 encoding of d: a header, followed by the counts as
// varints. The result is valid until the next call.
func (e *Encoder) encodePlain(d *Dist) []byte {
	be := binary.BigEndian
	plain := append(e.plain[:0], make([]byte, plainHeaderBytes)...)
	nextCell := 0
	for c := d.cursor(); c.next(); {
		if c.cell > nextCell {
			emptyCells := int64(c.cell - nextCell)
			plain = binary.AppendVarint(plain, -emptyCells) // a negative count skips that many cells
		}
		plain = binary.AppendVarint(plain, c.count)
		nextCell = c.cell + 1
	}
	if nextCell == 0 {
		plain = append(plain, 0) // an empty histogram still encodes its first cell
	}
	highest := int64(usualHighestNs)
	if nextCell > usualCellCount {
		highest = HighestNs
	}
	be.PutUint32(plain, plainV2|varintCountsFlag)
	be.PutUint32(plain[lengthAt:], uint32(len(plain)-plainHeaderBytes))
	be.PutUint32(plain[digitsAt:], significantDigits)
	be.PutUint64(plain[lowestAt:], lowestNs)
	be.PutUint64(plain[highestAt:], uint64(highest))
	be.PutUint64(plain[scaleAt:], math.Float64bits(1))
	e.plain = plain
	return plain
}

// compress returns plain as a zlib stream, preceded by a header with the cookie and the length. The
// result is valid until the next call.
func (e *Encoder) compress(plain []byte) []byte {
	if e.zlibWriter == nil {
		e.zlibWriter, _ = zlib.NewWriterLevel(nil, zlib.BestSpeed) // fails only for an invalid level
	}
	e.compressed.Reset()
	e.compressed.Write(make([]byte, compressedHeaderBytes)) // filled in below
	e.zlibWriter.Reset(&e.compressed)
	_, _ = e.zlibWriter.Write(plain) // writing to a bytes.Buffer cannot fail
	_ = e.zlibWriter.Close()
	compressed := e.compressed.Bytes()
	binary.BigEndian.PutUint32(compressed, compressedV2|varintCountsFlag)
	binary.BigEndian.PutUint32(compressed[lengthAt:], uint32(len(compressed)-compressedHeaderBytes))
	return compressed
}
