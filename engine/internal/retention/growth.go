package retention

import (
	"math"
	"time"
)

const growthTimeConstant = 2 * time.Second

// growth is the moving average of the speed at which the log grows.
type growth struct {
	logEnd         int64 // end of the log at seenAt
	seenAt         time.Time
	bytesPerSecond float64
}

// observe updates the exponential moving average of the log's growth rate, given the current end of
// the log.
func (g *growth) observe(logEnd int64, now time.Time) {
	seconds := now.Sub(g.seenAt).Seconds()
	if seconds <= 0 {
		return
	}
	latestRate := float64(logEnd-g.logEnd) / seconds
	// Calls are irregular, so a longer interval gets more weight: 0.63 if it equals
	// growthTimeConstant.
	weight := 1 - math.Exp(-seconds/growthTimeConstant.Seconds())
	g.bytesPerSecond += weight * (latestRate - g.bytesPerSecond)
	g.logEnd = logEnd
	g.seenAt = now
}
