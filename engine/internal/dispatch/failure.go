package dispatch

import (
	"errors"
	"fmt"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
)

// ErrStopped reports that the dispatcher cannot get past a record. It wraps ErrBehind.
var ErrStopped = fmt.Errorf("%w and has stopped", ErrBehind)

// Failure returns an error wrapping ErrStopped while the next record is corrupt or unreadable. It
// takes no lock.
func (d *Dispatcher) Failure() error {
	if err := d.failure.Load(); err != nil {
		return *err
	}
	return nil
}

// updateFailure stores the outcome of an attempt to dispatch, for [Dispatcher.Failure] to report. A
// nil err clears the stored error. So does a full disk, because retention will free space. Any
// other error is stored, and wakes all waiting readers. The caller holds mu.
func (d *Dispatcher) updateFailure(err error) {
	if err == nil || fsutil.IsDiskFull(err) {
		if d.failure.Load() != nil { // every put reads this field, so it is not written needlessly
			d.failure.Store(nil)
		}
		return
	}
	remedy := "close the store and open it with the option onCorruption set to skip, which gives up the corrupt records"
	if _, corrupt := errors.AsType[*commitlog.CorruptionError](err); !corrupt {
		remedy = "the store retries; if the error lasts, check the disk, " + remedy
	}
	// Use %v for the cause. A reader that found a wrapped CorruptionError would assume that it can
	// skip one message and continue.
	failure := fmt.Errorf("%w: %v; %s", ErrStopped, err, remedy)
	d.failure.Store(&failure)
	d.waiters.notifyAll()
}
