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

// isClosing reports whether Close has begun, so that what cannot be read may
// still be in the store.
func (r *logReader) isClosing() bool {
	select {
	case <-r.closing:
		return true
	default:
		return false
	}
}

// orClosing returns err, or ErrClosing in its place once Close has begun.
func (r *logReader) orClosing(err error) error {
	if r.isClosing() {
		return ErrClosing
	}
	return err
}

// at reads the record at offset into m and returns the view of its bytes, which the caller must
// release. likely is the probable size of the record in bytes, 0 if that is not known.
func (r *logReader) at(m *StoredMessage, offset, likely int64) (segment.View, error) {
	view, err := r.log.Record(&m.Record, offset, likely)
	if err == nil {
		m.bytes = view.Bytes()
		return view, nil
	}
	m.dropBytes()
	if errors.Is(err, segment.ErrClosed) && !r.isClosing() { // deleted just now
		return segment.View{}, fmt.Errorf("at: %w: %w", ErrNotFound, err)
	}
	return segment.View{}, fmt.Errorf("at: %w", classify(err))
}

// queued is at for the record that the queue entry at offset points to. A record of another queue
// or queue offset means that the entry is corrupt.
func (r *logReader) queued(m *StoredMessage, physical int64, topic string, queueID int32, offset int64) (segment.View, error) {
	view, err := r.at(m, physical, 0)
	if err != nil {
		return segment.View{}, err
	}
	if (m.QueueOffset != offset || m.QueueID != queueID || string(m.Topic) != topic) && !isLight(m.Record, topic, queueID) {
		err := fmt.Errorf("%w: the unit at %d of queue %s/%d points at %d, where message %d of %s/%d stands",
			ErrNotFound, offset, topic, queueID, physical, m.QueueOffset, m.Topic, m.QueueID)
		discard(m, view)
		return segment.View{}, err
	}
	return view, nil
}

// isLight reports whether a record names a queue as one that it is in beside its own.
func isLight(rec message.Record, topic string, queueID int32) bool {
	for place := range rec.LightPositions() {
		if place.QueueID == queueID && string(place.Topic) == topic {
			return true
		}
	}
	return false
}
