package study

import "time"

// A forecast estimates the time that a study still needs.
type forecast struct {
	total   int       // runs, including the profiled ones; 0 during the pilot
	pending int       // those that have not ended
	began   time.Time // of the current run

	// These cover the runs that this process has performed to their end.
	completed int
	spent     time.Duration
}

// endRun counts the current run. One that was not completed says nothing about the others.
func (f *forecast) endRun(now time.Time, completed bool) {
	f.pending--
	if completed {
		f.completed++
		f.spent += now.Sub(f.began)
	}
	f.began = now
}

// at returns the share that is done and the time left, which is 0 if it is not known. runEnds is
// the current run's own estimate, or zero. Earlier runs are a better guide, as ladders end early.
func (f *forecast) at(now, runEnds time.Time) (share float64, left time.Duration) {
	if f.total == 0 {
		return 0, 0
	}
	elapsed := now.Sub(f.began)
	perRun := runEnds.Sub(f.began)
	if f.completed > 0 {
		perRun = f.spent / time.Duration(f.completed)
	} else if runEnds.IsZero() {
		return 1 - float64(f.pending)/float64(f.total), 0
	}
	left = max(perRun-elapsed, 0) + time.Duration(f.pending-1)*perRun
	return 1 - float64(left)/float64(perRun)/float64(f.total), left
}
