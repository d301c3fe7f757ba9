package compare

import (
	"fmt"
	"math"

	"commitlab/bench/result"
)

// Verdict is what a study can say about one configuration, its base and one metric.
type Verdict string

// The verdicts. Which one it is follows from the interval of the ratio, the noise
// floor and the checks of the study alone:
//
//   - Better, Worse: the interval excludes 1 and lies outside of the noise floor, and p,
//     corrected for the primary metrics of the group, is at most 0.05.
//   - NoDifference: the whole interval is within the margin, or within the noise floor
//     and ±25 %, and no control was missed.
//   - NotTold: everything else. The reason is stated.
const (
	Better       Verdict = "better"
	Worse        Verdict = "worse"
	NoDifference Verdict = "no difference"
	Inconclusive Verdict = "inconclusive"
)

// margin is the change that counts as none: an interval within ±5 % is no difference.
const Margin = 0.05

// widest is the largest change that counts as none because the noise floor holds it. Without
// it a machine that is noisy enough would show that all configurations are equal.
const MaxNoise = 0.25

// Conclusion is a verdict with what it rests on. Ratios are configuration by base; a
// figure that does not exist is NaN.
type Conclusion struct {
	Group         *Group
	Metric        result.Metric
	Configuration string
	Base          string
	Verdict       Verdict
	Reason        string // why nothing is concluded

	Ratio, Low, High    float64
	FloorLow, FloorHigh float64 // what the base differs from itself by (A/A)
	// Smallest is the smallest difference that the study would have found in nine of ten
	// repetitions, as a ratio above 1; NaN if a larger one was found without a conclusion.
	Detectable float64
	Blocks     int

	// Comparison is the comparison that the verdict is based on, or nil if there is none.
	Comparison *Comparison
}

// conclude draws the conclusions of a group: every configuration with its base, by
// every primary metric that the group has, or would have with own times.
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

// hasMetric reports whether the runs of the group have a figure of the metric, judged
// or not. In open loop the rate is what was asked for, and no figure.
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

// noOwnTime states why a run of the group lacks a metric that needs own times; "" if none does.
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
			out.Reason += "; the others are not judged: " + why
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
		out.Verdict, out.Reason = Inconclusive, "the control's delay was not found"
	}
	if out.Verdict == Inconclusive && p.change() >= out.Detectable {
		out.Detectable = nan // so large a change was found and did not show
	}
	return out
}

// smallest returns the smallest difference that a comparison would have shown, as a ratio
// above 1. A change that exceeds the noise by half the width of the interval clears it,
// unless the estimate is off by as much; a simulation finds more than nine of ten.
func detectable(p *Comparison, floorLow, floorHigh float64) float64 {
	half := math.Log(p.High/p.Low) / 2
	return math.Exp(half + math.Max(math.Log(floorHigh), -math.Log(floorLow)))
}

// decide applies the rules of the verdicts.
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
		return Inconclusive, "it is not clear of the noise floor"
	}
	return Inconclusive, reasonIncludesNoChange
}

// bothDirections is the reason that needs no words beside "better or worse".
const reasonIncludesNoChange = "the interval holds both directions"

// missing states why two cells were not compared by a metric.
func (g *Group) whyNotCompared(c, base *Cell, m result.Metric) string {
	for _, cell := range []*Cell{base, c} {
		if cell.NoValidRuns {
			return fmt.Sprintf("%s has no valid run (%s)", cell.Label, cell.State())
		}
	}
	if why := g.LateReason(m); why != "" {
		return "not judged: " + why
	}
	if why := g.noOwnTime(m); why != "" && !g.hasMetric(m) {
		return "own time is not available: " + why
	}
	return reasonNoCommonBlock
}

// notOfBoth is the reason that more blocks do not mend.
const reasonNoCommonBlock = "no block has it of both"
