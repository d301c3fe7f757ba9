package compare

import (
	"math"

	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// NoiseFloor returns the A/A comparison of the base configuration on metric m or, failing that, the
// A/A comparison of another cell. It returns nil if no A/A pair has enough blocks.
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

// noise returns the range of ratios that count as noise: the confidence interval of the A/A pair,
// extended to include 1. Without the extension, an A/A pair that differed by chance could make two
// equal values appear different.
func (g *Group) noise(base *Cell, m result.Metric) (low, high float64) {
	floor := g.NoiseFloor(base, m)
	if floor == nil {
		return 1, 1
	}
	return min(1, floor.Low), max(1, floor.High)
}

// primaryAA returns the number of A/A comparisons on primary metrics that have enough blocks,
// across all groups.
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

// failsAA reports whether an A/A comparison differs clearly enough to invalidate the study. With
// four A/A comparisons, one would differ by chance in every sixth study, so the significance level
// is divided by their number, pairs (Bonferroni correction). The smallest p-value that the blocks
// can produce always counts as a failure; otherwise the check could never fail.
func (p *Comparison) failsAA(pairs int) bool {
	return p.Differs() && (p.Low > 1 || p.High < 1) && p.P <= max(alpha/float64(pairs), math.Ldexp(2, -p.SampleSize()))
}

// missedControl reports whether the study failed to detect, on metric m, a delay that was injected
// into a control of the base configuration.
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
