package pace

import "time"

// Clock measures the monotonic time since its creation. Reading it costs about half as much as
// time.Now, because it does not read the wall clock. It is safe for concurrent use, and follows
// virtual time inside a testing/synctest bubble.
type Clock struct {
	base time.Time // immutable; holds a monotonic reading
}

// NewClock returns a clock that starts at zero.
func NewClock() *Clock { return &Clock{base: time.Now()} }

// Now returns the monotonic time since the clock was created. Changes to the wall clock do not
// affect it.
func (c *Clock) Now() time.Duration { return time.Since(c.base) }

// At converts t, which must come from time.Now in this process, to a time on this clock. The result
// is negative if t is earlier than the creation of the clock.
func (c *Clock) At(t time.Time) time.Duration { return t.Sub(c.base) }
