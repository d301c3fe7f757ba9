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
	due     time.Duration // of the next sample
	every   time.Duration
	asking  bool // a request is in flight
	samples []result.Backlog
}

// A step that would have more than mostSamples is sampled less often.
const (
	sampleEvery = 100 * time.Millisecond
	mostSamples = 600
)

// act takes a sample if one is due, or asks the store for its part of it.
func (b *backlog) act(now time.Duration) (next time.Duration) {
	if b.asking {
		return never
	}
	if now >= b.due {
		b.due = now + b.every
		if b.run.Store.ReportsBacklog {
			b.asking = true
			b.send(&target.Frame{Op: target.OpBacklog}, request{})
		} else {
			b.sample(0, 0, now)
		}
	}
	return b.due
}

// answered handles the reply to a request for the backlog.
func (b *backlog) answered(reply *target.Frame, now time.Duration) error {
	b.asking = false
	if reply.Failed() {
		return fmt.Errorf("%w: the request for the backlog failed: %s", target.ErrProtocol, reply.Payload)
	}
	b.sample(reply.Position, reply.Offset, now)
	return nil
}

// sample combines the bytes that the store has reported with what the generator sees.
func (b *backlog) sample(unflushed, undispatched int64, now time.Duration) {
	w := &b.plan.Workload
	p := &b.producer
	putBytes := int64(w.Batch) * int64(w.RecordBytes())
	unsentPuts := max(p.noticed.next-p.schedule.next, 0)
	b.samples = append(b.samples, result.Backlog{
		At:           now - b.recorder.origin,
		LogEnd:       b.retention.logEnd,
		Unanswered:   unsentPuts*putBytes + int64(p.inFlightBytes),
		Unflushed:    max(unflushed, 0),
		Undispatched: max(undispatched, int64(b.ledger.undispatched)*putBytes),
		Undeleted:    int64(len(b.retention.pending)) * int64(w.File),
	})
}

// awaitEmpty waits until the log is flushed and dispatched, but no longer than the plan's timeout.
func (b *backlog) awaitEmpty(ctx context.Context) error {
	const negligible = 64 << 10 // RocketMQ is in no hurry to flush its last few pages
	deadline := b.now() + b.plan.Timeout
	b.samples = nil
	b.due = 0
	b.every = sampleEvery
	return b.loop(ctx, func(now time.Duration) (next time.Duration, done bool) {
		if len(b.samples) > 0 && !b.asking {
			last := b.samples[len(b.samples)-1]
			if last.Unflushed+last.Undispatched <= negligible || now > deadline {
				return never, true
			}
		}
		return b.act(now), false
	})
}

// mostGrowth is the share of the written bytes by which a backlog may rise. In the shortest hold,
// that is twice as much as a sample can be off because of its timing.
const mostGrowth = 0.02

// keptGrowing reports whether any part of the backlog kept growing during a step. Flushes and
// deletions make a backlog a sawtooth, and a stall adds a peak, so only its minimum counts: that in
// the last third of the step is compared with that half a step earlier.
func keptGrowing(step *result.Step, fileBytes int64) bool {
	growth := func(part func(result.Backlog) int64) int64 {
		var early, late int64 = math.MaxInt64, math.MaxInt64
		for _, b := range step.Backlog {
			if at := b.At - step.Backlog[0].At; at >= step.Duration*2/3 {
				late = min(late, part(b))
			} else if at >= step.Duration/6 && at < step.Duration/2 {
				early = min(early, part(b))
			}
		}
		return late - early
	}
	unanswered := growth(func(b result.Backlog) int64 { return b.Unanswered })
	unflushed := growth(func(b result.Backlog) int64 { return b.Unflushed })
	undispatched := growth(func(b result.Backlog) int64 { return b.Undispatched })
	undeleted := growth(func(b result.Backlog) int64 { return b.Undeleted })
	undeleted = max(undeleted, 0) - fileBytes // it is counted in whole files

	writtenInHalfStep := float64(step.Usage.StoredBytes) / 2
	return max(unanswered, unflushed, undispatched, undeleted) > int64(mostGrowth*writtenInHalfStep)
}
