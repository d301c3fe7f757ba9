package explain

import (
	"cmp"
	"slices"
	"sort"
	"time"
)

// These sites have no stack.
var (
	gcSite           = &site{cause: GC}
	schedulerSite    = &site{cause: GoScheduler}
	notExplainedSite = &site{cause: NotExplained}
)

// These bound the memory of a tally.
const (
	maxLongest        = 10 // per operation
	maxOperations     = 500
	maxSamples        = 30_000
	maxMachinePeriods = 1000
)

// A tally adds up stalls.
type tally struct {
	threshold        time.Duration
	traceStart       int64
	threadOperations map[string]string // by thread group, if its name implies an operation

	totals         map[totalKey]*Total
	longest        map[string][]Stall // by operation
	lostNsByStack  map[sampleKey]int64
	mostCPUWait    time.Duration
	slowCallTime   map[string]time.Duration
	machinePeriods map[Cause][]period // the latest stalls of Machine, in order and without overlaps
}

type totalKey struct {
	operation string
	cause     Cause
	function  string
}

type sampleKey struct {
	totalKey
	site *site // nil once there are too many
}

func newTally() *tally {
	return &tally{
		threshold:      Threshold,
		totals:         make(map[totalKey]*Total),
		longest:        make(map[string][]Stall),
		lostNsByStack:  make(map[sampleKey]int64),
		slowCallTime:   make(map[string]time.Duration),
		machinePeriods: make(map[Cause][]period),
	}
}

// addStall counts one stall of an operation. parts holds the stall's spans, and must not be empty.
// If the operation is unknown, the caller passes the name of the thread's group instead.
func (t *tally) addStall(operation string, parts []span) {
	operation = cmp.Or(t.threadOperations[operation], operation)
	isNew := t.longest[operation] == nil
	if isNew && len(t.longest) >= maxOperations {
		operation = "more threads" // all further names share one entry, which bounds the memory
	}
	for _, s := range parts {
		t.addLostTime(operation, s.site, s.length())
	}
	t.updateLongest(operation, parts, 1)
}

// addCall counts a slow call, whose parts cover its measured time.
func (t *tally) addCall(operation string, parts []span) {
	for _, s := range parts {
		t.slowCallTime[operation] += time.Duration(s.length())
	}
	t.addStall(operation, parts)
}

// addMachineStall counts a stall of the process as a whole, under the pseudo-operation Machine. It
// ignores spans that are not longer than the threshold.
//
// Several threads may report the same stall, so overlapping time with the same cause is counted
// once: spans of 0-5 ms and 3-8 ms add up to 8 ms.
func (t *tally) addMachineStall(s span) {
	if s.length() <= int64(t.threshold) {
		return
	}
	merged, overlapNs, joined := mergePeriod(t.machinePeriods[s.site.cause], s.period)
	t.machinePeriods[s.site.cause] = merged
	t.addLostTime(Machine, s.site, s.length()-overlapNs)
	t.updateLongest(Machine, []span{s}, int64(1-joined)) // the stalls that it joins become one
}

// mergePeriod adds p to sorted periods without overlaps, and keeps the latest maxMachinePeriods. It
// also returns how much of p was already covered, and by how many periods.
func mergePeriod(periods []period, p period) (merged []period, overlapNs int64, joined int) {
	first := sort.Search(len(periods), func(i int) bool { return periods[i].to > p.from })
	union, end := p, first
	for ; end < len(periods) && periods[end].from < p.to; end++ {
		overlapNs += periods[end].clippedTo(p).length()
		union = period{min(union.from, periods[end].from), max(union.to, periods[end].to)}
	}
	return lastN(slices.Replace(periods, first, end, union), maxMachinePeriods), overlapNs, end - first
}

// addLostTime adds lost nanoseconds to the totals and to the profile.
func (t *tally) addLostTime(operation string, site *site, lostNs int64) {
	key := totalKey{operation, site.cause, site.function}
	if t.totals[key] == nil {
		t.totals[key] = &Total{Operation: operation, Cause: site.cause, Function: site.function}
	}
	t.totals[key].Total += time.Duration(lostNs)

	sample := sampleKey{key, site}
	if len(t.lostNsByStack) >= maxSamples && t.lostNsByStack[sample] == 0 {
		sample.site = nil // the profile has no room for a new stack, so omit it
	}
	t.lostNsByStack[sample] += lostNs
}

// updateLongest checks whether the stall that consists of parts is among an operation's longest. It
// updates both the count and the maximum of each cause in t.totals and the list in t.longest. The parts must
// already have been counted with addLostTime.
func (t *tally) updateLongest(operation string, parts []span, newStalls int64) {
	stall := Stall{At: time.Duration(parts[0].from - t.traceStart), Operation: operation}
	keyOf := func(s span) totalKey { return totalKey{operation, s.site.cause, s.site.function} }
	timeByCause := make(map[totalKey]time.Duration)
	for _, s := range parts {
		timeByCause[keyOf(s)] += time.Duration(s.length())
		stall.Duration += time.Duration(s.length())
	}
	for key, causeTime := range timeByCause {
		t.totals[key].Longest = max(t.totals[key].Longest, causeTime)
		t.totals[key].Count += newStalls
	}
	// Find the cause that took the most time, and label the stall with that cause's longest span.
	mainPart := slices.MaxFunc(parts, func(a, b span) int {
		return cmp.Or(cmp.Compare(timeByCause[keyOf(a)], timeByCause[keyOf(b)]), cmp.Compare(a.length(), b.length()))
	})
	stall.Cause = mainPart.site.cause
	stall.Detail = mainPart.site.detail
	t.longest[operation] = insertIntoLongest(t.longest[operation], stall)
}

// insertIntoLongest inserts s into a list of at most maxLongest stalls, sorted longest first. Of
// stalls that overlap in time, only the longest is kept.
func insertIntoLongest(longest []Stall, s Stall) []Stall {
	overlaps := func(o Stall) bool { return o.At < s.At+s.Duration && s.At < o.At+o.Duration }
	for _, other := range longest {
		if overlaps(other) && other.Duration >= s.Duration {
			return longest
		}
	}
	longest = append(slices.DeleteFunc(longest, overlaps), s)
	slices.SortFunc(longest, longerFirst)
	return longest[:min(len(longest), maxLongest)]
}

func longerFirst(a, b Stall) int {
	return cmp.Or(cmp.Compare(b.Duration, a.Duration), cmp.Compare(a.At, b.At), cmp.Compare(a.Operation, b.Operation))
}

// lostByOperation returns the sum of each operation's totals.
func (t *tally) lostByOperation() map[string]time.Duration {
	lost := make(map[string]time.Duration)
	for _, total := range t.totals {
		lost[total.Operation] += total.Total
	}
	return lost
}

// fill sets e.Totals, e.Longest, e.SlowCalls and e.Profile, in the order that Explanation
// documents.
func (t *tally) fill(e *Explanation) {
	e.Totals, e.Longest = []Total{}, []Stall{} // so that JSON has [] and not null
	for _, total := range t.totals {
		e.Totals = append(e.Totals, *total)
	}
	sortRank := map[string]int{Append: -4, Dispatch: -3, Lookup: -2, Destroy: -1, Machine: 1} // threads rank 0
	lostTime := t.lostByOperation()
	slices.SortFunc(e.Totals, func(a, b Total) int {
		return cmp.Or(
			cmp.Compare(sortRank[a.Operation], sortRank[b.Operation]),
			cmp.Compare(lostTime[b.Operation], lostTime[a.Operation]),
			cmp.Compare(a.Operation, b.Operation),
			cmp.Compare(b.Total, a.Total),
			cmp.Compare(a.Cause, b.Cause),
		)
	})
	for _, stalls := range t.longest {
		e.Longest = append(e.Longest, stalls...)
	}
	slices.SortFunc(e.Longest, longerFirst)
	e.Threshold = t.threshold
	e.MostCPUWait = t.mostCPUWait
	e.SlowCalls = t.slowCallTime
	e.Profile = newProfile(t.lostNsByStack, e.Start, e.Duration)
}
