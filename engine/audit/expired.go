package audit

import (
	"commitlab/engine/internal/consumequeue"
)

// LastExpired returns the last expired entry of each consume queue that has one. An entry is
// expired if its record ends at or before logMin, the start of the commit log. Unlike the engine,
// LastExpired reads past corrupt entries.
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
