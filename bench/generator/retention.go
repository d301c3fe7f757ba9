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
	logStart, logEnd int64 // as the store has reported them; logEnd is the start of the last put
	expiredBelow     int64 // the log below this position is due for deletion
	deleteSentBelow  int64 // the store has been asked to delete the log below this position

	awaitsReply      bool                    // a request is in flight
	retryAt          time.Duration           // after a refusal
	pendingDeletions map[int64]time.Duration // by position, the due time of each file that is not yet destroyed
	lastDestroyedAt  time.Duration

	slowReaders []slowReader
	recordsHeld int
}

// retryPause is the pause after a store has refused to delete a file, for example because it is
// being read. It is short compared with a deletion.
const retryPause = 2 * time.Millisecond

func newRetention(s *Session) retention {
	return retention{Session: s, pendingDeletions: make(map[int64]time.Duration)}
}

// sendDueDelete keeps the log at the workload's size by asking the store to delete its oldest file,
// with one request at a time. If the store has refused and it is too early to ask again, it returns
// the time of the retry. Otherwise it returns never.
func (r *retention) sendDueDelete(now time.Duration) (next time.Duration) {
	if r.run.Store.Remote || !r.run.Store.Supports(result.Destroy) {
		// The generator deletes nothing here. It still lets the ledger forget old messages, so that
		// the ledger does not grow for ever.
		r.deleteSentBelow = max(r.logEnd-int64(r.plan.Workload.LogSize), 0)
		return never
	}
	r.expireFiles(now)
	nothingExpired := r.logStart >= r.expiredBelow
	if r.awaitsReply || nothingExpired {
		return never
	}
	previousDeleteSucceeded := r.logStart >= r.deleteSentBelow
	if previousDeleteSucceeded {
		r.deleteSentBelow = r.logStart + int64(r.plan.Workload.FileSize) // the end of the oldest file
	} else if now < r.retryAt { // too early to ask for the same file again
		return r.retryAt
	}
	r.awaitsReply = true
	r.send(&target.Frame{Op: target.OpDelete, Position: r.deleteSentBelow}, request{})
	return never
}

// expireFiles marks the oldest files for deletion until the rest fits the workload's log size. The
// latency of their deletion counts from now.
func (r *retention) expireFiles(now time.Duration) {
	w := &r.plan.Workload
	for r.logEnd-r.expiredBelow > int64(w.LogSize) {
		r.pendingDeletions[r.expiredBelow] = now
		r.expiredBelow += int64(w.FileSize)
	}
}

// handleReply handles the reply to a request for a deletion. A successful reply holds the new start
// of the log.
func (r *retention) handleReply(reply *target.Frame, now time.Duration) {
	r.awaitsReply = false
	r.retryAt = now + retryPause // used only if the file was not deleted
	if reply.Failed() {
		r.lastRefusal = string(reply.Payload)
	} else if reply.Position > r.logStart {
		r.logStart = reply.Position
		r.lastProgressAt = now
	}
}

// handleDestroyed handles the event that the space of a file is free. It records the latency of the
// deletion, and ignores files that were not due.
func (r *retention) handleDestroyed(event *target.Frame, now time.Duration) {
	if due, ok := r.pendingDeletions[event.Position]; ok {
		delete(r.pendingDeletions, event.Position)
		r.lastDestroyedAt = now
		r.lastProgressAt = now
		r.recorder.recordDeletion(now)
		r.recorder.record(destroyResponse, now-due)
		r.recorder.record(destroyService, time.Duration(event.ServiceNs))
	}
}

func (r *retention) deleting() bool { return len(r.pendingDeletions) > 0 }

// wasDeletingSince reports whether a deletion has been in progress at any time since t.
func (r *retention) wasDeletingSince(t time.Duration) bool {
	return r.deleting() || r.lastDestroyedAt > t
}

// resetAfterKill resets the pending deletions and the simulated slow readers after the store was
// killed.
func (r *retention) resetAfterKill() {
	// Assume that the last requested deletion succeeded. If it did not, the next deletion has
	// two files to delete, and the request is repeated until both are deleted.
	r.logStart = max(r.logStart, r.deleteSentBelow)
	r.expiredBelow = r.logStart
	clear(r.pendingDeletions)
	r.awaitsReply = false
	clear(r.slowReaders)
}

// A slowReader repeatedly holds the first record of the oldest file that is not being deleted.
type slowReader struct {
	state  readerState
	holdID uint32
	due    time.Duration // of its next hold or release
}

type readerState int

const (
	resting readerState = iota
	awaitingHoldReply
	holding
)

// startSlowReaders creates the simulated slow readers, which hinder deletion by holding a record of
// the oldest file. Their start times are spread evenly over the duration of one hold.
func (r *retention) startSlowReaders() {
	p := r.plan.Pressure
	now := r.now()
	for i := range p.HeldReaders {
		delay := p.HoldFor * time.Duration(i) / time.Duration(p.HeldReaders)
		r.slowReaders = append(r.slowReaders, slowReader{due: now + delay})
	}
}

// driveSlowReaders sends the holds and releases that are due, and returns the next due time. Each
// reader holds the oldest retained record, releases it when its time is up, and at once asks again.
func (r *retention) driveSlowReaders(now time.Duration) (next time.Duration) {
	next = never
	for i := range r.slowReaders {
		reader := &r.slowReaders[i]
		if reader.state == holding && reader.due <= now {
			r.release(reader)
		}
		if reader.state == resting && reader.due <= now {
			hold := target.Frame{Op: target.OpHold, Position: r.deleteSentBelow}
			r.send(&hold, request{})
			reader.state = awaitingHoldReply
			reader.holdID = hold.ID
		}
		if reader.state != awaitingHoldReply { // otherwise the reply to the hold sets the due time
			next = min(next, reader.due)
		}
	}
	return next
}

func (r *retention) release(reader *slowReader) {
	r.sendWithID(&target.Frame{Op: target.OpRelease, ID: reader.holdID}, request{})
	reader.state = resting
}

func (r *retention) releaseHeldRecords() {
	for i := range r.slowReaders {
		if r.slowReaders[i].state == holding {
			r.release(&r.slowReaders[i])
		}
	}
}

// handleHoldReply handles the reply to OpHold, with which a simulated slow reader asks the store to
// hold a record. After a success, the reader keeps the record for HoldFor. After a failure, for
// example because the file has just been deleted, it tries again soon.
func (r *retention) handleHoldReply(reply *target.Frame, now time.Duration) {
	for i := range r.slowReaders {
		reader := &r.slowReaders[i]
		if reader.state != awaitingHoldReply || reader.holdID != reply.ID {
			continue
		}
		if reply.Failed() {
			reader.state = resting
			reader.due = now + retryPause
			r.requests.freeIDs = append(r.requests.freeIDs, reply.ID) // no release will need this ID
		} else {
			reader.state = holding
			reader.due = now + r.plan.Pressure.HoldFor
			r.recordsHeld++
		}
	}
}

// describeReaders returns a note for the run on the readers that held records, or nil without
// readers.
func (r *retention) describeReaders() []string {
	if len(r.slowReaders) == 0 {
		return nil
	}
	if r.recordsHeld == 0 {
		return []string{"The store let no reader hold a record."}
	}
	return []string{fmt.Sprintf("%d readers each held a record of the oldest file for %v at a time.",
		len(r.slowReaders), r.plan.Pressure.HoldFor)}
}
