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
	"math/bits"
	"time"
)

// Decoder decodes compressed HdrHistograms of any range and precision, given as base64. The zero
// value is ready to use. It is not safe for concurrent use.
//
// It replaces the decoder of the hdrhistogram package, which reads only the encoding V2, and which
// builds a full histogram each time. That is twenty times slower.
type Decoder struct {
	binary  []byte
	source  bytes.Reader
	inflate io.ReadCloser
	plain   bytes.Buffer
}

// Resolution describes the width of a histogram's buckets. A value is uncertain by the fraction
// Relative of itself or by SmallestNs nanoseconds, whichever is more.
type Resolution struct{ Relative, SmallestNs float64 }

// Coarser returns a resolution that is at least as coarse as both r and o.
func (r Resolution) Coarser(o Resolution) Resolution {
	return Resolution{max(r.Relative, o.Relative), max(r.SmallestNs, o.SmallestNs)}
}

// At returns the uncertainty of a value of ns nanoseconds, as a fraction of that value.
func (r Resolution) At(ns float64) float64 { return max(r.Relative, r.SmallestNs/ns) }

const (
	// HdrHistogram allows at most 5 significant digits, which need fewer than maxCells buckets for
	// the whole range of an int64.
	maxDigits = 5
	maxCells  = 64 << 17
	// MaxCount limits the number of values in a decoded histogram, so that sums cannot overflow.
	MaxCount = 1 << 50
)

var errTruncated = errors.New("the encoded histogram is truncated or corrupt")

// Decode decodes one histogram whose values are multiples of unit. The result is compact, like a
// clone. It holds each value at the upper end of its original bucket, which is what HdrHistogram
// reports for a percentile.
func (d *Decoder) Decode(encoded []byte, unit time.Duration) (*Dist, Resolution, error) {
	plain, double, err := d.decompress(encoded)
	if err != nil {
		return nil, Resolution{}, err
	}
	l, counts, err := readHeader(plain)
	if err != nil {
		return nil, Resolution{}, err
	}
	unitNs := float64(unit)
	if double {
		unitNs *= l.scale
	}
	// The first 2*half buckets have the smallest width. It then doubles every half buckets.
	half := int64(1) << (bits.Len(uint(2*math.Pow10(int(l.digits)))-1) - 1)
	smallest := math.Ldexp(unitNs, bits.Len64(max(l.lowest, 1))-1)

	dist := new(Dist)
	packed, last := -1, filledCell{} // last is not packed yet, since further buckets may fall into it
	for index := int64(0); len(counts) > 0; index++ {
		n, size := l.count(counts)
		counts = counts[size:]
		if n < 0 && n > -maxCells && l.wordBytes == 0 { // a run of empty buckets
			index, n = index-n-1, 0
		}
		if size == 0 || n < 0 || n > MaxCount-dist.count || index >= maxCells {
			return nil, Resolution{}, errTruncated
		}
		if n == 0 {
			continue
		}
		doublings := max(index/half-1, 0)
		upper := math.Ldexp(smallest, int(doublings))*float64(index-doublings*half+1) - unitNs
		if !(upper >= 0 && upper < math.MaxInt64) {
			return nil, Resolution{}, fmt.Errorf("the histogram has a value of %g ns, want 0 to 292 years", upper)
		}
		dist.count, dist.max = dist.count+n, int64(upper)
		cell := cellOf(dist.max)
		if last.n > 0 && cell != last.cell {
			dist.packed, packed, last.n = last.appendTo(dist.packed, packed), last.cell, 0
		}
		last = filledCell{cell, last.n + n}
	}
	if last.n == 0 {
		return dist, Resolution{}, nil
	}
	dist.packed = last.appendTo(dist.packed, packed)
	const ownRounding = 1.0 / (1 << halfBits) // a Dist rounds each value once more
	return dist, Resolution{1/float64(half) + ownRounding, smallest}, nil
}

// decompress returns the plain layer of a histogram, which is valid until the next call, and
// whether it belongs to a DoubleHistogram.
func (d *Decoder) decompress(encoded []byte) (plain []byte, double bool, err error) {
	be := binary.BigEndian
	if d.binary, err = base64.StdEncoding.AppendDecode(d.binary[:0], encoded); err != nil {
		return nil, false, fmt.Errorf("%w: %w", errTruncated, err)
	}
	b := d.binary
	if double = len(b) >= doubleHeader && be.Uint32(b) == doubleCookie; double {
		b = b[doubleHeader:]
	}
	if len(b) < 8 {
		return nil, false, errTruncated
	}
	if c := be.Uint32(b) &^ wordBits; c != compressedV0 && c != compressedV1 && c != compressedV2 {
		return nil, false, fmt.Errorf("got the magic number %#x, want that of a compressed HdrHistogram, such as %#x", c, compressedV2)
	}
	d.source.Reset(b[8:])
	if d.inflate == nil {
		d.inflate, err = zlib.NewReader(&d.source)
	} else {
		err = d.inflate.(zlib.Resetter).Reset(&d.source, nil)
	}
	if err == nil {
		d.plain.Reset()
		_, err = d.plain.ReadFrom(io.LimitReader(d.inflate, plainHeader+9*maxCells))
	}
	if err != nil {
		return nil, false, fmt.Errorf("%w: %w", errTruncated, err)
	}
	return d.plain.Bytes(), double, nil
}

// layout describes the counts of an encoded histogram.
type layout struct {
	digits    uint32
	lowest    uint64
	scale     float64
	wordBytes int // 0 for varints
}

// readHeader splits the plain layer into its layout and its counts.
func readHeader(b []byte) (l layout, counts []byte, err error) {
	be := binary.BigEndian
	if len(b) < plainHeaderV0 {
		return l, nil, errTruncated
	}
	cookie, wordBytes := be.Uint32(b)&^wordBits, int(be.Uint32(b)&wordBits>>4)
	switch {
	case cookie == plainV0:
		l, counts = layout{be.Uint32(b[4:]), be.Uint64(b[8:]), 1, wordBytes}, b[plainHeaderV0:]
	case cookie != plainV1 && cookie != plainV2:
		return l, nil, fmt.Errorf("the decompressed histogram has the magic number %#x, want one such as %#x", cookie, plainV2)
	case len(b)-plainHeader < int(be.Uint32(b[4:])):
		return l, nil, errTruncated
	default:
		l = layout{be.Uint32(b[12:]), be.Uint64(b[16:]), math.Float64frombits(be.Uint64(b[32:])), wordBytes}
		counts = b[plainHeader:][:be.Uint32(b[4:])]
	}
	switch {
	case l.digits > maxDigits:
		return l, nil, fmt.Errorf("the histogram has %d significant digits, want at most %d", l.digits, maxDigits)
	case cookie == plainV2:
		l.wordBytes = 0
	case wordBytes != 2 && wordBytes != 4 && wordBytes != 8:
		return l, nil, fmt.Errorf("the histogram has counts of %d bytes, want 2, 4 or 8", wordBytes)
	}
	return l, counts, nil
}

// count decodes the first count in b. size is the number of bytes read, or 0 if b is truncated.
func (l layout) count(b []byte) (n int64, size int) {
	if l.wordBytes == 0 {
		n, size = binary.Varint(b) // HdrHistogram's varints differ only far above MaxCount
		return n, max(size, 0)
	}
	if len(b) < l.wordBytes {
		return 0, 0
	}
	for _, c := range b[:l.wordBytes] {
		n = n<<8 | int64(c)
	}
	return n, l.wordBytes
}
