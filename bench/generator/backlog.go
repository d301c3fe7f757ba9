package generator

import (
	"context"
	"fmt"
	"math"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/target"
)

// backlog samples the work that the store has left to do.
type backlog struct {
	*Session
	nextSampleAt   time.Duration
	sampleInterval time.Duration
	awaitsReply    bool // a request is in flight
	samples        []result.Backlog
}

// A step that would have more than maxSamples is sampled less often.
const (
	sampleEvery = 100 * time.Millisecond
	maxSamples  = 600
)

// sampleIfDue takes a sample if one is due, and returns the next due time. If the store reports its
// own backlog, this only sends a request, and the sample is taken when the reply arrives.
func (b *backlog) sampleIfDue(now time.Duration) (next time.Duration) {
	if b.awaitsReply {
		return never
	}
	if now >= b.nextSampleAt {
		b.nextSampleAt = now + b.sampleInterval
		if b.run.Store.ReportsBacklog {
			b.awaitsReply = true
			b.send(&target.Frame{Op: target.OpBacklog}, request{})
		} else {
			b.addSample(0, 0, now) // the store reports no unflushed or undispatched bytes
		}
	}
	return b.nextSampleAt
}

// handleReply handles the reply to a request for the backlog.
func (b *backlog) handleReply(reply *target.Frame, now time.Duration) error {
	b.awaitsReply = false
	if reply.Failed() {
		return fmt.Errorf("%w: the request for the backlog failed: %s", target.ErrProtocol, reply.Payload)
	}
	unflushed, undispatched := reply.Position, reply.Offset // as the protocol defines for OpBacklog
	b.addSample(unflushed, undispatched, now)
	return nil
}

// addSample records the current backlog. The arguments are the bytes that the store has reported;
// the other parts come from the generator's own counts.
func (b *backlog) addSample(unflushed, undispatched int64, now time.Duration) {
	w := &b.plan.Workload
	p := &b.producer
	putBytes := int64(w.BatchSize) * int64(w.RecordBytes())
	duePuts, sentPuts := p.dueCursor.nextOp, p.sendCursor.nextOp
	unsentPuts := max(duePuts-sentPuts, 0)
	b.samples = append(b.samples, result.Backlog{
		At:           now - b.recorder.firstStepStart,
		LogEnd:       b.retention.logEnd,
		Unanswered:   unsentPuts*putBytes + int64(p.inFlightBytes),
		Unflushed:    max(unflushed, 0),
		Undispatched: max(undispatched, int64(b.ledger.undispatchedPuts)*putBytes),
		Undeleted:    int64(len(b.retention.pendingDeletions)) * int64(w.FileSize),
	})
}

// awaitEmpty waits until the log is flushed and dispatched, but no longer than the plan's timeout.
func (b *backlog) awaitEmpty(ctx context.Context) error {
	const negligibleBytes = 64 << 10 // RocketMQ delays the flush of its last few pages
	deadline := b.now() + b.plan.Timeout
	b.samples = nil
	b.nextSampleAt = 0 // take the first sample at once
	b.sampleInterval = sampleEvery
	return b.loop(ctx, func(now time.Duration) (next time.Duration, done bool) {
		if len(b.samples) > 0 && !b.awaitsReply {
			last := b.samples[len(b.samples)-1]
			if last.Unflushed+last.Undispatched <= negligibleBytes || now > deadline {
				return never, true
			}
		}
		return b.sampleIfDue(now), false
	})
}

// maxGrowthShare is the share of the written bytes by which a backlog may rise. In the shortest
// hold, that is twice as much as a sample can be off because of its timing.
const maxGrowthShare = 0.02

// backlogKeptGrowing reports whether the store's unfinished work piled up during a step, which
// means that the rate is not sustainable. Each kind of work is measured in bytes, and may grow by
// maxGrowthShare of the bytes written in the same time. fileBytes is the size of a log file.
func backlogKeptGrowing(step *result.Step, fileBytes int64) bool {
	unanswered := backlogGrowth(step, func(b result.Backlog) int64 { return b.Unanswered })
	unflushed := backlogGrowth(step, func(b result.Backlog) int64 { return b.Unflushed })
	undispatched := backlogGrowth(step, func(b result.Backlog) int64 { return b.Undispatched })
	undeleted := backlogGrowth(step, func(b result.Backlog) int64 { return b.Undeleted })
	undeleted = max(undeleted, 0) - fileBytes // this part grows in whole files, so tolerate one

	writtenInHalfStep := float64(step.Usage.StoredBytes) / 2 // backlogGrowth covers half a step
	return max(unanswered, unflushed, undispatched, undeleted) > int64(maxGrowthShare*writtenInHalfStep)
}

// backlogGrowth returns by how many bytes one part of the backlog grew in half a step. It compares
// an early and a late window, which are half a step apart: in a step of 60 s, these are 10-30 s and
// 40-60 s. It takes the minimum of each window, to ignore temporary peaks.
//
// If only the late window has no sample, the result is huge. If neither window has one, it is 0.
func backlogGrowth(step *result.Step, partOf func(result.Backlog) int64) int64 {
	var earlyMin, lateMin int64 = math.MaxInt64, math.MaxInt64 // until a window has a sample
	for _, sample := range step.Backlog {
		elapsed := sample.At - step.Backlog[0].At
		if elapsed >= step.Duration*2/3 {
			lateMin = min(lateMin, partOf(sample))
		} else if elapsed >= step.Duration/6 && elapsed < step.Duration/2 {
			earlyMin = min(earlyMin, partOf(sample))
		}
	}
	if earlyMin == math.MaxInt64 && lateMin != math.MaxInt64 {
		// The store did not answer during the early window. That must not hide any growth.
		earlyMin = partOf(step.Backlog[0])
	}
	return lateMin - earlyMin
}
