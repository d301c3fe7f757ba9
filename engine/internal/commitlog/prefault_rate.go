package commitlog

import (
	"math"
	"time"
)

// rateTimeConstant is the time constant of the write rate's moving average. A short burst then
// causes at most twice its size to be prepared.
const rateTimeConstant = windowTime / 2

// These are write rates, in bytes per second.
const (
	idleRate = pageBytes // below this, nothing is prefaulted
	slowRate = 4 << 20   // below this, folios of folioBytes save too little
)

// A writeRate is the moving average of the speed at which a log grows.
type writeRate struct {
	offset         int64 // of the writer, as of seenAt
	seenAt         time.Time
	bytesPerSecond float64
}

// observe updates the exponential moving average for a writer that has reached the given log
// offset.
func (r *writeRate) observe(offset int64, now time.Time) {
	appendedBytes := float64(offset - r.offset)
	if elapsed := now.Sub(r.seenAt).Seconds(); elapsed > 0 {
		// The new sample's weight, 1 - e^(-elapsed/rateTimeConstant), grows with the time it
		// covers.
		weight := -math.Expm1(-elapsed / rateTimeConstant.Seconds())
		r.bytesPerSecond += weight * (appendedBytes/elapsed - r.bytesPerSecond)
		r.seenAt = now
	} else { // the limit of the formula above as elapsed approaches 0
		r.bytesPerSecond += appendedBytes / rateTimeConstant.Seconds()
	}
	r.offset = offset
}

// slow reports whether the rate is below slowRate.
func (r *writeRate) slow() bool { return r.bytesPerSecond < slowRate }
