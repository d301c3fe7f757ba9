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

// Encoder writes distributions in HdrHistogram's compressed encoding (V2, in base64). The zero
// value is ready. It is not safe for concurrent use.
//
// Note: the library's encoder leaves a MiB of garbage for each histogram, which is collected
// in the process that is being measured.
type Encoder struct {
	plain   []byte
	deflate *zlib.Writer
	binary  bytes.Buffer
	text    []byte
}

// Encode returns the encoding of d, which is valid until the next call. d may be nil; its cells
// hold fewer than 2^55 values each, below which the format's numbers are Go's varints.
func (e *Encoder) Encode(d *Dist) []byte {
	be := binary.BigEndian
	b := append(e.plain[:0], make([]byte, plainHeader)...)
	next := 0
	for upper, n := range d.Cells() {
		cell := cellOf(uint64(upper))
		if cell > next {
			b = binary.AppendVarint(b, int64(next-cell)) // so many empty cells
		}
		b, next = binary.AppendVarint(b, n), cell+1
	}
	if next == 0 {
		b = append(b, 0) // an empty histogram has its first cell
	}
	be.PutUint32(b, plainCookie|varintWords)
	be.PutUint32(b[4:], uint32(len(b)-plainHeader))
	be.PutUint32(b[12:], significantDigits)
	be.PutUint64(b[16:], lowestNs)
	be.PutUint64(b[24:], HighestNs)
	be.PutUint64(b[32:], math.Float64bits(1)) // the scale of values
	e.plain = b

	if e.deflate == nil {
		e.deflate = zlib.NewWriter(nil)
	}
	e.binary.Reset()
	e.binary.Write(make([]byte, 8)) // for cookie and length
	e.deflate.Reset(&e.binary)
	_, _ = e.deflate.Write(e.plain) // a buffer does not fail
	_ = e.deflate.Close()
	b = e.binary.Bytes()
	be.PutUint32(b, compressedCookie|varintWords)
	be.PutUint32(b[4:], uint32(len(b)-8))
	e.text = base64.StdEncoding.AppendEncode(e.text[:0], b)
	return e.text
}

// Decoder reads histograms of the lab's geometry in HdrHistogram's compressed encoding
// (V2, in base64). The zero value is ready. It is not safe for concurrent use.
//
// Note: the library's decoder makes a whole histogram of each, and then a copy, which took
// twenty times as long: minutes for the log of an hour.
type Decoder struct {
	binary  []byte
	source  bytes.Reader
	inflate io.ReadCloser
	plain   bytes.Buffer
	cells   Cells
}

// The cookies that both layers of the encoding begin with, without the bits of the word size.
const (
	compressedCookie = 0x1c849304
	plainCookie      = 0x1c849303
	cookieMask       = ^uint32(0xf0)
	varintWords      = 0x10
	plainHeader      = 40
)

var errTruncated = errors.New("encoded histogram is cut off")

// Decode returns the cells, which are valid until the next call.
func (d *Decoder) Decode(encoded []byte) (Cells, error) {
	var err error
	if d.binary, err = base64.StdEncoding.AppendDecode(d.binary[:0], encoded); err != nil {
		return nil, err
	}
	if len(d.binary) < 8 || len(d.binary)-8 < int(binary.BigEndian.Uint32(d.binary[4:])) {
		return nil, errTruncated
	}
	if c := binary.BigEndian.Uint32(d.binary) & cookieMask; c != compressedCookie {
		return nil, fmt.Errorf("encoded histogram begins with %#x, want %#x", c, compressedCookie)
	}
	d.source.Reset(d.binary[8:])
	if d.inflate == nil {
		d.inflate, err = zlib.NewReader(&d.source)
	} else {
		err = d.inflate.(zlib.Resetter).Reset(&d.source, nil)
	}
	if err != nil {
		return nil, err
	}
	d.plain.Reset()
	if _, err := d.plain.ReadFrom(io.LimitReader(d.inflate, plainHeader+9*cellCount+1)); err != nil {
		return nil, err
	}
	return d.read(d.plain.Bytes())
}

// read takes the encoding apart once it is inflated.
func (d *Decoder) read(b []byte) (Cells, error) {
	if len(b) < plainHeader || len(b)-plainHeader != int(binary.BigEndian.Uint32(b[4:])) {
		return nil, errTruncated
	}
	if c := binary.BigEndian.Uint32(b) & cookieMask; c != plainCookie {
		return nil, fmt.Errorf("histogram begins with %#x, want %#x", c, plainCookie)
	}
	digits, low, high := binary.BigEndian.Uint32(b[12:]), binary.BigEndian.Uint64(b[16:]), binary.BigEndian.Uint64(b[24:])
	if low != lowestNs || high != HighestNs || digits != significantDigits {
		return nil, fmt.Errorf("histogram has range %d..%d, %d digits, want %d..%d, %d digits", low, high, digits, lowestNs, int64(HighestNs), significantDigits)
	}
	d.cells = d.cells[:0]
	cell := int64(0)
	for b = b[plainHeader:]; len(b) > 0; {
		n, size := zigzag(b)
		if size == 0 {
			return nil, errTruncated
		}
		b = b[size:]
		if n < 0 { // -n empty cells
			n, cell = 0, cell-n-1
		}
		if cell < 0 || cell >= cellCount {
			return nil, fmt.Errorf("histogram has more than %d cells", cellCount)
		}
		if n > 0 {
			d.cells = append(d.cells, filledCell{int(cell), n})
		}
		cell++
	}
	return d.cells, nil
}

// zigzag reads a number that takes 7 bits of each byte, and 8 of a ninth, with its sign in
// the lowest bit. size is how many bytes it took, 0 where b ends before it does.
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
