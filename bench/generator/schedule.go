package generator

import (
	"math"
	"time"
)

// A schedule gives the due times of the operations of one actor in one step. The zero value has no
// operations.
type schedule struct {
	start            time.Duration
	perSecond        float64
	burstInterval    time.Duration // if not 0, due times are rounded down to a multiple of it after start
	nextOp, totalOps int64
}

// newSchedule returns a schedule of perSecond operations a second, which begins at start and lasts
// for length. The operations are evenly spaced if burstInterval is 0.
func newSchedule(start, length time.Duration, perSecond float64, burstInterval time.Duration) schedule {
	s := schedule{start: start, perSecond: perSecond, burstInterval: burstInterval}
	s.endAfter(length)
	return s
}

// endAfter drops the operations that are due later than length after the start.
func (s *schedule) endAfter(length time.Duration) {
	s.totalOps = int64(math.Ceil(s.perSecond * length.Seconds()))
}

func (s *schedule) done() bool { return s.nextOp >= s.totalOps }

// nextDue returns the due time of the next operation, or never.
func (s *schedule) nextDue() time.Duration {
	if s.done() {
		return never
	}
	sinceStart := time.Duration(float64(s.nextOp) * float64(time.Second) / s.perSecond)
	return s.start + sinceStart.Truncate(s.burstInterval)
}
