package compare

import (
	"cmp"
	"slices"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// This file finds where the humps of a latency divide, such as those of cache hits and misses.

// A shape is the distribution of one metric on one side. It is empty if the side has no values.
type shape struct {
	runs    []runValues
	density hist.Density // of all runs together
	peaks   []int
	valleys []hist.Valley
}

type runValues struct {
	block int
	*hist.Dist
}

// shapes returns the shape of a metric on each side, or nil unless all that have values have histograms.
func (c *Comparison) shapes(m result.Metric) (shapes []shape) {
	for _, side := range c.Sides {
		var s shape
		var all hist.Dist
		for _, run := range side.runs {
			step := stepIndex(run, c.Load)
			if run.Steps[step].Latency[m].Count == 0 {
				continue
			}
			values := run.MergedDist(step, m)
			if values.Count() == 0 || side.shapeUnknown {
				return nil
			}
			all.Add(values)
			s.runs = append(s.runs, runValues{run.Block, values.Clone()})
		}
		if len(s.runs) > 0 {
			s.density = all.Density(side.resolution.SmallestNs / 2)
			s.peaks, s.valleys = s.density.Humps()
			s.valleys = filter(s.valleys, s.dividesMostRuns)
		}
		shapes = append(shapes, s)
	}
	return shapes
}

// dividesMostRuns reports whether the usual run has values on both sides of a valley. A run that was
// slow throughout is a hump of all runs together, but not a kind of operation.
func (s shape) dividesMostRuns(v hist.Valley) bool {
	var smaller []float64
	for _, share := range s.sharesOver(s.density.Lowest(v)) {
		smaller = append(smaller, min(share, 1-share))
	}
	return stat.Median(smaller) > slices.Max(smaller)/100
}

// sharesOver returns the share of each run's values that lie above a point of the density.
func (s shape) sharesOver(point int) (shares []float64) {
	for _, run := range s.runs {
		count, _ := run.Between(hist.PointNs(point), hist.HighestNs)
		shares = append(shares, float64(count)/float64(run.Count()))
	}
	return shares
}

func (s shape) shareOver(point int) float64 { return stat.Median(s.sharesOver(point)) }

func (s shape) hasPeakIn(from, to int) bool {
	return slices.ContainsFunc(s.peaks, func(peak int) bool { return from < peak && peak <= to })
}

// A split divides two humps. It has a point of the density for each side. These are all the same,
// unless both humps have moved so far that the sides have no valley in common.
type split []int

// findSplits returns a split for the valleys of all sides, in ascending order.
func findSplits(shapes []shape) (splits []split) {
	var sum hist.Density
	for _, s := range shapes {
		if sum == nil && s.density != nil {
			sum = make(hist.Density, len(s.density))
		}
		for point, count := range s.density {
			sum[point] += count / slices.Max(s.density)
		}
	}
	for side, s := range shapes {
		for _, v := range s.valleys {
			if slices.ContainsFunc(splits, func(known split) bool { return v.Contains(known[side]) }) {
				continue
			}
			found := movedSplit(shapes, s.shareOver(s.density.Lowest(v)))
			if found == nil || !v.Contains(found[side]) || slices.ContainsFunc(splits, found.crosses) {
				found = slices.Repeat(split{sum.Lowest(sharedPart(shapes, v))}, len(shapes))
			}
			if !slices.ContainsFunc(splits, found.crosses) {
				splits = append(splits, found)
			}
		}
	}
	slices.SortFunc(splits, func(a, b split) int { return cmp.Compare(a[0], b[0]) })
	return splits
}

// crosses reports whether the order of two splits is not the same on all sides.
func (s split) crosses(other split) bool {
	for side := range s {
		if (s[side]-other[side])*(s[0]-other[0]) <= 0 {
			return true
		}
	}
	return false
}

// sharedPart narrows a valley to where the other sides have one too, as far as they do.
func sharedPart(shapes []shape, v hist.Valley) hist.Valley {
	for _, s := range shapes {
		for _, other := range s.valleys {
			if both := overlap(v, other); both.From <= both.To {
				v = both
			}
		}
	}
	return v
}

func overlap(a, b hist.Valley) hist.Valley {
	return hist.Valley{From: max(a.From, b.From), To: min(a.To, b.To)}
}

// movedSplit returns each side's own valley above which lies about this share of its values. It returns
// nil if a side has none, or if one latency lies in them all.
func movedSplit(shapes []shape, share float64) split {
	own := make(split, len(shapes))
	shared := hist.Valley{To: lastPoint}
	for side, s := range shapes {
		i := slices.IndexFunc(s.valleys, func(v hist.Valley) bool {
			other := s.shareOver(s.density.Lowest(v))
			oddsRatio := other / (1 - other) * (1 - share) / share
			return 0.5 < oddsRatio && oddsRatio < 2
		})
		if i < 0 {
			return nil
		}
		own[side], shared = s.density.Lowest(s.valleys[i]), overlap(shared, s.valleys[i])
	}
	if shared.From <= shared.To {
		return nil
	}
	return own
}

// These points lie below and above all others.
const (
	firstPoint = -1
	lastPoint  = 1 << 10
)

// limitNs returns the latency at a point, as a limit for [hist.Dist.Between].
func limitNs(point int) int64 {
	switch point {
	case firstPoint:
		return -1
	case lastPoint:
		return hist.HighestNs
	}
	return hist.PointNs(point)
}
