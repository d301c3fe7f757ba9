package study

import "time"

// A forecast estimates the time that a study still needs.
type forecast struct {
	totalRuns   int       // including the profiled ones; 0 during the pilot
	pendingRuns int       // those that have not ended
	runStart    time.Time // of the current run

	// These cover the runs that this process has performed successfully.
	completedRuns int
	completedTime time.Duration
}

// endRun records the end of the current run and the start of the next. Only a completed run counts
// toward the mean duration of a run.
func (f *forecast) endRun(now time.Time, completed bool) {
	f.pendingRuns--
	if completed {
		f.completedRuns++
		f.completedTime += now.Sub(f.runStart)
	}
	f.runStart = now
}

// estimate returns the fraction of the study that is done, and the time left (0 if unknown). It
// assumes that all runs take equally long. expectedRunEnd is zero if it is unknown.
func (f *forecast) estimate(now, expectedRunEnd time.Time) (share float64, left time.Duration) {
	if f.totalRuns == 0 { // the measured runs have not begun
		return 0, 0
	}
	elapsedInRun := now.Sub(f.runStart)
	var perRun time.Duration
	switch {
	case f.completedRuns > 0:
		perRun = f.completedTime / time.Duration(f.completedRuns)
	case !expectedRunEnd.IsZero():
		perRun = expectedRunEnd.Sub(f.runStart)
	default: // the duration of a run is unknown, so only count the runs
		return 1 - float64(f.pendingRuns)/float64(f.totalRuns), 0
	}
	leftOfCurrentRun := max(perRun-elapsedInRun, 0)
	laterRuns := f.pendingRuns - 1
	left = leftOfCurrentRun + time.Duration(laterRuns)*perRun
	runsLeft := float64(left) / float64(perRun)
	return 1 - runsLeft/float64(f.totalRuns), left
}
