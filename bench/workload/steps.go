package workload

import (
	"cmp"
	"time"

	"commitlab/bench/result"
)

// A Step is a period of constant load. An omitted field has the value of the workload.
type Step struct {
	Duration Duration `yaml:"duration" json:"duration,omitzero" check:"positive"`
	Rate     Rate     `yaml:"rate" json:"rate,omitzero"`
	CatchUp  *Bytes   `yaml:"catchUp" json:"catchUp,omitempty" check:"rate"` // may be 0
}

// NeedsLadder reports whether s leaves its append rates to a pilot run.
func (s Spec) NeedsLadder() bool { return len(s.Rate) == 0 && len(s.Steps) == 0 }

// Loads returns the steps of s, which must have been resolved. The ladder is in messages per second
// and is used only if s needs one.
func (s Spec) Loads(ladder []float64) []result.Load {
	var loads []result.Load
	add := func(step Step) {
		if step.Rate == (Rate{}) && len(s.Rate) > 0 {
			step.Rate = s.Rate[0]
		}
		load := result.Load{Duration: time.Duration(cmp.Or(step.Duration, s.Duration)), Offered: step.Rate.PerSecond}
		if step.Rate.InBytes {
			load.Offered /= s.Size.Mean()
		}
		if s.lags() {
			load.CatchUpOffered = float64(*cmp.Or(step.CatchUp, &s.CatchUp))
		}
		loads = append(loads, load)
	}
	switch {
	case len(s.Steps) > 0:
		for _, step := range s.Steps {
			add(step)
		}
	case len(s.Rate) > 0:
		for _, rate := range s.Rate {
			add(Step{Rate: rate})
		}
	default:
		for _, rate := range ladder {
			add(Step{Rate: Rate{PerSecond: rate}})
		}
	}
	return loads
}
