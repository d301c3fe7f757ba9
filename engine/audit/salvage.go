package audit

import (
	"context"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/message"
)

// The functions in this file recover information that exists only in the consume queues or the
// index, and cannot be rebuilt from the commit log. Unlike the engine, they read past corrupt
// entries.

// DeliveryTimes reads the delivery times of delayed messages from their queue entries, so that they
// can be preserved when the queues are rebuilt. The result maps the log offset of each record to a
// Unix time in milliseconds. An entry may hold a tag hash instead, so check each value with
// [message.Record.IsTagsCode].
func DeliveryTimes(dir string) (map[int64]int64, error) {
	queues, err := loadQueues(newReport(dir), dir)
	if err != nil {
		return nil, err
	}
	times := make(map[int64]int64)
	for _, q := range queues.byName[message.ScheduleTopic] {
		err := q.eachMessage(func(_ int64, e consumequeue.Entry) error {
			// The tags code of a delayed message is its delivery time. If the queue has extension
			// files, the entry holds only the address of the code in those files.
			if consumequeue.IsExtAddress(e.TagsCode) {
				ext, ok, err := queues.readExtension(q, e.TagsCode)
				if err != nil {
					return err
				}
				if !ok {
					return nil // the delivery time was lost with the extension entry
				}
				e.TagsCode = ext.TagsCode
			}
			// A partly zeroed entry seems to point at log offset 0. It must not overwrite the time
			// of the real record at that offset.
			if _, known := times[e.PhysicalOffset]; !known {
				times[e.PhysicalOffset] = e.TagsCode
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return times, nil
}

// LastExpired returns the last expired entry of each consume queue that has one. An entry is
// expired if its record ends at or before logMin, the start of the commit log.
func LastExpired(dir string, logMin int64) (entries []EntryLine, err error) {
	queues, err := loadQueues(newReport(dir), dir)
	if err != nil {
		return nil, err
	}
	if logMin == 0 { // nothing has expired yet
		return nil, nil
	}
	for _, q := range queues.all {
		last := EntryLine{Topic: q.topic, QueueID: q.id}
		err := q.eachMessage(func(offset int64, e consumequeue.Entry) error {
			inOrder := e.PhysicalOffset >= last.End() // otherwise the entry is corrupt
			expired := e.End() <= logMin
			if inOrder && expired {
				last.QueueOffset = offset
				last.Entry = e
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		if last.Valid() { // the queue has an expired entry
			entries = append(entries, last)
		}
	}
	return entries, nil
}

// IndexHasTags reports whether the index has an item for the tags of any record. RocketMQ writes
// such items since 5.4. The search reads each item and its record, and stops at the first match.
func IndexHasTags(ctx context.Context, dir string) (bool, error) {
	r := newReport(dir)
	log, err := newLogWalk(r, dir)
	if err != nil {
		return false, err
	}
	items, err := loadIndex(r, dir, index.Layout{}, log) // a zero layout is inferred
	if err != nil {
		return false, err
	}
	for ctx.Err() == nil {
		item, ok, err := items.peek()
		if err != nil {
			return false, err
		}
		if !ok {
			return false, nil
		}
		rec, _, err := log.recordAt(item.Physical) // a missing record is zero, and has no tags
		if err != nil {
			return false, err
		}
		tags, ok := rec.Properties.Get(message.PropertyTags)
		if ok && item.Hash == message.TagsIndexHash(rec.Topic, tags) {
			return true, nil
		}
		items.consume(item)
	}
	return false, ctx.Err()
}

// eachMessage calls visit for each valid entry of the queue, except pre-fill entries.
func (q *queue) eachMessage(visit func(offset int64, e consumequeue.Entry) error) error {
	for offset := range q.offsets() {
		e, err := q.entryAt(offset)
		if err != nil {
			return err
		}
		if !e.IsMessage() {
			continue
		}
		if err := visit(offset, e); err != nil {
			return err
		}
	}
	return nil
}
