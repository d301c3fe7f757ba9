package engine

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// A logReader reads single records from the commit log. It is safe for concurrent use.
type logReader struct {
	log     *commitlog.Log
	closing <-chan struct{} // closed when Store.Close begins
}

// isClosing reports whether Close has begun. From then on, a read can fail even though the message
// is still in the store.
func (r *logReader) isClosing() bool {
	select {
	case <-r.closing:
		return true
	default:
		return false
	}
}

// orClosing returns ErrClosing if Close has begun, and err otherwise.
func (r *logReader) orClosing(err error) error {
	if r.isClosing() {
		return ErrClosing
	}
	return err
}

// at reads the record at a log offset into m. It returns a view that starts with the record's
// bytes, which the caller must release. The parameter "likely" is the expected record size in
// bytes, or 0 if unknown.
func (r *logReader) at(m *StoredMessage, offset, likely int64) (segment.View, error) {
	view, err := r.log.Record(&m.Record, offset, likely)
	if err == nil {
		m.bytes = view.Bytes()[:m.Size:m.Size]
		return view, nil
	}
	m.dropBytes()
	if errors.Is(err, segment.ErrClosed) && !r.isClosing() { // retention has just deleted the file
		return segment.View{}, fmt.Errorf("read commit log: %w: %w", ErrNotFound, err)
	}
	return segment.View{}, fmt.Errorf("read commit log: %w", classify(err))
}

// queued reads the record at the log offset physical into m, and returns a view that the caller
// must release. It checks that the record has the given topic, queue ID and queue offset. If not,
// the queue entry that led to it is corrupt, and the error is ErrNotFound.
func (r *logReader) queued(m *StoredMessage, physical int64, topic string, queueID int32, offset int64) (segment.View, error) {
	view, err := r.at(m, physical, 0)
	if err != nil {
		return segment.View{}, err
	}
	if !m.isAt(topic, queueID, offset) {
		err := fmt.Errorf("%w: entry %d of queue %s/%d points to commit log offset %d, which holds message %d of queue %s/%d",
			ErrNotFound, offset, topic, queueID, physical, m.QueueOffset, m.Topic, m.QueueID)
		discard(m, view)
		return segment.View{}, err
	}
	return view, nil
}

// A logSpan is a part of the commit log that is in memory and to which a Result holds a reference.
type logSpan struct {
	from  int64 // log offset
	bytes []byte
}

// read reads the record at a log offset into m, and reports whether the span holds a valid one. The
// caller must guard against memory faults.
func (s logSpan) read(m *StoredMessage, offset int64) bool {
	if offset < s.from || offset-s.from >= int64(len(s.bytes)) {
		return false
	}
	b := s.bytes[offset-s.from:]
	if commitlog.Decode(&m.Record, b, offset) != nil {
		return false
	}
	m.bytes = b[:m.Size:m.Size]
	return true
}

// isAt reports whether m is the message at the given offset of a queue.
func (m *StoredMessage) isAt(topic string, queueID int32, offset int64) bool {
	return m.QueueOffset == offset && m.QueueID == queueID && string(m.Topic) == topic || isLight(&m.Record, topic, queueID)
}

// isLight reports whether a record lists the given queue as one of its light message queues
// (RocketMQ's LMQ).
func isLight(rec *message.Record, topic string, queueID int32) bool {
	for place := range rec.LightPositions() {
		if place.QueueID == queueID && string(place.Topic) == topic {
			return true
		}
	}
	return false
}
