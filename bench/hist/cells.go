package hist

import "iter"

// Cells is a distribution as the cells that hold values, in ascending order: a few hundred
// of 28,000. Its largest value is known as the end of its cell.
type Cells []filledCell

type filledCell struct {
	cell int
	n    int64
}

// Count is the number of values.
func (c Cells) Count() (sum int64) { return c.above(-1) }

// Above is the number of values in cells above that of ns.
func (c Cells) Above(ns int64) int64 { return c.above(cellOf(uint64(min(max(ns, 0), HighestNs)))) }

func (c Cells) above(cell int) (sum int64) {
	for i := len(c) - 1; i >= 0 && c[i].cell > cell; i-- {
		sum += c[i].n
	}
	return sum
}

// All yields the largest value of each cell and how many are in it.
func (c Cells) All() iter.Seq2[int64, int64] {
	return func(yield func(int64, int64) bool) {
		for _, e := range c {
			if !yield(upperEnd(e.cell), e.n) {
				return
			}
		}
	}
}

// AddCells adds another distribution.
func (d *Dist) AddCells(c Cells) {
	if len(c) == 0 {
		return
	}
	d.grow()
	for _, e := range c {
		d.cell[e.cell] += e.n
		d.count += e.n
	}
	d.Extremes.Add(Extremes{MaxNs: upperEnd(c[len(c)-1].cell)})
}
