package scenario

import (
	"time"

	"commitlab/bench/measure"
)

// A follower is an appender that also measures the time from the start of a put until its message
// can be read by queue and key. The dispatcher supplies the end time through Options.OnDispatched,
// so delays of the worker do not affect the result.
type follower struct {
	*appender
	watch dispatchWatch
}

func newFollower(spec Spec) measure.Instance {
	f := new(follower)
	f.watch.visible = func(p watchedPut, at time.Time) { f.events.Record(opReadable, p.since, at.Sub(p.since)) }
	spec.Options.OnDispatched = f.watch.dispatched
	f.appender = newAppender(spec, opReadable)
	return f
}

// Op puts the worker's next message and records the time of the put.
func (f *follower) Op(w *measure.Worker) error {
	start := time.Now()
	r, err := f.append(w)
	if err != nil {
		return err
	}
	w.Observe(opAppend, time.Since(start))
	f.watch.add(watchedPut{since: start, end: r.End()})
	return nil
}

// Finish reports whether all messages have become readable, so that the slowest ones are not
// omitted from the results.
func (f *follower) Finish(*measure.Worker) (done bool) { return f.watch.idle() }
