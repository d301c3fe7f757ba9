package generator

import (
	"fmt"
	"math/rand/v2"
	"time"

	"commitlab/bench/target"
	"commitlab/bench/workload"
)

// lookups queries the keys of messages that are chosen uniformly from the retained log.
type lookups struct {
	*Session
	schedule schedule
	inFlight int
	rng      *rand.Rand
	key      []byte
}

// maxLookups bounds the queries in flight.
const maxLookups = 256

// act sends the queries that are due, as far as there is room.
func (l *lookups) act(now time.Duration) (next time.Duration) {
	for ; l.schedule.due() <= now; l.schedule.next++ {
		if l.inFlight == maxLookups {
			return never
		}
		r, ok := l.choose()
		if !ok {
			return now + time.Millisecond
		}
		r.due = l.schedule.due()
		l.key = l.messages.AppendKey(l.key[:0], r.sequence)
		l.send(&target.Frame{Op: target.OpQuery, Payload: l.key}, r)
		l.inFlight++
	}
	return l.schedule.due()
}

// choose picks an acknowledged, visible message. It may fail if there are only a few.
func (l *lookups) choose() (r request, ok bool) {
	const tries = 100
	for range tries {
		r.queue = l.messages.Queue(l.rng.Uint64()) // as often as the queue gets a message
		q := l.retained(r.queue)
		if q.first >= q.visible {
			continue
		}
		r.offset = q.first + l.rng.Int64N(q.visible-q.first)
		if e := q.at(r.offset); e.position > 0 {
			r.sequence = e.sequence - 1
			// A broker indexes a message after its queue has it, and before it dispatches the next.
			r.indexed = !l.isBroker || r.offset+1 < q.read
			return r, true
		}
	}
	return r, false
}

// answered handles the reply to a query.
func (l *lookups) answered(r *request, reply *target.Frame, now time.Duration) error {
	l.inFlight--
	l.moved = now
	l.recorder.record(lookupResponse, now-r.due)
	if l.retention.deletedSince(r.due) {
		l.recorder.record(lookupDeleting, now-r.due)
	}
	if !l.isBroker {
		l.recorder.record(lookupService, time.Duration(reply.ServiceNs))
	}
	if !r.indexed && len(reply.Payload) == 0 {
		return nil
	}
	deletedMeanwhile := r.offset < l.retained(r.queue).first
	notFound := len(reply.Payload) == 0 || reply.Failed()
	if deletedMeanwhile && notFound {
		return nil
	}
	if err := checkFound(r.sequence, reply); err != nil {
		return fmt.Errorf("%w: query for the message at offset %d of queue %s: %w",
			errWrong, r.offset, l.queueName(r.queue), err)
	}
	return nil
}

// checkFound returns an error unless the reply has exactly the message with the sequence number
// want.
func checkFound(want uint64, reply *target.Frame) error {
	if reply.Failed() {
		return fmt.Errorf("it failed: %s", reply.Payload)
	}
	if reply.Count != 1 {
		return fmt.Errorf("got %d messages, want 1", reply.Count)
	}
	record, _, err := target.CutRecord(reply.Payload)
	if err != nil {
		return err
	}
	got, _, err := workload.ReadBody(record.Body)
	if err == nil && got != want {
		err = fmt.Errorf("got message %d, want message %d", got, want)
	}
	return err
}
