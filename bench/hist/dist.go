package hist

import (
	"iter"
	"math"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// Extremes is what an HdrHistogram cannot keep of its values.
type Extremes struct {
	// MaxNs is the exact largest value; 0 when nothing was recorded.
	MaxNs int64 `json:"max_ns"`
	// OverRange is the number of values above HighestNs. Each is in the last cell
	// too, so that the histogram's count is the number of operations.
	OverRange int64 `json:"over_range"`
	// ExcessNs is by how much those values exceed HighestNs in all, 0 where it was not kept.
	ExcessNs int64 `json:"excess_ns,omitempty"`
}

// Add adds the extremes of another part of the same distribution.
func (e *Extremes) Add(o Extremes) {
	e.MaxNs = max(e.MaxNs, o.MaxNs)
	e.OverRange += o.OverRange
	e.ExcessNs += o.ExcessNs
}

// Dist is a distribution of nanoseconds. The zero value and nil are empty. It is
// not safe for concurrent use while one of its users changes it.
type Dist struct {
	// Extremes is exact where every part that was added kept its own.
	Extremes Extremes

	cell   []int64 // len cellCount; nil until something was added
	packed []byte  // the values of a clone, until something is added; see pack
	count  int64
}

// Count is the number of values.
func (d *Dist) Count() int64 {
	if d == nil {
		return 0
	}
	return d.count
}

// Record counts one value n times; see Counts.Record.
func (d *Dist) Record(ns, n int64) {
	if n <= 0 {
		return
	}
	d.grow()
	ns = max(ns, 0)
	d.Extremes.MaxNs = max(d.Extremes.MaxNs, ns)
	if ns > HighestNs {
		d.Extremes.OverRange += n
		d.Extremes.ExcessNs += n * (ns - HighestNs)
		ns = HighestNs
	}
	d.cell[cellOf(uint64(ns))] += n
	d.count += n
}

// grow gives d all cells.
func (d *Dist) grow() {
	if d.cell != nil {
		return
	}
	c := d.cursor()
	d.cell, d.packed = make([]int64, cellCount), nil
	for c.next() {
		d.cell[c.cell] = c.n
	}
}

// Prefault empties d and writes to all of its memory, so that its first use allocates nothing
// and has no page faults.
func (d *Dist) Prefault() {
	d.grow()
	d.Reset()
}

// Take adds what c holds and empties c.
func (d *Dist) Take(c *Counts) { Move(c, d) }

// Move adds what c holds to each of the distributions and empties c.
func Move(c *Counts, into ...*Dist) {
	for _, d := range into {
		d.grow()
		d.Extremes.Add(Extremes{c.max, c.over, c.excessNs})
		for i, n := range c.cell {
			if n != 0 {
				d.cell[i] += int64(n)
				d.count += int64(n)
			}
		}
	}
	*c = Counts{}
}

// Add adds another distribution, which may be nil.
func (d *Dist) Add(o *Dist) {
	if o.Count() == 0 {
		return
	}
	d.grow()
	for c := o.cursor(); c.next(); {
		d.cell[c.cell] += c.n
	}
	d.count += o.count
	d.Extremes.Add(o.Extremes)
}

// SetExtremes replaces the extremes by exact ones that were kept elsewhere; those
// without a maximum change nothing.
func (d *Dist) SetExtremes(e Extremes) {
	if e.MaxNs > 0 {
		d.Extremes = e
	}
}

// Reset empties d but keeps its memory.
func (d *Dist) Reset() {
	clear(d.cell)
	*d = Dist{cell: d.cell}
}

// Clone is an independent copy; nil if d is empty. It takes about two bytes for each cell that
// holds values, since a run keeps several clones of each interval while it is measured.
func (d *Dist) Clone() *Dist {
	if d.Count() == 0 {
		return nil
	}
	return &Dist{Extremes: d.Extremes, packed: d.pack(), count: d.count}
}

// Histogram is an independent copy in the library's form, without the extremes.
func (d *Dist) Histogram() *hdrhistogram.Histogram {
	if d.Count() == 0 {
		return hdrhistogram.New(lowestNs, HighestNs, significantDigits)
	}
	var all Dist
	all.Add(d)
	return hdrhistogram.Import(&hdrhistogram.Snapshot{
		LowestTrackableValue: lowestNs, HighestTrackableValue: HighestNs, SignificantFigures: significantDigits, Counts: all.cell,
	})
}

// Percentile is the value that percent (0 to 100: 99.9, not 0.999) of the values do
// not exceed, by the rule of the package comment. ok is false without values.
func (d *Dist) Percentile(percent float64) (ns int64, ok bool) {
	if d.Count() == 0 {
		return 0, false
	}
	return d.Ascend()(percent), true
}

// Ascend returns Percentile as a function that passes over the cells once for all its calls. Their
// percents must not fall, and d must have values and stay unchanged meanwhile.
func (d *Dist) Ascend() func(percent float64) (ns int64) {
	c, seen := d.cursor(), int64(0) // values up to and in the cursor's cell
	return func(percent float64) int64 {
		exact := min(max(percent, 0), 100) / 100 * float64(d.count)
		// The product may exceed a whole number by its rounding error.
		rank := max(int64(math.Ceil(exact-1e-14*exact)), 1)
		for seen < rank && c.next() {
			seen += c.n
		}
		if d.Extremes.OverRange > 0 && c.cell == cellOf(HighestNs) {
			return d.Extremes.MaxNs
		}
		return min(upperEnd(c.cell), d.Extremes.MaxNs)
	}
}

// Mean is the mean of the values, each taken as the middle of its cell; by how much some
// exceed the range is exact. ok is false without values.
func (d *Dist) Mean() (ns float64, ok bool) {
	if d.Count() == 0 {
		return 0, false
	}
	sum := float64(d.Extremes.ExcessNs)
	for upper, n := range d.Cells() {
		lower := int64(0)
		if c := cellOf(uint64(upper)); c > 0 {
			lower = upperEnd(c-1) + 1
		}
		sum += float64(n) * (float64(lower) + float64(upper-lower)/2)
	}
	return sum / float64(d.count), true
}

// Cells yields the cells that hold values, in ascending order: the largest value
// of the cell and how many are in it.
func (d *Dist) Cells() iter.Seq2[int64, int64] {
	return func(yield func(upper, n int64) bool) {
		if d == nil {
			return
		}
		for c := d.cursor(); c.next(); {
			if !yield(upperEnd(c.cell), c.n) {
				return
			}
		}
	}
}

// Above is the number of values in cells above that of ns.
func (d *Dist) Above(ns int64) int64 {
	if d.Count() == 0 || ns >= HighestNs {
		return 0
	}
	sum, limit := int64(0), cellOf(uint64(max(ns, 0)))
	for c := d.cursor(); c.next(); {
		if c.cell > limit {
			sum += c.n
		}
	}
	return sum
}
