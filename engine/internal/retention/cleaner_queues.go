package retention

import (
	"errors"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
)

// pendingQueues lists the consume queues that the cleaner has yet to check for obsolete files. A
// file is obsolete if all its entries point below the log offset in the first field.
type pendingQueues struct {
	queues []consumequeue.NamedQueue
	first  int64
	failed bool // a deletion failed, so the next pass checks all queues again
}

// cleanDerived deletes the index files whose records have all been deleted, and starts doing the
// same for the consume queues. The argument named first is the start offset of the commit
// log. The caller holds the lock.
func (c *Cleaner) cleanDerived(first int64, now time.Time) (err error) {
	if c.Index != nil {
		_, err = c.Index.DeleteBefore(first, now, c.Grace)
	}
	if len(c.pending.queues) == 0 && first != c.minAt {
		c.pending = pendingQueues{queues: c.Queues.All(), first: first}
	}
	return errors.Join(err, c.cleanQueues(now))
}

// cleanQueuesFor is how long one call of cleanQueues may delay the next deletion of a log file.
const cleanQueuesFor = 20 * time.Millisecond

// cleanQueues deletes consume queue files whose records have all been deleted. One call deletes
// files from at most policy.Batch queues, so that cleaning thousands of queues does not monopolize
// the disk. The caller holds the lock.
func (c *Cleaner) cleanQueues(now time.Time) error {
	b := &c.pending
	if len(b.queues) == 0 || c.closing() {
		return nil
	}
	var errs []error
	began := time.Now()
	for cleaned := 0; len(b.queues) > 0 && cleaned < c.Policy.Batch && time.Since(began) < cleanQueuesFor; b.queues = b.queues[1:] {
		e := b.queues[0]
		if !e.MayShrink(b.first) || c.Queues.Get(e.Topic, e.ID) != e.Queue { // or its topic was deleted
			continue
		}
		deleted, err := e.DeleteBefore(b.first, now)
		if deleted > 0 {
			cleaned++
		}
		b.failed = b.failed || err != nil
		errs = append(errs, err)
	}
	if len(b.queues) > 0 {
		c.Schedule.ResumeAt = now.Add(c.Pause)
	} else if !b.failed {
		c.minAt = b.first
	}
	return errors.Join(errs...)
}

// finishDeletions retries failed topic deletions. It also forgets deleted topics that have no
// records left in the log. DeleteExpired does not call it, so a topic that cannot be removed never
// makes DeleteExpired fail. The caller holds the lock.
func (c *Cleaner) finishDeletions(now time.Time) error {
	if c.Queues == nil || c.closing() {
		return nil
	}
	err := c.Ends.Prune() // first, or recovery could restore the queues of a forgotten topic
	if err == nil {
		err = c.Dispatch.PruneDeletions()
	}
	return errors.Join(err, c.Queues.FinishDeletions(now))
}

// DeleteTopic deletes the queues of a topic. It takes the cleaner's lock so that it never runs
// during a retention step or after Close.
func (c *Cleaner) DeleteTopic(topic string) error {
	c.Lock()
	defer c.Unlock()
	if c.closing() {
		return commitlog.ErrClosing
	}
	if err := c.Dispatch.DeleteTopic(topic); err != nil {
		return err
	}
	c.Ends.forget(topic)
	return nil
}
