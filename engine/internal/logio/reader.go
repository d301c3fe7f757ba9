package logio

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// A Reader reads single records from the commit log. It is safe for concurrent use.
type Reader struct {
	log     *commitlog.Log
	closing <-chan struct{} // closed when Store.Close begins
}

// NewReader returns a Reader for log.
func NewReader(log *commitlog.Log, closing <-chan struct{}) Reader {
	return Reader{log: log, closing: closing}
}

// IsClosing reports whether Close has begun. From then on, a read can fail even though the message
// is still in the store.
func (r *Reader) IsClosing() bool {
	select {
	case <-r.closing:
		return true
	default:
		return false
	}
}

// OrClosing returns ErrClosing if Close has begun, and err otherwise.
func (r *Reader) OrClosing(err error) error {
	if r.IsClosing() {
		return commitlog.ErrClosing
	}
	return err
}

// UnknownSize tells Reader.ReadRecord that the caller has no estimate of the record's size.
const UnknownSize = 0

// ReadRecord reads the record at a log offset into rec. It returns a view that starts with the
// record's bytes, which the caller must release. likelyBytes is the expected size, or UnknownSize.
func (r *Reader) ReadRecord(rec *message.Record, offset, likelyBytes int64) (segment.View, error) {
	view, err := r.log.ReadRecord(rec, offset, likelyBytes)
	if err == nil {
		return view, nil
	}
	clearLogSlices(rec)
	if errors.Is(err, segment.ErrClosed) && !r.IsClosing() { // retention has just deleted the file
		return segment.View{}, fmt.Errorf("read commit log: %w: %w", commitlog.ErrNotFound, err)
	}
	return segment.View{}, fmt.Errorf("read commit log: %w", Classify(err))
}

// clearLogSlices clears every slice of rec that points into the commit log.
func clearLogSlices(rec *message.Record) { rec.Topic, rec.Body, rec.Properties = nil, nil, nil }

// IsSkipped reports whether a log offset lies in a corrupt range that recovery has skipped.
func (r *Reader) IsSkipped(offset int64) bool {
	return r.log.SkippedRanges().Overlaps(offset, offset+1)
}
