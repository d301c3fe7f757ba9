package dispatch

import "commitlab/engine/message"

// A Checker tells whether records are already in their queues and in the index, as most are after a
// kill. Recovery asks while it verifies the log, and so need not read those records a second time.
// A Checker reads and changes no file, and is used by one goroutine.
type Checker struct {
	reader      batchReader
	job         job
	queuedBelow int64
	entriesSum  uint64
}

// NewChecker returns a Checker for the queues and the index of c. They are known to be complete below
// the log offsets queuedBelow and indexedBelow.
func NewChecker(c Config, queuedBelow, indexedBelow int64) *Checker {
	return &Checker{queuedBelow: queuedBelow, reader: batchReader{
		queues: c.Queues, index: c.Index, indexTags: c.IndexTags, delays: c.Delays,
		queuedBelow: skipQueues, indexedBelow: indexedBelow,
	}}
}

// IsDispatched reports whether rec has all the queue entries and index items that it needs. It assumes
// that the existing entries are correct, which the caller must confirm with EntriesSum.
func (c *Checker) IsDispatched(rec *message.Record) bool {
	return c.isQueued(rec) && c.isIndexed(rec)
}

// EntriesSum returns the sum of the hashes of the entries that IsDispatched has assumed; see
// consumequeue.Table.LoadedTailSum.
func (c *Checker) EntriesSum() uint64 { return c.entriesSum }

func (c *Checker) isQueued(rec *message.Record) bool {
	if rec.PhysicalOffset < c.queuedBelow || !message.TransactionOf(rec.SysFlag).Queued() {
		return true
	}
	queue := c.reader.queueOf(rec)
	if queue == nil || rec.QueueOffset >= queue.Max() {
		return false
	}
	c.entriesSum += queue.EntryHash(rec.QueueOffset, c.reader.entryOf(rec, rec.Properties.DispatchValues().Tags))
	return true
}

func (c *Checker) isIndexed(rec *message.Record) bool {
	if c.reader.index == nil || rec.PhysicalOffset < c.reader.indexedBelow {
		return true
	}
	c.job.record = *rec
	c.reader.prepare(&c.job)
	return !c.job.keys.HasKeys()
}
