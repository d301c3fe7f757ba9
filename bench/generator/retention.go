package generator

import (
	"fmt"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/target"
)

// retention keeps the log at the workload's size by asking the store to delete its oldest file. It
// also runs the readers that hold records of that file, if the pressure has any.
type retention struct {
	*Session
	logStart, logEnd int64 // as the store has reported them
	due              int64 // the log below this position is due for deletion
	deletable        int64 // the store has been asked to delete the log below this position

	asking      bool                    // a request is in flight
	retryAt     time.Duration           // after a refusal
	pending     map[int64]time.Duration // by position, the due time of each file that is not yet destroyed
	destroyedAt time.Duration

	readers []reader
	holds   int
}

// retryDelete is the pause after a store has refused to delete a file, for example because it is
// being read. It is short compared with a deletion.
const retryDelete = 2 * time.Millisecond

func newRetention(s *Session) retention {
	return retention{Session: s, pending: make(map[int64]time.Duration)}
}

// act notes the files that have become due, and asks for the deletion of the oldest. A file is due
// when the log outgrows its size, even if the store is still deleting an earlier one.
func (r *retention) act(now time.Duration) (next time.Duration) {
	if r.run.Store.Remote || !r.run.Store.Supports(result.Destroy) { // its own retention applies
		// Only the size of the log is remembered, so that the ledger does not grow for ever.
		r.deletable = max(r.logEnd-int64(r.plan.Workload.Log), 0)
		return never
	}
	w := &r.plan.Workload
	for ; r.logEnd-r.due > int64(w.Log); r.due += int64(w.File) {
		r.pending[r.due] = now
	}
	if r.asking || r.logStart >= r.due {
		return never
	}
	if r.logStart >= r.deletable {
		r.deletable = r.logStart + int64(w.File)
	} else if now < r.retryAt {
		return r.retryAt
	}
	r.asking = true
	r.send(&target.Frame{Op: target.OpDelete, Position: r.deletable}, request{})
	return never
}

// answered handles the reply to a request for a deletion.
func (r *retention) answered(reply *target.Frame, now time.Duration) {
	r.asking = false
	r.retryAt = now + retryDelete
	if reply.Failed() {
		r.refusal = string(reply.Payload)
	} else if reply.Position > r.logStart {
		r.logStart = reply.Position
		r.moved = now
	}
}

// destroyed handles the event that the space of a file is free.
func (r *retention) destroyed(event *target.Frame, now time.Duration) {
	if due, ok := r.pending[event.Position]; ok {
		delete(r.pending, event.Position)
		r.destroyedAt = now
		r.moved = now
		r.recorder.deleted(now)
		r.recorder.record(destroyResponse, now-due)
		r.recorder.record(destroyService, time.Duration(event.ServiceNs))
	}
}

func (r *retention) deleting() bool { return len(r.pending) > 0 }

// deletedSince reports whether a deletion has been in progress at any time since t.
func (r *retention) deletedSince(t time.Duration) bool { return r.deleting() || r.destroyedAt > t }

// forget drops what was outstanding in a store that was killed. If that store did not delete the
// last file that it was asked to, the next deletion takes two requests.
func (r *retention) forget() {
	r.logStart = max(r.logStart, r.deletable)
	r.due = r.logStart
	clear(r.pending)
	r.asking = false
	clear(r.readers)
}

// A reader repeatedly holds the first record of the oldest file that is not being deleted.
type reader struct {
	state readerState
	id    uint32        // of its hold
	due   time.Duration // of its next hold or release
}

type readerState int

const (
	resting readerState = iota
	taking
	holding
)

// startReaders spreads the first holds over the time of one hold.
func (r *retention) startReaders() {
	p := r.plan.Pressure
	now := r.now()
	for i := range p.HeldReaders {
		delay := p.HoldFor * time.Duration(i) / time.Duration(p.HeldReaders)
		r.readers = append(r.readers, reader{due: now + delay})
	}
}

// actReaders sends the holds and releases that are due.
func (r *retention) actReaders(now time.Duration) (next time.Duration) {
	next = never
	for i := range r.readers {
		reader := &r.readers[i]
		if reader.state == holding && reader.due <= now {
			r.release(reader)
		}
		if reader.state == resting && reader.due <= now {
			hold := target.Frame{Op: target.OpHold, Position: r.deletable}
			r.send(&hold, request{})
			reader.state = taking
			reader.id = hold.ID
		}
		if reader.state != taking {
			next = min(next, reader.due)
		}
	}
	return next
}

func (r *retention) release(reader *reader) {
	r.resend(&target.Frame{Op: target.OpRelease, ID: reader.id}, request{})
	reader.state = resting
}

func (r *retention) releaseReaders() {
	for i := range r.readers {
		if r.readers[i].state == holding {
			r.release(&r.readers[i])
		}
	}
}

// held handles the reply to a hold. A hold fails if its file was deleted in the meantime.
func (r *retention) held(reply *target.Frame, now time.Duration) {
	for i := range r.readers {
		reader := &r.readers[i]
		if reader.state != taking || reader.id != reply.ID {
			continue
		}
		if reply.Failed() {
			reader.state = resting
			reader.due = now + retryDelete
			r.requests.free = append(r.requests.free, reply.ID)
		} else {
			reader.state = holding
			reader.due = now + r.plan.Pressure.HoldFor
			r.holds++
		}
	}
}

// describeReaders says what the readers did, if there are any.
func (r *retention) describeReaders() []string {
	if len(r.readers) == 0 {
		return nil
	}
	if r.holds == 0 {
		return []string{"The store let no reader hold a record."}
	}
	return []string{fmt.Sprintf("%d readers each held a record of the oldest file for %v at a time.",
		len(r.readers), r.plan.Pressure.HoldFor)}
}
