package report

import (
	"fmt"
	"math"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
)

// A scale holds the words for a ratio below and above 1.
type scale struct{ below, above string }

var (
	latencyScale = scale{"faster", "slower"}
	rateScale    = scale{"lower", "higher"}
)

// unclearMark stands for an inconclusive comparison, as it does in benchstat.
const unclearMark = "~"

// These are the values for a parameter withIntervals.
const (
	showIntervals = true
	hideIntervals = false
)

// format writes a verdict of package compare as "4.3× faster", "same" or "~". An estimate without a
// verdict is in parentheses. r may be nil.
func (s scale) format(r *compare.Ratio, v compare.Verdict, withInterval bool) cell {
	c := cell{Text: string(v)}
	if v == compare.Better || v == compare.Worse {
		c.Class = string(v)
	}
	known := r != nil && r.Bound != compare.Unknown && v != compare.NoVerdict
	switch {
	case v == compare.Inconclusive:
		c.Text = unclearMark
		c.Legend = []fact{{unclearMark, "no clear difference at 95 % confidence"}}
	case v == compare.Same:
		c.Text = "same"
		c.Legend = []fact{{"same", "equal within 10 %"}}
	case !known: // the verdict stands alone
	case v == compare.Better || v == compare.Worse:
		c.Text = s.estimate(r)
	default:
		c.Text = "(" + s.estimate(r) + ")"
		c.Legend = []fact{{"( )", "only an estimate: " + whyNoVerdict(v)}}
	}
	if withInterval && known && r.N >= compare.MinRuns {
		c.Text += " [" + s.interval(r) + "]"
		c.Legend = append(c.Legend, fact{"[ ]", "95 % confidence interval"})
	}
	return c
}

func whyNoVerdict(v compare.Verdict) string {
	if v == compare.TooFewRuns || v == compare.TooFewValues {
		return fmt.Sprintf("a verdict needs %d runs of each, with enough values", compare.MinRuns)
	}
	return "logs get a verdict for the p99 alone"
}

// estimate formats a ratio with its bound, such as "at least 2.2× higher".
func (s scale) estimate(r *compare.Ratio) string {
	awayFromOne := compare.AtLeast
	if r.Value < 1 {
		awayFromOne = compare.Below
	}
	switch r.Bound {
	case compare.Exact:
		return s.times(r.Value)
	case awayFromOne:
		return "at least " + s.times(r.Value)
	}
	return "at most " + s.times(r.Value)
}

// interval formats a confidence interval. It names the directions only if its ends differ in them.
func (s scale) interval(r *compare.Ratio) string {
	switch {
	case r.Low > 1:
		return factor(r.Low) + "–" + factor(r.High) + "×"
	case r.High < 1:
		return factor(1/r.High) + "–" + factor(1/r.Low) + "×"
	}
	return s.times(r.Low) + " to " + s.times(r.High)
}

// times formats 0.25 as "4.0× faster", and 4 as "4.0× slower".
func (s scale) times(ratio float64) string {
	switch {
	case ratio == 1:
		return "equal"
	case ratio < 1:
		return factor(1/ratio) + "× " + s.below
	}
	return factor(ratio) + "× " + s.above
}

// factor formats a number of at least 1 with two digits, or with three if two would give 1.0.
func factor(v float64) string {
	switch {
	case math.IsInf(v, 1):
		return "∞"
	case v < 1.05:
		return chart.Significant(v, 3)
	}
	return chart.Significant(v, 2)
}
