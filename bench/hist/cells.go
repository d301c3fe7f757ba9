package hist

import "iter"

// Cells is a sparse histogram that lists only the non-empty buckets (cells), in ascending order.
// These are typically a few hundred out of 28,000. It does not store the exact maximum.
type Cells []filledCell

type filledCell struct {
	cell int
	n    int64
}

// Count returns the number of recorded values.
func (c Cells) Count() (sum int64) { return c.above(-1) }

// Above returns the number of values greater than ns nanoseconds. Values in the same histogram
// bucket as ns are not counted.
func (c Cells) Above(ns int64) int64 { return c.above(cellOf(uint64(min(max(ns, 0), HighestNs)))) }

func (c Cells) above(cell int) (sum int64) {
	for i := len(c) - 1; i >= 0 && c[i].cell > cell; i-- {
		sum += c[i].n
	}
	return sum
}

// All yields the upper bound, in nanoseconds, and the count of each non-empty histogram bucket.
func (c Cells) All() iter.Seq2[int64, int64] {
	return func(yield func(int64, int64) bool) {
		for _, e := range c {
			if !yield(upperEnd(e.cell), e.n) {
				return
			}
		}
	}
}

// AddCells adds the values of a sparse histogram to d.
func (d *Dist) AddCells(c Cells) {
	if len(c) == 0 {
		return
	}
	d.grow()
	for _, e := range c {
		d.addCell(e.cell, e.n)
	}
	d.Extremes.Add(Extremes{MaxNs: upperEnd(c[len(c)-1].cell)})
}
