package commitlog

import "time"

// A storeClock gives records their store times. time.Now reads two clocks, which takes a tenth of an
// append. A storeClock reads only the monotonic one until the next millisecond begins. The append
// lock guards it.
type storeClock struct {
	last     time.Time
	lastMs   int64
	validFor time.Duration // how long after last that millisecond ends
}

// nowMs returns the Unix time in milliseconds.
func (c *storeClock) nowMs() int64 {
	if time.Since(c.last) >= c.validFor {
		c.last = time.Now()
		c.lastMs = c.last.UnixMilli()
		c.validFor = time.Millisecond - time.Duration(c.last.Nanosecond())%time.Millisecond
	}
	return c.lastMs
}
