package compare

import (
	"fmt"
	"slices"
	"time"

	"commitlab/bench/compare/internal/latencyfile"
)

// This file decides what the work of all tags means for the latencies of each, and which tags matter most.

// concludeTags applies the work to the verdicts of the latencies, and sorts the tags.
func (s *Sources) concludeTags() {
	for _, c := range s.Comparisons {
		i := slices.IndexFunc(s.Tags, func(t *Tag) bool { return t.Name == c.Subject })
		if i < 0 { // its file does not count it
			i, s.Tags = len(s.Tags), append(s.Tags, s.tagIn(map[string]*Tag{}, c.Subject, ""))
			s.Tags[i].weigh()
		}
		s.Tags[i].Latency = c
	}
	for _, t := range s.Tags {
		if t.Latency != nil {
			s.withholdVerdicts(t)
		}
	}
	s.excuseHiccups()
	slices.SortStableFunc(s.Tags, func(a, b *Tag) int { return slices.Compare(b.severity(), a.severity()) })
	s.Comparisons = nil
	for _, t := range s.Tags {
		if t.Latency != nil {
			s.Comparisons = append(s.Comparisons, t.Latency)
		}
	}
}

// withholdVerdicts replaces the gains that any deficit of a side can explain, since a server that fails some
// requests has more time for all others. It replaces the losses that the baseline's failures can explain.
func (s *Sources) withholdVerdicts(t *Tag) {
	c := t.Latency
	for side := range c.Sides {
		c.Sides[side].Outcomes, c.Sides[side].Deficits = t.Outcomes[side], s.Work.Sides[side].Deficits
		if side == 0 {
			continue
		}
		var ofBaseline []Deficit
		for _, other := range slices.Concat(s.totals, s.Tags) {
			if other != t && !other.isTotal && other.role < latencyfile.Outcome {
				continue
			}
			if d, ok := other.moreUndone(0, side, Failed); ok {
				ofBaseline = append(ofBaseline, d)
			}
		}
		isRare := min(len(t.Sides[0].work), len(t.Sides[side].work)) >= MinRuns && !t.hasDeficit(side) &&
			t.Outcomes[0].Served < Statistic{Percentile: 99}.MinValues() && t.counted
		withheld := false // then estimates of the higher percentiles would contradict that
		for _, row := range c.Rows {
			distorts := func(d Deficit) bool { return d.distorts(row) }
			switch cell := &row.Cells[side]; {
			case cell.appears(Better) && slices.ContainsFunc(c.Sides[side].Deficits, distorts):
				cell.Verdict = LessWork
			case (isLoss(row, *cell) || withheld && cell.appears(Worse)) && slices.ContainsFunc(ofBaseline, distorts):
				cell.Verdict, withheld = MoreWork, true
			case cell.Verdict == TooFewRuns && isRare: // there are enough runs, but the tag is missing from some
				cell.Verdict = TooFewValues
			}
		}
	}
}

// isLoss reports whether a cell has a loss, or a likely one that is not just noise in a tail.
func isLoss(row LatencyRow, c Cell) bool {
	return c.Verdict == Worse || c.appears(Worse) && (c.Verdict == TooFewRuns || row.Percentile == 50 && c.Verdict == Unconfirmed)
}

// excuseHiccups keeps a single long request from stopping a gate if the baseline has one as long in another tag.
// A hiccup hits any tag, so among many tags there is usually one that has it only on one side.
func (s *Sources) excuseHiccups() {
	var longest time.Duration
	for _, c := range s.Comparisons {
		medians, _ := c.Sides[0].samples(c.Load, Statistic{Percentile: 50})
		if length := c.Sides[0].longestAt(c.Load, tagMetric).Length; length > stallThreshold(medians) {
			longest = max(longest, length)
		}
	}
	for _, c := range s.Comparisons {
		for i, d := range c.doubts {
			maxima, _ := c.Sides[d.Side].samples(c.Load, d.Statistic)
			if d.Kind == MaxDiffers && d.To < maxFactor*longest && median(maxima) < maxFactor*d.From {
				c.doubts[i].stopsGate = false
			}
		}
	}
}

// These are the ranks of a cell or a tag, from the least to the most important.
const (
	rankNone = iota
	rankPossibleGain
	rankGain
	rankPossibleLoss
	rankLoss
	rankDeficit
)

// severity returns the rank of a cell, and its size within that rank.
func (c Cell) severity() []float64 {
	isEstimate := c.Verdict == Unconfirmed || c.Verdict == TooFewRuns
	switch {
	case c.Verdict == Worse:
		return []float64{rankLoss, c.Change()}
	case c.Verdict == MoreWork, c.leans(Worse, true) && (isEstimate || c.Verdict == TooFewValues && c.Change() >= maxFactor):
		return []float64{rankPossibleLoss, c.Change()}
	case c.Verdict == Better:
		return []float64{rankGain, c.Change()}
	case c.Verdict == LessWork, isEstimate && c.leans(Better, true):
		return []float64{rankPossibleGain, c.Change()}
	}
	return []float64{rankNone}
}

func (r LatencyRow) severity() []float64 {
	return slices.MaxFunc(r.Cells, func(a, b Cell) int { return slices.Compare(a.severity(), b.severity()) }).severity()
}

// MainRow returns the row that says most about a tag with latencies: that of its largest loss, or else of its
// largest gain, or else its median. A row that is almost as large and comes earlier is preferred.
func (t *Tag) MainRow() (main LatencyRow) {
	rows := filter(t.Latency.Rows, func(row LatencyRow) bool { return !row.replaced })
	main = rows[0]
	for _, row := range rows[1:] {
		a, b := main.severity(), row.severity()
		if b[0] > a[0] || b[0] == a[0] && b[0] != rankNone && b[1] > largeFactor*a[1] {
			main = row
		}
	}
	return main
}

func (t *Tag) severity() []float64 {
	lost := 0.0
	for side := 1; side < len(t.Sides); side++ {
		lost = max(lost, t.lostShare(side))
	}
	switch {
	case lost > 0:
		return []float64{rankDeficit, lost}
	case t.Latency == nil:
		return []float64{rankNone}
	}
	severity := t.MainRow().severity()
	if severity[0] < rankPossibleLoss && slices.ContainsFunc(t.Latency.doubts, func(d Doubt) bool { return d.stopsGate }) {
		return []float64{rankPossibleLoss, 1}
	}
	return severity
}

// StandsOut reports whether the latencies of a tag differ, or may do so.
func (t *Tag) StandsOut() bool { return t.Latency != nil && t.severity()[0] != rankNone }

// checkWorkOfSources checks the deficits, and the losses that got no verdict because the baseline failed.
func (f *Findings) checkWorkOfSources(s *Sources) {
	for _, c := range s.WorkComparisons() {
		f.checkWork(c)
	}
	for _, t := range filter(s.Tags, func(t *Tag) bool { return t.Latency != nil }) {
		for _, row := range t.Latency.Rows {
			for side, cell := range row.Cells {
				if cell.Verdict == MoreWork && f.exceedsLimit(cell.Ratio.Value) {
					f.addUndecided(t.Latency.label(t.Latency.Sides[side]),
						fmt.Sprintf("slower, but more requests failed in %s; measure it again", s.Names[0]))
				}
			}
		}
	}
}

// shorten limits the lists of a gate, which has checked the worst tags first.
func (f *Findings) shorten() {
	const most = 12
	f.worse, f.undecided, f.Caveats = firstOf(f.worse, most), firstOf(f.undecided, most), firstOf(f.Caveats, most)
}
