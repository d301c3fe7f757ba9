package retention

import "time"

// A steadyClock gives the time that ages are computed with. It follows the wall clock,
// but a step forward only after settleTime: a clock that was set to next year
// would make all files expire at once, and may be set back soon. A step back makes
// files younger and is followed at once. The time in which the store was not open, or
// idle before, counts as a step: after a start of the machine the clock may be years
// ahead until a time server corrects it.
//
// Note: a clock that stays wrong longer is believed. Nothing distinguishes that from a
// store that nothing was put to for years, whose files have expired.
type Clock struct {
	running bool
	wall    time.Time     // as of the last call, without a monotonic part
	elapsed time.Duration // as of the last call
	ahead   time.Duration // by how much the wall clock is not believed
	stepped time.Duration // elapsed when it stepped forward last
}

const (
	// settleTime is how long a step forward must last.
	settleTime = time.Hour
	// stepTime is the least that counts as a step.
	stepTime = time.Minute
)

// begin starts the clock of a store whose newest record was stored at a time.
func (c *Clock) Start(newest, wall time.Time, elapsed time.Duration) (stepped bool) {
	c.running, c.wall, c.elapsed, c.stepped = true, wall.Round(0), elapsed, elapsed
	if idle := c.wall.Sub(newest); idle > stepTime {
		c.ahead = idle
	}
	return c.ahead > 0
}

// at returns the time to compute ages with, and whether the wall clock stepped forward since
// the last call. elapsed is what the monotonic clock counts, from any moment on.
func (c *Clock) At(wall time.Time, elapsed time.Duration) (now time.Time, stepped bool) {
	wall = wall.Round(0)
	if c.running {
		switch step := wall.Sub(c.wall) - (elapsed - c.elapsed); {
		case step > stepTime:
			c.ahead, c.stepped, stepped = c.ahead+step, elapsed, true
		case step < -stepTime:
			c.ahead = max(0, c.ahead+step)
		}
	}
	c.running, c.wall, c.elapsed = true, wall, elapsed
	if elapsed-c.stepped >= settleTime {
		c.ahead = 0
	}
	return wall.Add(-c.ahead), stepped
}
