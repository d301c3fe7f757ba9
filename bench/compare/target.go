package compare

import (
	"math"
	"slices"

	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// TargetOutcome says whether a ratio that a study requested is within its target range.
type TargetOutcome int

const (
	// TargetNotEvaluated means that the ratio has no target range, or too few valid runs to
	// evaluate it.
	TargetNotEvaluated TargetOutcome = iota
	// TargetMet means that the whole confidence interval is inside the target range.
	TargetMet
	// TargetMissed means that the whole confidence interval is outside the target range.
	TargetMissed
	// TargetInconclusive means that the confidence interval contains a bound of the target range.
	// Under the rule result.NotWorse, it means that the estimate is above the bound, but that this
	// may be chance.
	TargetInconclusive
	// TargetUnresolved means that the estimate is within the bound of the rule result.NotWorse, but
	// the confidence interval is not.
	TargetUnresolved
)

// Target checks a ratio against the target given in the study file. p.Kind must be Asked.
func (p *Comparison) Target() TargetOutcome {
	low, high := p.Asked.AtLeast, p.Asked.AtMost
	switch {
	case !p.Asked.HasBound() || len(p.WithoutValidRuns) > 0:
		return TargetNotEvaluated
	case p.Asked.Rule == result.Zero && Nonzero(p.OfValues) > 0: // one run is proof enough
		return TargetMissed
	case !p.Enough:
		return TargetNotEvaluated
	case p.Asked.Rule == result.Zero:
		return TargetMet
	case p.Asked.Rule == result.NotWorse:
		return p.notWorse()
	case p.Asked.Again != "":
		return p.withinNoise()
	}
	leastLow, leastHigh := p.beyond(low)
	mostLow, mostHigh := p.beyond(high)
	switch {
	case leastLow >= 0 && (high == 0 || mostHigh <= 0):
		return TargetMet
	case leastHigh < 0 || high > 0 && mostLow > 0:
		return TargetMissed
	}
	return TargetInconclusive
}

// notWorse evaluates the rule result.NotWorse. With six blocks, a rank test cannot give a p-value
// below 1/64, so it would call one in 64 equal pairs worse. A t-test can be corrected for that.
func (p *Comparison) notWorse() TargetOutcome {
	switch low, high := p.beyond(p.Asked.AtMost); {
	case high <= 0:
		return TargetMet
	case p.Ratio <= p.Asked.AtMost:
		return TargetUnresolved
	case low <= 0:
		return TargetInconclusive
	}
	excess := p.BlockRatios()
	for i := range excess {
		excess[i] = math.Log(excess[i] / p.Asked.AtMost)
	}
	if stat.MeanAbove(excess)*float64(p.family) <= alpha {
		return TargetMissed
	}
	return TargetInconclusive
}

// widestNoise is the largest slowdown that a noise floor may excuse.
const widestNoise = 1.5

// withinNoise evaluates a ratio whose bound is a noise floor. The floor already describes how much
// an estimate varies, so the estimate is compared with it. A noisy study must not pass more easily
// than a quiet one, so the floor counts only up to widestNoise.
func (p *Comparison) withinNoise() TargetOutcome {
	switch {
	case p.Noise == 0:
		return TargetNotEvaluated
	case p.Ratio <= min(p.Noise, widestNoise):
		return TargetMet
	case p.Low > p.Noise:
		return TargetMissed
	}
	return TargetInconclusive
}

// A Target is a claim that a study checks with one or more ratios.
type Target struct {
	Name   string
	Ratios []*Comparison
}

// Targets returns the targets of all studies, in the order of their files. Targets with the same
// name are merged.
func (r *Analysis) Targets() (all []Target) {
	for _, p := range r.Ratios {
		if p.Asked.Target == "" {
			continue
		}
		i := slices.IndexFunc(all, func(t Target) bool { return t.Name == p.Asked.Target })
		if i < 0 {
			i, all = len(all), append(all, Target{Name: p.Asked.Target})
		}
		all[i].Ratios = append(all[i].Ratios, p)
	}
	return all
}

// Outcome returns TargetMissed if any ratio misses its bound, TargetMet if each is met or
// unresolved, and TargetInconclusive otherwise. Ratios without a bound are ignored.
func (t Target) Outcome() TargetOutcome {
	outcome := TargetMet
	for _, p := range t.Ratios {
		switch o := p.Target(); {
		case o == TargetMissed:
			return TargetMissed
		case o != TargetMet && o != TargetUnresolved && p.Asked.HasBound():
			outcome = TargetInconclusive
		}
	}
	return outcome
}
