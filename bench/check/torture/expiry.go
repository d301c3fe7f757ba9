package torture

import (
	"context"
	"slices"
	"time"

	"commitlab/engine"
)

// In an expiry round, retention deletes records moments after they were put, before their queue
// entries are durable. Each topic has up to expiryQueues queues, most of which are rarely written,
// so that many lose all their records.
const (
	expiryQueues   = 20
	expiryLogFiles = 2
)

// planExpiryRound is like planRound, without the faults from which only the log could restore a queue.
func planExpiryRound(seed uint64, number, acks int) Round {
	r := planRound(seed, number, acks)
	for i := range r.Sessions {
		s := &r.Sessions[i]
		s.FileLoss = ""
		s.Shortage = Shortage{}
		s.Overrides.MaxBodyBytes = largeBody
		s.Acks = s.Acks + acks/2
		s.PauseUs = min(s.PauseUs, 400)
	}
	r.Corruption = ""
	return r
}

// expireQuickly adapts the options to an expiry round. Every other session never syncs all queues.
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

// checkExpiry verifies that no queue has lost the offset of a message that had to survive, whether
// or not it has been deleted, and that the remaining messages are at their offsets.
func (r *run) checkExpiry(ctx context.Context, v *violations, options engine.Options, sessions []*history) error {
	if exists(r.dir.store() + "/config/queueEnds.json") {
		r.summary.Disturbances["a queue lost its last record before it was synced"]++
	}
	options.ConsumeQueueFileBytes = expiryQueueFileBytes
	return r.open(ctx, v, options, func(c *checker) error {
		used := make(map[queuePosition]messageID)
		snapshot := c.store.Snapshot()
		logStart := snapshot.CommitLog.MinOffset
		// This check has recovered the store too, like one more session.
		later := append(slices.Clone(sessions), &history{recovered: snapshot.Recovery.EndOffset})
		for i, h := range sessions {
			required := h.requiredAfter(later[i+1:])
			lost := 0
			for _, a := range h.acks {
				if a.end() > required {
					lost++
					continue
				}
				m := r.content.ordinary(a.ID)
				at := queuePosition{engine.QueueName{Topic: m.Topic, ID: m.QueueID}, a.QueueOffset}
				if other, ok := used[at]; ok {
					v.add("%v and %v both got offset %d of queue %v", other, a.ID, at.offset, at.queue)
				}
				used[at] = a.ID
				c.checkStoredOrExpired(a, at, logStart)
				if a.Offset < logStart {
					r.summary.Deleted++
				}
			}
			r.summary.count(h, lost)
		}
		return nil
	})
}

// checkStoredOrExpired reads the queue position of an acknowledged put. The read must return the
// message or, if that lies before the start of the log, report that the offset is too small.
func (c *checker) checkStoredOrExpired(a put, at queuePosition, logStart int64) {
	var got engine.GetResult
	defer got.Release()
	err := c.store.Get(&got, at.queue.Topic, at.queue.ID, at.offset, 1, nil)
	c.counts.ByQueue++
	ok := got.Status == engine.OffsetTooSmall
	if a.Offset >= logStart {
		ok = got.Status == engine.Found && got.Messages[0].PhysicalOffset == a.Offset
	}
	if err != nil || !ok {
		c.add("%v at log offset %d has offset %d of queue %v, but a read there returned status %v, offset range %d to %d, error %v; the log starts at %d",
			a.ID, a.Offset, at.offset, at.queue, got.Status, got.Min, got.Max, err, logStart)
	}
}
