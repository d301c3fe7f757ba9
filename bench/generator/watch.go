package generator

import (
	"slices"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/target"
)

const (
	snapshotEvery = 500 * time.Millisecond
	recentWindow  = 10 * time.Second
)

// A Snapshot says how a run is doing. It may be kept and read by any goroutine, but not modified.
type Snapshot struct {
	// TimeLeft is the time until the run ends if it performs all steps and holds, or 0 if that is
	// not known.
	TimeLeft time.Duration
	// FilledShare is the share of the log that is written, up to 1. It is 0 outside the fill.
	FilledShare float64

	// Measuring says that the warm-up is over, and that the fields below are set.
	Measuring bool
	Achieved  float64           // messages per second since the previous snapshot
	Recent    []result.Interval // of the last ten seconds
	// Waiting holds how long the oldest unanswered operation of each kind has waited.
	Waiting map[result.Metric]time.Duration
}

// watch holds what a session needs for its snapshots.
type watch struct {
	lastSnapshotAt time.Duration
	ackedMessages  int64         // at that time
	fillBegan      time.Duration // 0 before the fill
	stepEnds       time.Duration // of the latest step or the warm-up; 0 before that
	recent         []result.Interval
}

// takeSnapshot passes the run's progress to the plan's Watch, at most once per snapshotEvery.
func (s *Session) takeSnapshot(now time.Duration) {
	w := &s.watch
	beforeFill := w.fillBegan == 0
	if s.plan.Watch == nil || beforeFill || now-w.lastSnapshotAt < snapshotEvery {
		return
	}
	var snapshot Snapshot
	stepLeft := max(w.stepEnds-now, 0)
	switch {
	case w.stepEnds == 0: // the fill
		snapshot = s.fillSnapshot(now - w.fillBegan)
	case s.stream == nil: // the warm-up
		snapshot.TimeLeft = stepLeft + s.plan.durationFromStep(0)
	default: // a measured step
		snapshot = Snapshot{
			TimeLeft:  stepLeft + s.plan.durationFromStep(s.recorder.stepIndex+1),
			Measuring: true,
			Achieved:  float64(s.ledger.ackedMessages-w.ackedMessages) / (now - w.lastSnapshotAt).Seconds(),
			Recent:    slices.Clone(w.recent),
			Waiting:   s.longestWaits(now),
		}
	}
	if s.searchDeadline > 0 {
		// The search for the highest rate has begun, and the run ends with it. The search has no
		// deadline at first (searchDeadline == never), so cap the time at the search's budget.
		searchLeft := max(s.searchDeadline-now, 0)
		snapshot.TimeLeft = min(searchLeft, SearchTime(s.plan.MinHoldTime))
	}
	w.lastSnapshotAt = now
	w.ackedMessages = s.ledger.ackedMessages
	s.plan.Watch(snapshot)
}

// fillSnapshot returns the snapshot of a run that has been filling its log for the given time. It
// estimates the time left only once enough of the log is filled.
func (s *Session) fillSnapshot(elapsed time.Duration) Snapshot {
	const leastForEstimate = 0.1
	filled := min(float64(s.retention.logEnd)/float64(s.plan.Workload.LogSize), 1)
	if filled < leastForEstimate {
		return Snapshot{FilledShare: filled}
	}
	fillLeft := time.Duration(float64(elapsed) * (1 - filled) / filled)
	afterFill := s.plan.warmUpTime(s.plan.Steps[0]) + s.plan.durationFromStep(0)
	return Snapshot{FilledShare: filled, TimeLeft: fillLeft + afterFill}
}

// durationFromStep returns the planned duration of p.Steps[step:] and of the search that follows.
func (p *Plan) durationFromStep(step int) time.Duration {
	sum := SearchTime(p.MinHoldTime)
	for _, load := range p.Steps[min(step, len(p.Steps)):] {
		sum += load.Duration
	}
	return sum
}

// warmUpTime returns a fifth of the load's duration, at most a second, plus the warm-up time that
// the store's program asks for.
func (p *Plan) warmUpTime(load result.Load) time.Duration {
	return min(load.Duration/5, time.Second) + p.Program.WarmUp
}

// longestWaits returns how long the oldest unanswered operation of each kind has waited. A frozen
// store shows only here, because a latency is recorded when the answer comes.
func (s *Session) longestWaits(now time.Duration) map[result.Metric]time.Duration {
	var longest [len(metrics)]time.Duration
	keepLongest := func(m metric, since time.Duration) { longest[m] = max(longest[m], now-since) }
	for i := range s.requests.byID {
		r := &s.requests.byID[i]
		switch r.op {
		case target.OpPut:
			keepLongest(appendResponse, r.due)
		case target.OpQuery:
			keepLongest(lookupResponse, r.due)
		}
	}
	for i := range s.ledger.queues {
		if puts := s.ledger.queues[i].awaitingDispatch; len(puts) > 0 {
			keepLongest(dispatch, puts[0].answeredAt)
		}
	}
	for _, due := range s.retention.pendingDeletions {
		if due >= s.recorder.firstStepStart { // not in the warm-up
			keepLongest(destroyResponse, due)
		}
	}
	waiting := map[result.Metric]time.Duration{}
	for m, waited := range longest {
		if waited > 0 && !slices.Contains(s.run.Store.Unmeasured, metrics[m]) {
			waiting[metrics[m]] = waited
		}
	}
	return waiting
}

// startStream starts recording in the background. From now on, the measurements of each finished
// interval go to Plan.Record. If the plan has none, they are collected in s.keptPeriods for the
// result.
func (s *Session) startStream() {
	record := s.plan.Record
	if record == nil {
		record = func(_ *result.Run, p result.Period) { s.keptPeriods.AddPeriod(p) }
	}
	s.stream = newStream(s.meter, record)
	s.recorder.publish = s.publish
}

// publish completes p, the measurements of the interval that has just ended, and hands it to the
// background goroutines that record it.
func (s *Session) publish(p result.Period) {
	p.Offered = s.producer.step.Offered
	p.OldestWait = s.longestWaits(s.recorder.firstStepStart + p.End)

	// Keep the latencies of the last recentWindow for the progress snapshots.
	isOld := func(in result.Interval) bool { return in.End <= p.End-recentWindow }
	s.watch.recent = slices.DeleteFunc(s.watch.recent, isOld)
	s.watch.recent = append(s.watch.recent, p.Intervals...)

	// The other goroutines need a copy of the run, because this one keeps changing it.
	runSoFar := s.run
	runSoFar.Steps = slices.Clone(runSoFar.Steps) // even a finished step may still be updated
	s.stream.ended <- endedPeriod{&runSoFar, &p}
}
