package generator

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"commitlab/bench/machine"
	"commitlab/bench/result"
	"commitlab/bench/target"
)

// Step offers a load, waits for the outstanding answers, and evaluates the step. If the store dies
// or hangs, the step is recorded as failed. An interrupted step leaves only its intervals.
func (s *Session) Step(ctx context.Context, load result.Load) (result.Step, error) {
	return s.runStep(ctx, &result.Step{Load: load})
}

// runStep offers step.Load, waits for the outstanding answers, and fills in the results of step.
// Unless it is interrupted, it also adds the step to the run.
func (s *Session) runStep(ctx context.Context, step *result.Step) (result.Step, error) {
	err := s.offerLoad(ctx, step)
	if err == nil {
		err = s.drainStep(ctx, step)
	}
	if statusOf(err) == result.Interrupted { // keep the intervals, but do not evaluate the step
		s.recorder.endInterval(s.now())
		return *step, err
	}
	if err != nil { // after any other error, the step is still evaluated
		step.Unfinished += max(s.abandonUnfinished(s.now()), 1) // at least one, so that the step fails
	}
	return s.evaluate(step), err
}

// StepAndKill is like Step, but kills the store with SIGKILL at the end of the step, under load.
// The operations in flight at that moment are not recorded. Call Reopen next.
func (s *Session) StepAndKill(ctx context.Context, load result.Load) (result.Step, error) {
	// Ask now, because the status of this process is lost with the kill.
	if err := s.askStatus(ctx); err != nil {
		return result.Step{}, err
	}
	step := &result.Step{Load: load}
	err := s.offerLoad(ctx, step)
	if err != nil {
		return *step, err
	}
	// Puts that the store acknowledged just before the kill must survive too, so handle every
	// reply that it still sent.
	s.process.Kill()
	for err == nil {
		err = s.store.Exchange(maxWait, s.receive)
	}
	if !errors.Is(err, target.ErrExited) { // ErrExited is the expected end of the replies
		return *step, err
	}
	_ = s.store.Stop(0) // cannot fail
	s.forgetStore()
	return s.evaluate(step), nil
}

// forgetStore drops a store that was killed, and everything that was in flight to it. The
// unanswered puts become uncertain, because the store may have kept them.
func (s *Session) forgetStore() {
	for _, r := range s.requests.byID {
		if r.op == target.OpPut {
			s.ledger.queues[r.queue].uncertainMessages += int64(s.plan.Workload.BatchSize)
		}
	}
	s.ledger.forgetUndispatched()
	s.store = nil
	s.process = nil
	s.requests = requests{}
	s.groups = nil
	s.producer.inFlightBytes = 0
	s.lookups.inFlight = 0
	s.retention.resetAfterKill()
}

// offerLoad sends the operations that are due during a step, and measures what the store has
// achieved by its end.
func (s *Session) offerLoad(ctx context.Context, step *result.Step) error {
	before := s.readTotals()
	start := s.now()
	s.beginStep(step, start)
	err := s.loop(ctx, func(now time.Duration) (next time.Duration, done bool) {
		if step.IsHold {
			s.endHoldIfFailed(step, start, now)
		}
		end := start + step.Duration
		next = s.sendDueRequests(now, duringStep)
		return min(next, end), now >= end
	})
	// Measure even after an error, because a failed step is recorded too.
	after := s.readTotals()
	elapsed := max(s.now()-start, step.Duration)
	s.measure(step, before, after, elapsed)
	return err
}

// beginStep prepares the recorder and the actors for a step.
func (s *Session) beginStep(step *result.Step, start time.Duration) {
	load := step.Load
	if len(s.run.Steps) == 0 { // the run starts with its first step
		s.run.Started = s.origin.Add(start).UTC()
	}
	defaultInterval := min(load.Duration/6, time.Second)
	interval := cmp.Or(s.plan.Interval, defaultInterval)
	s.recorder.beginStep(len(s.run.Steps), start, interval, s.plan.Objective)
	s.backlog = backlog{Session: s, sampleInterval: max(sampleEvery, load.Duration/maxSamples)}
	s.watch.stepEnds = start + load.Duration
	s.producer.begin(step, start)
	if s.run.Store.Supports(result.Lookup) {
		step.LookupsOffered = s.plan.Workload.LookupRate
		s.lookups.schedule = newSchedule(start, load.Duration, s.plan.Workload.LookupRate, 0, s.jitterOf(lookupActor))
	}
	for _, g := range s.groups {
		g.begin(load, start)
	}
}

// totals holds the counters whose differences say what a step has achieved and used.
type totals struct {
	machine                  machine.Counters
	acknowledged, dispatched int64 // messages
	gets, failedGets         int64
	logEnd, lookups          int64
	reading                  read
}

func (s *Session) readTotals() totals {
	return totals{
		machine:      s.meter.Read(s.Pid()),
		acknowledged: s.ledger.ackedMessages,
		dispatched:   s.ledger.visibleMessages,
		logEnd:       s.retention.logEnd,
		gets:         s.answeredGets,
		failedGets:   s.failedGets,
		lookups:      s.lookups.answered,
		reading:      s.reading,
	}
}

// measure sets the backlog, the usage and the achieved rates of a step. The catch-up rate is that
// of the slowest lagging group.
func (s *Session) measure(step *result.Step, before, after totals, elapsed time.Duration) {
	step.Backlog = s.backlog.samples
	step.Usage = after.machine.Since(before.machine)
	if s.run.Store.Remote { // this machine's counters say nothing about a remote broker
		step.Usage = result.Usage{
			Elapsed:      step.Usage.Elapsed,
			GeneratorCPU: step.Usage.GeneratorCPU,
			Unknown:      result.Unknown{CPU: true, Disk: true, Stalls: true},
		}
	}
	step.Usage.Messages = after.acknowledged - before.acknowledged
	step.Gets = after.gets - before.gets
	step.FailedGets = after.failedGets - before.failedGets
	step.Reading = result.Reading{
		Messages: after.reading.messages - before.reading.messages,
		Service:  after.reading.service - before.reading.service,
		Response: after.reading.response - before.reading.response,
	}
	step.Usage.WrittenPerMessage = s.writtenPerMessage(after)
	step.Usage.StoredBytes = after.logEnd - before.logEnd

	seconds := elapsed.Seconds()
	step.Achieved = float64(step.Usage.Messages) / seconds
	step.Dispatched = float64(after.dispatched-before.dispatched) / seconds
	step.LookupsAchieved = float64(after.lookups-before.lookups) / seconds
	var catchUpRates []float64
	for _, g := range s.groups {
		if !g.tailing() {
			catchUpRates = append(catchUpRates, float64(g.receivedBytes)/seconds)
		}
	}
	if len(catchUpRates) > 0 {
		step.CatchUpAchieved = slices.Min(catchUpRates)
	}
}

// writtenPerMessage returns the bytes that the store has written since the fill, for each message since then.
//
// The kernel counts a page when it becomes dirty, which prefaulting does early. The count therefore
// starts at a sync, after which every page must become dirty again. A sync between the steps would
// undo the prefaulting that they are meant to measure.
func (s *Session) writtenPerMessage(now totals) float64 {
	messages := now.acknowledged - s.filled.acknowledged
	if messages <= 0 {
		return 0
	}
	return float64(now.machine.Since(s.filled.machine).StoreWrittenBytes) / float64(messages)
}

// A phase says whether a step is running, or only its outstanding work is completed.
type phase int

const (
	duringStep phase = iota
	afterStep
)

// sendDueRequests sends all requests that are due, and returns the next due time. Puts, lookups,
// deletions and reads of new messages continue after a step, to complete its work. Everything else
// happens only during the step.
func (s *Session) sendDueRequests(now time.Duration, when phase) time.Duration {
	next := min(s.producer.sendDuePuts(now), s.lookups.sendDueQueries(now), s.retention.sendDueDelete(now))
	for _, g := range s.groups {
		if when == duringStep || g.tailing() {
			next = min(next, g.sendDueGets(now))
		}
	}
	if when == duringStep {
		next = min(next, s.retention.driveSlowReaders(now), s.backlog.sampleIfDue(now))
	}
	return next
}

// drainStep completes the operations of a step that has ended. Operations that are still unsent
// after another step duration (at least a second) are dropped and counted as unfinished.
func (s *Session) drainStep(ctx context.Context, step *result.Step) error {
	sendDeadline := s.now() + max(step.Duration, time.Second)
	return s.loop(ctx, func(now time.Duration) (next time.Duration, done bool) {
		if now > sendDeadline {
			step.Unfinished += s.abandonUnsent(now)
		}
		next = s.sendDueRequests(now, afterStep)
		allSent := s.producer.sendCursor.done() && s.lookups.schedule.done()
		return next, allSent && s.idle()
	})
}

// abandonUnsent drops the puts and lookups that are due but unsent, and returns their number. It
// records the time that each has waited as its latency.
func (s *Session) abandonUnsent(now time.Duration) (n int64) {
	schedules := map[metric]*schedule{appendResponse: &s.producer.sendCursor, lookupResponse: &s.lookups.schedule}
	for metric, schedule := range schedules {
		for ; schedule.nextDue() <= now; schedule.nextOp++ {
			s.recorder.record(metric, now-schedule.nextDue())
			n++
		}
	}
	return n
}

// abandonUnfinished gives up on the unfinished operations after the store has failed. So that they
// still appear in the statistics, it records the time that each has waited as its latency. It
// returns the number of unfinished puts and lookups, whether sent or not.
func (s *Session) abandonUnfinished(now time.Duration) int64 {
	n := s.abandonUnsent(now)
	metricOf := map[target.Op]metric{target.OpPut: appendResponse, target.OpQuery: lookupResponse}
	for _, r := range s.requests.byID {
		if metric, ok := metricOf[r.op]; ok {
			s.recorder.record(metric, now-r.due)
			n++
		}
	}
	for _, due := range s.retention.pendingDeletions {
		s.recorder.record(destroyResponse, now-due)
	}
	return n
}

// evaluate summarizes a step's latencies, decides whether it met the objective, and adds it to the
// run. A hold, which tests whether a rate is sustainable, also fails if its backlog kept growing.
func (s *Session) evaluate(step *result.Step) result.Step {
	step.Latency = s.recorder.summarize(s.now())
	step.MissedCriteria = s.plan.Objective.Missed(step)
	if step.IsHold && len(step.MissedCriteria) == 0 && backlogKeptGrowing(step, int64(s.plan.Workload.FileSize)) {
		step.MissedCriteria = append(step.MissedCriteria, result.SteadyBacklog)
	}
	step.MetObjective = len(step.MissedCriteria) == 0
	s.run.Steps = append(s.run.Steps, *step)
	return *step
}

// finishDeletions waits for the deletions that are due, so that they do not reach into the next
// step.
func (s *Session) finishDeletions(ctx context.Context) error {
	return s.loop(ctx, func(now time.Duration) (next time.Duration, done bool) {
		next = s.sendDueRequests(now, afterStep)
		return next, s.idle() && !s.retention.deleting()
	})
}

// drainAndCheckCounts waits for the deletions and the delayed messages that are outstanding, and
// checks that every queue has as many messages as were acknowledged. The deletions count toward the
// last step.
func (s *Session) drainAndCheckCounts(ctx context.Context) error {
	deadline := s.now() + s.plan.Timeout
	err := s.loop(ctx, func(now time.Duration) (next time.Duration, done bool) {
		s.retention.releaseHeldRecords()
		s.pollForDelayed(now)
		next = s.sendDueRequests(now, afterStep)
		awaitsDelayed := s.ledger.visibleMessages < s.ledger.ackedMessages && now <= deadline
		return next, s.idle() && !s.retention.deleting() && !awaitsDelayed
	})
	// Even after an error, add the latencies recorded meanwhile to the last step.
	if last := len(s.run.Steps) - 1; last >= 0 {
		s.run.Steps[last].Latency = s.recorder.summarize(s.now())
	}
	if err != nil {
		return err
	}
	return s.checkCounts()
}

// checkCounts returns an error if a queue has lost or gained messages. A queue must have all its
// acknowledged messages. It may also have the uncertain ones, whose put failed or got no reply.
func (s *Session) checkCounts() error {
	for i := range s.ledger.queues {
		q := &s.ledger.queues[i]
		if q.visibleEnd < q.ackedMessages || q.visibleEnd > q.ackedMessages+q.uncertainMessages {
			return fmt.Errorf("%w: queue %s has %d messages, but %d were acknowledged",
				errWrongResult, s.queueName(i), q.visibleEnd, q.ackedMessages)
		}
	}
	return nil
}

// ReadAll reads and checks every message that retention has not deleted, and returns their number.
// The tailing groups then continue at the end of their queues.
func (s *Session) ReadAll(ctx context.Context) (messages int64, err error) {
	g := newReadAllGroup(s)
	s.groups = []*group{g}
	err = s.loop(ctx, func(now time.Duration) (next time.Duration, done bool) {
		g.sendGets(oldReadWorkers)
		return never, s.requests.inFlight == 0
	})
	defer s.resumeAtQueueEnds() // deferred, because it overwrites the counts that checkCounts needs
	if err != nil {
		return g.receivedMessages, err
	}
	return g.receivedMessages, s.checkCounts()
}

// resumeAtQueueEnds restarts the consumer groups after ReadAll, and makes the messages that ReadAll
// found the baseline for later checks. They all count as acknowledged from now on, even those whose
// put failed or got no reply.
func (s *Session) resumeAtQueueEnds() {
	for i := range s.ledger.queues {
		q := &s.ledger.queues[i]
		q.ackedMessages = q.visibleEnd
		q.uncertainMessages = 0
	}
	s.ledger.ackedMessages = s.ledger.visibleMessages
	s.startGroups()
}
