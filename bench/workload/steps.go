package workload

import (
	"cmp"
	"time"

	"commitlab/bench/result"
)

// A Step is a period of constant load. An omitted field has the value of the workload.
type Step struct {
	Duration    Duration `yaml:"duration" json:"duration,omitzero" check:"positive"`
	Rate        Rate     `yaml:"rate" json:"rate,omitzero"`
	CatchUpRate *Bytes   `yaml:"catchUp" json:"catchUp,omitempty" check:"rate"` // may be 0
}

// NeedsLadder reports whether s specifies no append rates. The caller must then pass a ladder,
// which is a list of rising rates, to [Spec.StepLoads].
func (s Spec) NeedsLadder() bool { return len(s.Rate) == 0 && len(s.Steps) == 0 }

// StepLoads returns the load of each step of a run. The steps come from s.Steps, or else from
// s.Rate, or else from ladder, which is in messages per second. s must have been resolved.
func (s Spec) StepLoads(ladder []float64) []result.Load {
	var loads []result.Load
	switch {
	case len(s.Steps) > 0:
		for _, step := range s.Steps {
			loads = append(loads, s.loadOf(step))
		}
	case len(s.Rate) > 0:
		for _, rate := range s.Rate {
			loads = append(loads, s.loadOf(Step{Rate: rate}))
		}
	default:
		for _, rate := range ladder {
			loads = append(loads, s.loadOf(Step{Rate: Rate{PerSecond: rate}}))
		}
	}
	return loads
}

// loadOf converts a step to a load. Fields that the step omits are taken from s.
func (s Spec) loadOf(step Step) result.Load {
	if step.Rate == (Rate{}) && len(s.Rate) > 0 {
		step.Rate = s.Rate[0] // a workload with steps has at most one rate
	}
	load := result.Load{Duration: time.Duration(cmp.Or(step.Duration, s.Duration)), Offered: step.Rate.PerSecond}
	if step.Rate.InBytes {
		load.Offered /= s.BodySizes.Mean() // to messages per second
	}
	if s.hasLaggingGroup() {
		load.CatchUpOffered = float64(s.CatchUpRate)
		if step.CatchUpRate != nil {
			load.CatchUpOffered = float64(*step.CatchUpRate)
		}
	}
	return load
}
