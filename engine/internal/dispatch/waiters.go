package dispatch

import (
	"context"
	"sync"
	"sync/atomic"

	"commitlab/engine/internal/queuemap"
)

// Waiters tracks the readers that are waiting for new messages in consume queues. The zero value is
// ready for use, and it is safe for concurrent use.
type Waiters struct {
	count atomic.Int64 // all waiting readers
	// groups counts the entries of queues by queuemap.Hash, which lets notify skip the lock.
	groups [queuemap.Hashes]atomic.Int32

	mu     sync.Mutex
	queues map[queuemap.Key]*waiterGroup // guarded by mu; only queues with readers
}

// A waiterGroup is shared by all readers that are blocked on one queue. It is discarded when they
// are woken.
type waiterGroup struct {
	ready   chan struct{} // closed by notify
	readers int           // guarded by Waiters.mu
}

// notify wakes all readers that are waiting for a queue.
func (w *Waiters) notify(topic []byte, id int32) {
	groups := &w.groups[queuemap.Hash(topic, id)]
	if groups.Load() == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	// The key is written out twice, because keeping it in a variable would copy the topic.
	if group := w.queues[queuemap.Key{Topic: string(topic), ID: id}]; group != nil {
		close(group.ready)
		delete(w.queues, queuemap.Key{Topic: string(topic), ID: id})
		groups.Add(-1)
	}
}

// notifyAll wakes all waiting readers.
func (w *Waiters) notifyAll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for key, group := range w.queues {
		close(group.ready)
		w.groups[queuemap.Hash(key.Topic, key.ID)].Add(-1)
	}
	clear(w.queues)
}

// join registers a reader that is about to wait for a queue.
func (w *Waiters) join(key queuemap.Key) *waiterGroup {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.queues == nil {
		w.queues = make(map[queuemap.Key]*waiterGroup)
	}
	group := w.queues[key]
	if group == nil {
		group = &waiterGroup{ready: make(chan struct{})}
		w.queues[key] = group
		w.groups[queuemap.Hash(key.Topic, key.ID)].Add(1)
	}
	group.readers++
	return group
}

// leave unregisters a reader. The last reader removes the queue from the map, so waiting for a
// queue that is never created does not leak memory.
func (w *Waiters) leave(key queuemap.Key, group *waiterGroup) {
	w.mu.Lock()
	defer w.mu.Unlock()
	group.readers--
	if group.readers == 0 && w.queues[key] == group {
		delete(w.queues, key)
		w.groups[queuemap.Hash(key.Topic, key.ID)].Add(-1)
	}
}

// Wait blocks until the arrived function returns true. It calls that function once at the start,
// and again whenever a message is dispatched to the queue, its topic is deleted or dispatch stops.
// It also returns if ctx is done or the stop channel is closed.
func (w *Waiters) Wait(ctx context.Context, stop <-chan struct{}, key queuemap.Key, arrived func() bool) {
	w.count.Add(1)
	defer w.count.Add(-1)
	for {
		group := w.join(key) // before the check, so that no notification is missed
		if arrived() {
			w.leave(key, group)
			return
		}
		select {
		case <-group.ready: // which has removed the group
			continue
		case <-stop:
		case <-ctx.Done():
		}
		w.leave(key, group)
		return
	}
}

// Len returns the number of waiting readers and the number of queues that they wait for.
func (w *Waiters) Len() (readers, queues int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return int(w.count.Load()), len(w.queues)
}
