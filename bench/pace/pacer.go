package pace

import (
	"math"
	"sort"
	"time"
)

// never is the due time of an operation that is too far in the future to represent.
const never = time.Duration(math.MaxInt64)

// Pacer is a schedule of operations. Implementations are immutable and safe
// for concurrent use.
type Pacer interface {
	// Due returns the time at which operation n is due, measured from the start of the run.
	// Operations are numbered from 0. The result depends only on n and never decreases as n grows.
	Due(n uint64) time.Duration
	// String returns the schedule in the notation that Parse accepts.
	String() string
}

// Closed is the schedule of a closed loop, in which each operation starts when the previous one
// ends. It measures the duration of operations and the maximum throughput, but not queueing delay.
type Closed struct{}

// Due always returns 0, because any operation may start immediately.
func (Closed) Due(uint64) time.Duration { return 0 }

func (Closed) String() string { return "max" }

// IsClosed reports whether p is a closed loop, which has no due times. A nil Pacer is a closed
// loop.
func IsClosed(p Pacer) bool {
	if p == nil {
		return true
	}
	_, closed := p.(Closed)
	return closed
}

// Count returns the number of operations that p schedules before time t. It uses binary search. p
// must not be a closed loop.
func Count(p Pacer, t time.Duration) uint64 {
	const farthest = 1 << 52 // float64 still represents every integer up to here
	limit := 1
	for limit < farthest && p.Due(uint64(limit)) < t {
		limit *= 2
	}
	return uint64(sort.Search(limit, func(n int) bool { return p.Due(uint64(n)) >= t }))
}

// duration converts seconds to a Duration, and returns the maximum Duration on overflow.
func duration(seconds float64) time.Duration {
	ns := seconds * 1e9
	if ns >= math.MaxInt64 || math.IsNaN(ns) {
		return never
	}
	return time.Duration(ns)
}
