package scenario

import (
	"sync"
	"sync/atomic"
	"time"

	"commitlab/bench/measure"
)

// maxBuffered is the maximum number of durations that a durationBuffer holds.
const maxBuffered = 1 << 16

// A durationBuffer collects the durations of an operation that runs on background goroutines. Only
// benchmark workers may record durations, so they wait in the buffer until the next call of Op.
// Durations added after the last Op are not recorded. It is safe for concurrent use.
type durationBuffer struct {
	op      string // immutable
	waiting atomic.Int64

	mu        sync.Mutex
	durations []time.Duration // guarded by mu
	spare     []time.Duration // guarded by mu; an empty slice for reuse
	lost      int64           // guarded by mu; durations dropped because the buffer was full
}

func (a *durationBuffer) add(d time.Duration) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.durations) == maxBuffered {
		a.lost++
		return
	}
	a.durations = append(a.durations, d)
	a.waiting.Store(int64(len(a.durations)))
}

// observe moves the buffered durations to the histogram of worker w. If the buffer is empty, it
// costs one atomic load.
func (a *durationBuffer) observe(w *measure.Worker) {
	if a.waiting.Load() == 0 {
		return
	}
	a.mu.Lock()
	taken := a.durations
	a.durations, a.spare = a.spare, nil
	a.waiting.Store(0)
	a.mu.Unlock()
	for _, d := range taken {
		w.Observe(a.op, d)
	}
	a.mu.Lock()
	a.spare = taken[:0]
	a.mu.Unlock()
}

// dropped returns the number of durations that were discarded because the buffer was full.
func (a *durationBuffer) dropped() int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.lost
}
