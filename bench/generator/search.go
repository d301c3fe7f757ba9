package generator

import (
	"context"
	"fmt"
	"math"
	"time"

	"commitlab/bench/machine"
	"commitlab/bench/result"
)

// LeastHold is the shortest time for which a rate must be held before it is reported.
const LeastHold = 20 * time.Second

// SearchTime returns the time for all holds of a run, given the least duration of one.
func SearchTime(hold time.Duration) time.Duration { return hold * 15 / 2 }

// holdTime returns how long a rate must be held: until three times the memory limit is written, but
// from one to three times p.Hold.
func (p *Plan) holdTime(rate float64) time.Duration {
	seconds := 3 * float64(p.MemoryLimit) / (rate * p.Workload.RecordBytes())
	seconds = min(seconds, 3*p.Hold.Seconds())
	return max(time.Duration(seconds*float64(time.Second)), p.Hold)
}

// search follows the ladder. It holds one rate after another, each from a settled store, until the
// highest is known or there is no time for another whole hold.
func (s *Session) search(ctx context.Context) error {
	s.searchEnds = never
	load := s.plan.Steps[0]
	for {
		load.Offered = nextHold(s.run.Steps)
		if load.Offered == 0 {
			return nil
		}
		s.progress("settling")
		if err := s.settle(ctx); err != nil {
			return err
		}
		machine.SyncFileSystem(s.plan.Dir)
		if err := s.backlog.awaitEmpty(ctx); err != nil {
			return err
		}
		now := s.now()
		s.searchEnds = min(s.searchEnds, now+SearchTime(s.plan.Hold))
		load.Duration = s.plan.holdTime(load.Offered)
		if now+load.Duration > s.searchEnds {
			return nil
		}
		s.progress(fmt.Sprintf("holding %.0f appends/s", load.Offered))
		if _, err := s.perform(ctx, &result.Step{Load: load, Hold: true}); err != nil {
			return err
		}
	}
}

// watchHold ends a hold once it cannot meet the objective, which saves time and spares the store a
// long overload. It leaves the counters time to show the cause.
func (s *Session) watchHold(step *result.Step, start, now time.Duration) {
	if now < s.watchAt {
		return
	}
	s.watchAt = now + time.Second
	elapsed := now - start
	mayEnd := elapsed > s.plan.Hold/10 && elapsed < step.Duration
	if mayEnd && s.cannotMeetObjective(step) {
		step.Duration = elapsed
		for _, schedule := range []*schedule{&s.producer.schedule, &s.producer.noticed, &s.lookups.schedule} {
			schedule.endAfter(elapsed)
		}
	}
}

// cannotMeetObjective reports whether a put of the current step has failed, or whether more than
// 1 % of all the operations that the step will have are already too slow.
func (s *Session) cannotMeetObjective(step *result.Step) bool {
	slow := &s.recorder.slow
	puts := s.producer.schedule.end
	mostReads := puts * int64(s.plan.Workload.Batch*len(s.groups))
	slowPuts := max(slow[appendResponse], slow[dispatch])
	return step.FailedPuts > 0 || 100*slowPuts > puts || 100*slow[endToEnd] > mostReads
}

// These are ratios of rates.
const (
	resolution = 1.1  // a search ends when a hold has failed this close above one that has not
	rise       = 1.2  // the first move up; each further one is larger
	fall       = 0.7  // the smallest move down while no hold has passed
	margin     = 0.95 // of a hold to the throughput of an overloaded store
)

// nextHold returns the rate to hold after the given steps, or 0 if the search is complete.
func nextHold(steps []result.Step) float64 {
	up := 1.0
	for _, s := range steps {
		if s.Hold && s.Met {
			up *= rise
		}
	}
	var rate float64
	held, failed := result.Bracket(steps)
	switch {
	case !steps[len(steps)-1].Hold:
		rate = firstHold(steps)
	case held == nil:
		rate = min(fall*failed.Offered, max(margin*throughput(*failed), failed.Offered/2))
	case failed == nil:
		rate = held.Offered * up
	case !failed.Hold: // one stall is enough to fail a short step, so its rate gets a hold
		return min(roundTo(held.Offered*up, 3), failed.Offered)
	case failed.Offered > resolution*held.Offered:
		rate = min(held.Offered*up, math.Sqrt(held.Offered*failed.Offered))
	default:
		return 0
	}
	return roundTo(rate, 3)
}

// firstHold returns a rate near the highest step of a ladder that met the objective, but below the
// highest throughput of any step.
func firstHold(ladder []result.Step) float64 {
	met := ladder[0].Offered / 2
	most := ladder[0].Offered / 20
	for _, s := range ladder {
		most = max(most, throughput(s))
		if s.Met {
			met = max(met, s.Offered)
		}
	}
	return min(rise*met, margin*most)
}

// throughput returns the rate at which messages were acknowledged, dispatched and flushed in a
// step.
func throughput(s result.Step) float64 {
	rate := min(s.Achieved, s.Dispatched)
	if len(s.Backlog) < 2 || s.Usage.StoredBytes == 0 {
		return rate
	}
	first := s.Backlog[0]
	last := s.Backlog[len(s.Backlog)-1]
	flushed := (last.LogEnd - last.Unflushed) - (first.LogEnd - first.Unflushed)
	flushedMessages := float64(flushed) / float64(s.Usage.StoredBytes) * float64(s.Usage.Messages)
	return min(rate, flushedMessages/(last.At-first.At).Seconds())
}

// roundTo rounds a positive rate to a number of significant digits.
func roundTo(rate, digits float64) float64 {
	unit := math.Pow(10, math.Floor(math.Log10(rate))+1-digits)
	return math.Round(rate/unit) * unit
}
