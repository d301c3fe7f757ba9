package commitlog

// QueueOffsets returns a consistent snapshot of the end of the log and the next queue offset of
// each of a topic's queues that has received a message. It blocks appends while it runs.
func (l *Log) QueueOffsets(topic string) (end int64, next map[int32]int64) {
	l.lock.lock()
	defer l.lock.unlock()
	next = make(map[int32]int64)
	for key, offset := range l.offsets.All() {
		if key.Topic == topic && offset > 0 {
			next[key.ID] = offset
		}
	}
	return l.Appended(), next
}

// RaiseQueueOffset raises the next offset of a queue to at least next. This is needed when the
// consume queue has entries for records that are no longer in the log.
func (l *Log) RaiseQueueOffset(topic string, id int32, next int64) {
	l.lock.lock()
	defer l.lock.unlock()
	at := l.offsets.Of(topic, id)
	*at = max(*at, next)
}
