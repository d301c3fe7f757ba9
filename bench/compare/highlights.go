package compare

import (
	"cmp"
	"slices"
)

// This file selects what a conclusion says, and in which order.

// SidesToConclude returns the indexes of the sides that are compared with the baseline. The store's defaults
// come first, since most users run those.
func (c *Comparison) SidesToConclude() []int {
	var defaults, others []int
	for side := 1; side < len(c.Sides); side++ {
		if c.Sides[side].hasDefaults {
			defaults = append(defaults, side)
		} else {
			others = append(others, side)
		}
	}
	return append(defaults, others...)
}

// HasDefaults reports whether s is the Go store with nothing changed.
func (s Side) HasDefaults() bool { return s.hasDefaults }

// Change returns the factor by which a cell differs from the baseline, in either direction. It must have a Ratio.
func (c Cell) Change() float64 { return max(c.Ratio.Value, 1/c.Ratio.Value) }

// Highlights returns the rows that a conclusion quotes for a side, divided into its gains and its losses, the
// largest first. Each operation has at most one gain and one loss, and besides those its share of slow calls.
// Only small gains are left out.
//
// With estimates, a row needs no verdict, but a difference of over 10 %. It may then be chance, so only the
// largest of each direction is quoted.
func Highlights(rows []LatencyRow, side int, estimates bool) (gains, losses []LatencyRow) {
	return limitQuoted(leaning(rows, side, estimates, Better), leaning(rows, side, estimates, Worse), estimates)
}

// limitQuoted keeps as many of the first gains and losses as a conclusion quotes.
func limitQuoted[T any](gains, losses []T, estimates bool) (keptGains, keptLosses []T) {
	const mostGains = 3
	if estimates {
		return gains[:min(len(gains), 1)], losses[:min(len(losses), 1)]
	}
	return gains[:min(len(gains), mostGains)], losses
}

// leaning returns the row of each operation in which a side is Better, or Worse, by the largest factor. A subset
// of the calls is chosen only if no row with all of them differs in that direction.
func leaning(rows []LatencyRow, side int, estimates bool, v Verdict) (largest []LatencyRow) {
	rows = filter(rows, func(row LatencyRow) bool { return row.Cells[side].leans(v, estimates) })
	slices.SortStableFunc(rows, func(a, b LatencyRow) int { return cmp.Compare(b.Cells[side].Change(), a.Cells[side].Change()) })
	for _, row := range rows {
		isAlike := func(other LatencyRow) bool {
			return other.Metric.Operation() == row.Metric.Operation() && other.Share == row.Share
		}
		hasWhole := slices.ContainsFunc(rows, func(other LatencyRow) bool { return isAlike(other) && !other.IsSubset() })
		if !slices.ContainsFunc(largest, isAlike) && !(row.IsSubset() && hasWhole) {
			largest = append(largest, row)
		}
	}
	return largest
}

// leans reports whether the cell has the verdict Better or Worse, or an estimate in that direction.
func (c Cell) leans(v Verdict, estimates bool) bool {
	switch {
	case c.Ratio == nil || c.Ratio.Bound == Unknown || c.Verdict.IsUnequalWork() || c.Verdict == ByParts:
		return false
	case !estimates:
		return c.Verdict == v
	case v == Better:
		return c.Ratio.Value < 1/(1+sameTolerance)
	}
	return c.Ratio.Value > 1+sameTolerance
}

// A Finding is one cell of a comparison.
type Finding struct {
	*Comparison
	Row  LatencyRow
	Side int
}

// Cell returns the cell that was found.
func (f Finding) Cell() Cell { return f.Row.Cells[f.Side] }

// LargestUnconfirmed returns the one Unconfirmed difference that an answer mentions outside of its tables. That
// is a large loss, or else any difference of a side that has no clear one. It is zero if there is none.
func LargestUnconfirmed(comparisons []*Comparison) Finding {
	var losses, others []Finding
	for _, c := range comparisons {
		for _, side := range c.SidesToConclude() {
			hasClear := slices.ContainsFunc(c.Rows, func(row LatencyRow) bool { return row.Cells[side].Verdict.Clear() })
			for _, row := range c.Rows {
				switch cell := row.Cells[side]; {
				case cell.Verdict != Unconfirmed || hasClear && cell.Ratio.Value < largeFactor:
				case cell.Ratio.Value >= largeFactor:
					losses = append(losses, Finding{c, row, side})
				default:
					others = append(others, Finding{c, row, side})
				}
			}
		}
	}
	for _, found := range [][]Finding{losses, others} {
		if len(found) > 0 {
			return slices.MaxFunc(found, func(a, b Finding) int { return cmp.Compare(a.Cell().Change(), b.Cell().Change()) })
		}
	}
	return Finding{}
}
