package compare

import (
	"fmt"
	"math"
	"slices"

	"commitlab/bench/compare/internal/stat"
)

// An answer has many cells, and some of them look different by chance. This file decides which
// differences hold for the answer as a whole.

// A claim is one comparison in an answer, with the verdict that it would get if it were the only one.
type claim struct {
	ratio   *Ratio
	verdict *Verdict
}

// confirm turns a verdict of Better or Worse into Unconfirmed, unless its evidence holds among all
// claims of an answer.
func confirm(claims []claim) {
	claims = filter(claims, func(c claim) bool { return c.ratio != nil && c.verdict.Decided() })
	tests := make([]stat.Test, len(claims))
	for i, c := range claims {
		tests[i] = stat.Test{PValue: c.ratio.pValue(), Weight: c.ratio.weight()}
	}
	for i, holds := range stat.Holm(tests, 1-Confidence) {
		c := claims[i]
		c.ratio.confirmed = holds
		if c.verdict.Clear() && !holds {
			*c.verdict = Unconfirmed
		}
	}
}

// RunsToConfirm returns how many runs of each side should settle an Unconfirmed ratio.
func (r Ratio) RunsToConfirm() int { return 3 * r.SampleCount }

// MeasureAgain returns the advice to repeat a measurement with more runs.
func MeasureAgain(runs int) string {
	return fmt.Sprintf("measure %d runs of each (--blocks %[1]d)", runs)
}

// pValue tests whether the ratio differs from 1 by more than leastDifference.
func (r Ratio) pValue() float64 {
	limit := math.Log(1+leastDifference) + r.rounding
	return min(r.lower.PValue(r.lower.Mean-limit), r.upper.PValue(-r.upper.Mean-limit))
}

// weight returns the ratio's share in the risk of a false verdict. Large differences get most of it,
// since they matter most and are mostly found in noisy rows. A factor of 2 has the full weight.
func (r Ratio) weight() float64 { return math.Pow(r.size(), 3) * (1 - r.discount) }

// size returns the usual difference of the runs in either direction, as a logarithm of at most ln 2.
func (r Ratio) size() float64 {
	return max(min(r.lower.Size, r.upper.Size, math.Ln2), leastDifference)
}

// claimsOf returns the claims of the comparisons. Each counts once, and nil is skipped.
func claimsOf(comparisons ...*Comparison) (claims []claim) {
	seen := map[*Comparison]bool{nil: true}
	for _, c := range comparisons {
		if seen[c] {
			continue
		}
		seen[c] = true
		claims = append(claims, c.ranking.claims()...)
		for i := range c.Sides {
			claims = append(claims, claimsOfAmounts(c.Sides[i].Costs, LoadMeasures)...)
		}
		for _, row := range c.Rows {
			for i := range row.Cells {
				claims = append(claims, claim{row.Cells[i].Ratio, &row.Cells[i].Verdict})
			}
		}
	}
	return claims
}

// confirmStudy confirms the latencies and the highest rates of all tables together.
func confirmStudy(tables []*Table) {
	var claims []claim
	var comparisons []*Comparison
	for _, t := range tables {
		claims = slices.Concat(claims, t.rateClaims, claimsOfJobs(t.Jobs))
		comparisons = append(append(comparisons, t.Comparison, t.AcrossDisks), t.ByStep...)
	}
	confirm(append(claims, claimsOf(comparisons...)...))
}
