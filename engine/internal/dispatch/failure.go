package dispatch

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
)

// ErrStopped reports that dispatch cannot continue, for another reason than a shortage. It wraps
// ErrBehind.
var ErrStopped = fmt.Errorf("%w and has stopped", ErrBehind)

// errWrite distinguishes the errors of the queues and the index from those of the log.
var errWrite = errors.New("cannot write the queue entry or the keys")

// Err returns the reason why dispatch does not advance, or nil. The error wraps ErrBehind. It also
// wraps ErrStopped, unless the cause is a shortage of space, inodes, descriptors or memory. Err
// takes no lock.
func (d *Dispatcher) Err() error {
	if err := cmp.Or(d.corruption.Load(), d.lastErr.Load()); err != nil {
		return *err
	}
	return nil
}

// Failure is like Err, but ignores a shortage, which puts and readers can wait out.
func (d *Dispatcher) Failure() error {
	if err := d.Err(); errors.Is(err, ErrStopped) {
		return err
	}
	return nil
}

// setErr records the outcome of an attempt to dispatch, for Err to report.
func (d *Dispatcher) setErr(err error) {
	switch {
	case err == nil:
		if d.lastErr.Load() != nil { // every put reads this field, so it is not written needlessly
			d.lastErr.Store(nil)
		}
	case fsutil.IsDiskFull(err) || fsutil.IsShortage(err):
		d.lastErr.Store(new(fmt.Errorf("%w until a shortage ends: %w", ErrBehind, err)))
	case errors.Is(err, errWrite) && isCorruptFile(err):
		d.stopForGood(err)
	default:
		// Use %v for the cause. A reader that found a wrapped CorruptionError would assume that it
		// can skip one message and continue.
		d.lastErr.Store(new(fmt.Errorf("%w: %v; %s", ErrStopped, storedir.ExplainPermission(err), remedy(err))))
		d.waiters.notifyAll()
	}
}

// isCorruptFile reports whether a write has failed because a file has lost or changed its contents.
func isCorruptFile(err error) bool {
	_, conflict := errors.AsType[*consumequeue.ConflictError](err)
	return conflict || errors.Is(err, segment.ErrTruncated) || errors.Is(err, fs.ErrNotExist)
}

// remedy returns the way out of an error after which dispatch is retried.
func remedy(err error) string {
	if errors.Is(err, errWrite) {
		return "the store retries; remove the cause, or close the store and open it again, which rebuilds lost files"
	}
	const skip = "close the store and open it with the option onCorruption set to skip, which gives up the corrupt records"
	if _, corrupt := errors.AsType[*commitlog.CorruptionError](err); corrupt {
		return skip
	}
	return "the store retries; if the error lasts, check the disk, " + skip
}

// stopForGood stops dispatch until the store is reopened.
func (d *Dispatcher) stopForGood(cause error) {
	err := fmt.Errorf("%w: %v; close the store and open it again, which rebuilds the lost entries from the commit log",
		ErrStopped, cause)
	if d.corruption.CompareAndSwap(nil, &err) {
		d.logger.Error("a consume queue or the index is corrupt; puts fail until the store is reopened", "err", err)
		d.waiters.notifyAll()
	}
}

// FoundCorruption reports whether a corrupt queue or index file has stopped dispatch. The
// checkpoint must then tell the next Open to trust no queue entry.
func (d *Dispatcher) FoundCorruption() bool { return d.corruption.Load() != nil }

// ReportCorruption stops dispatch, because a reader or a sync has found that q has lost entries.
func (d *Dispatcher) ReportCorruption(q consumequeue.NamedQueue, cause error) {
	if d.queues.Get(q.Topic, q.ID) == q.Queue { // otherwise they were deleted with their topic
		d.stopForGood(fmt.Errorf("consume queue %s: %w", q.Dir(), cause))
	}
}

// ReportUnreadable is called when the entry at a queue offset could not be read. It stops dispatch
// if the entry is zeroed, or another process has truncated or removed its file.
func (d *Dispatcher) ReportUnreadable(q consumequeue.NamedQueue, offset int64) {
	// Read Min last, because retention may be deleting the file.
	if err := q.CheckLength(offset); errors.Is(err, segment.ErrTruncated) && offset >= q.Min() {
		d.ReportCorruption(q, err)
		return
	}
	if e, err := q.Entry(offset); err == nil && q.IsEntryLost(offset, e) { // an I/O error does not prove a loss
		d.ReportCorruption(q, fmt.Errorf("offset %d: %w", offset, consumequeue.ErrLost))
	}
}
