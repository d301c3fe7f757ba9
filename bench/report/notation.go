package report

import (
	"fmt"
	"math"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
)

// A scale holds the words that follow a ratio below and above 1, and those for two configurations
// that cannot be compared.
type scale struct{ below, above, noVerdict string }

var (
	latencyScale = scale{" faster", " slower", string(compare.NoVerdict)}
	rateScale    = scale{" lower", " higher", string(compare.NoVerdict)}
	shareScale   = scale{" fewer", " more", string(compare.NoVerdict)}
	arrowScale   = scale{"↓", "↑", chart.NoData} // for latencies in a narrow column
)

// scaleOf returns the words for the factors of a statistic.
func scaleOf(s compare.Statistic) scale {
	switch {
	case s.Metric == compare.CPU:
		return rateScale
	case s.Share:
		return shareScale
	}
	return latencyScale
}

// unclearMark stands for an inconclusive comparison, as it does in benchstat.
const unclearMark = "~"

// unconfirmedMark follows a difference that may be chance.
const unconfirmedMark = "?"

// These are the values for a parameter withIntervals.
const (
	showIntervals = true
	hideIntervals = false
)

// An outcome is the result of comparing a value with its baseline.
type outcome struct {
	scale        scale
	ratio        *compare.Ratio // may be nil
	verdict      compare.Verdict
	withInterval bool // show the confidence interval, if there are enough runs
}

// text returns one of these:
//
//   - "4.3× faster" for a clear difference
//   - "4.3× faster?" for one that may be chance
//   - "same" or "~" (inconclusive) if there is none
//   - "(4.3× faster)" if there is a ratio, but the data allows no verdict
//   - the name of the verdict if there is no ratio to show
func (o outcome) text() string {
	switch {
	case o.verdict == compare.Inconclusive:
		return unclearMark
	case o.verdict == compare.Same:
		return "same"
	case o.verdict == compare.NoVerdict:
		return o.scale.noVerdict
	case !showsRatio(o.ratio, o.verdict):
		return string(o.verdict)
	case o.verdict.Clear():
		return o.scale.formatEstimate(o.ratio)
	case o.verdict == compare.Unconfirmed && o.scale == arrowScale: // no wider than a verdict
		return strings.Replace(o.scale.formatEstimate(o.ratio), "×", "", 1) + unconfirmedMark
	case o.verdict == compare.Unconfirmed:
		return o.scale.formatEstimate(o.ratio) + unconfirmedMark
	}
	return "(" + o.scale.formatEstimate(o.ratio) + ")" // for example, too few runs
}

// interval formats the confidence interval. It has a direction unless the text of o gives that.
func (o outcome) interval() string {
	text := o.scale.formatInterval(o.ratio)
	hasNoFactor := o.verdict == compare.Same || o.verdict == compare.Inconclusive
	if hasNoFactor && (o.ratio.Low > 1 || o.ratio.High < 1) {
		text += o.scale.direction(o.ratio.Low)
	}
	return text
}

func (o outcome) showsInterval() bool { return o.withInterval && hasInterval(o.ratio, o.verdict) }

// ratioCell returns the table cell for the outcome of a comparison, with its color and its legend.
// ratio may be nil.
func (s scale) ratioCell(ratio *compare.Ratio, verdict compare.Verdict, withInterval bool) cell {
	o := outcome{s, ratio, verdict, withInterval}
	c := cell{Outcome: &o}
	switch {
	case verdict.Clear():
		c.Class = string(verdict)
	case verdict == compare.Inconclusive:
		c.Legend = []fact{{unclearMark, "no clear difference"}}
	case verdict == compare.Unconfirmed && ratio != nil:
		c.Legend = []fact{{unconfirmedMark, "may be chance; to decide, " + compare.MeasureAgain(ratio.RunsToConfirm())}}
	case verdict == compare.Same:
		c.Legend = []fact{{"same", "equal within 10 %"}}
	case verdict == compare.ByParts:
		c.Legend = []fact{{string(verdict), "the latency has several humps; see the rows that follow"}}
	case verdict == compare.LessWork:
		c.Legend = []fact{{string(verdict), "lower, but no gain, because less work was done"}}
	case verdict == compare.MoreWork:
		c.Legend = []fact{{string(verdict), "higher, but no loss, because more work was done"}}
	case showsRatio(ratio, verdict):
		c.Legend = []fact{{"( )", "only an estimate: " + whyNoVerdict(verdict)}}
	}
	if o.showsInterval() {
		c.Legend = append(c.Legend, fact{"[ ]", "95 % confidence interval"})
	}
	return c
}

// showsRatio reports whether a ratio is worth showing. It is not if a side ran without its technique,
// or if the amount of work explains it.
func showsRatio(r *compare.Ratio, v compare.Verdict) bool {
	return r != nil && r.Bound != compare.Unknown && v != compare.NoVerdict && v != compare.ByParts && !v.IsUnequalWork()
}

// hasInterval reports whether a ratio has a meaningful confidence interval.
func hasInterval(r *compare.Ratio, v compare.Verdict) bool {
	return showsRatio(r, v) && r.SampleCount >= compare.MinRuns && v != compare.UnequalSpeed && !r.OfZero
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
	if r.OfZero {
		return strings.TrimSpace(s.direction(r.Value))
	}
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

// formatRatio formats 0.25 as "4.0× faster", 4 as "4.0× slower", and what would round to 1.00 as "equal".
func (s scale) formatRatio(ratio float64) string {
	factor := max(ratio, 1/ratio)
	if factor < 1.005 {
		return "equal"
	}
	return formatFactor(factor) + "×" + s.direction(ratio)
}

func (s scale) direction(ratio float64) string {
	if ratio < 1 {
		return s.below
	}
	return s.above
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
