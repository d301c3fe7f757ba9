package engine

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
)

// A recordReader reads single records from the commit log. It is safe for concurrent use.
type recordReader struct {
	log     *commitlog.Log
	closing <-chan struct{} // closed when Store.Close begins
}

// IsClosing reports whether Close has begun. From then on, a read can fail even though the message
// is still in the store.
func (r *recordReader) IsClosing() bool {
	select {
	case <-r.closing:
		return true
	default:
		return false
	}
}

// OrClosing returns ErrClosing if Close has begun, and err otherwise.
func (r *recordReader) OrClosing(err error) error {
	if r.IsClosing() {
		return commitlog.ErrClosing
	}
	return err
}

// unknownSize tells recordReader.ReadRecord that the caller has no estimate of the record's size.
const unknownSize = 0

// ReadRecord copies the record at a log offset to a buffer, decodes it into rec, and returns the copy.
// likelyBytes is the expected size, or unknownSize.
func (r *recordReader) ReadRecord(rec *message.Record, to *commitlog.Buffer, offset, likelyBytes int64) ([]byte, error) {
	record, err := r.log.ReadRecord(rec, to, offset, likelyBytes)
	if err == nil {
		return record, nil
	}
	if errors.Is(err, segment.ErrClosed) && !r.IsClosing() { // retention has just deleted the file
		return nil, fmt.Errorf("read commit log: %w: %w", commitlog.ErrNotFound, err)
	}
	return nil, fmt.Errorf("read commit log: %w", classify(err))
}

// IsSkipped reports whether a log offset lies in a corrupt range that recovery has skipped.
func (r *recordReader) IsSkipped(offset int64) bool {
	return r.log.SkippedRanges().Overlaps(offset, offset+1)
}
