package scenario

import (
	"math"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/bench/measure"
)

// recent is a ring buffer with a sample of the latest messages of all workers. The retention
// scenarios use it to measure dispatch latency and to choose keys for lookups. It is safe for
// concurrent use.
type recent struct {
	first atomic.Int64 // end offset of the oldest undispatched message; MaxInt64 if none

	mu         sync.Mutex
	ring       [recentMessages]recentMessage // guarded by mu
	head, tail uint64                        // guarded by mu; messages in [head, tail) await dispatch
}

// recentMessages is the capacity of the ring of recent messages, and must be a power of two. While
// that many messages await dispatch, new ones are not sampled.
const recentMessages = 1 << 12

type recentMessage struct {
	awaited
	worker int
	appended
}

func (r *recent) add(m recentMessage) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.tail-r.head == recentMessages {
		return
	}
	r.ring[r.tail%recentMessages] = m
	r.tail++
	if r.tail-r.head == 1 {
		r.first.Store(m.end)
	}
}

// observe records the dispatch latency of the sampled messages below the offset dispatched. It
// returns immediately if another goroutine holds the lock.
func (r *recent) observe(w *measure.Worker, dispatched int64) {
	if !r.mu.TryLock() {
		return
	}
	defer r.mu.Unlock()
	now := w.Now()
	for ; r.head < r.tail; r.head++ {
		m := &r.ring[r.head%recentMessages]
		if m.end > dispatched {
			r.first.Store(m.end)
			return
		}
		w.ObserveSpan(opDispatch, m.at, now)
	}
	r.first.Store(math.MaxInt64)
}

// pick returns a random message from the newer half of the ring and reports whether it has been
// dispatched. Older messages are avoided because retention may be about to delete them.
func (r *recent) pick(random *rand.Rand, dispatched int64) (recentMessage, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	n := min(r.tail, recentMessages/2)
	if n == 0 {
		return recentMessage{}, false
	}
	m := r.ring[(r.tail-1-random.Uint64N(n))%recentMessages]
	return m, m.end <= dispatched
}

// awaited is a message whose dispatch has not been observed yet.
type awaited struct {
	end int64         // commit log offset of the end of the record
	at  time.Duration // start time of the measurement
}
