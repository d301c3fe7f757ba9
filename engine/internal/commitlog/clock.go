package commitlog

import "time"

// A storeClock gives records their store times. time.Now reads two clocks, which takes a tenth of an
// append. A storeClock reads only the monotonic one until the next millisecond begins.
type storeClock struct {
	start time.Time // immutable

	// The append lock guards these fields.
	wall       time.Time     // the first reading in the current millisecond
	ms         int64         // that Unix time in milliseconds
	validUntil time.Duration // how long after start that millisecond ends
}

// update brings c.ms up to date, and returns the time since c.start.
func (c *storeClock) update() time.Duration {
	now := time.Since(c.start)
	if now >= c.validUntil {
		c.wall = time.Now()
		c.ms = c.wall.UnixMilli()
		c.validUntil = now + time.Millisecond - time.Duration(c.wall.Nanosecond())%time.Millisecond
	}
	return now
}
