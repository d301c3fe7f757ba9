package compare

import (
	"cmp"
	"math"
	"slices"

	"commitlab/bench/result"
)

// The fastest of several sides has also been the luckiest, so a test of only that one would find too many
// winners. This file compares every pair of sides instead. All pairs are claims of the answer, and so
// their verdicts hold whichever side turns out to be the fastest.

// A Winner is the best side in some of the latencies that a client sees. If it has several Sides, one of them
// is the best, but the runs do not show which.
type Winner struct {
	Sides []int // indexes in Comparison.Sides, the fastest in the first of the Wins first
	Wins  []Win
}

// A Win is one latency in which a Winner is the best.
type Win struct {
	Statistic
	// Lead compares the fastest side with the next that is clearly slower.
	Lead Finding
}

// A ranking holds the comparisons of the sides that can win.
type ranking struct {
	contenders []int
	pairs      map[pair]*Cell // those with the baseline are in Comparison.Rows
}

// A pair divides the value of a side in a row by that of another side, which comes earlier.
type pair struct{ row, other, side int }

// minRanked is the number of sides from which a comparison looks for a winner.
const minRanked = 3

// rank prepares the search for winners in the comparisons of t. Configurations that have a workload or a
// pressure of their own are not alternatives to each other, and have none.
func (t *Table) rank() {
	hasCondition := func(c result.Config) bool { return c.Workload != nil || c.Pressure != nil }
	if slices.ContainsFunc(t.Study.Configs, hasCondition) {
		return
	}
	for _, c := range t.AllComparisons() {
		if len(c.Sides) >= minRanked {
			c.rank(t.failedUnder)
		}
	}
}

// failedUnder reports whether a run of a configuration failed under a load, or before it.
func (t *Table) failedUnder(config string, load result.Load) bool {
	isLost := func(f Failure) bool { return f.Config == config && !f.Valid && f.Status != result.Interrupted }
	endedEarly := func(r RunRate) bool {
		step := stepIndex(r.Run, load)
		return step < 0 || r.Run.Status != result.OK && step == len(r.Run.Steps)-1
	}
	hasShortRun := func(row Row) bool { return row.Config == config && slices.ContainsFunc(row.Runs, endedEarly) }
	return slices.ContainsFunc(t.Failures, isLost) || slices.ContainsFunc(t.Rows, hasShortRun)
}

// rank compares all pairs of the sides that can win. The verdicts are provisional until confirm has seen them.
func (c *Comparison) rank(failedUnder func(config string, load result.Load) bool) {
	r := &ranking{pairs: map[pair]*Cell{}}
	for i, side := range c.Sides {
		if !side.missingTechnique && !failedUnder(side.Name, c.Load) && c.didAllWork(i) {
			r.contenders = append(r.contenders, i)
		}
	}
	for i, row := range c.Rows {
		for n, side := range r.contenders {
			for _, other := range r.contenders[:n] {
				if other == 0 || row.replaced || c.decidingRow(i, side, other) != i {
					continue
				}
				cell := c.between(other, side).newRow(row.Statistic).Cells[1]
				if cell.Ratio != nil {
					cell.Ratio.discount = pairDiscount(row, cell.Ratio)
				}
				r.pairs[pair{i, other, side}] = &cell
			}
		}
	}
	c.ranking = r
}

// pairDiscount returns the part of its weight that a pair gives up. The pairs far outnumber the cells of the table,
// and must leave those most of the risk. Only a factor of 2 that can decide a winner keeps its whole weight.
func pairDiscount(row LatencyRow, r *Ratio) float64 {
	kept := math.Pow(r.size()/math.Ln2, 2)
	if !row.IsResponseTime() { // it can only be a price
		kept /= 20
	}
	return 1 - kept
}

// didAllWork reports whether a side had no failures, skipped no syncs, has every operation, and kept up with all
// other sides.
func (c *Comparison) didAllWork(side int) bool {
	s := c.Sides[side]
	if len(s.Deficits) > 0 || s.SyncsFarLess() {
		return false
	}
	for i, other := range c.Sides {
		isMissing := func(m result.Metric) bool { return other.RunCount > 0 && other.Supports(m) && !s.Supports(m) }
		fellBehind := func(operation string) bool {
			_, lower := c.compareWorkRates(side, i, operation)
			return lower
		}
		if slices.ContainsFunc(result.OptionalOperations, isMissing) || slices.ContainsFunc(s.operations(), fellBehind) {
			return false
		}
	}
	return true
}

// between returns a comparison of two sides of c, without rows.
func (c *Comparison) between(baseline, side int) *Comparison {
	two := *c
	two.Sides, two.Rows, two.ranking = []Side{c.Sides[baseline], c.Sides[side]}, nil, nil
	return &two
}

// decidingRow returns the index of the row that says which of two sides is faster in a row. That is the row
// itself, unless their values lie in different humps. It is then the share of the operations above the split.
func (c *Comparison) decidingRow(row, side, other int) int {
	a, b := c.Rows[row].Cells[side], c.Rows[row].Cells[other]
	if a.Verdict != ByParts && b.Verdict != ByParts {
		return row
	}
	for i, share := range c.Rows {
		isSlow, otherIsSlow := a.Value > c.SplitOf(side, share.Statistic), b.Value > c.SplitOf(other, share.Statistic)
		if share.Share && share.Metric == c.Rows[row].Metric && isSlow != otherIsSlow {
			return i
		}
	}
	return row
}

// verdictOf returns the verdict on a side compared with another, or "" if there is none.
func (c *Comparison) verdictOf(row, side, other int) Verdict {
	if side < other {
		v := c.verdictOf(row, other, side)
		return cmp.Or(map[Verdict]Verdict{Better: Worse, Worse: Better}[v], v)
	}
	if other == 0 {
		return c.Rows[row].Cells[side].Verdict
	}
	if cell := c.ranking.pairs[pair{row, other, side}]; cell != nil {
		return cell.Verdict
	}
	return ""
}

// finding compares a side with another, which takes the place of the baseline.
func (c *Comparison) finding(row, side, other int) Finding {
	two := c.between(other, side)
	f := Finding{two, two.newRow(c.Rows[row].Statistic), 1}
	f.Row.Cells[1].Verdict = c.verdictOf(row, side, other)
	return f
}

// CanWin reports whether a side competes for the best latency. One with failures or less work does not, nor one
// that ran without its technique.
func (c *Comparison) CanWin(side int) bool {
	return c.ranking != nil && slices.Contains(c.ranking.contenders, side)
}

// Winners returns the sides that are the best in a latency that a client sees, and the latencies in which none is
// clearly the best. Both are empty if c has fewer than three configurations, or too few runs for a verdict.
func (c *Comparison) Winners() (winners []Winner, open []Statistic) {
	for i, row := range c.Rows {
		hasVerdict := slices.ContainsFunc(row.Cells, func(v Cell) bool {
			return v.Verdict.Decided() || v.Verdict == ByParts && v.Ratio.SampleCount >= MinRuns
		})
		if c.ranking == nil || !row.IsResponseTime() || row.IsPart() || row.IsSubset() || !hasVerdict {
			continue
		}
		best, lead := c.bestIn(i)
		if best == nil {
			open = append(open, row.Statistic)
			continue
		}
		n := slices.IndexFunc(winners, func(w Winner) bool {
			return slices.Equal(slices.Sorted(slices.Values(w.Sides)), slices.Sorted(slices.Values(best)))
		})
		if n < 0 {
			n, winners = len(winners), append(winners, Winner{Sides: best})
		}
		winners[n].Wins = append(winners[n].Wins, Win{row.Statistic, lead})
	}
	return winners, open
}

// bestIn returns the fastest side in a row, followed by those that are not clearly slower. It returns none if they
// are more than half of the sides, rounded up: to beat only the worst does not make a side the best.
func (c *Comparison) bestIn(row int) (best []int, lead Finding) {
	cells := c.Rows[row].Cells
	order := filter(c.ranking.contenders, func(side int) bool { return cells[side].Count > 0 })
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(cells[a].Value, cells[b].Value) })
	var beaten []int
	for i, side := range order {
		if i > 0 && c.verdictOf(c.decidingRow(row, order[0], side), order[0], side) == Better {
			beaten = append(beaten, side)
		} else {
			best = append(best, side)
		}
	}
	if len(beaten) < max(len(order)/2, 1) {
		return nil, Finding{}
	}
	return best, c.finding(c.decidingRow(row, best[0], beaten[0]), best[0], beaten[0])
}

// PriceOf returns each operation in which a side of a Winner is clearly worse than any other that can win, the
// largest factor first. If there is none, it returns the largest Unconfirmed loss, provided that this is large.
func (c *Comparison) PriceOf(side int) (price []Finding) {
	var losses []Finding
	for i := range c.Rows {
		for _, other := range c.ranking.contenders {
			if v := c.verdictOf(i, side, other); other != side && (v == Worse || v == Unconfirmed) {
				losses = append(losses, c.finding(i, side, other))
			}
		}
	}
	slices.SortStableFunc(losses, func(a, b Finding) int { return cmp.Compare(b.Cell().Ratio.Value, a.Cell().Ratio.Value) })
	for _, loss := range losses {
		isAlike := func(f Finding) bool { return f.Row.Metric.Operation() == loss.Row.Metric.Operation() }
		if loss.Cell().Verdict == Worse && !slices.ContainsFunc(price, isAlike) {
			price = append(price, loss)
		}
	}
	if len(price) == 0 && len(losses) > 0 && losses[0].Cell().Ratio.Value >= largeFactor {
		return losses[:1]
	}
	return price
}

// claims returns the pairs that the rows of the comparison do not have. r may be nil.
func (r *ranking) claims() (claims []claim) {
	if r == nil {
		return nil
	}
	for _, cell := range r.pairs {
		claims = append(claims, claim{cell.Ratio, &cell.Verdict})
	}
	return claims
}
