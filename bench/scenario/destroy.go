package scenario

import (
	"fmt"
	"math"
	"time"

	"commitlab/bench/measure"
	"commitlab/engine"
)

// destroyer fills some files and destroys them, with nothing beside it but pressure:
//
//	put ─► N files full ─► flush ─► DeleteExpired ─► every step of each file ─► gone
//	                                ├──────────────────── expire ───────────────┤
//
// One operation is one such round. All files but the last expire: their records are
// older than a millisecond.
type destroyer struct {
	*appender
	fill int64 // bytes put in a round
}

// goneWithin is how long a round waits for its files, including readers that hold
// them.
const goneWithin = time.Minute

func newDestroyer(spec Spec) measure.Instance {
	fill := max(spec.MaxBytes, spec.Options.CommitLogFileBytes)
	spec.MaxBytes = math.MaxInt64 // a run ends by time or count
	return &destroyer{appender: newAppender(spec, destroyOps...), fill: fill}
}

// Op is one round.
func (d *destroyer) Op(w *measure.Worker) error {
	writer := d.writers[w.ID]
	for filled := int64(0); filled < d.fill; {
		r, err := d.put(writer)
		if err != nil {
			return err
		}
		filled += int64(r.Size)
	}
	if err := d.store.Flush(); err != nil { // only durable files are deleted
		return err
	}
	before := d.files.Load()
	start := w.Now()
	deleted, err := d.expire(goneWithin)
	if err != nil {
		return err
	}
	for d.files.Load()-before < deleted {
		if w.Now()-start > goneWithin {
			return fmt.Errorf("%d of %d deleted files are still there after %v", before+deleted-d.files.Load(), deleted, goneWithin)
		}
		time.Sleep(100 * time.Microsecond)
	}
	w.Observe(opExpire, w.Now()-start)
	return nil
}

// Storage leaves out what the files take: after a round the log holds next to nothing.
func (d *destroyer) Storage() measure.Storage {
	s := d.appender.Storage()
	s.OnDisk = 0
	return s
}

// expire deletes all files that have expired and returns how many. With destroy blocking
// a held file is in the way; it is tried again as often as the cleaner would.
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
			return files, fmt.Errorf("readers still hold up the first file after %v", within)
		}
		time.Sleep(pause)
	}
}
