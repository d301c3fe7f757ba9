package driver

import (
	"slices"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// A metric is the index of a result.Metric in metrics.
type metric int

const (
	appendResponse metric = iota
	appendService
	appendDeleting
	appendOther
	dispatch
	endToEnd
	lookupResponse
	lookupService
	destroyResponse
	destroyService
	lateness
)

var metrics = [...]result.Metric{
	appendResponse: result.Append, appendService: result.AppendService,
	appendDeleting: result.AppendDeleting, appendOther: result.AppendOther,
	dispatch: result.Dispatch, endToEnd: result.EndToEnd,
	lookupResponse: result.Lookup, lookupService: result.LookupService,
	destroyResponse: result.Destroy, destroyService: result.DestroyService,
	lateness: result.Lateness,
}

// The recorder collects durations in intervals. It discards them until the first step begins.
type recorder struct {
	intervals []result.Interval
	current   [len(metrics)]hist.Dist
	// slow counts the values of the current step that clearly exceed the limit of their metric.
	slow   [len(metrics)]int64
	limits [len(metrics)]time.Duration

	step          int
	firstOfStep   int           // index in intervals
	origin        time.Duration // start of the first step
	start, length time.Duration // of the current interval; the length is 0 before the first step
}

func (r *recorder) record(m metric, d time.Duration) {
	if r.length > 0 {
		r.current[m].Record(int64(d), 1)
		if d-d/100 > r.limits[m] { // even after the rounding of a histogram
			r.slow[m]++
		}
	}
}

func (r *recorder) beginStep(step int, now, length time.Duration, o result.Objective) {
	clear(r.slow[:])
	r.limits[appendResponse], r.limits[dispatch], r.limits[endToEnd] = o.Put, o.EndToEnd, o.EndToEnd
	if r.length == 0 {
		r.origin = now
	}
	r.step, r.firstOfStep, r.start, r.length = step, len(r.intervals), now, length
}

// advance ends the current interval if its time is over.
func (r *recorder) advance(now time.Duration) {
	if r.length > 0 && now-r.start >= r.length {
		r.endInterval(now)
	}
}

func (r *recorder) endInterval(now time.Duration) {
	for m := range r.current {
		if d := &r.current[m]; d.Count() > 0 {
			r.intervals = append(r.intervals, result.Interval{Step: r.step, Metric: metrics[m], Start: r.start - r.origin, End: now - r.origin, Values: d.Clone()})
			d.Reset()
		}
	}
	r.start = now
}

// summarize ends the current interval, and returns the statistics of the current step.
func (r *recorder) summarize(now time.Duration) map[result.Metric]result.Summary {
	r.endInterval(now)
	for _, interval := range r.intervals[r.firstOfStep:] {
		r.current[slices.Index(metrics[:], interval.Metric)].Add(interval.Values)
	}
	summaries := make(map[result.Metric]result.Summary)
	for m := range r.current {
		if d := &r.current[m]; d.Count() > 0 {
			summaries[metrics[m]] = result.Summarize(d)
			d.Reset()
		}
	}
	return summaries
}

// discardStep removes the intervals of the current step.
func (r *recorder) discardStep() { r.intervals = r.intervals[:r.firstOfStep] }
