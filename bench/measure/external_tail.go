package measure

import (
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// Looked is what the accounting of a thread showed of one operation of a generator in
// another process. Times are on that generator's clock.
type InspectedOp struct {
	Start, End, Own                      time.Duration
	Voluntary, Involuntary, Minor, Major int64
	Sampled                              bool // looked into however short it was
}

// Pause is when a garbage collector stopped that process.
type Pause struct{ Start, End time.Duration }

// during is what is known of the time beside the operations of another process.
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

// Cause is the class of an operation, one of result.Causes.
func (l InspectedOp) Cause(pauses []Pause) string { return during(pauses).class(l.op()) }

// TailOf is where the time of the slowest operations went, by the rules of the package
// comment. lost is how many of them left no record, and service has the service times of all
// operations.
func TailOf(inspected []InspectedOp, pauses []Pause, lost uint64, service *hist.Dist) *result.Tail {
	t, m := &tail{lost: lost}, during(pauses)
	for _, l := range inspected {
		t.add(l.op(), m)
	}
	return t.result(service)
}
