package latencyfile

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// A point says that the value with a rank, counted from 1, was so many nanoseconds.
type point struct {
	rank int64
	ns   float64
}

// A distribution is what a file says about the latencies of one tag.
type distribution struct {
	points   []point             // in ascending order; the last is the maximum
	printed  map[float64]float64 // nanoseconds by percentile, from a summary next to the points
	complete bool                // the percentile 1.0 has been read
}

// add appends a point, unless its rank is already known.
func (d *distribution) add(rank int64, ns float64) error {
	var last point
	if len(d.points) > 0 {
		last = d.points[len(d.points)-1]
	}
	inRange := rank <= hist.MaxCount && ns < math.MaxInt64 // false for NaN
	if !inRange || rank < last.rank || ns < last.ns {
		return errors.New("but the values and their counts must be in range, and must not fall")
	}
	if rank > last.rank {
		d.points = append(d.points, point{rank, ns})
	}
	return nil
}

// around returns the index of the first point at or after a rank, and the points that enclose the rank.
func (d *distribution) around(rank int64) (i int, below, above point) {
	i, exact := slices.BinarySearchFunc(d.points, rank, func(p point, rank int64) int { return cmp.Compare(p.rank, rank) })
	if exact {
		below = d.points[i]
	} else if i > 0 {
		below = d.points[i-1]
	}
	return i, below, d.points[i]
}

func between(below, above point, rank int64) float64 {
	if below.rank == 0 || below.rank == above.rank {
		return above.ns
	}
	return below.ns + (above.ns-below.ns)*float64(rank-below.rank)/float64(above.rank-below.rank)
}

// maxUncertainty is the largest distance between two points, as a share of the lower one, at which a
// percentile between them is still interpolated.
const maxUncertainty = 0.25

// shapePoints is the number of percentiles from which a table shows the humps of a distribution.
const shapePoints = 25

// addDistribution adds the values of a tag, spread evenly between the points. Those are rounded to stepNs.
func (f *File) addDistribution(tag string, d *distribution, stepNs float64) {
	resolution := hist.Resolution{Relative: 2 * hist.Rounding, SmallestNs: stepNs}
	total := d.points[len(d.points)-1].rank
	for _, percentile := range []float64{50, 99, 99.9} {
		rank := hist.Rank(percentile, total)
		i, below, above := d.around(rank)
		if below == above {
			continue
		}
		ns, isPrinted := d.printed[percentile]
		switch {
		case isPrinted:
			ns = min(max(ns, below.ns), above.ns) // it may be rounded
		case above.ns > below.ns*(1+maxUncertainty):
			f.Missing[tag] = append(f.Missing[tag], percentile)
			continue
		default:
			ns = between(below, above, rank)
			resolution.Relative = max(resolution.Relative, (above.ns-below.ns)/max(above.ns, 1)/2)
		}
		d.points = slices.Insert(d.points, i, point{rank, ns})
	}
	const steps = 16 // between two points
	var values hist.Dist
	var below point
	for _, above := range d.points {
		for step := range int64(steps) {
			rank := below.rank + (above.rank-below.rank)*(step+1)/steps
			values.Record(int64(math.Round(between(below, above, rank))), rank-values.Count())
		}
		below = above
	}
	f.Intervals[tag] = []result.Interval{{Values: values.Clone()}} // a clone uses less memory
	f.Resolution[tag], f.Interpolated = resolution, true
	f.ShapeUnknown = f.ShapeUnknown || len(d.points) < shapePoints
	f.note("Between the percentiles that a file lists, its values are interpolated.")
}
