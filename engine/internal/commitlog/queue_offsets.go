package commitlog

import (
	"context"

	"commitlab/engine/internal/putwait"
)

// QueueOffsets returns the end offset of the commit log and, by queue ID, the next offset of each
// queue of a topic. Queues that have never received a message are omitted. It blocks appends while
// it runs, so the results are consistent.
func (l *Log) QueueOffsets(topic string) (logEnd int64, nextOffsets map[int32]int64) {
	l.lock.Lock()
	defer l.lock.Unlock()
	nextOffsets = make(map[int32]int64)
	for id, offset := range l.nextQueueOffsets.Topic(topic) {
		if offset > 0 {
			nextOffsets[id] = offset
		}
	}
	return l.Appended(), nextOffsets
}

// NextQueueOffset returns the queue offset that the next message in a queue will get. It blocks
// appends while it runs.
func (l *Log) NextQueueOffset(topic string, id int32) int64 {
	l.lock.Lock()
	defer l.lock.Unlock()
	return l.nextQueueOffsets.Get(topic, id)
}

// NextQueueOffsetContext is like NextQueueOffset, but waits for a stalled append only until ctx
// ends. The error then wraps ctx.Err().
func (l *Log) NextQueueOffsetContext(ctx context.Context, topic string, id int32) (int64, error) {
	if !l.lock.lockBefore(&putwait.Deadline{Context: ctx}) {
		return 0, putwait.ContextErr(ctx)
	}
	defer l.lock.Unlock()
	return l.nextQueueOffsets.Get(topic, id), nil
}

// RaiseQueueOffset makes sure that the next message in a queue gets at least the given queue
// offset. This is needed when the consume queue has entries for records that are no longer in the
// log.
func (l *Log) RaiseQueueOffset(topic string, id int32, minOffset int64) {
	l.lock.Lock()
	defer l.lock.Unlock()
	nextOffset := l.nextQueueOffsets.GetOrAdd(topic, id)
	*nextOffset = max(*nextOffset, minOffset)
}
