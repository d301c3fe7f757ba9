package retention

import (
	"slices"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/storedir"
)

// Hold calls f while no file and no topic is deleted, and keeps the store from closing. Puts may be
// waiting for retention, so f must be quick.
func (c *Cleaner) Hold(f func() error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closing() {
		return commitlog.ErrClosing
	}
	return f()
}

// All returns the current end of every queue. Call it during Cleaner.Hold.
func (q *QueueEnds) All() []storedir.QueueEnd {
	ends := slices.Clone(q.state.Unrestored)
	for _, queue := range q.queues.All() {
		ends = append(ends, endOf(queue))
	}
	return ends
}
