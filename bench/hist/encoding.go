package hist

import (
	"bytes"
	"compress/zlib"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
)

// Encoder encodes distributions in HdrHistogram's compressed V2 format, as base64. The zero value
// is ready to use. It is not safe for concurrent use.
//
// It replaces the encoder of the hdrhistogram package, which allocates 1 MiB per histogram and
// would trigger garbage collections in the measured process.
type Encoder struct {
	plain   []byte
	deflate *zlib.Writer
	binary  bytes.Buffer
	text    []byte
}

// Encode returns the encoding of d, which may be nil. The result is valid until the next call. Each
// bucket must hold fewer than 2^55 values, because HdrHistogram's varints match Go's only below
// that limit.
func (e *Encoder) Encode(d *Dist) []byte {
	be := binary.BigEndian
	b := append(e.plain[:0], make([]byte, plainHeader)...)
	next := 0
	for upper, n := range d.Cells() {
		cell := cellOf(uint64(upper))
		if cell > next {
			b = binary.AppendVarint(b, int64(next-cell)) // a negative count is a run of empty cells
		}
		b, next = binary.AppendVarint(b, n), cell+1
	}
	if next == 0 {
		b = append(b, 0) // an empty histogram still encodes its first cell
	}
	be.PutUint32(b, plainCookie|varintWords)
	be.PutUint32(b[4:], uint32(len(b)-plainHeader))
	be.PutUint32(b[12:], significantDigits)
	be.PutUint64(b[16:], lowestNs)
	be.PutUint64(b[24:], HighestNs)
	be.PutUint64(b[32:], math.Float64bits(1)) // the scale factor for values
	e.plain = b

	if e.deflate == nil {
		e.deflate = zlib.NewWriter(nil)
	}
	e.binary.Reset()
	e.binary.Write(make([]byte, 8)) // placeholder for the cookie and the length
	e.deflate.Reset(&e.binary)
	_, _ = e.deflate.Write(e.plain) // writing to a bytes.Buffer cannot fail
	_ = e.deflate.Close()
	b = e.binary.Bytes()
	be.PutUint32(b, compressedCookie|varintWords)
	be.PutUint32(b[4:], uint32(len(b)-8))
	e.text = base64.StdEncoding.AppendEncode(e.text[:0], b)
	return e.text
}

// Decoder decodes histograms in HdrHistogram's compressed V2 format, given as base64. The zero
// value is ready to use. It is not safe for concurrent use.
//
// It replaces the decoder of the hdrhistogram package, which builds and copies a full histogram
// each time. That was twenty times slower, and took minutes for a one-hour log.
type Decoder struct {
	binary  []byte
	source  bytes.Reader
	inflate io.ReadCloser
	plain   bytes.Buffer
	cells   Cells
}

// The compressed and the uncompressed layer of the encoding each start with a magic number, called
// a cookie. The cookie constants omit the bits that give the word size.
const (
	compressedCookie = 0x1c849304
	plainCookie      = 0x1c849303
	doubleCookie     = 0x0c72124f // a compressed DoubleHistogram, which has no word size
	cookieMask       = ^uint32(0xf0)
	varintWords      = 0x10
	plainHeader      = 40
)

var errTruncated = errors.New("the encoded histogram is truncated or corrupt")

// Decode decodes one histogram, which must have this package's range and resolution, and returns
// its non-empty buckets. The result is valid until the next call.
func (d *Decoder) Decode(encoded []byte) (Cells, error) {
	l, counts, err := d.unpack(encoded, cellCount)
	if err != nil {
		return nil, err
	}
	if l != (layout{lowestNs, HighestNs, significantDigits}) {
		return nil, fmt.Errorf("the histogram has the range %d..%d with %d significant digits, want %d..%d with %d digits", l.low, l.high, l.digits, lowestNs, int64(HighestNs), significantDigits)
	}
	return d.read(counts, cellCount)
}

// layout holds the range and the number of significant digits of an encoded histogram.
type layout struct {
	low, high uint64
	digits    uint32
}

// unpack decompresses a histogram of at most maxCells buckets, and returns its layout and its
// encoded counts.
func (d *Decoder) unpack(encoded []byte, maxCells int64) (l layout, counts []byte, err error) {
	be := binary.BigEndian
	if d.binary, err = base64.StdEncoding.AppendDecode(d.binary[:0], encoded); err != nil {
		return l, nil, err
	}
	if len(d.binary) < 8 {
		return l, nil, errTruncated
	}
	switch c := be.Uint32(d.binary); {
	case c == doubleCookie:
		return l, nil, errors.New("got a DoubleHistogram, want a histogram of integers")
	case c&cookieMask != compressedCookie:
		return l, nil, fmt.Errorf("got the magic number %#x, want %#x (the compressed V2 encoding)", c&cookieMask, compressedCookie)
	case len(d.binary)-8 < int(be.Uint32(d.binary[4:])):
		return l, nil, errTruncated
	}
	d.source.Reset(d.binary[8:])
	if d.inflate == nil {
		d.inflate, err = zlib.NewReader(&d.source)
	} else {
		err = d.inflate.(zlib.Resetter).Reset(&d.source, nil)
	}
	if err != nil {
		return l, nil, err
	}
	d.plain.Reset()
	if _, err := d.plain.ReadFrom(io.LimitReader(d.inflate, plainHeader+9*maxCells+1)); err != nil {
		return l, nil, err
	}
	b := d.plain.Bytes()
	if len(b) < plainHeader || len(b)-plainHeader != int(be.Uint32(b[4:])) {
		return l, nil, errTruncated
	}
	if c := be.Uint32(b) & cookieMask; c != plainCookie {
		return l, nil, fmt.Errorf("the decompressed histogram has the magic number %#x, want %#x", c, plainCookie)
	}
	return layout{be.Uint64(b[16:]), be.Uint64(b[24:]), be.Uint32(b[12:])}, b[plainHeader:], nil
}

// read parses the encoded counts of a histogram of at most maxCells buckets.
func (d *Decoder) read(b []byte, maxCells int64) (Cells, error) {
	d.cells = d.cells[:0]
	cell := int64(0)
	for len(b) > 0 {
		n, size := zigzag(b)
		if size == 0 {
			return nil, errTruncated
		}
		b = b[size:]
		if n < 0 { // a negative count is a run of empty cells
			n, cell = 0, cell-n-1
		}
		if cell < 0 || cell >= maxCells {
			return nil, fmt.Errorf("the encoded histogram has more than the expected %d buckets", maxCells)
		}
		if n > 0 {
			d.cells = append(d.cells, filledCell{int(cell), n})
		}
		cell++
	}
	return d.cells, nil
}

// zigzag decodes a ZigZag varint in HdrHistogram's variant, which uses 7 bits of each of the first
// eight bytes and all 8 bits of the ninth. size is the number of bytes read, or 0 if b is
// truncated.
func zigzag(b []byte) (n int64, size int) {
	u := uint64(0)
	for i, c := range b {
		if i == 8 {
			u |= uint64(c) << 56
		} else {
			u |= uint64(c&0x7f) << (7 * i)
		}
		if c < 0x80 || i == 8 {
			return int64(u>>1) ^ -int64(u&1), i + 1
		}
	}
	return 0, 0
}
