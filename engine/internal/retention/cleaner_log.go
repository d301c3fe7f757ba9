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
	// maxReaderWait is how long a deletion waits with WaitForReaders, for example for a read that is
	// stuck on a slow disk. The file is then deleted, and stays mapped until the read ends.
	maxReaderWait = 2 * time.Minute
)

// deleteOrReport tries to delete the file that the policy has selected, and then updates the
// decision that puts obey. A nil file means that nothing can be deleted now. In that case it
// forgets earlier failures and logs why files are kept. The caller holds the lock.
func (c *Cleaner) deleteOrReport(state State, file *Deletion) (deleted bool, err error) {
	if file == nil {
		c.lastDeleteFailed = false
		c.stallReason.Store(nil)
		c.reportKeptForDelayed(state)
		c.noteUntrustedTime(state)
		c.warnFilling(state)
		return false, nil
	}
	deleted, err = c.preserveAndDelete(state, *file)
	c.lastDeleteFailed = !deleted
	if deleted {
		c.reportDeleted(*file)
		if file.Forced {
			c.unreclaimed = c.unreclaimed.add(state, c.cfg.Policy.FileBytes)
		}
	}
	c.updateDecision(state.Now) // also after a failure, so that puts stop waiting for this deletion
	return deleted, err
}

// preserveAndDelete is like tryDelete, but first makes the next offsets of the queues durable. If
// that fails, the file is kept for now.
func (c *Cleaner) preserveAndDelete(state State, file Deletion) (deleted bool, err error) {
	if !file.DeletePending { // the first attempt
		if preserved, err := c.preserveOffsets(file, state); !preserved {
			return false, err
		}
	}
	if c.cfg.BeforeDelete != nil {
		c.cfg.BeforeDelete(file.End)
	}
	return c.tryDelete(state, file)
}

// tryDelete tries to remove the oldest file from the commit log. The file is kept for now if a
// recent attempt has failed, or if WaitForReaders is set and readers hold the file. The caller holds
// the lock.
func (c *Cleaner) tryDelete(state State, file Deletion) (deleted bool, err error) {
	if file.AgeWarning != "" && c.warnedAgePath != file.Path {
		c.warnedAgePath = file.Path
		c.cfg.Logger.Warn("the age of a commit log file is uncertain", "file", file.Path, "reason", file.AgeWarning)
	}
	if !file.DeletePending { // the first attempt
		if err := c.flushDeliveries(); err != nil {
			return false, fmt.Errorf("keep %s until the delivered delayed messages are on disk: %w", file.Path, err)
		}
		c.reportLostDelayed(file)
		c.deleteBeganAt = state.Now
	} else if state.Now.Sub(c.deleteFailedAt) < retryDeleteInterval {
		return false, nil
	}
	if c.cfg.WaitForReaders {
		held := c.cfg.Log.CloseOldestToReaders()
		c.blockedByReaders = held && state.Now.Sub(c.deleteBeganAt) < maxReaderWait
		if c.blockedByReaders {
			return false, nil
		}
	}
	deleted, err = c.cfg.Log.DeleteOldest(file.Base)
	if !deleted {
		if !fsutil.IsShortage(err) { // a lack of descriptors or memory is retried without delay
			c.deleteFailedAt = state.Now
		}
		return false, err
	}
	if err != nil {
		c.cfg.Logger.Warn("a deleted commit log file could not be unmapped or closed; "+
			"its space may stay in use until the process ends", "err", err)
	}
	c.deleteFailedAt = time.Time{} // no failure delays the next deletion
	return true, nil
}

// flushDeliveries makes the delivered copies of delayed messages durable, so that their originals
// can be deleted.
func (c *Cleaner) flushDeliveries() error {
	if c.cfg.Delivery.DeliveredBelow() <= c.cfg.Log.Flushed() {
		return nil
	}
	return c.cfg.Log.Flush()
}

// preserveOffsets prepares the deletion of a commit log file by making the next offset of every
// queue durable. The file may hold a queue's last record, without which the queue could reuse
// offsets after a crash. If ok is false, the file must be kept even on a full disk. The caller
// holds the lock.
func (c *Cleaner) preserveOffsets(file Deletion, state State) (ok bool, err error) {
	if state.Request == NoRequest && state.Now.Before(c.retrySyncAt) {
		return false, nil // only a user's request retries this soon after a failure
	}
	if c.cfg.OnDestroy != nil { // report the duration of this call as a phase of the deletion
		defer func(start time.Time) {
			c.cfg.OnDestroy(segment.DestroyPhase{
				Path:     file.Path,
				Name:     PhaseSync,
				Start:    start,
				Duration: time.Since(start),
				Bytes:    file.End - file.Base,
			})
		}(time.Now())
	}
	if err := c.queueEnds.preserve(file.End); err != nil {
		c.retrySyncAt = state.Now.Add(min(c.cfg.PassInterval, retrySyncInterval))
		err = fmt.Errorf("keep %s, because the next offset of a consume queue cannot be saved without it: %w",
			file.Path, err)
		c.stallReason.Store(new(err.Error()))
		return false, err
	}
	c.stallReason.Store(nil)
	return true, nil
}

// finishPass ends a cleaning pass. It deletes the index and queue files that point to deleted
// records, and counts the deleted files that readers still hold. A failed step does not stop the
// later steps. The caller holds the lock.
func (c *Cleaner) finishPass(now time.Time) error {
	if c.closing() {
		return commitlog.ErrClosing
	}
	errs := []error{c.cfg.Log.ContinueDeletions()}
	heldLogFiles := c.cfg.Log.HeldFiles()
	if c.blockedByReaders { // the deletion of the oldest log file waits for its readers
		heldLogFiles++
	}
	errs = append(errs, c.cleanIndexAndQueues(c.cfg.Log.MinOffset(), now))
	heldQueueFiles, err := c.cfg.Queues.Reap()
	errs = append(errs, err)
	c.heldFiles.Store(int64(heldLogFiles + heldQueueFiles))
	return errors.Join(errs...)
}
