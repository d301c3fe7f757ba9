package result

import (
	"time"
)

// A Backlog is the work that a store has left to do at one moment, in bytes of the log.
type Backlog struct {
	At     time.Duration `json:"at_ns"` // from the start of the first step
	LogEnd int64         `json:"log_end"`

	Unanswered   int64 `json:"unanswered,omitempty"` // puts that are due
	Unflushed    int64 `json:"unflushed,omitempty"`  // known only if Store.ReportsBacklog
	Undispatched int64 `json:"undispatched,omitempty"`
	Undeleted    int64 `json:"undeleted,omitempty"` // files that are due
}

// Bracket returns the highest hold that met the objective, and the lowest step above it that
// failed. If no hold met it, failed is the last step, because a search then only descends. Either
// may be nil.
func Bracket(steps []Step) (held, failed *Step) {
	held = highestHeld(steps)
	if held != nil {
		return held, lowestFailedAbove(steps, held.Offered)
	}
	last := len(steps) - 1
	if last < 0 || steps[last].Met {
		return nil, nil
	}
	return nil, &steps[last]
}

func highestHeld(steps []Step) (highest *Step) {
	for i, s := range steps {
		if !s.Hold || !s.Met {
			continue
		}
		if highest == nil || s.Offered > highest.Offered {
			highest = &steps[i]
		}
	}
	return highest
}

func lowestFailedAbove(steps []Step, rate float64) (lowest *Step) {
	for i, s := range steps {
		if s.Met || s.Offered <= rate {
			continue
		}
		if lowest == nil || s.Offered <= lowest.Offered {
			lowest = &steps[i]
		}
	}
	return lowest
}
