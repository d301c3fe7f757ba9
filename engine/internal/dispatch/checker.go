package dispatch

import (
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// A Checker tells whether records are already in their queues and in the index, as most are after a
// kill. Recovery asks while it verifies the log, and so need not read those records a second time.
// A Checker changes nothing, and is used by one goroutine.
type Checker struct {
	reader      batchReader // only for the keys
	job         job
	queuedBelow int64
	queues      commitlog.QueueMap[checkedQueue]
}

type checkedQueue struct {
	queue   *consumequeue.Queue
	entries consumequeue.Sequence
}

// NewChecker returns a Checker for the queues and the index of c. They are known to be complete below
// the log offsets queuedBelow and indexedBelow.
func NewChecker(c Config, queuedBelow, indexedBelow int64) *Checker {
	return &Checker{queuedBelow: queuedBelow, reader: batchReader{
		queues: c.Queues, index: c.Index, indexTags: c.IndexTags, delays: c.Delays,
		queuedBelow: skipQueues, indexedBelow: indexedBelow,
	}}
}

// IsDispatched reports whether it is certain that dispatching rec again would change nothing. It is
// fastest if the records come in log order.
func (c *Checker) IsDispatched(rec *message.Record) bool {
	return c.isIndexed(rec) && c.isQueued(rec)
}

func (c *Checker) isIndexed(rec *message.Record) bool {
	if c.reader.index == nil || rec.PhysicalOffset < c.reader.indexedBelow {
		return true
	}
	c.job.record = *rec
	c.reader.prepare(&c.job)
	return !c.job.keys.HasKeys()
}

func (c *Checker) isQueued(rec *message.Record) bool {
	if rec.PhysicalOffset < c.queuedBelow || !message.TransactionOf(rec.SysFlag).Queued() {
		return true
	}
	q := c.queues.GetOrAddBytes(rec.Topic, rec.QueueID)
	if q.queue == nil {
		if q.queue = c.reader.queues.Get(string(rec.Topic), rec.QueueID); q.queue == nil {
			return false
		}
	}
	entry, err := q.entries.Read(q.queue, rec.QueueOffset)
	return err == nil && entry == c.reader.entryOf(rec, rec.Properties.DispatchValues().Tags)
}
