package measure

import (
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// InspectedOp holds the timing, context switches and page faults of one operation, as measured by
// an external load generator. All times are on that generator's clock.
type InspectedOp struct {
	Start, End, Own                      time.Duration
	Voluntary, Involuntary, Minor, Major int64
	// Sampled is set if the operation was chosen by periodic sampling, regardless of its duration.
	Sampled bool
}

// Pause is a period in which a garbage collector stopped the measured process.
type Pause struct{ Start, End time.Duration }

// during wraps the garbage collection pauses of an external process in a concurrentEvents, so that
// slow operations can be attributed to them.
func during(pauses []Pause) *concurrentEvents {
	m := &concurrentEvents{during: make(map[string][]timeRange)}
	for _, p := range pauses {
		m.during[result.GarbageCollection] = append(m.during[result.GarbageCollection], timeRange{p.Start, p.End})
	}
	return m
}

func (l InspectedOp) op() *slowOp {
	return &slowOp{times: times{
		start: l.Start, end: l.End, own: l.Own, inspected: true, sampled: l.Sampled,
		account: reading{voluntary: l.Voluntary, involuntary: l.Involuntary, minor: l.Minor, major: l.Major},
	}}
}

// Cause returns the reason why the operation was slow, as one of result.Causes.
func (l InspectedOp) Cause(pauses []Pause) string { return during(pauses).class(l.op()) }

// TailOf breaks down the tail latency measured by an external load generator by cause. The lost
// argument is the number of slow operations that could not be recorded. The parameter "service" is
// the latency distribution of all operations.
func TailOf(inspected []InspectedOp, pauses []Pause, lost uint64, service *hist.Dist) *result.Tail {
	t, m := &tail{lost: lost}, during(pauses)
	for _, l := range inspected {
		t.add(l.op(), m)
	}
	return t.result(service)
}
