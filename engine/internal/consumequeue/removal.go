package consumequeue

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
)

// ErrDeleting means that a queue cannot be written until the deletion of its topic has finished.
var ErrDeleting = errors.New("the topic is being deleted")

// A removal holds the queues of a topic that has left the table, until their files are removed.
type removal struct {
	err atomic.Pointer[error] // of the last attempt to remove the files

	mu     sync.Mutex       // held while files are removed; acquired before Table.changeMu
	queues map[int32]*Queue // guarded by mu; nil once they are removed or closed
}

// rejection returns the reason why the topic cannot have new queues yet.
func (r *removal) rejection() error {
	if err := r.err.Load(); err != nil {
		return fmt.Errorf("%w: the files of its deleted topic cannot be removed: %w", ErrClosed, *err)
	}
	return ErrDeleting
}

// close waits for a running Table.Remove, and closes the queues that it has not removed.
func (r *removal) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, q := range r.queues {
		q.Close()
	}
	r.queues = nil
}

// Detach takes the queues of a topic out of the table, without any I/O. If the topic had queues, it
// cannot be created again until Remove has succeeded.
func (t *Table) Detach(topic string) {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	t.sortMu.Lock()
	defer t.sortMu.Unlock()
	ofTopic := func(q NamedQueue) bool { return q.Topic == topic }
	t.mu.Lock()
	queues := t.queues[topic]
	delete(t.queues, topic)
	t.unsorted = slices.DeleteFunc(t.unsorted, ofTopic)
	t.mu.Unlock()
	// Clone, because callers of All may still use the old slice.
	t.sorted = slices.DeleteFunc(slices.Clone(t.sorted), ofTopic)
	if queues != nil {
		t.removals[topic] = &removal{queues: queues}
	}
}

// DetachDeleted detaches each topic that has received no message since it was deleted. before returns
// the log offset of a topic's deletion, or 0.
func (t *Table) DetachDeleted(before func(topic string) int64) {
	topicEnds := make(map[string]int64) // by topic, the log offset after its last queued record
	for _, q := range t.All() {
		topicEnds[q.Topic] = max(topicEnds[q.Topic], q.MaxPhysical())
	}
	for topic, end := range topicEnds {
		if deletedAt := before(topic); deletedAt > 0 && end <= deletedAt {
			t.Detach(topic)
		}
	}
}

// Detached returns the topics that have been detached and not removed yet.
func (t *Table) Detached() []string { return slices.Collect(maps.Keys(t.pendingRemovals())) }

func (t *Table) pendingRemovals() map[string]*removal {
	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	return maps.Clone(t.removals)
}

// Remove deletes the files of a detached topic, and does nothing for any other topic. It holds no
// lock that other topics need meanwhile. If a file cannot be removed, the call may be retried.
func (t *Table) Remove(topic string) error {
	r := t.pendingRemovals()[topic]
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.queues == nil { // another call has removed or closed them
		return nil
	}
	var errs []error
	for _, q := range r.queues {
		errs = append(errs, q.Destroy())
	}
	if err := errors.Join(errs...); err != nil {
		r.err.Store(&err)
		return err
	}
	// The queues are deleted, so the removal is completed even if the directory remains.
	dirErr := removeDirIfEmpty(filepath.Join(t.root, topic), t.opt.Files.Disk)

	t.changeMu.Lock()
	defer t.changeMu.Unlock()
	for _, q := range r.queues {
		if q.held.count() > 0 { // readers still hold files, which Reap keeps track of
			t.deleted = append(t.deleted, q)
		}
	}
	r.queues = nil
	delete(t.removals, topic)
	return dirErr
}

// FinishDeletions retries the removals that failed. It never affects a queue that was created after
// the deletion.
func (t *Table) FinishDeletions() error {
	var errs []error
	for topic, r := range t.pendingRemovals() {
		if r.err.Load() != nil {
			errs = append(errs, t.Remove(topic))
		}
	}
	return errors.Join(errs...)
}
