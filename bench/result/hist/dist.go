package hist

import (
	"math"
)

// Dist is a distribution of durations in nanoseconds. The zero value and a nil pointer are both
// empty. A Dist must not be modified while another goroutine uses it.
type Dist struct {
	cellCounts   []int64 // at least usualCellCount elements; nil until a value is added
	packed       []byte  // compact form of a clone, until it is modified; see pack
	count        int64
	max          int64
	usedCellsEnd int // the cells from this index on are empty
}

// Count returns the number of recorded values.
func (d *Dist) Count() int64 {
	if d == nil {
		return 0
	}
	return d.count
}

// Max returns the highest value in nanoseconds. d must not be empty.
func (d *Dist) Max() int64 { return d.max }

// SumAbove returns the sum of the values above a limit, in nanoseconds. Each value is rounded up to
// the end of its bucket. Values in the same bucket as the limit are left out.
func (d *Dist) SumAbove(limit int64) (sum int64) {
	if d.Count() == 0 {
		return 0
	}
	for c := d.cursor(); c.next(); {
		if c.cell > cellOf(limit) {
			sum += c.count * cellMaxNs(c.cell)
		}
	}
	return sum
}

// Record adds n occurrences of a duration, given in nanoseconds. A negative duration is recorded as
// zero.
func (d *Dist) Record(ns, n int64) {
	if n <= 0 {
		return
	}
	d.makeWritable()
	ns = max(ns, 0)
	d.max = max(d.max, ns)
	d.addCell(cellOf(ns), n)
}

// addCell adds n values to one bucket of a writable histogram.
func (d *Dist) addCell(cell int, n int64) {
	if cell >= len(d.cellCounts) {
		d.cellCounts = append(d.cellCounts, make([]int64, cell+1-len(d.cellCounts))...)
	}
	d.cellCounts[cell] += n
	d.count += n
	d.usedCellsEnd = max(d.usedCellsEnd, cell+1)
}

// makeWritable allocates the full array of buckets if d has none yet, and expands any compactly
// stored values into that array.
func (d *Dist) makeWritable() {
	if d.cellCounts != nil {
		return
	}
	c := d.cursor() // can still read the packed values after d.packed is cleared
	d.cellCounts = make([]int64, usualCellCount)
	d.packed, d.count = nil, 0
	for c.next() {
		d.addCell(c.cell, c.count)
	}
}

// Add adds the values of o to d. o may be nil.
func (d *Dist) Add(o *Dist) {
	if o.Count() == 0 {
		return
	}
	d.makeWritable()
	for c := o.cursor(); c.next(); {
		d.addCell(c.cell, c.count)
	}
	d.max = max(d.max, o.max)
}

// SetMax restores the exact maximum of a decoded distribution, which the encoding rounds up to the
// end of its bucket. It reports whether ns lies in that bucket, and otherwise does nothing.
func (d *Dist) SetMax(ns int64) bool {
	// Up to version 0.8, all longer values were counted in the cell of usualHighestNs.
	if d.Count() == 0 || ns < 0 || cellOf(ns) != cellOf(d.max) && cellOf(min(ns, usualHighestNs)) != cellOf(d.max) {
		return false
	}
	d.max = ns
	return true
}

// Reset empties d but keeps its memory.
func (d *Dist) Reset() {
	clear(d.cellCounts[:d.usedCellsEnd])
	*d = Dist{cellCounts: d.cellCounts}
}

// Clone returns an independent copy of d, or nil if d is empty. To save memory, the copy is stored
// compactly, in about two bytes per non-empty bucket.
func (d *Dist) Clone() *Dist {
	if d.Count() == 0 {
		return nil
	}
	return &Dist{packed: d.pack(), count: d.count, max: d.max}
}

// Percentile returns the nearest-rank percentile in nanoseconds, rounded up to the end of its
// histogram bucket. The argument ranges from 0 to 100, so pass 99.9 rather than 0.999. ok is false
// if d is empty.
func (d *Dist) Percentile(percent float64) (ns int64, ok bool) {
	if d.Count() == 0 {
		return 0, false
	}
	return d.AscendingPercentiles()(percent), true
}

// AscendingPercentiles returns a function for computing many percentiles in a single pass over the
// histogram. The percentiles must be requested in ascending order. d must not be empty, and must
// not change while the function is in use.
func (d *Dist) AscendingPercentiles() func(percent float64) (ns int64) {
	c := d.cursor() // each call continues at the cell where the previous one stopped
	var seen int64  // number of values up to and including the current cell
	return func(percent float64) int64 {
		rank := Rank(percent, d.count)
		for seen < rank && c.next() {
			seen += c.count
		}
		if seen == d.count { // the last cell also holds any values above the range
			return d.max
		}
		return min(cellMaxNs(c.cell), d.max)
	}
}

// Rank returns the position of a percentile (0 to 100) among count ascending values, counted from 1.
func Rank(percent float64, count int64) int64 {
	fractionalRank := min(max(percent, 0), 100) / 100 * float64(count)
	// The rank is rounded up. Remove any floating-point error first, so that a product such as
	// 7.000000000000001 gives the rank 7 and not 8.
	const roundingError = 1e-14
	return max(int64(math.Ceil(fractionalRank-roundingError*fractionalRank)), 1)
}
