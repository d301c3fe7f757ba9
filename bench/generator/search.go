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

// SearchTime returns the time budget of a run's search for the highest rate. The search tests each
// rate in a long step that lasts for at least minHoldTime. The budget is 7.5 times that duration.
func SearchTime(minHoldTime time.Duration) time.Duration { return minHoldTime * 15 / 2 }

// holdTime returns how long a store must sustain a rate, in messages per second, to pass. The page
// cache can hide an overload for a while, so this is the time to write three times the memory
// limit. The result is clamped to the range from p.MinHoldTime to 3 * p.MinHoldTime.
func (p *Plan) holdTime(rate float64) time.Duration {
	bytesPerSecond := rate * p.Workload.RecordBytes()
	seconds := 3 * float64(p.MemoryLimit) / bytesPerSecond
	seconds = min(seconds, 3*p.MinHoldTime.Seconds())
	return max(time.Duration(seconds*float64(time.Second)), p.MinHoldTime)
}

// searchHighestRate looks for the highest sustainable rate after the plan's steps. It performs
// holds, which are long steps at one rate, and lets the store clear its backlog before each. It
// ends when the rate is found or there is no time for another whole hold.
func (s *Session) searchHighestRate(ctx context.Context) error {
	s.searchDeadline = never // no deadline until the first hold starts
	load := s.plan.Steps[0]
	for {
		load.Offered = nextHoldRate(s.run.Steps)
		if load.Offered == 0 { // the rate is found
			return nil
		}
		s.reportProgress("settling")
		if err := s.drainAndCheckCounts(ctx); err != nil {
			return err
		}
		machine.SyncFileSystem(s.plan.Dir)
		if err := s.backlog.awaitEmpty(ctx); err != nil {
			return err
		}
		now := s.now()
		if s.searchDeadline == never {
			s.searchDeadline = now + SearchTime(s.plan.MinHoldTime)
		}
		load.Duration = s.plan.holdTime(load.Offered)
		if now+load.Duration > s.searchDeadline {
			return nil
		}
		s.reportProgress(fmt.Sprintf("holding %.0f appends/s", load.Offered))
		if _, err := s.runStep(ctx, &result.Step{Load: load, IsHold: true}); err != nil {
			return err
		}
	}
}

// endHoldIfFailed shortens a hold (a long step at one rate) that can no longer meet the objective,
// to avoid a long overload. It is called throughout the step, and checks once a second.
func (s *Session) endHoldIfFailed(step *result.Step, start, now time.Duration) {
	if now < s.nextHoldCheckAt {
		return
	}
	s.nextHoldCheckAt = now + time.Second
	elapsed := now - start
	minDuration := s.plan.MinHoldTime / 10 // long enough for the usage counters to show the bottleneck
	mayEnd := elapsed > minDuration && elapsed < step.Duration
	if mayEnd && s.cannotMeetObjective(step) {
		// End the step now, and cancel the puts and lookups that are not yet due.
		step.Duration = elapsed
		for _, schedule := range []*schedule{&s.producer.sendCursor, &s.producer.dueCursor, &s.lookups.schedule} {
			schedule.endAfter(elapsed)
		}
	}
}

// cannotMeetObjective reports whether the running step will fail, however well the rest of it goes.
// The objective allows no failed put, and limits the p99 latencies. A p99 is certain to be too high
// once more than 1 % of the step's planned operations have been too slow.
func (s *Session) cannotMeetObjective(step *result.Step) bool {
	slowCounts := &s.recorder.slowCounts
	plannedPuts := s.producer.sendCursor.totalOps
	maxReads := plannedPuts * int64(s.plan.Workload.BatchSize*len(s.groups)) // if every group reads everything
	// Append and dispatch each have their own p99 limit, so the higher count decides.
	slowPuts := max(slowCounts[appendResponse], slowCounts[dispatch])
	overOnePercent := func(part, total int64) bool { return 100*part > total }
	return step.FailedPuts > 0 || overOnePercent(slowPuts, plannedPuts) ||
		overOnePercent(slowCounts[endToEnd], maxReads)
}

// These are ratios of rates.
const (
	resolution       = 1.1  // a search ends when a hold has failed this close above one that has not
	riseRatio        = 1.2  // the first move up; each further one is larger
	fallRatio        = 0.7  // the smallest move down while no hold has passed
	throughputMargin = 0.95 // of a hold to the throughput of an overloaded store
)

// nextHoldRate chooses the rate of the next hold, which is a long step that tests whether a rate is
// sustainable. The search moves up or down until one hold has passed and a higher one has failed,
// and then narrows the gap between them. nextHoldRate returns 0 when the search is complete.
func nextHoldRate(steps []result.Step) float64 {
	riseFactor := 1.0 // grows with each hold that has passed
	for _, s := range steps {
		if s.IsHold && s.MetObjective {
			riseFactor *= riseRatio
		}
	}
	var rate float64
	// passed is the highest hold that met the objective, and failed is the lowest failed step above
	// it. If no hold has passed, failed is the latest step.
	passed, failed := result.BracketHighestRate(steps)
	switch {
	case !steps[len(steps)-1].IsHold: // there has been no hold yet
		rate = firstHoldRate(steps)
	case passed == nil: // every hold has failed: go down, by half at most
		nearThroughput := max(throughputMargin*throughput(*failed), failed.Offered/2)
		rate = min(fallRatio*failed.Offered, nearThroughput)
	case failed == nil: // no higher rate has failed: go up
		rate = passed.Offered * riseFactor
	case !failed.IsHold: // only a short step has failed, perhaps by one stall: go up to its rate
		return min(roundTo(passed.Offered*riseFactor, 3), failed.Offered)
	case failed.Offered > resolution*passed.Offered: // the gap is still wide: bisect it
		midpoint := math.Sqrt(passed.Offered * failed.Offered)
		rate = min(passed.Offered*riseFactor, midpoint)
	default: // the gap is within the resolution
		return 0
	}
	return roundTo(rate, 3)
}

// firstHoldRate returns the rate at which the search for the highest sustainable rate starts. It is
// derived from ladder, the short steps before the search. The rate is a little above the highest
// one that met the objective, but is capped just below the highest measured throughput.
func firstHoldRate(ladder []result.Step) float64 {
	// The initial values are lower bounds, for a store that failed every step.
	highestPassedRate := ladder[0].Offered / 2
	highestThroughput := ladder[0].Offered / 20
	for _, s := range ladder {
		highestThroughput = max(highestThroughput, throughput(s))
		if s.MetObjective {
			highestPassedRate = max(highestPassedRate, s.Offered)
		}
	}
	return min(riseRatio*highestPassedRate, throughputMargin*highestThroughput)
}

// throughput returns the lowest of the rates at which a step's messages were acknowledged,
// dispatched and flushed. The flush rate is estimated from the backlog samples, if there are
// enough.
func throughput(s result.Step) float64 {
	rate := min(s.Achieved, s.Dispatched)
	if len(s.Backlog) < 2 || s.Usage.StoredBytes == 0 {
		return rate
	}
	first := s.Backlog[0]
	last := s.Backlog[len(s.Backlog)-1]
	flushedAtStart := first.LogEnd - first.Unflushed
	flushedAtEnd := last.LogEnd - last.Unflushed
	flushedShare := float64(flushedAtEnd-flushedAtStart) / float64(s.Usage.StoredBytes)
	flushedMessages := flushedShare * float64(s.Usage.Messages)
	return min(rate, flushedMessages/(last.At-first.At).Seconds())
}

// roundTo rounds a positive rate to a number of significant digits.
func roundTo(rate, digits float64) float64 {
	integerDigits := math.Floor(math.Log10(rate)) + 1
	unit := math.Pow(10, integerDigits-digits)
	return math.Round(rate/unit) * unit
}
