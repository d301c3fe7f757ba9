package segment

import (
	"math"
	"time"
)

// averageTime is the time constant of the write rate's moving average. A short burst then causes at
// most twice its size to be prepared.
const averageTime = windowTime / 2

// leastRate is the lowest write rate, in bytes per second, for which pages are prepared. The
// smallest window of two strides then lasts a second.
const leastRate = 2 * StrideBytes

// A writeRate is the moving average of the speed at which a log grows.
type writeRate struct {
	offset    int64 // of the writer, as of seenAt
	seenAt    time.Time
	perSecond float64
}

// observe updates the exponential moving average for a writer that has reached the given log
// offset.
func (r *writeRate) observe(offset int64, now time.Time) {
	appendedBytes := float64(offset - r.offset)
	if elapsed := now.Sub(r.seenAt).Seconds(); elapsed > 0 {
		// The new sample's weight, 1 - e^(-elapsed/averageTime), grows with the time it covers.
		weight := -math.Expm1(-elapsed / averageTime.Seconds())
		r.perSecond += weight * (appendedBytes/elapsed - r.perSecond)
		r.seenAt = now
	} else { // the limit of the formula above as elapsed approaches 0
		r.perSecond += appendedBytes / averageTime.Seconds()
	}
	r.offset = offset
}

// slow reports whether the log grows too slowly for prefaulting to be worthwhile.
func (r *writeRate) slow() bool { return r.perSecond < leastRate }
