package retention

import (
	"errors"
	"fmt"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/segment"
)

// PhaseSync is the phase of a deletion that makes the next offsets of the queues durable.
const PhaseSync = "sync"

const (
	// retryDeleteInterval is the time between attempts to delete a file whose deletion has failed,
	// unless the cause was a shortage of descriptors or memory.
	retryDeleteInterval = 2 * time.Minute
	// retrySyncInterval is the longest pause after a failure of preserveOffsets.
	retrySyncInterval = time.Second
)

// apply deletes the file that a decision has selected, and then decides again. If the file is nil,
// it logs why files are kept. The caller holds the lock.
func (c *Cleaner) apply(state State, file *Deletion) (deleted bool, err error) {
	if file == nil {
		c.obstructed = false
		c.stalled.Store(nil)
		c.reportKept(state)
		c.reportIdle(state)
		c.warnFilling(Fullest(state.Disks))
		return false, nil
	}
	deleted, err = c.retire(state, *file)
	c.obstructed = !deleted
	if deleted {
		c.reportDeleted(*file)
	}
	c.decide(state.Now)
	return deleted, err
}

// retire tries to remove the oldest file from the commit log. The caller holds the lock.
func (c *Cleaner) retire(state State, file Deletion) (retired bool, err error) {
	if file.AgeWarning != "" && c.warnedAge != file.Path {
		c.warnedAge = file.Path
		c.Logger.Warn("the age of a commit log file is uncertain", "file", file.Path, "reason", file.AgeWarning)
	}
	if !file.DeletePending {
		preserved, err := c.preserveOffsets(file, state)
		if !preserved {
			return false, err
		}
		c.reportLostDelayed(file)
	} else if state.Now.Sub(c.failedAt) < retryDeleteInterval {
		return false, nil
	}
	if c.Blocking {
		c.blocked = c.Log.Withdraw(state.Now, c.Grace)
	}
	if c.blocked {
		return false, nil
	}
	retired, err = c.Log.Retire(file.Base, state.Now)
	if !retired {
		if !fsutil.IsShortage(err) {
			c.failedAt = state.Now
		}
		return false, err
	}
	if err != nil {
		c.Logger.Warn("a deleted commit log file could not be unmapped or closed; "+
			"its space may stay in use until the process ends", "err", err)
	}
	c.failedAt = time.Time{}
	return true, nil
}

// preserveOffsets reports whether a commit log file can be deleted without the risk that a queue
// uses an offset twice; see QueueEnds. If not, the file is kept even on a full disk. The caller
// holds the lock.
func (c *Cleaner) preserveOffsets(file Deletion, state State) (ok bool, err error) {
	if c.Ends.Flusher == nil { // there are no queues, or Open has chosen a safe limit
		return true, nil
	}
	if state.Request == NoRequest && state.Now.Before(c.syncAt) {
		return false, nil
	}
	if c.OnDestroy != nil {
		defer func(start time.Time) {
			c.OnDestroy(segment.DestroyPhase{
				Path:     file.Path,
				Name:     PhaseSync,
				Start:    start,
				Duration: time.Since(start),
				Bytes:    file.End - file.Base,
			})
		}(time.Now())
	}
	err = c.Ends.preserve(file.End)
	if err == nil {
		c.stalled.Store(nil)
		return true, nil
	}
	c.syncAt = state.Now.Add(min(c.Interval, retrySyncInterval))
	err = fmt.Errorf("keep %s, because the next offset of a consume queue cannot be saved without it: %w",
		file.Path, err)
	c.stalled.Store(new(err.Error()))
	return false, err
}

// finish ends a cleaning pass. It deletes the index and queue files that point to deleted records,
// and reclaims deleted files that readers have held for too long. The caller holds the lock.
func (c *Cleaner) finish(now time.Time) error {
	if c.closing() {
		return commitlog.ErrClosing
	}
	held, err := c.Log.Reap(now, c.Grace)
	if c.blocked {
		held++
	}
	errs := []error{err}
	if c.Queues != nil {
		errs = append(errs, c.cleanDerived(c.Log.Min(), now))
		n, err := c.Queues.Reap(now, c.Grace)
		held += n
		errs = append(errs, err)
	}
	c.held.Store(int64(held))
	return errors.Join(errs...)
}
