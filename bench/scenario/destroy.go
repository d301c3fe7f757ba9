package scenario

import (
	"fmt"
	"math"
	"time"

	"commitlab/bench/measure"
	"commitlab/engine"
)

// A destroyer measures file deletion in an otherwise idle store. Each operation is one round that
// fills some commit log files and deletes them:
//
//	put ─► N files full ─► flush ─► DeleteExpired ─► unlink, unmap, close ─► done
//	                                ├─────────────────── expire ────────────────┤
//
// The retention time is one millisecond, so every file but the last expires.
type destroyer struct {
	*appender
	fill int64 // bytes to put in each round
}

// deleteTimeout is how long a round of the destroy scenario waits for its files to be deleted,
// including the time that readers hold them.
const deleteTimeout = time.Minute

// expiryWait lets the files of a round expire, even on a disk that flushes them within the
// retention time. Store times have a resolution of one millisecond.
const expiryWait = 3 * time.Millisecond

func newDestroyer(spec Spec) measure.Instance {
	fill := max(spec.MaxBytes, spec.Options.CommitLogFileBytes)
	spec.MaxBytes = math.MaxInt64 // only the duration or operation count ends the run
	return &destroyer{appender: newAppender(spec, destroyOps...), fill: fill}
}

// Op fills commit log files, deletes them, and waits until the deletion is complete.
func (d *destroyer) Op(w *measure.Worker) error {
	writer := d.writers[w.ID]
	for n := int64(0); n < d.fill; {
		r, err := d.put(writer)
		if err != nil {
			return err
		}
		n += int64(r.Size)
	}
	if err := d.store.Flush(); err != nil { // the store deletes only flushed files
		return err
	}
	time.Sleep(expiryWait)
	before := d.files.Load()
	start := w.Now()
	deleted, err := d.expire(deleteTimeout)
	if err != nil {
		return err
	}
	for d.files.Load()-before < deleted {
		if w.Now()-start > deleteTimeout {
			return fmt.Errorf("%d of %d expired files have not been deleted after %v", before+deleted-d.files.Load(), deleted, deleteTimeout)
		}
		time.Sleep(100 * time.Microsecond)
	}
	w.Observe(opExpire, w.Now()-start)
	return nil
}

// Storage reports no disk usage, because the commit log is almost empty after each round.
func (d *destroyer) Storage() measure.Storage {
	s := d.appender.Storage()
	s.OnDisk = 0
	return s
}

// expire deletes all expired files and returns their number. With destroy=blocking, a file that a
// reader holds stops the deletion, so expire retries at the cleaner's interval.
func (d *destroyer) expire(within time.Duration) (files int64, err error) {
	o := d.store.Options()
	pause := o.CleanInterval
	for tries := within / pause; ; tries-- {
		deleted, err := d.store.DeleteExpired()
		files += int64(deleted.Files)
		if err != nil || o.Destroy != engine.DestroyBlocking || d.store.Snapshot().Retention.HeldFiles == 0 {
			return files, err
		}
		if tries <= 0 {
			return files, fmt.Errorf("cannot delete the oldest file: readers still hold it after %v", within)
		}
		time.Sleep(pause)
	}
}
