package scenario

import (
	"time"

	"commitlab/bench/measure"
)

// A follower is an appender that also measures dispatch latency: the time from the start of a put
// until its message can be read by queue and key. The dispatcher supplies the end time through
// Options.OnDispatched, so delays of the worker do not affect the result.
type follower struct {
	*appender
	began    time.Time // origin of the times in passed and awaiting
	passed   *milestones
	awaiting []awaiting // one per worker
}

// awaited is a message whose dispatch has not been observed yet.
type awaited struct {
	end int64         // commit log offset of the end of the record
	at  time.Duration // start time of the measurement
}

// awaiting is a ring buffer of one worker's undispatched messages, oldest first. While it is full,
// the dispatch latency of new messages is not measured.
type awaiting struct {
	ring       [maxAwaiting]awaited
	head, tail uint
	seen       int64 // cursor for milestones.when
}

// maxAwaiting is the number of undispatched messages that one worker can track. It must be a power
// of two.
const maxAwaiting = 1 << 14

func (a *awaiting) add(m awaited) {
	if a.tail-a.head < maxAwaiting {
		a.ring[a.tail%maxAwaiting] = m
		a.tail++
	}
}

// next removes the oldest message if it has been dispatched, and returns its dispatch latency.
func (a *awaiting) next(passed *milestones) (took time.Duration, ok bool) {
	if a.head == a.tail {
		return 0, false
	}
	m := a.ring[a.head%maxAwaiting]
	at, ok := passed.when(m.end, &a.seen)
	if !ok {
		return 0, false
	}
	a.head++
	return at - m.at, true
}

func newFollower(spec Spec) measure.Instance {
	f := &follower{began: time.Now(), passed: new(milestones), awaiting: make([]awaiting, spec.Writers)}
	spec.Options.OnDispatched = func(offset int64) { f.passed.add(offset, time.Since(f.began)) }
	f.appender = newAppender(spec)
	return f
}

// Op puts the worker's next message, records the time of the put, and records the dispatch latency
// of the messages that have become readable.
func (f *follower) Op(w *measure.Worker) error {
	start, began := w.Now(), time.Since(f.began)
	r, err := f.append(w)
	if err != nil {
		return err
	}
	w.Observe(opAppend, w.Now()-start)
	f.awaiting[w.ID].add(awaited{end: r.End(), at: began})
	f.Finish(w)
	return nil
}

// Finish records the dispatch latency of the messages that have become readable, and reports
// whether none remain. It is also called after the last put, so that the slowest messages are not
// omitted.
func (f *follower) Finish(w *measure.Worker) (done bool) {
	awaiting := &f.awaiting[w.ID]
	for {
		took, ok := awaiting.next(f.passed)
		if !ok {
			return awaiting.head == awaiting.tail
		}
		w.Observe(opReadable, took)
	}
}
