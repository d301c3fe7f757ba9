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
	compressed []byte
	source     bytes.Reader
	zlibReader io.ReadCloser
	plain      bytes.Buffer
}

// Resolution describes the width of a histogram's buckets. A value is uncertain by the fraction
// Relative of itself or by SmallestNs nanoseconds, whichever is more.
type Resolution struct{ Relative, SmallestNs float64 }

// Coarser returns a resolution that is at least as coarse as both r and o.
func (r Resolution) Coarser(o Resolution) Resolution {
	return Resolution{max(r.Relative, o.Relative), max(r.SmallestNs, o.SmallestNs)}
}

// RelativeErrorAt returns the uncertainty of a value of ns nanoseconds, as a fraction of that
// value.
func (r Resolution) RelativeErrorAt(ns float64) float64 { return max(r.Relative, r.SmallestNs/ns) }

const (
	// HdrHistogram allows at most 5 significant digits, which need fewer than maxCells buckets for
	// the whole range of an int64.
	maxDigits = 5
	maxCells  = 64 << 17
	// maxVarintBytes is the size of HdrHistogram's longest count.
	maxVarintBytes = 9
	// MaxCount limits the number of values in a decoded histogram, so that sums cannot overflow.
	MaxCount = 1 << 50
)

var errTruncated = errors.New("the encoded histogram is truncated or corrupt")

// Decode decodes one histogram whose values are multiples of unit. It also returns the resolution
// of the histogram's buckets.
//
// Each value is rounded up to the end of its original bucket, as HdrHistogram does for a
// percentile. The Dist is stored compactly; see [Dist.Clone].
func (d *Decoder) Decode(encoded []byte, unit time.Duration) (*Dist, Resolution, error) {
	plain, isDoubleHistogram, err := d.decompress(encoded)
	if err != nil {
		return nil, Resolution{}, err
	}
	header, counts, err := readHeader(plain)
	if err != nil {
		return nil, Resolution{}, err
	}
	unitNs := float64(unit)
	if isDoubleHistogram {
		unitNs *= header.scale // it stores floating-point values as integer multiples of scale
	}
	return header.decodeCounts(counts, unitNs)
}

// decodeCounts builds a Dist from counts, which has the number of values in each bucket of an
// encoded histogram. Those source buckets may differ from a Dist's, so each count is recorded at
// the largest value of its source bucket. unitNs is the length of one unit of the encoded values.
func (l layout) decodeCounts(counts []byte, unitNs float64) (*Dist, Resolution, error) {
	sourceBuckets := l.buckets(unitNs)
	p := packer{dist: new(Dist), lastPackedCell: beforeFirst}
	for sourceIndex := int64(0); len(counts) > 0; sourceIndex++ {
		n, bytesRead := l.decodeCount(counts)
		counts = counts[bytesRead:]
		// In the varint encoding, a negative count stands for -n empty buckets.
		isEmptyRun := l.bytesPerCount == varintCounts && n < 0 && n > -maxCells
		if isEmptyRun {
			sourceIndex += -n - 1 // the loop itself skips one more
			n = 0
		}
		truncated := bytesRead == 0
		validCount := n >= 0 && n <= MaxCount-p.dist.count // MaxCount limits the sum of all counts
		if truncated || !validCount || sourceIndex >= maxCells {
			return nil, Resolution{}, errTruncated
		}
		if n == 0 {
			continue
		}
		ns := sourceBuckets.bucketMaxNs(sourceIndex)
		inRange := ns >= 0 && ns < math.MaxInt64 // false for NaN
		if !inRange {
			return nil, Resolution{}, fmt.Errorf("the histogram has a value of %g ns, want 0 to 292 years", ns)
		}
		p.add(int64(ns), n)
	}
	p.flush()
	if p.dist.count == 0 {
		return p.dist, Resolution{}, nil // no value was rounded
	}
	return p.dist, sourceBuckets.resolution(), nil
}

// buckets describes the buckets of an encoded histogram. The first 2*perDoubling have the smallest
// width, which then doubles every perDoubling buckets.
type buckets struct {
	perDoubling     int64
	smallestWidthNs float64
	unitNs          float64
}

// buckets derives the widths of an encoded histogram's buckets from its significant digits and its
// lowest value. unitNs is the length of one unit of its values.
func (l layout) buckets(unitNs float64) buckets {
	// HdrHistogram has 2*10^digits buckets of the smallest width, rounded up to a power of two.
	// For 3 digits, 2000 becomes 2048.
	minCount := uint(2 * math.Pow10(int(l.digits)))
	narrowestCount := int64(1) << bits.Len(minCount-1)
	// Their width is the lowest value, rounded down to a power of two.
	lowestLog2 := bits.Len64(max(l.lowest, 1)) - 1
	smallestWidthNs := math.Ldexp(unitNs, lowestLog2) // unitNs * 2^lowestLog2
	return buckets{perDoubling: narrowestCount / 2, smallestWidthNs: smallestWidthNs, unitNs: unitNs}
}

// bucketMaxNs returns the largest value in a bucket, in nanoseconds. The first 2*perDoubling
// buckets have the smallest width, which then doubles every perDoubling buckets. For example, with
// a perDoubling of 2, and 1 ns as the unit and the smallest width:
//
//	index   0  1  2  3  4    5    6     7
//	values  0  1  2  3  4-5  6-7  8-11  12-15
func (b buckets) bucketMaxNs(index int64) float64 {
	doublings := max(index/b.perDoubling-1, 0)
	width := math.Ldexp(b.smallestWidthNs, int(doublings)) // multiplies by 2^doublings
	widthsFromZero := index - doublings*b.perDoubling + 1
	nextBucketStart := width * float64(widthsFromZero)
	return nextBucketStart - b.unitNs
}

// resolution returns the uncertainty of a decoded value. The value is rounded twice, first to its
// bucket in b and then to a bucket of a Dist, so the two relative errors add up.
func (b buckets) resolution() Resolution {
	sourceRounding := 1 / float64(b.perDoubling)
	return Resolution{Relative: sourceRounding + Rounding, SmallestNs: b.smallestWidthNs}
}

// A packer builds a compact Dist from ascending values.
type packer struct {
	dist           *Dist
	lastPackedCell int
	pending        filledCell // not packed yet, because further values may fall into it
}

// add records n values of ns nanoseconds. ns must not be less than in the previous call. Values of
// the same cell accumulate in p.pending, so the caller must call flush after the last add.
func (p *packer) add(ns, n int64) {
	cell := cellOf(ns)
	if cell != p.pending.cell {
		p.flush()
	}
	p.pending.cell = cell
	p.pending.count += n
	p.dist.count += n
	p.dist.max = ns
}

// flush packs the pending cell, if it has values.
func (p *packer) flush() {
	if p.pending.count == 0 {
		return
	}
	p.dist.packed = p.pending.appendPacked(p.dist.packed, p.lastPackedCell)
	p.lastPackedCell = p.pending.cell
	p.pending.count = 0
}

// decompress decodes a histogram from base64 and decompresses it. plain is valid until the next
// call. isDouble reports whether the histogram is an HdrHistogram DoubleHistogram.
func (d *Decoder) decompress(encoded []byte) (plain []byte, isDouble bool, err error) {
	d.compressed, err = base64.StdEncoding.AppendDecode(d.compressed[:0], encoded)
	if err != nil {
		return nil, false, fmt.Errorf("%w: %w", errTruncated, err)
	}
	b := d.compressed
	isDouble = len(b) >= doubleHeaderBytes && binary.BigEndian.Uint32(b) == doubleCookie
	if isDouble {
		b = b[doubleHeaderBytes:]
	}
	if len(b) < compressedHeaderBytes {
		return nil, false, errTruncated
	}
	cookie := binary.BigEndian.Uint32(b) &^ countSizeMask
	if cookie != compressedV0 && cookie != compressedV1 && cookie != compressedV2 {
		return nil, false, fmt.Errorf("got the magic number %#x, want that of a compressed HdrHistogram, such as %#x",
			cookie, compressedV2)
	}
	if err := d.inflateToPlain(b[compressedHeaderBytes:]); err != nil {
		return nil, false, fmt.Errorf("%w: %w", errTruncated, err)
	}
	return d.plain.Bytes(), isDouble, nil
}

// inflateToPlain decompresses a zlib stream into d.plain. It reuses the zlib reader of earlier
// calls, and stops at the size of the largest valid histogram.
func (d *Decoder) inflateToPlain(compressed []byte) (err error) {
	d.source.Reset(compressed)
	if d.zlibReader == nil {
		d.zlibReader, err = zlib.NewReader(&d.source)
	} else {
		err = d.zlibReader.(zlib.Resetter).Reset(&d.source, nil)
	}
	if err != nil {
		return err
	}
	d.plain.Reset()
	const maxPlainBytes = plainHeaderBytes + maxVarintBytes*maxCells
	_, err = d.plain.ReadFrom(io.LimitReader(d.zlibReader, maxPlainBytes))
	return err
}

// layout describes the counts of an encoded histogram.
type layout struct {
	digits        uint32
	lowest        uint64
	scale         float64
	bytesPerCount int // 2, 4, 8 or varintCounts
}

// varintCounts is the bytesPerCount of a histogram whose counts have no fixed size.
const varintCounts = 0

// readHeader parses and validates the header of a decompressed histogram. It also returns the
// encoded counts that follow the header.
func readHeader(plain []byte) (l layout, counts []byte, err error) {
	be := binary.BigEndian
	if len(plain) < plainHeaderBytesV0 {
		return l, nil, errTruncated
	}
	// The first four bytes hold the version's magic number (cookie), and the size of a count.
	cookie := be.Uint32(plain) &^ countSizeMask
	l.bytesPerCount = int(be.Uint32(plain)&countSizeMask) >> countSizeShift
	switch cookie {
	case plainV0:
		l.digits = be.Uint32(plain[digitsAtV0:])
		l.lowest = be.Uint64(plain[lowestAtV0:])
		l.scale = 1 // V0 has no such field
		counts = plain[plainHeaderBytesV0:]
	case plainV1, plainV2:
		countsBytes := int(be.Uint32(plain[lengthAt:]))
		if len(plain)-plainHeaderBytes < countsBytes {
			return l, nil, errTruncated
		}
		l.digits = be.Uint32(plain[digitsAt:])
		l.lowest = be.Uint64(plain[lowestAt:])
		l.scale = math.Float64frombits(be.Uint64(plain[scaleAt:]))
		counts = plain[plainHeaderBytes:][:countsBytes]
	default:
		return l, nil, fmt.Errorf("the decompressed histogram has the magic number %#x, want one such as %#x",
			cookie, plainV2)
	}
	switch {
	case l.digits > maxDigits:
		return l, nil, fmt.Errorf("the histogram has %d significant digits, want at most %d", l.digits, maxDigits)
	case cookie == plainV2:
		l.bytesPerCount = varintCounts // V2 always encodes its counts as varints
	case l.bytesPerCount != 2 && l.bytesPerCount != 4 && l.bytesPerCount != 8:
		return l, nil, fmt.Errorf("the histogram has counts of %d bytes, want 2, 4 or 8", l.bytesPerCount)
	}
	return l, counts, nil
}

// decodeCount decodes the first count in b. size is the number of bytes read, or 0 if b is
// truncated.
func (l layout) decodeCount(b []byte) (n int64, size int) {
	if l.bytesPerCount == varintCounts {
		n, size = binary.Varint(b) // same as HdrHistogram's encoding up to MaxCount
		return n, max(size, 0)     // Varint reports an overflow as a negative size
	}
	if len(b) < l.bytesPerCount {
		return 0, 0
	}
	for _, c := range b[:l.bytesPerCount] { // a big-endian integer of fixed size
		n = n<<8 | int64(c)
	}
	return n, l.bytesPerCount
}
