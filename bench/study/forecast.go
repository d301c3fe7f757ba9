package study

import "time"

// A forecast estimates the time that a study still needs.
type forecast struct {
	total   int       // runs, including the profiled ones; 0 during the pilot
	pending int       // those that have not ended
	began   time.Time // of the current run

	// These cover the runs that this process has performed successfully.
	completed int
	spent     time.Duration
}

// endRun records the end of the current run and the start of the next. Only a completed run counts
// toward the mean duration of a run.
func (f *forecast) endRun(now time.Time, completed bool) {
	f.pending--
	if completed {
		f.completed++
		f.spent += now.Sub(f.began)
	}
	f.began = now
}

// estimate returns the fraction of the study that is done, and the time left (0 if unknown). It
// assumes that all runs take equally long. runEnds is the expected end of the current run, or zero
// if that is unknown.
func (f *forecast) estimate(now, runEnds time.Time) (share float64, left time.Duration) {
	if f.total == 0 { // the measured runs have not begun
		return 0, 0
	}
	elapsedInRun := now.Sub(f.began)
	var perRun time.Duration
	switch {
	case f.completed > 0:
		perRun = f.spent / time.Duration(f.completed)
	case !runEnds.IsZero():
		perRun = runEnds.Sub(f.began)
	default: // the duration of a run is unknown, so only count the runs
		return 1 - float64(f.pending)/float64(f.total), 0
	}
	leftOfCurrentRun := max(perRun-elapsedInRun, 0)
	laterRuns := f.pending - 1
	left = leftOfCurrentRun + time.Duration(laterRuns)*perRun
	runsLeft := float64(left) / float64(perRun)
	return 1 - runsLeft/float64(f.total), left
}
