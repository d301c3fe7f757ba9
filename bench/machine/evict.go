package machine

import (
	"sync"
	"sync/atomic"
	"time"

	"commitlab/bench/result"
)

const (
	// otherMemoryBytes is the part of a memory limit that is assumed to hold a store's heap, queues
	// and index.
	otherMemoryBytes = 64 << 20
	// sweepPause is the time between two passes over the log.
	sweepPause = 20 * time.Millisecond
)

// An Evictor stands in for a Cgroup where none can be created. It keeps the old part of a
// log out of the page cache, so that it must be read from the disk. Unlike a cgroup,
// it never makes the store wait for memory, so a store that reads fast enough exceeds the limit.
//
// It needs no privileges, but must run in the process that writes the log. It is safe for
// concurrent use.
type Evictor struct {
	dir        string
	cacheBytes int64
	stop       chan struct{}
	running    sync.WaitGroup

	worked, failed atomic.Bool // whether any eviction has had its effect, and whether any has not
	asked          atomic.Bool // whether Shortfalls has been called
	// These sum the nanoseconds of the sweeps since that call, by what each sweep found.
	timeBehind, timeOnTarget atomic.Int64
}

// StartEvictor starts to limit the page cache of the log files in dir, whose names must sort from
// old to new. The limit is what memoryBytes leaves for the log. Locked and prefaulted pages count
// against it. The caller must call Stop.
func StartEvictor(dir string, memoryBytes int64) *Evictor {
	e := &Evictor{dir: dir, cacheBytes: max(memoryBytes-otherMemoryBytes, memoryBytes/4), stop: make(chan struct{})}
	e.running.Go(func() {
		for e.pause(sweepPause) {
			if err := e.sweep(); err != nil {
				e.failed.Store(true)
			}
		}
	})
	return e
}

// pause sleeps for d. It returns false as soon as e is stopped.
func (e *Evictor) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-e.stop:
		return false
	}
}

// Shortfalls reports the memory limit as missing if eviction was tried and has never worked. Single
// failures are normal, because dirty pages stay cached.
//
// It reports the limit as unfair if eviction was behind for most of the time since the previous
// call. The first call only starts that period, because the log is filled at full speed before it.
func (e *Evictor) Shortfalls() []result.Shortfall {
	mostlyBehind := e.timeBehind.Swap(0) > e.timeOnTarget.Swap(0)
	calledBefore := e.asked.Swap(true)
	switch {
	case e.failed.Load() && !e.worked.Load():
		return []result.Shortfall{{
			Feature: result.MemoryLimit,
			Reason:  "no cgroup can be created, and the log's pages cannot be evicted",
			Remedy:  "use Linux 5.4 or later, and choose a local disk with --dir",
		}}
	case mostlyBehind && calledBefore:
		return []result.Shortfall{{
			Feature: result.FairMemoryLimit,
			Reason:  "the page cache filled faster than eviction emptied it, so reads look too fast",
			Remedy:  "run as root outside a container, or lower the read-ahead or the load",
		}}
	}
	return nil
}

// Stop ends the eviction.
func (e *Evictor) Stop() {
	close(e.stop)
	e.running.Wait()
}
