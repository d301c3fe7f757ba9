package compare

import (
	"fmt"
	"math"

	"commitlab/bench/result"
)

// Verdict is the result of comparing one configuration with its base on one metric.
type Verdict string

// The verdict depends only on the confidence interval of the ratio, the noise floor and the study's
// controls:
//
//   - Better or Worse: the interval excludes 1 and lies outside the noise floor, and the
//
// p-value, corrected for the group's primary metrics, is at most 0.05.
//   - NoDifference: the interval lies within Margin, or within both the noise floor and
//
// MaxNoise, and no control was missed.
//   - Inconclusive: all other cases. Conclusion.Reason gives the cause.
const (
	Better       Verdict = "better"
	Worse        Verdict = "worse"
	NoDifference Verdict = "no difference"
	Inconclusive Verdict = "inconclusive"
)

// Margin is the relative change that is considered negligible. A confidence interval within ±5 %
// gives the verdict NoDifference.
const Margin = 0.05

// MaxNoise is the largest relative change that can be dismissed as noise. Without this limit, a
// very noisy machine would make all configurations appear equal.
const MaxNoise = 0.25

// Conclusion is a verdict together with the values that support it. Ratios are the configuration's
// value divided by the base's value. A value that does not exist is NaN.
type Conclusion struct {
	Group         *Group
	Metric        result.Metric
	Configuration string
	Base          string
	Verdict       Verdict
	Reason        string // why the verdict is Inconclusive

	Ratio, Low, High    float64
	FloorLow, FloorHigh float64 // noise floor: confidence interval of the A/A pair
	// Detectable is the minimum detectable effect: the smallest change that the study would detect
	// nine times out of ten, as a ratio above 1. It is NaN if the measured change is larger than
	// this estimate and the verdict is still Inconclusive.
	Detectable float64
	Blocks     int

	// Comparison is the comparison that the verdict is based on, or nil if there is none.
	Comparison *Comparison
}

// conclude returns a conclusion for each configuration and each primary metric that the group
// measured. A metric that is missing only because own time was unavailable gets an inconclusive
// verdict.
func (g *Group) conclude(primary []result.Metric) []Conclusion {
	var out []Conclusion
	for _, c := range g.Cells {
		base := g.base(c)
		if base == nil {
			continue
		}
		for _, m := range primary {
			if g.hasMetric(m) || g.noOwnTime(m) != "" {
				out = append(out, g.conclusion(c, base, m))
			}
		}
	}
	return out
}

// hasMetric reports whether any run of the group, valid or not, measured metric m. In an open loop
// the rate is an input, so it is not a measured metric.
func (g *Group) hasMetric(m result.Metric) bool {
	if !g.Closed && (m.Kind == result.Rate || m.Kind == result.Period) {
		return false
	}
	for _, c := range g.Cells {
		for _, r := range c.Runs {
			if !math.IsNaN(r.value(m)) && (m.Statistic != "" || m.Op == g.Primary) {
				return true
			}
		}
	}
	return false
}

// noOwnTime explains why own time, which metric m requires, was unavailable in a run of the group.
// It returns "" if m does not require own time or if all runs have it.
func (g *Group) noOwnTime(m result.Metric) string {
	needsOwn := m.Kind == result.Own || m.Kind == result.Sojourn && !g.Closed
	if m.Op != g.Primary || !needsOwn {
		return ""
	}
	for _, c := range g.Cells {
		for _, r := range c.Runs {
			if end := r.Manifest.End; end != nil && end.Accounting != nil && !end.Accounting.Own {
				return end.Accounting.Why
			}
		}
	}
	return ""
}

func (g *Group) conclusion(c, base *Cell, m result.Metric) Conclusion {
	nan := math.NaN()
	out := Conclusion{
		Group: g, Metric: m, Configuration: c.Label, Base: base.Label, Verdict: Inconclusive,
		Ratio: nan, Low: nan, High: nan, FloorLow: nan, FloorHigh: nan, Detectable: nan,
		Comparison: g.Comparison(c, m),
	}
	p := out.Comparison
	if p == nil {
		out.Reason = g.whyNotCompared(c, base, m)
		return out
	}
	out.Ratio, out.Blocks = p.Ratio, p.SampleSize()
	if !p.Enough {
		out.Reason = fmt.Sprintf("too few blocks (%d of %d)", p.SampleSize(), p.Needed)
		if why := g.LateReason(m); why != "" {
			out.Reason += "; the other blocks are not comparable: " + why
		}
		return out
	}
	out.Low, out.High = p.Low, p.High
	if floor := g.NoiseFloor(base, m); floor != nil {
		out.FloorLow, out.FloorHigh = floor.Low, floor.High
	}
	floorLow, floorHigh := g.noise(base, m)
	out.Detectable = detectable(p, floorLow, floorHigh)
	out.Verdict, out.Reason = decide(p, floorLow, floorHigh)
	if out.Verdict == NoDifference && g.missedControl(base, m) {
		out.Verdict, out.Reason = Inconclusive, "the delay injected into the control was not detected"
	}
	if out.Verdict == Inconclusive && p.change() >= out.Detectable {
		out.Detectable = nan // a change this large was measured and is still inconclusive
	}
	return out
}

// detectable returns the minimum detectable effect of a comparison, as a ratio above 1. It is the
// noise floor plus half the width of the confidence interval, on a logarithmic scale. In
// simulations, more than nine out of ten changes of this size are detected.
func detectable(p *Comparison, floorLow, floorHigh float64) float64 {
	half := math.Log(p.High/p.Low) / 2
	return math.Exp(half + math.Max(math.Log(floorHigh), -math.Log(floorLow)))
}

// decide returns the verdict for a comparison and, if it is Inconclusive, the reason.
func decide(p *Comparison, floorLow, floorHigh float64) (Verdict, string) {
	up, down := Worse, Better
	if p.OfMetric.Kind == result.Rate {
		up, down = Better, Worse
	}
	excludes := p.Low > 1 || p.High < 1
	switch {
	case p.Differs() && p.Low > floorHigh && p.Low > 1:
		return up, ""
	case p.Differs() && p.High < floorLow && p.High < 1:
		return down, ""
	case p.Low >= 1/(1+Margin) && p.High <= 1+Margin, p.Low >= max(floorLow, 1/(1+MaxNoise)) && p.High <= min(floorHigh, 1+MaxNoise):
		return NoDifference, ""
	case excludes && !p.Differs():
		return Inconclusive, fmt.Sprintf("p is %.2g after correction for multiple comparisons", p.Adjusted)
	case excludes:
		return Inconclusive, "the confidence interval overlaps the noise floor"
	}
	return Inconclusive, reasonIncludesNoChange
}

const reasonIncludesNoChange = "the confidence interval includes zero change"

// whyNotCompared explains why there is no comparison of two cells on metric m.
func (g *Group) whyNotCompared(c, base *Cell, m result.Metric) string {
	for _, cell := range []*Cell{base, c} {
		if cell.NoValidRuns {
			return fmt.Sprintf("%s has no valid run (%s)", cell.Label, cell.State())
		}
	}
	if why := g.LateReason(m); why != "" {
		return "response times are not comparable: " + why
	}
	if why := g.noOwnTime(m); why != "" && !g.hasMetric(m) {
		return "own time is not available: " + why
	}
	return reasonNoCommonBlock
}

// reasonNoCommonBlock is the only reason for an inconclusive verdict that running more blocks would
// not remove.
const reasonNoCommonBlock = "no block measured this metric for both configurations"
