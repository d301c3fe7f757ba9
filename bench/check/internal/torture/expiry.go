package torture

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"commitlab/engine"
	"commitlab/engine/enginetest"
)

// In an expiry round, retention deletes records moments after they were put, before their queue
// entries are durable. Each topic has up to expiryQueues queues, most of which are rarely written,
// so that many lose all their records.
const (
	expiryQueues   = 20
	expiryLogFiles = 2
)

// planExpiryRound returns the plan for a round in which retention deletes records almost at once.
// Compared with planRound, the sessions put more messages. There is no file
// loss, shortage or corruption, because a queue cannot be rebuilt from records that are already
// deleted.
func planExpiryRound(seed uint64, number, maxAcks int) Round {
	r := planRound(seed, number, maxAcks)
	for i := range r.Sessions {
		s := &r.Sessions[i]
		s.FileLoss = ""
		s.Shortage = Shortage{}
		s.Overrides.MaxBodyBytes = largeBodyLimit // no message is rejected for its size
		s.AcksBeforeCrash += maxAcks / 2
	}
	r.Corruption = ""
	return r
}

// expireQuickly sets options with which retention deletes records before their queue entries are
// durable. It makes the log and the queue files very short. For half of the sessions, it also turns
// off the periodic sync of all queues.
func expireQuickly(o *engine.Options, s Session) {
	o.MaxLogBytes = expiryLogFiles * o.CommitLogFileBytes
	o.ConsumeQueueFileBytes = expiryQueueFileBytes
	if s.Seed%2 == 0 {
		o.FlushConsumeQueueThoroughInterval = time.Hour
	}
}

// expiryQueueFileBytes is small enough for a crash to lose more than a file of a queue.
const expiryQueueFileBytes = 8 * queueEntryBytes

// A queuePosition is an offset in one queue.
type queuePosition struct {
	queue  engine.QueueName
	offset int64
}

// checkExpiry checks the store after a round in which retention deleted records almost at once
// (Options.Expiry). Each acknowledged message that had to survive the crash must have a queue
// offset of its own. A read at that offset must return the message or report that it has expired.
// checkExpiry also counts the expired and the possibly lost messages for the summary.
func (r *run) checkExpiry(ctx context.Context, v *violations, options engine.Options, sessions []*history) error {
	// This file lists the queues whose last record was deleted before its entry was durable.
	if exists(enginetest.Layout(r.dir.storePath()).QueueEndsPath()) {
		r.summary.Disturbances["a queue lost its last record before it was synced"]++
	}
	options.ConsumeQueueFileBytes = expiryQueueFileBytes
	return r.checkWithTimeout(ctx, v, options, func(c *checker) error {
		messageAt := make(map[queuePosition]messageID)
		var records []storedRecord
		snapshot := c.store.Snapshot()
		logStart := snapshot.CommitLog.MinOffset
		// The messages that must survive depend on what later sessions recovered. This check has
		// just recovered the store too, so treat it as one more session.
		allSessions := append(slices.Clone(sessions), &history{recoveredEnd: snapshot.Recovery.EndOffset})
		for i, session := range sessions {
			laterSessions := allSessions[i+1:]
			requiredEnd := session.requiredEndAfter(laterSessions)
			possiblyLost := 0
			for _, ack := range session.acks {
				if ack.end() > requiredEnd {
					possiblyLost++ // the crash was allowed to lose it, so it is not checked
					continue
				}
				m := r.content.baseMessage(ack.ID)
				position := queuePosition{engine.QueueName{Topic: m.Topic, ID: m.QueueID}, ack.QueueOffset}
				if other, ok := messageAt[position]; ok {
					v.failf("%v and %v both got offset %d of queue %v", other, ack.ID, position.offset, position.queue)
				}
				messageAt[position] = ack.ID
				c.checkStoredOrExpired(ack, position, logStart)
				records = append(records,
					storedRecord{ID: ack.ID, Queue: position.queue, Offset: ack.Offset, QueueOffset: ack.QueueOffset})
				if ack.Offset < logStart {
					r.summary.Deleted++
				}
			}
			r.summary.addSession(session, possiblyLost)
		}
		slices.SortFunc(records, func(a, b storedRecord) int { return cmp.Compare(a.Offset, b.Offset) })
		c.checkConsumers(ctx, records, sessions, true)
		return nil
	})
}

// checkStoredOrExpired reads the queue position of an acknowledged put. The read must return the
// message, or report it as missed if it lies before the start of the log.
func (c *checker) checkStoredOrExpired(ack put, at queuePosition, logStart int64) {
	var got engine.GetResult
	err := c.store.Get(&got, at.queue.Topic, at.queue.ID, at.offset, 1, nil)
	c.counts.ByQueue++
	var asExpected bool
	if expired := ack.Offset < logStart; expired {
		_, told := errors.AsType[*engine.MissedError](err)
		asExpected = got.Status == engine.OffsetTooSmall && (told || at.offset == 0 && err == nil)
	} else {
		asExpected = err == nil && got.Status == engine.Found && got.Messages[0].PhysicalOffset == ack.Offset
	}
	if !asExpected {
		c.failf("%v at log offset %d has offset %d of queue %v, but a read there returned status %v, offset range %d to %d, error %v; the log starts at %d",
			ack.ID, ack.Offset, at.offset, at.queue, got.Status, got.Min, got.Max, err, logStart)
	}
}
