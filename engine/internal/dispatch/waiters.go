package dispatch

import (
	"context"
	"sync"
	"sync/atomic"

	"commitlab/engine/internal/commitlog"
)

// waiters are the readers that wait for a message in a queue.
type Waiters struct {
	count atomic.Int64 // readers waiting anywhere; lets the dispatcher pass by

	mu     sync.Mutex
	queues map[commitlog.QueueKey]*waiting // guarded by mu; only queues that have waiting readers
}

// waiting is what the readers of one queue share until the next notify.
type waiting struct {
	ready   chan struct{} // closed by notify
	readers int           // guarded by waiters.mu
}

// notify wakes the readers of one queue.
func (w *Waiters) notify(topic []byte, id int32) {
	if w.count.Load() == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if on := w.queues[commitlog.QueueKey{Topic: string(topic), ID: id}]; on != nil { // as a literal the key costs no copy
		close(on.ready)
		delete(w.queues, commitlog.QueueKey{Topic: string(topic), ID: id})
	}
}

// join adds a reader to those of a queue.
func (w *Waiters) join(key commitlog.QueueKey) *waiting {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.queues == nil {
		w.queues = make(map[commitlog.QueueKey]*waiting)
	}
	on := w.queues[key]
	if on == nil {
		on = &waiting{ready: make(chan struct{})}
		w.queues[key] = on
	}
	on.readers++
	return on
}

// leave takes a reader off again. The last one leaves nothing behind, so that
// waiting for queues that never come to be costs nothing in the end.
func (w *Waiters) leave(key commitlog.QueueKey, on *waiting) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if on.readers--; on.readers == 0 && w.queues[key] == on {
		delete(w.queues, key)
	}
}

// Wait blocks until arrived returns true. It calls arrived at once, and again after each message
// that is dispatched to the queue. It gives up and returns false when ctx is done or stop is
// closed.
func (w *Waiters) Wait(ctx context.Context, stop <-chan struct{}, key commitlog.QueueKey, arrived func() bool) bool {
	w.count.Add(1)
	defer w.count.Add(-1)
	for {
		on := w.join(key) // before the check, so that no notification is missed
		ok, woken := arrived(), false
		if !ok {
			select {
			case <-on.ready:
				woken = true
			case <-stop:
			case <-ctx.Done():
			}
		}
		w.leave(key, on)
		if !woken {
			return ok
		}
	}
}

// Len returns the number of waiting readers and the number of queues that they wait for.
func (w *Waiters) Len() (readers, queues int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return int(w.count.Load()), len(w.queues)
}
