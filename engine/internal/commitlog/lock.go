package commitlog

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// appendLock serializes appends with either a mutex or a yielding spin lock. It is a struct rather
// than an interface so that the mutex's fast path can be inlined.
type appendLock struct {
	spin bool // immutable
	mu   sync.Mutex
	word atomic.Bool // state of the spin lock
}

// spinTries is the number of attempts to take the spin lock between yields.
const spinTries = 64

func (l *appendLock) lock() {
	if !l.spin {
		l.mu.Lock()
		return
	}
	for tries := 0; !l.word.CompareAndSwap(false, true); tries++ {
		if tries%spinTries == spinTries-1 {
			runtime.Gosched()
		}
	}
}

func (l *appendLock) unlock() {
	if !l.spin {
		l.mu.Unlock()
		return
	}
	l.word.Store(false)
}

func (l *appendLock) tryLock() bool {
	if !l.spin {
		return l.mu.TryLock()
	}
	return l.word.CompareAndSwap(false, true)
}
