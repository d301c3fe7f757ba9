package result

import (
	"time"
)

// A Load is the plan for one step.
type Load struct {
	Duration time.Duration `json:"duration_ns"`
	Offered  float64       `json:"offered"` // messages per second
	// CatchUpOffered is the rate at which each lagging group tries to read, in bytes of bodies per
	// second. It may be 0 or MaxCatchUp.
	CatchUpOffered float64 `json:"catch_up_offered"`
}

// MaxCatchUp is the catch-up rate of groups that read as fast as they can.
const MaxCatchUp = 1e15

// CatchUpRequired returns the catch-up rate that a store must reach. MaxCatchUp requires none.
func (l Load) CatchUpRequired() float64 {
	if l.CatchUpOffered == MaxCatchUp {
		return 0
	}
	return l.CatchUpOffered
}

// A Step is the outcome of one Load. An operation belongs to the step in which it was due.
type Step struct {
	Load
	// IsHold marks a long step from a settled store, whose backlog must not keep growing. It ends
	// early, with a shorter Duration, once it cannot meet the objective.
	IsHold bool `json:"hold,omitempty"`
	// Achieved is the rate of messages that were acknowledged during the step, and Dispatched the
	// rate of those that became readable. Both are per second. A broker shows no dispatch, so there
	// a message counts as readable once it is acknowledged.
	Achieved   float64 `json:"achieved"`
	Dispatched float64 `json:"dispatched"`
	// CatchUpAchieved is the rate of the slowest lagging group, in bytes of bodies per second.
	CatchUpAchieved float64 `json:"catch_up_achieved"`
	Reading         Reading `json:"reading,omitzero"`
	// LookupsAchieved is the rate of the lookups that were answered during the step, and LookupsOffered
	// the rate at which they were due. Results before version 0.8 have neither.
	LookupsOffered  float64 `json:"lookups_offered,omitempty"`
	LookupsAchieved float64 `json:"lookups_achieved,omitempty"`
	// Gets counts the reads of all consumer groups that were answered during the step, and FailedGets
	// those of them that the store refused.
	Gets       int64 `json:"gets,omitempty"`
	FailedGets int64 `json:"failed_gets,omitempty"`
	// FailedPuts counts the puts that the store rejected, Rejections counts them by reason, and
	// FirstFailure is the store's message for the first.
	FailedPuts   int64      `json:"failed_puts"`
	Rejections   Rejections `json:"rejections,omitempty"`
	FirstFailure string     `json:"first_failure,omitempty"`
	// Unfinished counts the operations that had no answer when the generator stopped waiting. They
	// are in the histograms with the time that they had waited.
	Unfinished int64 `json:"unfinished"`

	MetObjective   bool        `json:"met"`
	MissedCriteria []Criterion `json:"missed,omitempty"`

	// Latency summarizes the step's intervals. A metric without values is omitted.
	Latency map[Metric]Summary `json:"latency"`
	Usage   Usage              `json:"usage"`
	Backlog []Backlog          `json:"backlog,omitempty"` // sampled while the load was offered
}

// A Backlog is the work that a store has left to do at one moment, in bytes of the log.
type Backlog struct {
	At     time.Duration `json:"at_ns"` // from the start of the first step
	LogEnd int64         `json:"log_end"`

	Unanswered   int64 `json:"unanswered,omitempty"` // puts that are due
	Unflushed    int64 `json:"unflushed,omitempty"`  // known only if Store.ReportsBacklog
	Undispatched int64 `json:"undispatched,omitempty"`
	Undeleted    int64 `json:"undeleted,omitempty"` // files that are due
}

// BracketHighestRate returns the steps just below and just above a run's highest sustainable rate.
// The run searches for that rate with long steps, called holds. Either result may be nil.
//
//   - held is the hold with the highest rate that met the objective.
//   - failed is the step with the next higher rate that missed it.
func BracketHighestRate(steps []Step) (held, failed *Step) {
	held = highestHeld(steps)
	if held != nil {
		return held, lowestFailedAbove(steps, held.Offered)
	}
	// No hold met the objective, so the search kept lowering the rate. Its last step is the bound.
	last := len(steps) - 1
	if last < 0 || steps[last].MetObjective {
		return nil, nil
	}
	return nil, &steps[last]
}

// highestHeld returns the step with the highest offered rate that met the objective, or nil. It
// considers only holds, the long steps that test whether a rate can be sustained.
func highestHeld(steps []Step) (highest *Step) {
	for i, s := range steps {
		if !s.IsHold || !s.MetObjective {
			continue
		}
		if highest == nil || s.Offered > highest.Offered {
			highest = &steps[i]
		}
	}
	return highest
}

// lowestFailedAbove returns the failed step with the lowest offered rate above rate, or nil. Of
// several such steps, it returns the last.
func lowestFailedAbove(steps []Step, rate float64) (lowest *Step) {
	for i, s := range steps {
		if s.MetObjective || s.Offered <= rate {
			continue
		}
		if lowest == nil || s.Offered <= lowest.Offered {
			lowest = &steps[i]
		}
	}
	return lowest
}
