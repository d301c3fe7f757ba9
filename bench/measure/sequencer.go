package measure

import (
	"runtime"
	"sync/atomic"
	"time"

	"commitlab/bench/pace"
)

// sequencer hands out the operations of a schedule to the workers, in order and exactly once each.
// A worker claims an operation only when it is due, so a slow or stuck worker never holds back an
// operation that a free worker could run. A free worker that waits for the next due time is called
// a watcher.
//
//	free worker -+- next operation is due ----> claim it and run it
//	             +- below the watcher limit --> wait for its due time, then claim it
//	             +- otherwise ----------------> park until a watcher is needed
//
// If each worker claimed an operation first and then waited for it, many workers would sleep in the
// kernel at once. Each of them would block a P until the Go scheduler noticed. With that design, 64
// workers at 50,000 operations per second were late by a median of 1 ms.
type sequencer struct {
	pacer    pace.Pacer
	watchers int32 // maximum number of workers waiting for a due time; immutable

	_        [64]byte
	next     atomic.Uint64 // number of the next operation
	_        [64]byte
	watching atomic.Int32
	parked   atomic.Int32
	wake     chan struct{} // capacity 1, so that a worker about to park does not miss a wake-up
}

func newSequencer(p pace.Pacer) *sequencer {
	return &sequencer{
		pacer:    p,
		watchers: int32(min(runtime.GOMAXPROCS(0), runtime.NumCPU())),
		wake:     make(chan struct{}, 1),
	}
}

// claim waits until the next unclaimed operation is due and claims it for w. ok is false if no
// operation is due before end, or if stop was closed.
func (t *sequencer) claim(w *Worker, end *atomic.Int64, stop <-chan struct{}) (n uint64, due, start time.Duration, ok bool) {
	for {
		n = t.next.Load()
		due = t.pacer.Due(n)
		if int64(due) >= end.Load() {
			t.wakeOne() // each woken worker also sees the end and wakes the next
			return n, due, 0, false
		}
		start = w.clock.Now()
		if start < due {
			w.rec.gate.Store(gateIdle)
			watched := false
			if start, watched, ok = t.await(w, due, stop); !ok {
				return n, due, start, false
			} else if !watched {
				continue
			}
		}
		if t.next.CompareAndSwap(n, n+1) {
			if t.replaceWatcher() {
				start = w.clock.Now()
			}
			return n, due, start, true
		}
	}
}

// await waits until the due time if fewer than the maximum number of workers are doing so, and then
// returns with watched set. Otherwise it parks the worker until it is needed. ok is false if stop
// was closed.
func (t *sequencer) await(w *Worker, due time.Duration, stop <-chan struct{}) (now time.Duration, watched, ok bool) {
	if t.watching.Add(1) <= t.watchers {
		now, ok = w.until(due)
		t.watching.Add(-1)
		return now, true, ok
	}
	t.parked.Add(1)
	defer t.parked.Add(-1)
	// Either the last watcher sees that this worker is parked, or this worker sees that no watcher
	// is left.
	if t.watching.Add(-1) == 0 {
		return 0, false, true
	}
	select {
	case <-t.wake:
		return 0, false, true
	case <-stop:
		return 0, false, false
	}
}

// replaceWatcher wakes a parked worker if no worker is waiting for the next due time. It reports
// whether it did so, in which case the caller must read the clock again.
func (t *sequencer) replaceWatcher() bool {
	if t.parked.Load() == 0 || t.watching.Load() > 0 {
		return false
	}
	t.wakeOne()
	return true
}

func (t *sequencer) wakeOne() {
	select {
	case t.wake <- struct{}{}:
	default: // a wake-up is already pending
	}
}
