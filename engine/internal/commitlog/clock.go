package commitlog

import (
	"sync/atomic"
	"time"
)

// A clock provides store times in Unix milliseconds. By default it returns a cached value that a
// background service refreshes every millisecond. Reading the system clock takes 60 ns on some
// virtual machines, which would be most of the cost of an append.
type clock struct {
	exact bool // immutable
	wall  atomic.Int64
}

func newClock(exact bool) *clock {
	c := &clock{exact: exact}
	c.set(time.Now())
	return c
}

func (c *clock) set(now time.Time) { c.wall.Store(now.UnixMilli()) }

func (c *clock) nowMs() int64 {
	if c.exact {
		return time.Now().UnixMilli()
	}
	return c.wall.Load()
}
