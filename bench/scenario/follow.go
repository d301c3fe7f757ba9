package scenario

import (
	"time"

	"commitlab/bench/measure"
)

// follower is an appender that also times how long each message takes from the start
// of its put until it can be found by queue and key. The dispatcher reports that time
// (Options.OnDispatched); the worker only reads the reports after each put, so that its
// own delays do not count.
type follower struct {
	*appender
	began    time.Time // of the times below
	passed   *milestones
	awaiting []awaiting // by worker
}

// awaited is a message that may not be dispatched yet.
type awaited struct {
	end int64         // log offset after it
	at  time.Duration // when its put began
}

// awaiting is a ring of messages of one worker, oldest first. When it is full,
// further messages are not followed.
type awaiting struct {
	ring       [maxAwaiting]awaited
	head, tail uint
	seen       int64 // see milestones.when
}

// maxAwaiting bounds what a worker follows at a time; a power of two.
const maxAwaiting = 1 << 14

func (a *awaiting) add(m awaited) {
	if a.tail-a.head < maxAwaiting {
		a.ring[a.tail%maxAwaiting] = m
		a.tail++
	}
}

// next removes the oldest message if it is dispatched and returns the time it took.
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

// Op puts the worker's next message, timed as append, and observes which messages
// have become readable.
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

// Finish observes which messages have become readable. Without it after the last put, those
// that take longest would be missing.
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
