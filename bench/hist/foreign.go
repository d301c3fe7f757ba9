package hist

import (
	"errors"
	"fmt"
	"math"
	"math/bits"
	"time"
)

// Foreign is a distribution merged from HdrHistograms of any range, precision and unit, such as
// those that other tools write. The zero value is empty. It is not safe for concurrent use.
type Foreign struct {
	// Dist holds each value at the upper end of its original bucket, which is the value that
	// HdrHistogram reports for a percentile. Use Foreign.Mean instead of Dist.Mean.
	Dist Dist
	// Resolution is that of the coarsest histogram that was added.
	Resolution Resolution

	sumNs float64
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

// Mean returns the mean in nanoseconds, estimated from the midpoints of the original buckets. It is
// NaN if f is empty.
func (f *Foreign) Mean() float64 { return f.sumNs / float64(f.Dist.Count()) }

// HdrHistogram allows at most 5 significant digits, which need fewer than maxForeignCells buckets
// for the whole range of an int64.
const (
	maxDigits       = 5
	maxForeignCells = 64 << 17
)

// Import decodes one histogram whose values are multiples of unit, and adds them to f. After an
// error, f may hold some of them.
func (d *Decoder) Import(f *Foreign, encoded []byte, unit time.Duration) error {
	l, counts, err := d.unpack(encoded, maxForeignCells)
	if err != nil {
		return err
	}
	if l.digits > maxDigits {
		return fmt.Errorf("the histogram has %d significant digits, want at most %d", l.digits, maxDigits)
	}
	cells, err := d.read(counts, maxForeignCells)
	if err != nil || len(cells) == 0 {
		return err
	}
	// The first 2*half buckets have the smallest width. It then doubles every half buckets.
	half := 1 << (bits.Len(uint(2*math.Pow10(int(l.digits)))-1) - 1)
	smallest := math.Ldexp(float64(unit), bits.Len64(max(l.low, 1))-1)
	const ownRounding = 1.0 / (1 << halfBits) // Dist rounds each value once more
	f.Resolution = f.Resolution.Coarser(Resolution{1/float64(half) + ownRounding, smallest})
	for _, c := range cells {
		doublings := max(c.cell/half-1, 0)
		width := math.Ldexp(smallest, doublings)
		lower := float64(c.cell-doublings*half) * width
		upper := lower + (width - float64(unit))
		if !(upper < math.MaxInt64) || c.n > math.MaxInt64-f.Dist.Count() {
			return errors.New("the histogram has a value of more than 292 years, or too many values")
		}
		f.Dist.Record(int64(upper), c.n)
		f.sumNs += float64(c.n) * (lower + upper) / 2
	}
	return nil
}
