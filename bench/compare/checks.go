package compare

import (
	"math"

	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// floor returns the A/A comparison of the base, or else of another cell, by a metric;
// nil where there is none with enough blocks.
func (g *Group) NoiseFloor(base *Cell, m result.Metric) *Comparison {
	var any *Comparison
	for i := range g.Checks {
		if g.Checks[i].Kind != result.AA {
			continue
		}
		if p := g.Comparison(g.Checks[i].Of, m); p != nil && p.Enough && (any == nil || p.To == base) {
			any = p
		}
	}
	return any
}

// noise returns the range of ratios that count as noise: that of the A/A pair with 1 in
// it, since a pair that happens to differ does not make equal figures a difference.
func (g *Group) noise(base *Cell, m result.Metric) (low, high float64) {
	floor := g.NoiseFloor(base, m)
	if floor == nil {
		return 1, 1
	}
	return min(1, floor.Low), max(1, floor.High)
}

// primaryAA counts the A/A comparisons by a primary metric, of all groups.
func (r *Analysis) primaryAA() (n int) {
	for _, g := range r.Groups {
		for _, p := range g.Comparisons {
			if p.Kind == result.AA && p.Primary && p.Enough {
				n++
			}
		}
	}
	return n
}

// spoils reports whether an A/A comparison, one of so many, shows that the whole study cannot be
// trusted. Of four pairs one differs by chance in every sixth study, so the level is divided
// among them (Bonferroni). The smallest p that the blocks can give is always enough, or the
// check could not fail.
func (p *Comparison) failsAA(pairs int) bool {
	return p.Differs() && (p.Low > 1 || p.High < 1) && p.P <= max(level/float64(pairs), math.Ldexp(2, -p.SampleSize()))
}

// missedControl reports whether a delay that was injected beside the base was not
// found by the metric.
func (g *Group) missedControl(base *Cell, m result.Metric) bool {
	for i := range g.Checks {
		p := g.Comparison(g.Checks[i].Of, m)
		if g.Checks[i].Kind == result.Control && p != nil && p.To == base && g.Control(p).Outcome == ControlMissed {
			return true
		}
	}
	return false
}

// FailedAA reports whether p is an A/A comparison of a primary metric that shows a significant
// difference. Such a failure means that none of the study's conclusions can be trusted.
func (r *Analysis) FailedAA(p *Comparison) bool {
	return p.Kind == result.AA && p.Primary && p.failsAA(r.primaryAA())
}

// ControlOutcome says whether a study detected the delay that it injected into a control.
type ControlOutcome int

const (
	// ControlUnknown means that there are too few blocks to evaluate the control.
	ControlUnknown ControlOutcome = iota
	// ControlFound means that the confidence interval lies above 1 and above the noise floor.
	ControlFound
	// ControlMissed means that the delay was not detected, although it is at least as large as the
	// minimum detectable effect.
	ControlMissed
	// ControlWithinNoise means that the confidence interval lies above 1 but overlaps the noise
	// floor.
	ControlWithinNoise
	// ControlTooSmall means that the delay is below the minimum detectable effect. For example, a
	// delay of 1 ms is not expected to show in a p99 of 50 ms.
	ControlTooSmall
)

// Control is the evaluation of a control for one metric.
type Control struct {
	Outcome ControlOutcome
	// Added is the injected delay as a fraction of the base configuration's median value.
	Added float64
	// NoiseLow and NoiseHigh bound the range of ratios that count as noise.
	NoiseLow, NoiseHigh float64
}

// Control evaluates p, which must be a comparison of the kind result.Control.
func (g *Group) Control(p *Comparison) Control {
	if !p.Enough {
		return Control{Outcome: ControlUnknown}
	}
	c := Control{Added: float64(p.InjectedNs) / stat.Median(p.ToValues)}
	c.NoiseLow, c.NoiseHigh = g.noise(p.To, p.OfMetric)
	switch {
	case p.Low > c.NoiseHigh:
		c.Outcome = ControlFound
	case 1+c.Added >= p.Detectable:
		c.Outcome = ControlMissed
	case p.Low > 1:
		c.Outcome = ControlWithinNoise
	default:
		c.Outcome = ControlTooSmall
	}
	return c
}
