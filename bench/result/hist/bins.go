package hist

import "math"

// A Bin counts the values in one section of a logarithmic axis.
type Bin struct {
	// Index is the i for which the bin starts at 10^(i/perDecade) ns. It is ZeroBin for the value 0.
	Index int
	Count int64
}

// ZeroBin is the index of the bin for the value 0, which has no place on a logarithmic axis.
const ZeroBin = -1

// Bins divides each power of ten into perDecade bins, and returns those that have values, in
// ascending order.
func (d *Dist) Bins(perDecade int) (bins []Bin) {
	if d.Count() == 0 {
		return nil
	}
	for c := d.cursor(); c.next(); {
		index := ZeroBin
		if ns := min(cellMaxNs(c.cell), d.max); ns > 0 {
			const roundingError = 1e-9 // math.Log10(1000) is just below 3
			index = int(math.Log10(float64(ns))*float64(perDecade) + roundingError)
		}
		if len(bins) == 0 || bins[len(bins)-1].Index != index {
			bins = append(bins, Bin{Index: index})
		}
		bins[len(bins)-1].Count += c.count
	}
	return bins
}
