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

// ratioCell returns the table cell for the outcome of a comparison:
//
//   - "4.3× faster" for a clear difference
//   - "same" or "~" (inconclusive) if there is none
//   - "(4.3× faster)" if there is a ratio, but the data allows no verdict
//
// withInterval appends the confidence interval, if there are enough runs. ratio may be nil.
func (s scale) ratioCell(ratio *compare.Ratio, verdict compare.Verdict, withInterval bool) cell {
	c := cell{Text: string(verdict)}
	if verdict == compare.Better || verdict == compare.Worse {
		c.Class = string(verdict) // colors the cell
	}
	showRatio := showsRatio(ratio, verdict)
	switch {
	case verdict == compare.Inconclusive:
		c.Text = unclearMark
		c.Legend = []fact{{unclearMark, "no clear difference at 95 % confidence"}}
	case verdict == compare.Same:
		c.Text = "same"
		c.Legend = []fact{{"same", "equal within 10 %"}}
	case !showRatio: // the text remains the name of the verdict
	case verdict == compare.Better || verdict == compare.Worse:
		c.Text = s.formatEstimate(ratio)
	default: // for example, too few runs
		c.Text = "(" + s.formatEstimate(ratio) + ")"
		c.Legend = []fact{{"( )", "only an estimate: " + whyNoVerdict(verdict)}}
	}
	if withInterval && hasInterval(ratio, verdict) {
		c.Text += " [" + s.formatInterval(ratio) + "]"
		c.Legend = append(c.Legend, fact{"[ ]", "95 % confidence interval"})
	}
	return c
}

// showsRatio reports whether a ratio is worth showing. It is not if a side ran without its technique.
func showsRatio(r *compare.Ratio, v compare.Verdict) bool {
	return r != nil && r.Bound != compare.Unknown && v != compare.NoVerdict
}

// hasInterval reports whether a ratio has a meaningful confidence interval.
func hasInterval(r *compare.Ratio, v compare.Verdict) bool {
	return showsRatio(r, v) && r.SampleCount >= compare.MinRuns && v != compare.UnequalSpeed
}

// whyNoVerdict explains why a ratio is shown only as an estimate.
func whyNoVerdict(v compare.Verdict) string {
	if v == compare.UnequalSpeed {
		return "the machine's speed differed"
	}
	return fmt.Sprintf("a verdict needs %d runs of each, with enough values", compare.MinRuns)
}

// formatEstimate formats a ratio with its bound, such as "at least 2.2× higher".
func (s scale) formatEstimate(r *compare.Ratio) string {
	// A ratio below 1 is shown inverted, which also inverts its bound: a latency ratio of
	// "below 0.5" becomes "at least 2.0× faster".
	shownAsAtLeast := compare.AtLeast
	if r.Value < 1 {
		shownAsAtLeast = compare.Below
	}
	switch r.Bound {
	case compare.Exact:
		return s.formatRatio(r.Value)
	case shownAsAtLeast:
		return "at least " + s.formatRatio(r.Value)
	}
	return "at most " + s.formatRatio(r.Value)
}

// formatInterval formats a confidence interval as "2.0–3.0×", or as "1.2× faster to 1.5× slower" if
// it includes 1.
func (s scale) formatInterval(r *compare.Ratio) string {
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
