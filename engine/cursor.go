package engine

import (
	"context"
	"errors"
	"fmt"
	"math"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/deleted"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// A cursor reads one queue in batches, for Get, Follow and Consume. It copies each record out of the log
// and verifies the copy. It holds files only while it reads a batch.
type cursor struct {
	store           *Store
	queue           consumequeue.NamedQueue // its Queue is set for each batch, because a topic can be deleted
	filter          Filter                  // may be nil
	maxMessages     int                     // of a batch
	zeroMeansOldest bool                    // a read at offset 0 misses no message
	keepsMessages   bool                    // each message gets memory of its own

	// identity is nil for a Get, whose cursor ends with the call. Any other cursor is known by it to the
	// block cache.
	identity *int
	// catchUp is valid if catchingUp is set, which means that the previous batch needed the disk.
	catchUp      consumequeue.CatchUp
	catchingUp   bool
	prefetchedTo int64 // queue offset

	// These describe the current batch.
	batch   *GetResult
	start   int64           // queue offset
	deleted *deleted.Topics // nil unless the queue may have their messages
	// stoppedAt is the queue offset of the message for which read has returned an error.
	stoppedAt int64
}

// read replaces the contents of r with the messages from a queue offset on. Its results are those of Get.
func (c *cursor) read(r *GetResult, offset int64) error {
	s, topic, queueID := c.store, c.queue.Topic, c.queue.ID
	r.reset()
	r.Status, r.Next, r.Min, r.Max, r.Bytes = "", offset, 0, 0, 0
	c.batch, c.start, c.stoppedAt = r, offset, offset
	if c.maxMessages < 1 {
		return fmt.Errorf("get from queue %s/%d: %w", topic, queueID, limitError(c.maxMessages))
	}
	if s.reader.IsClosing() {
		return fmt.Errorf("get from queue %s/%d: %w", topic, queueID, ErrClosing)
	}
	if err := s.dispatch.CheckQueue(topic, queueID, offset); err != nil {
		return fmt.Errorf("get from queue %s/%d: %w", topic, queueID, err)
	}
	if c.queue.Queue = s.queues.Get(topic, queueID); c.queue.Queue != nil {
		r.Min, r.Max = c.queue.Min(), c.queue.Max()
	}
	switch {
	case r.Max == 0: // the queue does not exist, or has never had a message
		r.Status, r.Next = NoMessageInQueue, s.deleted.NextOffset(topic, queueID)
	case offset < r.Min:
		c.skipDeleted()
	case offset == r.Max:
		r.Status = OffsetOverflowOne
	case offset > r.Max:
		r.Status, r.Next = OffsetOverflowBadly, r.Max
	default:
		if err := c.readQueue(); err != nil || len(r.Messages) > 0 {
			return err
		}
	}
	switch r.Status {
	case OffsetTooSmall, OffsetFoundNull, MessageWasRemoving:
		if offset <= 0 && c.zeroMeansOldest {
			return nil
		}
		return s.checkMissed(topic, queueID, offset, r.Next)
	case NoMessageInQueue, OffsetOverflowBadly:
		if err := s.checkAssigned(context.Background(), topic, queueID, max(offset, 0)); err != nil {
			return err
		}
		r.Next = max(r.Next, offset) // the queue only lags behind the log
	}
	return nil
}

// readQueue reads a batch that starts within the queue's bounds. It stays within one consume queue file.
func (c *cursor) readQueue() error {
	s, r, q := c.store, c.batch, &c.queue
	if q.Topic == message.ScheduleTopic { // no other queue has entries for a deleted topic
		c.deleted = s.deleted
	}
	entries, err := c.entriesToExamine()
	// The entries may have been deleted after the queue's bounds were read.
	if errors.Is(err, consumequeue.ErrNotFound) && !s.reader.IsClosing() {
		r.Status, r.Next = OffsetFoundNull, max(q.Min(), c.start)
		return nil
	}
	if err != nil {
		s.dispatch.ReportUnreadable(*q, c.start)
		err = errors.Join(unreadable(err), s.dispatch.Failure())
		return fmt.Errorf("get from queue %s: %w", q.Dir(), s.reader.OrClosing(err))
	}
	defer entries.Release()

	r.Status = NoMatchedMessage
	err = c.readEntries(&entries)
	if _, faulted := err.(*mmap.FaultError); faulted {
		err = c.endAtFailedRead(r.Next, s.log.Unreadable(err))
	}
	if len(r.Messages) > 0 {
		r.Status = Found
	}
	return err
}

// readEntries adds the messages that entries point to. If retention has deleted the first of them, it adds
// nothing, and moves the batch's Next to the start of the queue.
//
// If reading a mapped file faults, the error is an unwrapped *mmap.FaultError, and Next is the queue offset
// of the message that caused it.
func (c *cursor) readEntries(entries *consumequeue.Entries) (err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	if entries.Len() == 0 {
		return nil
	}
	log, first := c.store.log, entries.At(0)
	mayBeDeleted := first.PhysicalOffset < log.MinOffset() || log.Loader().IsOld(first.PhysicalOffset)
	if mayBeDeleted && c.skipDeleted() {
		return nil
	}
	if c.filter == nil {
		c.expect(entries.Len(), first)
	}
	source := recordSource{log: log}
	defer source.release()
	c.load(entries, &source)
	err = c.addMessages(entries, &source)
	if source.assumedCached {
		log.Loader().CountAssumed(source.guess)
	}
	if c.catchUp.Next = c.batch.Next; c.catchingUp && c.identity == nil {
		c.queue.PutCatchUp(c.catchUp)
	}
	return err
}

// expect makes room in a new result for up to count messages that are like that of the entry e.
func (c *cursor) expect(count int, e consumequeue.Entry) {
	if cap(c.batch.slots) > 0 || !e.IsMessage() {
		return
	}
	if limit := c.cachedLimit(); int64(e.Size) <= limit.bytes {
		count = min(count, limit.messages, int(limit.bytes/int64(e.Size)))
		c.batch.growSlots(count)
		c.buffer().Expect(count, int(e.Size))
	}
}

// buffer returns the memory for the records of the batch.
func (c *cursor) buffer() *commitlog.Buffer {
	if c.keepsMessages {
		return nil
	}
	return &c.batch.records
}

// limit returns the most that a batch may have.
func (c *cursor) limit() batchLimit {
	limit := c.store.readLimits.cached
	limit.messages = min(limit.messages, c.maxMessages)
	return limit
}

// cachedLimit is limit for a batch that needs no disk. That of Consume or Follow is smaller, so that the copies
// stay in the CPU's cache, and each of many consumers needs little memory.
func (c *cursor) cachedLimit() batchLimit {
	limit := c.limit()
	if c.identity != nil {
		limit.bytes = min(limit.bytes, 64<<10)
	}
	return limit
}

// addMessages is the read loop. It adds the message of each entry to the batch, and advances its Next. It
// stops at a read limit, a lost queue entry, a failed read or a message that is gone. It skips the messages
// that the filter rejects.
func (c *cursor) addMessages(entries *consumequeue.Entries, source *recordSource) error {
	r, buffer := c.batch, c.buffer()
	limit := c.limit()
	if source.cachedBefore == math.MaxInt64 {
		limit = c.cachedLimit()
	}
	var ahead prefetcher
	if c.filter == nil && source.copies == nil { // every record is needed, and lies in the mapping
		source.moveTo(entries.At(0).PhysicalOffset)
		done := int(min(max(c.prefetchedTo-c.start, 0), maxPrefetchRecords))
		ahead = newPrefetcher(entries, done, limit.messages, c.maxMessages >= c.store.readLimits.cached.messages)
	}
	selective := c.filter != nil || c.deleted != nil
	for i := range entries.Len() {
		entry := entries.At(i)
		// The first message always fits.
		if count, bytes := len(r.Messages)+1, r.Bytes+int64(entry.Size); count > 1 {
			uncached := entry.PhysicalOffset >= source.cachedBefore
			if !limit.allows(count, bytes) || uncached && c.isTooCold(entry, count, bytes, source) {
				c.prefetchedTo = c.start + int64(ahead.next)
				return nil
			}
		}
		ahead.advance(source, entries, i)
		if !entry.IsMessage() {
			return c.endWithoutRecord(entry)
		}
		if c.filter != nil {
			if rejected, err := c.rejectsEntry(entry); err != nil {
				return c.endAtFailedRead(r.Next+1, err)
			} else if rejected {
				r.Next++
				continue
			}
		}
		if source.exhausted() {
			return nil
		}
		m := r.nextSlot()
		original := source.next(entry)
		record := buffer.Next(len(original))
		intact := commitlog.Copy(&m.Record, record, original, ahead.upcoming, entry.PhysicalOffset) &&
			isMessageAt(&m.Record, c.queue.Topic, c.queue.ID, r.Next)
		if !intact { // a read of this record alone loads it, or finds out what is wrong
			var err error
			if record, err = c.store.reader.ReadQueued(&m.Record, buffer, c.queue, r.Next, entry); err != nil {
				return c.endAtFailedRead(r.Next+1, err)
			}
		}
		if !selective || !c.rejectsRecord(&m.Record) {
			m.QueryIndex, m.bytes = 0, record
			buffer.Keep(len(record))
			r.keepSlot()
			r.Bytes += int64(entry.Size)
		}
		r.Next++
	}
	return nil
}

// isTooCold reports whether the message of entry e, which is not known to be in the page cache, exceeds the
// lower limits for old messages. count and bytes describe the batch with it.
func (c *cursor) isTooCold(e consumequeue.Entry, count int, bytes int64, source *recordSource) bool {
	return !source.hasCopy() && !c.store.readLimits.cold.allows(count, bytes) && c.store.log.Loader().IsOld(e.PhysicalOffset)
}

// rejectsEntry reports whether the filter rejects a message by its queue entry.
func (c *cursor) rejectsEntry(e consumequeue.Entry) (rejected bool, err error) {
	if e.Size == consumequeue.SubstituteSize { // which has no tags code
		return false, nil
	}
	code, accepted := matchEntry(c.queue.Queue, e.TagsCode, c.filter)
	if accepted || c.store.knownCodes.has(code) {
		return !accepted, nil
	}
	return true, c.checkRejectedCode(e, code)
}

// rejectsRecord reports whether a record that has been read must be left out of the batch.
func (c *cursor) rejectsRecord(rec *message.Record) bool {
	return c.deleted != nil && c.deleted.Hides(rec) || c.filter != nil && !c.filter.MatchRecord(rec)
}

// entriesToExamine returns the queue entries for a batch. The batch's Min and Max must be set. The caller
// must release the entries.
func (c *cursor) entriesToExamine() (consumequeue.Entries, error) {
	s := c.store
	count := max(s.readLimits.entriesToExamine, c.maxMessages) // a filter may reject many entries
	if c.filter == nil {
		count = min(c.maxMessages, s.readLimits.cached.messages) + maxPrefetchRecords
	}
	alwaysUsesMapping := s.opt.ColdRead == ColdFault
	if alwaysUsesMapping || !s.isProbablyOld(c.start, c.batch.Min, c.batch.Max) {
		return c.queue.Entries(c.start, count)
	}
	// Old entries may have to come from the disk. ColdEntries copies them with a system call to
	// avoid page faults.
	return c.queue.ColdEntries(c.start, count)
}

// isProbablyOld guesses whether the message at a queue offset has left the page cache, without
// reading its entry. It assumes that the queue's messages, [first, next), are spread evenly over
// the log. For example, message 75 of [0, 100) lies a quarter of the log before the end.
func (s *Store) isProbablyOld(offset, first, next int64) bool {
	logEnd := s.log.Committed()
	newerShare := float64(next-offset) / float64(next-first)
	newerBytes := int64(newerShare * float64(logEnd-s.log.MinOffset()))
	return s.log.Loader().IsOld(logEnd - newerBytes)
}
