package engine

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// These methods end a batch at a message that cannot be delivered, whose queue offset is the batch's Next.
// A batch has either messages or a fault, so a fault after some messages is left to the next batch.

// endWithoutRecord ends the batch at an entry e that refers to no record.
func (c *cursor) endWithoutRecord(e consumequeue.Entry) error {
	s, r := c.store, c.batch
	if c.queue.IsEntryLost(r.Next, e) {
		s.dispatch.ReportCorruption(c.queue, fmt.Errorf("offset %d: %w", r.Next, consumequeue.ErrLost))
		if len(r.Messages) > 0 {
			return nil
		}
		return c.readError(errors.Join(unreadable(consumequeue.ErrLost), s.dispatch.Failure()))
	}
	if !e.IsPrefill() { // the entry has expired, and reads as zeros
		return c.endAtFailedRead(r.Next+1, ErrNotFound)
	}
	// The message was not in the log when the queue was rebuilt.
	end, err := s.reader.SkipPlaceholders(c.queue, r.Next)
	if err != nil {
		return c.endAtFailedRead(end, err)
	}
	c.endAtGap(end)
	return nil
}

// endAtFailedRead ends the batch because reading a message failed with err. afterCorruption is the queue
// offset at which the reader can continue if the message is corrupt.
func (c *cursor) endAtFailedRead(afterCorruption int64, err error) error {
	r := c.batch
	switch {
	case c.store.reader.IsClosing():
		// Close may have caused the failure. Undo the whole batch, so that no message is skipped.
		r.reset()
		r.Next, r.Bytes = c.start, 0
		return fmt.Errorf("get from queue %s: %w", c.queue.Dir(), ErrClosing)
	case errors.Is(err, ErrNotFound):
		c.endAtGap(r.Next + 1)
		return nil
	case len(r.Messages) > 0:
		return nil
	}
	err = c.readError(err)
	if isCorruption(err) {
		c.stoppedAt, r.Next = r.Next, afterCorruption
	}
	return err
}

func (c *cursor) readError(err error) error {
	return fmt.Errorf("get from queue %s: read the message at queue offset %d: %w", c.queue.Dir(), c.batch.Next, err)
}

// endAtGap ends the batch because the messages up to at least the queue offset end are gone. If they are its
// first, it moves Next past them and past the adjoining ones.
func (c *cursor) endAtGap(end int64) {
	if c.batch.Next > c.start || c.skipDeleted() {
		return
	}
	for c.isGone(end) {
		end++
	}
	c.batch.Status, c.batch.Next = MessageWasRemoving, end
}

// isGone reports whether the queue has an entry at an offset whose record was deleted or skipped.
func (c *cursor) isGone(offset int64) bool {
	entry, ok := c.queue.Read(offset)
	if !ok || c.store.reader.IsSkipped(entry.PhysicalOffset) {
		return ok
	}
	var rec message.Record
	_, err := c.store.reader.ReadQueued(&rec, c.buffer(), c.queue, offset, entry)
	return errors.Is(err, ErrNotFound)
}

// skipDeleted moves past the messages that retention has deleted. If the message at the batch's Next is one
// of them, it advances Next to the start of the queue and sets the status OffsetTooSmall. In any case, it
// updates Min and Max to the exact bounds of the queue.
//
// Do not call it for a reader of recent messages. It can be slow after a deletion, because it then
// reads old queue entries from a busy disk.
func (c *cursor) skipDeleted() (skipped bool) {
	r := c.batch
	r.Min, r.Max = c.store.reader.Bounds(c.queue.Queue)
	if r.Next < r.Min {
		r.Status, r.Next = OffsetTooSmall, r.Min
	}
	return r.Status == OffsetTooSmall
}
