package retention

import (
	"errors"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
)

// pendingQueues lists the consume queues that the cleaner has yet to check for obsolete files. A
// file is obsolete if all its entries point below logStart.
type pendingQueues struct {
	queues   []consumequeue.NamedQueue
	logStart int64
	failed   bool // a deletion failed, so the next pass checks all queues again
}

// cleanIndexAndQueues deletes the index files whose records have all been deleted, and starts doing
// the same for the consume queues. The caller holds the lock.
func (c *Cleaner) cleanIndexAndQueues(logStart int64, now time.Time) error {
	var indexErr error // does not stop the cleaning of the queues
	if c.cfg.Index != nil {
		_, indexErr = c.cfg.Index.DeleteBefore(logStart)
	}
	// Checking all queues may take several calls, and c.toClean holds the remaining ones. A new
	// round is needed only if the start of the log has moved since the last successful round.
	previousRoundDone := len(c.toClean.queues) == 0
	if previousRoundDone && logStart != c.queuesCleanedBelow {
		c.toClean = pendingQueues{queues: c.cfg.Queues.All(), logStart: logStart}
	}
	return errors.Join(indexErr, c.cleanQueues(now))
}

// maxCleanTime is how long one call of cleanQueues may delay the next deletion of a log file.
const maxCleanTime = 20 * time.Millisecond

// cleanQueues deletes consume queue files whose records have all been deleted. It takes the queues
// from c.toClean, and leaves the rest there for a later call. The caller holds the lock.
//
// It stops after deleting files from Policy.FilesPerPass queues, or after maxCleanTime, so that
// cleaning thousands of queues does not monopolize the disk.
func (c *Cleaner) cleanQueues(now time.Time) error {
	pending := &c.toClean
	if len(pending.queues) == 0 || c.closing() {
		return nil
	}
	var errs []error
	began := time.Now()
	queuesCleaned := 0
	for len(pending.queues) > 0 && queuesCleaned < c.cfg.Policy.FilesPerPass && time.Since(began) < maxCleanTime {
		q := pending.queues[0]
		pending.queues = pending.queues[1:]
		if !q.MayShrink(pending.logStart) {
			continue
		}
		if c.cfg.Queues.Get(q.Topic, q.ID) != q.Queue {
			continue // its topic was deleted
		}
		filesDeleted, err := q.DeleteBefore(pending.logStart)
		if filesDeleted > 0 {
			queuesCleaned++
		}
		if err != nil {
			pending.failed = true
			errs = append(errs, err)
		}
	}
	if len(pending.queues) > 0 {
		c.schedule.pausedUntil = now.Add(c.cfg.Pause)
	} else if !pending.failed { // after a failure, the next pass checks all queues again
		c.queuesCleanedBelow = pending.logStart
	}
	return errors.Join(errs...)
}

// finishTopicDeletions forgets the topic deletions that no longer matter, and retries the failed
// ones. DeleteExpired does not call it, so a topic that cannot be removed never
// makes DeleteExpired fail. The caller holds the lock.
func (c *Cleaner) finishTopicDeletions() error {
	if c.closing() {
		return nil
	}
	forgetErr := c.forgetDeletedTopics()
	retryErr := c.cfg.Queues.FinishDeletions()
	return errors.Join(forgetErr, retryErr)
}

// forgetDeletedTopics forgets the topic deletions that no longer matter. The caller holds the lock.
func (c *Cleaner) forgetDeletedTopics() error {
	// First remove the queues of deleted topics from c.queueEnds. Once a deletion is forgotten,
	// recovery would recreate any of the topic's queues that c.queueEnds still lists.
	if err := c.queueEnds.Prune(); err != nil {
		return err
	}
	return c.cfg.Dispatch.PruneDeletions()
}

// DeleteTopic deletes the queues of a topic. It takes the cleaner's lock so that it never runs
// during a retention step or after Close.
func (c *Cleaner) DeleteTopic(topic string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closing() {
		return commitlog.ErrClosing
	}
	if err := c.cfg.Dispatch.DeleteTopic(topic); err != nil {
		return err
	}
	c.queueEnds.forget(topic)
	return nil
}
