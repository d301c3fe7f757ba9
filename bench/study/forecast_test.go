package study

import (
	"math"
	"testing"
	"time"
)

// Each run takes ten minutes, and the first of three was performed before the study was resumed.
func TestForecast_CountsDownWithinAndAcrossRuns(t *testing.T) {
	const perRun = 10 * time.Minute
	start := time.Now()
	f := forecast{totalRuns: 3, pendingRuns: 2, runStart: start}
	for passed := time.Duration(0); passed < 2*perRun; passed += time.Minute {
		now := start.Add(passed)
		if passed == perRun {
			f.endRun(now, true)
		}
		share, left := f.estimate(now, f.runStart.Add(perRun))
		wantShare := float64(perRun+passed) / float64(3*perRun)
		if left != 2*perRun-passed || math.Abs(share-wantShare) > 1e-9 {
			t.Errorf("after %v: got the share %.2f and %v left", passed, share, left)
		}
	}
}
