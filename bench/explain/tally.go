package explain

import (
	"cmp"
	"slices"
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
	maxLongest    = 10 // per operation
	maxOperations = 500
	maxSamples    = 30_000
	maxCounted    = 1000
)

// A tally adds up stalls.
type tally struct {
	start   int64
	aliases map[string]string // the operations of some groups of threads

	totals    map[totalKey]*Total
	longest   map[string][]Stall // by operation
	samples   map[sampleKey]int64
	slowCalls map[string]time.Duration
	counted   map[Cause][]period // the latest stalls of Machine, in order and without overlaps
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
		totals:    make(map[totalKey]*Total),
		longest:   make(map[string][]Stall),
		samples:   make(map[sampleKey]int64),
		slowCalls: make(map[string]time.Duration),
		counted:   make(map[Cause][]period),
	}
}

// add counts one stall, which consists of at least one span.
func (t *tally) add(operation string, parts []span) {
	operation = cmp.Or(t.aliases[operation], operation)
	if len(t.longest) >= maxOperations && t.longest[operation] == nil {
		operation = "more threads"
	}
	for _, s := range parts {
		t.addTime(operation, s.site, s.length())
	}
	t.rank(operation, parts)
}

// addCall counts a slow call, whose parts cover its measured time.
func (t *tally) addCall(operation string, parts []span) {
	for _, s := range parts {
		t.slowCalls[operation] += time.Duration(s.length())
	}
	t.add(operation, parts)
}

// addToMachine counts a span that is long enough. If several threads stall at once for one cause,
// that time counts once. Spans must come in the order of their ends, or nearly so.
func (t *tally) addToMachine(s span) {
	if s.length() <= int64(Threshold) {
		return
	}
	counted := t.counted[s.site.cause]
	// Replace the periods that overlap with s by their union, and find how much of s is new.
	union := s.period
	fresh := s.length()
	for len(counted) > 0 && counted[len(counted)-1].to > s.from {
		last := counted[len(counted)-1]
		counted = counted[:len(counted)-1]
		fresh -= max(last.within(s.period).length(), 0)
		union = period{min(union.from, last.from), max(union.to, last.to)}
	}
	t.counted[s.site.cause] = append(lastN(counted, maxCounted), union)
	t.addTime(Machine, s.site, fresh)
	t.rank(Machine, []span{s})
}

// addTime adds lost nanoseconds to the totals and to the profile.
func (t *tally) addTime(operation string, at *site, lost int64) {
	key := totalKey{operation, at.cause, at.function}
	if t.totals[key] == nil {
		t.totals[key] = &Total{Operation: operation, Cause: at.cause, Function: at.function}
	}
	t.totals[key].Total += time.Duration(lost)

	sample := sampleKey{key, at}
	if len(t.samples) >= maxSamples && t.samples[sample] == 0 {
		sample.site = nil
	}
	t.samples[sample] += lost
}

// rank notes a stall wherever it is among the longest.
func (t *tally) rank(operation string, parts []span) {
	stall := Stall{At: time.Duration(parts[0].from - t.start), Operation: operation}
	keyOf := func(s span) totalKey { return totalKey{operation, s.site.cause, s.site.function} }
	shares := make(map[totalKey]time.Duration)
	for _, s := range parts {
		shares[keyOf(s)] += time.Duration(s.length())
		stall.Duration += time.Duration(s.length())
	}
	for key, share := range shares {
		t.totals[key].Longest = max(t.totals[key].Longest, share)
	}
	// The stall is named after the longest part of the cause with the largest share.
	largest := slices.MaxFunc(parts, func(a, b span) int {
		return cmp.Or(cmp.Compare(shares[keyOf(a)], shares[keyOf(b)]), cmp.Compare(a.length(), b.length()))
	})
	stall.Cause = largest.site.cause
	stall.Detail = largest.site.detail
	t.longest[operation] = withStall(t.longest[operation], stall)
}

// withStall adds a stall to a list of the longest, unless a longer one overlaps with it.
func withStall(longest []Stall, s Stall) []Stall {
	overlaps := func(o Stall) bool { return o.At < s.At+s.Duration && s.At < o.At+o.Duration }
	if slices.ContainsFunc(longest, func(o Stall) bool { return overlaps(o) && o.Duration >= s.Duration }) {
		return longest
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

// fill sets the fields of e that come from the stalls.
func (t *tally) fill(e *Explanation) {
	e.Totals, e.Longest = []Total{}, []Stall{}
	for _, total := range t.totals {
		e.Totals = append(e.Totals, *total)
	}
	order := map[string]int{Append: -4, Dispatch: -3, Lookup: -2, Destroy: -1, Machine: 1} // a thread has 0
	lost := t.lostByOperation()
	slices.SortFunc(e.Totals, func(a, b Total) int {
		return cmp.Or(
			cmp.Compare(order[a.Operation], order[b.Operation]),
			cmp.Compare(lost[b.Operation], lost[a.Operation]),
			cmp.Compare(a.Operation, b.Operation),
			cmp.Compare(b.Total, a.Total),
			cmp.Compare(a.Cause, b.Cause),
		)
	})
	for _, stalls := range t.longest {
		e.Longest = append(e.Longest, stalls...)
	}
	slices.SortFunc(e.Longest, longerFirst)
	e.SlowCalls = t.slowCalls
	e.Profile = newProfile(t.samples, e.Start, e.Duration)
}
