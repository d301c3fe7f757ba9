package generator

import (
	"math"
	"math/rand/v2"
	"time"
)

// A schedule gives the due times of the operations of one actor in one step. It divides the step
// into equal intervals. All operations of an interval are due together, at a random instant within
// it. The zero value has no operations.
//
// On a fixed grid, operations would keep step with each other and with the kernel's tick, which
// hides them from a CPU profile.
type schedule struct {
	start            time.Duration
	perSecond        float64
	burstInterval    time.Duration
	jitter           jitter
	nextOp, totalOps int64
}

// newSchedule returns a schedule of perSecond operations a second, which begins at start and lasts
// for length. Each operation has an interval of its own, unless that would be shorter than
// burstInterval.
func newSchedule(start, length time.Duration, perSecond float64, burstInterval time.Duration, j jitter) schedule {
	s := schedule{start: start, perSecond: perSecond, burstInterval: burstInterval, jitter: j}
	s.endAfter(length)
	return s
}

// endAfter drops the operations that an even pace would place later than length after the start.
func (s *schedule) endAfter(length time.Duration) {
	s.totalOps = int64(math.Ceil(s.perSecond * length.Seconds()))
}

func (s *schedule) done() bool { return s.nextOp >= s.totalOps }

// nextDue returns the due time of the next operation, or never.
func (s *schedule) nextDue() time.Duration {
	if s.done() {
		return never
	}
	number, length := s.intervalOf(s.nextOp)
	position := float64(number)
	// The last operations are due as their interval begins, so that they can end within the step.
	if last, _ := s.intervalOf(s.totalOps - 1); number < last {
		position += s.jitter.at(number)
	}
	return s.start + time.Duration(position*length)
}

// intervalOf returns the number of the interval to which an operation belongs, and the length of
// an interval in nanoseconds.
func (s *schedule) intervalOf(op int64) (number int64, length float64) {
	spacing := float64(time.Second) / s.perSecond
	burst := float64(s.burstInterval)
	if spacing >= burst {
		return op, spacing
	}
	return int64(float64(op) * float64(time.Second) / s.perSecond / burst), burst
}

// A jitter is the seed of an endless series of random numbers, which can be read in any order.
type jitter uint64

// Each actor has a jitter of its own. Consumer group n is the actor firstGroupActor+n.
const (
	producerActor = iota
	lookupActor
	firstGroupActor
)

// jitterOf returns the jitter of an actor, which depends only on the plan's seed.
func (s *Session) jitterOf(actor int64) jitter {
	return jitter(rand.NewPCG(s.plan.Seed, uint64(actor)).Uint64())
}

// at returns number i of the series, which is uniform in [0, 1). It uses the generator SplitMix64
// of Steele, Lea and Flood (2014).
func (j jitter) at(i int64) float64 {
	x := uint64(j) + uint64(i)*0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	x ^= x >> 31
	return float64(x>>11) / (1 << 53)
}
