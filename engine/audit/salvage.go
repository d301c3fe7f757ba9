package audit

import (
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// The functions of this file read what the consume queues know and the log does not. Unlike the
// engine, they continue after a corrupt entry.

// DeliveryTimes returns the tags codes in the queues of delayed messages, by the log offset of the
// record. A code is a delivery time, in epoch ms, if [message.Record.IsTagsCode] accepts it.
func DeliveryTimes(dir string) (map[int64]int64, error) {
	t, err := loadQueues(newReport(dir), dir)
	if err != nil {
		return nil, err
	}
	times := make(map[int64]int64)
	for _, q := range t.byName[message.ScheduleTopic] {
		err := q.eachMessage(func(_ int64, u consumequeue.Entry) error {
			if consumequeue.IsExtAddress(u.TagsCode) {
				x, ok, err := t.extension(q, u.TagsCode)
				if !ok {
					return err
				}
				u.TagsCode = x.TagsCode
			}
			if _, known := times[u.PhysicalOffset]; !known { // a partly zeroed entry points at offset 0
				times[u.PhysicalOffset] = u.TagsCode
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return times, nil
}

// LastExpired returns, for each queue that has one, the last entry whose record ends at or before
// the log offset logMin.
func LastExpired(dir string, logMin int64) (entries []EntryLine, err error) {
	t, err := loadQueues(newReport(dir), dir)
	if err != nil || logMin == 0 {
		return nil, err
	}
	for _, q := range t.all {
		last := EntryLine{Topic: q.topic, QueueID: q.id}
		err := q.eachMessage(func(offset int64, u consumequeue.Entry) error {
			if u.PhysicalOffset >= last.End() && u.End() <= logMin {
				last.QueueOffset, last.Entry = offset, u
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		if last.Valid() {
			entries = append(entries, last)
		}
	}
	return entries, nil
}

// eachMessage visits the valid entries of a queue, except for pre-fill entries.
func (q *queue) eachMessage(visit func(offset int64, u consumequeue.Entry) error) error {
	for offset := q.first; offset < q.limit; offset++ {
		u, _, _, ok, err := q.read(offset)
		if ok && u.Valid() && !u.IsPrefill() {
			err = visit(offset, u)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
