package torture

import (
	"cmp"
	"fmt"
	"slices"

	"commitlab/engine"
)

// violations collects one description for each failed check.
type violations []string

func (v *violations) failf(format string, args ...any) { *v = append(*v, fmt.Sprintf(format, args...)) }

func (v violations) failed() bool { return len(v) > 0 }

// maxListed limits the number of failures reported for one check of the store, because one defect
// can cause thousands.
const maxListed = 20

// truncated returns the descriptions of the failed checks. If there are more than maxListed, the
// rest are replaced by a count.
func (v violations) truncated() []string {
	if more := len(v) - maxListed; more > 0 {
		return append(slices.Clone(v[:maxListed]), fmt.Sprintf("and %d more", more))
	}
	return v
}

// compareWithPuts checks the store's new records, given in log order, against the puts that the
// child processes reported. l holds the records that earlier checks verified. Each new record must
// have been put, be stored only once, and have the next offset of its queue. Each message that had
// to survive must be present.
//
// Failures are added to v. losses[i] is the number of acknowledged messages that sessions[i] lost.
func compareWithPuts(v *violations, l *ledger, records []storedRecord, sessions []*history) (losses []int) {
	newByID := make(map[recordID]storedRecord)
	nextQueueOffset := make(map[engine.QueueName]int64)
	for _, r := range records {
		id := recordID{r.ID, r.Kind}
		if i, ok := l.indexByID[id]; ok {
			v.failf("%v is stored twice, at log offsets %d and %d", r.ID, l.Records[i].Offset, r.Offset)
		} else if first, ok := newByID[id]; ok {
			v.failf("%v is stored twice, at log offsets %d and %d", r.ID, first.Offset, r.Offset)
		}
		newByID[id] = r

		checkWasPut(v, r, sessions)
		if r.Kind == kindDelivered {
			checkDelivery(v, r, newByID, sessions)
		}
		if _, ok := nextQueueOffset[r.Queue]; !ok { // the queue continues where the ledger ends
			nextQueueOffset[r.Queue] = int64(len(l.indexesByQueue[r.Queue]))
		}
		if want := nextQueueOffset[r.Queue]; r.QueueOffset != want {
			v.failf("%v at log offset %d has queue offset %d in queue %v, want %d",
				r.ID, r.Offset, r.QueueOffset, r.Queue, want)
		}
		nextQueueOffset[r.Queue] = r.QueueOffset + 1
	}
	for i, session := range sessions {
		laterSessions := sessions[i+1:]
		lost := compareAcks(v, session, session.requiredEndAfter(laterSessions), newByID)
		losses = append(losses, lost)
		compareBatches(v, session.batches, session.exposedToPowerFailure(laterSessions), newByID)
	}
	return losses
}

// checkWasPut checks that one of the sessions put the record, and that the put was not rejected.
func checkWasPut(v *violations, r storedRecord, sessions []*history) {
	round, sessionIndex := sessionOf(r.ID.Worker)
	if sessionIndex >= len(sessions) || round != sessions[sessionIndex].Round {
		v.failf("%v was put in test round %d, but first appeared in the store (at log offset %d) in a different round",
			r.ID, round, r.Offset)
		return
	}
	outcome, ok := sessions[sessionIndex].putStates[r.ID]
	switch {
	case !ok:
		v.failf("%v is stored at log offset %d, but was never put", r.ID, r.Offset)
	case outcome == putRejected || outcome == putTooLarge:
		v.failf("%v is stored at log offset %d, but its put was rejected", r.ID, r.Offset)
	}
}

// checkDelivery checks r, the record that the store appended when it delivered a delayed message. r
// must point to the message's original record in the schedule topic, and must not have been stored
// before the message was due.
func checkDelivery(v *violations, r storedRecord, byID map[recordID]storedRecord, sessions []*history) {
	source, ok := byID[recordID{r.ID, kindScheduled}]
	if !ok || source.Offset != r.Source {
		v.failf("delayed %v was delivered at log offset %d, but its original record is not at the stated source offset %d",
			r.ID, r.Offset, r.Source)
		return
	}
	due := dueMs(source, sessions) // 0 if unknown, so that no delivery is early
	if earlyMs := due - r.StoreMs; earlyMs > 0 {
		v.failf("%v at log offset %d was delivered %d ms early", r.ID, r.Offset, earlyMs)
	}
}

// dueMs returns the earliest time at which a delayed message may be delivered, in Unix
// milliseconds, or 0 if that is unknown.
//
// The store keeps that time in the message's queue entry. A process that rebuilds the entry may use
// different delay levels. The time is therefore known only if no rebuild was needed: the process
// that put the message shut down cleanly, and no files were lost afterwards.
func dueMs(delayed storedRecord, sessions []*history) int64 {
	_, sessionIndex := sessionOf(delayed.ID.Worker)
	if sessionIndex >= len(sessions) || !sessions[sessionIndex].finishedCleanly {
		return 0
	}
	for _, later := range sessions[sessionIndex+1:] {
		if later.Session.FileLoss != "" {
			return 0
		}
	}
	level := int(delayed.Queue.ID) + 1 // queue 0 of the schedule topic holds level 1
	return delayed.StoreMs + sessions[sessionIndex].Session.Overrides.delayMs(level)
}

// compareAcks checks that the messages acknowledged to one child process are stored at their
// acknowledged positions. All messages up to the required log offset must be present. Later ones
// may be lost, but no message may survive after a lost one. It returns the number of lost messages.
func compareAcks(v *violations, h *history, requiredEnd int64, byID map[recordID]storedRecord) (lost int) {
	slices.SortFunc(h.acks, func(a, b put) int { return cmp.Compare(a.Offset, b.Offset) })
	var firstLost *put
	for i := range h.acks {
		ack := &h.acks[i]
		record, stored := byID[recordID{ack.ID, kindPlain}]
		if !stored { // it may be a delayed message
			record, stored = byID[recordID{ack.ID, kindScheduled}]
		}
		switch {
		case !stored:
			if firstLost == nil {
				firstLost = ack
			}
			lost++
			if ack.end() <= requiredEnd {
				v.failf("%v is lost: acknowledged at log offset %d with %d bytes, and everything up to offset %d had to survive",
					ack.ID, ack.Offset, ack.Size, requiredEnd)
			}
		case record.Offset != ack.Offset:
			v.failf("%v was acknowledged at log offset %d, but is stored at %d", ack.ID, ack.Offset, record.Offset)
		case record.Size != ack.Size || record.QueueOffset != ack.QueueOffset:
			v.failf("%v at log offset %d has size %d and queue offset %d, but was acknowledged with size %d and queue offset %d",
				ack.ID, ack.Offset, record.Size, record.QueueOffset, ack.Size, ack.QueueOffset)
		case firstLost != nil:
			v.failf("%v at log offset %d survived, but the earlier %v at log offset %d is missing",
				ack.ID, ack.Offset, firstLost.ID, firstLost.Offset)
		}
	}
	return lost
}
