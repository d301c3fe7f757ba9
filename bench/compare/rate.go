package compare

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// An Axis names the rate that rises from step to step.
type Axis string

const (
	PutAxis     Axis = "put rate"      // messages per second
	CatchUpAxis Axis = "catch-up rate" // bytes of bodies per second, for each lagging group
)

// axisOf returns CatchUpAxis if the steps differ only in their catch-up rate, and else PutAxis.
func axisOf(steps []result.Load) Axis {
	varies := func(a Axis) bool {
		return slices.ContainsFunc(steps, func(l result.Load) bool { return a.Of(l) != a.Of(steps[0]) })
	}
	if !varies(PutAxis) && varies(CatchUpAxis) {
		return CatchUpAxis
	}
	return PutAxis
}

// Of returns the rate that a load offers along the axis.
func (a Axis) Of(l result.Load) float64 {
	if a == CatchUpAxis {
		return l.CatchUpOffered
	}
	return l.Offered
}

// compare orders loads by their rates along the axis.
func (a Axis) compare(x, y result.Load) int { return cmp.Compare(a.Of(x), a.Of(y)) }

// condition returns the part of the objective that asks for the offered rate.
func (a Axis) condition() result.Condition {
	if a == CatchUpAxis {
		return result.CatchUpRate
	}
	return result.PutRate
}

// achieved returns the rate that the store reached in a step, up to the offered one.
func (a Axis) achieved(s *result.Step) float64 {
	if a == CatchUpAxis {
		return min(s.CatchUpOffered, s.CatchUpAchieved)
	}
	return min(s.Offered, s.Achieved)
}

// sustained is like achieved, but counts a message only once it is readable.
func (a Axis) sustained(s *result.Step) float64 {
	if a == CatchUpAxis {
		return a.achieved(s)
	}
	return min(a.achieved(s), s.Dispatched)
}

// A Bound says how a true value relates to the number that is given for it.
type Bound string

const (
	Exact   Bound = "exact"
	AtLeast Bound = "at least"
	Below   Bound = "below"   // a rate; for a ratio, read "at most"
	Unknown Bound = "unknown" // only for a ratio: the number means nothing
)

// A Rate is a highest rate within the objective, in the unit of the study's Axis.
type Rate struct {
	Value float64 `json:"value"`
	Bound Bound   `json:"bound"`
}

// span returns the range in which the true rate lies.
func (r Rate) span() span {
	switch r.Bound {
	case AtLeast:
		return span{r.Value, math.Inf(1)}
	case Below:
		return span{0, r.Value}
	}
	return span{r.Value, r.Value}
}

// HighestRate returns the highest rate at which a run met the study's objective. The result is
// false if the run is not valid or has no step.
func HighestRate(study *result.Study, run *result.Run) (Rate, bool) {
	k, ok := findKnee(study, run)
	return k.rate, ok
}

// A knee is the place in a run at which the store stops meeting the objective.
type knee struct {
	rate Rate
	// met and failed are the steps on either side of it. One of them may be nil.
	met, failed *result.Step
	limit       Limit
}

func findKnee(study *result.Study, run *result.Run) (k knee, ok bool) {
	if !valid(run) {
		return k, false
	}
	disk := study.Disks[study.DiskOf(run)]
	axis := axisOf(disk.Steps)
	levels := levelsOf(axis, run)
	n := threshold(levels)
	if n > 0 {
		k.met = levels[n-1]
	}
	k.limit = Limit{Resource: NotReached}
	if n < len(levels) {
		k.failed = levels[n]
		k.limit = limitOf(disk.Model, run, k.failed)
		// Just past the knee, the cause may be too slight to show. It is clearer one step further.
		if next := n + 1; k.limit.Resource == CannotTell && next < len(levels) && !levels[next].Met {
			if l := limitOf(disk.Model, run, levels[next]); l.Resource != CannotTell && l.Resource != Generator {
				k.limit.Resource, k.limit.Evidence = l.Resource, l.Evidence+" in the next step"
			}
		}
	}

	switch {
	case k.failed == nil:
		k.rate = Rate{axis.achieved(k.met), AtLeast}
	case k.met == nil:
		k.rate = Rate{axis.Of(k.failed.Load), Below}
		if sustained := axis.sustained(k.failed); sustained < result.RateShare*k.rate.Value {
			k.rate.Value = sustained
		}
	default:
		k.rate = Rate{interpolate(axis, study.Objective, k.met, k.failed), Exact}
	}
	// With a faster generator the store might have done more, unless its own calls were too slow.
	if k.limit.Resource == Generator && k.met != nil {
		k.rate = Rate{axis.achieved(k.met), AtLeast}
	} else if k.limit.Resource == Generator && k.failed.Latency[result.AppendService].P99 <= study.Objective.Put {
		k.rate.Bound = AtLeast
	}
	return k, true
}

// valid reports whether the steps of a run are evaluated.
func valid(run *result.Run) bool {
	return len(run.Steps) > 0 && (run.Status == result.OK || run.Status == result.OutOfMemory || run.Status == result.Hung)
}

// levelsOf returns one step for each rate in a run, in ascending order. Of several steps with the
// same rate, that is the first that failed, or the last if all were met.
func levelsOf(axis Axis, run *result.Run) (levels []*result.Step) {
	byRate := map[float64]*result.Step{}
	for i := range run.Steps {
		s := &run.Steps[i]
		if l := byRate[axis.Of(s.Load)]; l == nil || l.Met {
			byRate[axis.Of(s.Load)] = s
		}
	}
	for _, rate := range slices.Sorted(maps.Keys(byRate)) {
		levels = append(levels, byRate[rate])
	}
	return levels
}

// threshold returns how many of the levels count as met. It chooses the number that misclassifies
// the fewest levels, and the lower one on a tie. The level below the threshold is therefore always
// a met one, and the level above it a failed one.
func threshold(levels []*result.Step) (n int) {
	score, best := 0, 0
	for i, l := range levels {
		if l.Met {
			score++
		} else {
			score--
		}
		if score > best {
			n, best = i+1, score
		}
	}
	return n
}

// A store that sustained less than this share of the offered rate was saturated.
const saturated = 0.97

// interpolate estimates the rate between two steps at which the objective is just met.
func interpolate(axis Axis, o result.Objective, met, failed *result.Step) float64 {
	low := axis.sustained(met)
	high := max(low, axis.sustained(failed))

	// A saturated store has shown its capacity, and its latency stays low until just below that: in an
	// M/M/1 queue, the inverse of each percentile falls linearly with the rate. If the store kept up
	// with the rate and was only slow, nothing suggests a sharp knee, and the logarithm is interpolated.
	scale := math.Log
	if axis.sustained(failed) < saturated*axis.Of(failed.Load) {
		scale = func(latency float64) float64 { return 1 / latency }
	}
	share := math.Inf(1)
	cross := func(before, after, limit time.Duration) {
		if after > limit {
			from := scale(float64(min(max(before, 1), limit)))
			share = min(share, (from-scale(float64(limit)))/(from-scale(float64(after))))
		}
	}
	endToEnd := func(s *result.Step) time.Duration {
		return max(s.Latency[result.EndToEnd].P99, s.Latency[result.Dispatch].P99)
	}
	cross(met.Latency[result.Append].P99, failed.Latency[result.Append].P99, o.Put)
	cross(endToEnd(met), endToEnd(failed), o.EndToEnd)
	if axis == PutAxis && slices.Contains(failed.Missed, result.CatchUpRate) && met.CatchUpOffered > 0 {
		before, after := met.CatchUpAchieved/met.CatchUpOffered, failed.CatchUpAchieved/failed.CatchUpOffered
		share = min(share, (before-result.RateShare)/(before-after))
	}
	switch {
	case share <= 1:
		return low + share*(high-low)
	case slices.Equal(failed.Missed, []result.Condition{axis.condition()}):
		// The store sustained this rate within all other conditions. A lower estimate could rank it
		// below a store that achieved less and also missed a latency limit.
		return high
	case low == 0: // a ladder of catch-up rates may start at 0
		return high / 2
	}
	return math.Sqrt(low * high)
}

// medianRate returns the median of the rates of several runs, which must not be empty. It is exact
// if the bounds among them cannot change it.
func medianRate(rates []Rate) Rate {
	var values, lows, highs []float64
	for _, r := range rates {
		values, lows, highs = append(values, r.Value), append(lows, r.span().low), append(highs, r.span().high)
	}
	value, low, high := stat.Median(values), stat.Median(lows), stat.Median(highs)
	switch {
	case high == 0:
		return Rate{0, Below}
	case low == high:
		return Rate{low, Exact}
	case value-low > high-value: // the upper bound is the closer one
		return Rate{high, Below}
	}
	return Rate{low, AtLeast}
}
