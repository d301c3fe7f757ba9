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

// format returns the cell for a verdict: "~", "same", or a factor such as "4.3× faster". A factor
// without a verdict is in parentheses. withInterval adds the confidence interval, if there is one.
// r is nil if there is no ratio.
func (s scale) format(r *compare.Ratio, v compare.Verdict, withInterval bool) cell {
	c := cell{Text: string(v)}
	if v == compare.Better || v == compare.Worse {
		c.Class = string(v) // colors the cell
	}
	hasRatio := r != nil && r.Bound != compare.Unknown && v != compare.NoVerdict
	switch {
	case v == compare.Inconclusive:
		c.Text = unclearMark
		c.Legend = []fact{{unclearMark, "no clear difference at 95 % confidence"}}
	case v == compare.Same:
		c.Text = "same"
		c.Legend = []fact{{"same", "equal within 10 %"}}
	case !hasRatio: // the text remains the name of the verdict
	case v == compare.Better || v == compare.Worse:
		c.Text = s.estimate(r)
	default: // a ratio without a verdict
		c.Text = "(" + s.estimate(r) + ")"
		c.Legend = []fact{{"( )", "only an estimate: " + whyNoVerdict(v)}}
	}
	if withInterval && hasRatio && r.N >= compare.MinRuns {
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
	// A ratio below 1 is shown inverted, so there an upper bound reads as "at least".
	atLeastBound := compare.AtLeast
	if r.Value < 1 {
		atLeastBound = compare.Below
	}
	switch r.Bound {
	case compare.Exact:
		return s.formatRatio(r.Value)
	case atLeastBound:
		return "at least " + s.formatRatio(r.Value)
	}
	return "at most " + s.formatRatio(r.Value)
}

// interval formats a confidence interval as "2.0–3.0×", or as "1.2× faster to 1.5× slower" if
// it includes 1.
func (s scale) interval(r *compare.Ratio) string {
	switch {
	case r.Low > 1:
		return formatFactor(r.Low) + "–" + formatFactor(r.High) + "×"
	case r.High < 1: // ratios below 1 are shown inverted, which swaps the ends
		return formatFactor(1/r.High) + "–" + formatFactor(1/r.Low) + "×"
	}
	return s.formatRatio(r.Low) + " to " + s.formatRatio(r.High)
}

// formatRatio formats 0.25 as "4.0× faster", and 4 as "4.0× slower".
func (s scale) formatRatio(ratio float64) string {
	switch {
	case ratio == 1:
		return "equal"
	case ratio < 1:
		return formatFactor(1/ratio) + "× " + s.below
	}
	return formatFactor(ratio) + "× " + s.above
}

// formatFactor formats a number of at least 1 with two digits, or with three if two would give 1.0.
func formatFactor(v float64) string {
	switch {
	case math.IsInf(v, 1):
		return "∞"
	case v < 1.05:
		return chart.Significant(v, 3)
	}
	return chart.Significant(v, 2)
}
