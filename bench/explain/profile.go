package explain

import (
	"time"

	"github.com/google/pprof/profile"
)

// newProfile returns the lost time by stack. The operation and the cause are labels, and also the
// two outermost frames, so that a flame graph groups by them.
func newProfile(lostNsByStack map[sampleKey]int64, start time.Time, duration time.Duration) *profile.Profile {
	unit := &profile.ValueType{Type: "stall", Unit: "nanoseconds"}
	p := &profile.Profile{
		SampleType:    []*profile.ValueType{unit},
		PeriodType:    unit,
		Period:        1,
		TimeNanos:     start.UnixNano(),
		DurationNanos: int64(duration),
		Mapping:       []*profile.Mapping{{ID: 1, HasFunctions: true}}, // so that pprof looks for no program
	}
	locations := make(map[string]*profile.Location)
	locationOf := func(name string) *profile.Location {
		if locations[name] == nil {
			locations[name] = addLocation(p, name)
		}
		return locations[name]
	}
	for key, lostNs := range lostNsByStack {
		sample := &profile.Sample{
			Value: []int64{lostNs},
			Label: map[string][]string{"operation": {key.operation}, "cause": {string(key.cause)}},
		}
		if key.site != nil { // nil if the tally was full and dropped the stack
			for _, function := range withoutScheduler(key.site.stack) {
				sample.Location = append(sample.Location, locationOf(function))
			}
		}
		sample.Location = append(sample.Location, locationOf("["+string(key.cause)+"]"))
		sample.Location = append(sample.Location, locationOf("["+key.operation+"]"))
		p.Sample = append(p.Sample, sample)
	}
	return p
}

// addLocation adds a function with the given name to p, and returns a new location in it.
func addLocation(p *profile.Profile, name string) *profile.Location {
	id := uint64(len(p.Location) + 1) // pprof reserves the ID 0
	function := &profile.Function{ID: id, Name: name}
	location := &profile.Location{ID: id, Mapping: p.Mapping[0], Line: []profile.Line{{Function: function}}}
	p.Function = append(p.Function, function)
	p.Location = append(p.Location, location)
	return location
}

// withoutScheduler removes the innermost frames, which all blocked threads have in common.
func withoutScheduler(stack []string) []string {
	for len(stack) > 0 && matchesAny(stack[0], "perf_trace_* *traceiter* __schedule schedule* io_schedule*") {
		stack = stack[1:]
	}
	return stack
}
