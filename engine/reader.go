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
	cached  bool            // the records are known to be in the page cache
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

// ReadRecord reads the record at a log offset into rec. It returns a view that starts with the
// record's bytes, which the caller must release. likelyBytes is the expected size, or unknownSize.
func (r *recordReader) ReadRecord(rec *message.Record, offset, likelyBytes int64) (view segment.View, err error) {
	if r.cached {
		view, err = r.log.ReadCached(rec, offset, likelyBytes)
	} else {
		view, err = r.log.ReadRecord(rec, offset, likelyBytes)
	}
	if err == nil {
		return view, nil
	}
	clearLogSlices(rec)
	if errors.Is(err, segment.ErrClosed) && !r.IsClosing() { // retention has just deleted the file
		return segment.View{}, fmt.Errorf("read commit log: %w: %w", commitlog.ErrNotFound, err)
	}
	return segment.View{}, fmt.Errorf("read commit log: %w", classify(err))
}

// clearLogSlices clears every slice of rec that points into the commit log.
func clearLogSlices(rec *message.Record) { rec.Topic, rec.Body, rec.Properties = nil, nil, nil }

// IsSkipped reports whether a log offset lies in a corrupt range that recovery has skipped.
func (r *recordReader) IsSkipped(offset int64) bool {
	return r.log.SkippedRanges().Overlaps(offset, offset+1)
}
