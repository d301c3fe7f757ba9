package compare

import (
	"slices"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// This file tests whether a side served less of one kind of request than another side. A difference must be
// beyond chance for the requests, and then gets a verdict if it is also beyond chance for the runs.

// Outcomes counts what became of some requests.
type Outcomes struct {
	Served  int64 `json:"served"`
	Failed  int64 `json:"failed"`
	Dropped int64 `json:"dropped"`
}

func (w work) outcomes() Outcomes { return Outcomes{w.succeeded, w.failed, w.dropped} }

func (o Outcomes) all() float64 { return float64(o.Served + o.Failed + o.Dropped) }

func (o Outcomes) undone(kind DeficitKind) float64 {
	if kind == Dropped {
		return float64(o.Dropped)
	}
	return float64(o.Failed)
}

// Share returns the share of the requests that Failed or were Dropped. It is 0 if there are none.
func (o Outcomes) Share(kind DeficitKind) float64 { return o.undone(kind) / max(o.all(), 1) }

const (
	// From notableShare on, failures are reported even if only some runs have them, or if all sides do.
	notableShare = 0.01
	// So many more failures need no repeated runs for a verdict.
	grossShare = 0.05
)

// A tally holds the work of each run of each side, for one tag or for all.
type tally struct {
	Comparison        // only the work of its sides
	operation  string // of all that work
	counted    bool   // the files have every request, so a lower count is less work
	risk       float64
	// reference stands in for a side that has no such request, when failures are compared.
	reference *tally
}

func (t *tally) sum(side int) Outcomes { return t.Sides[side].outcomes(t.operation) }

// perRun returns a value of each run of a side.
func (t *tally) perRun(side int, value func(Outcomes) float64) (samples []sample) {
	for _, w := range t.Sides[side].work {
		samples = append(samples, sample{ns: value(w.outcomes())})
	}
	return samples
}

// findDeficits returns what a side left undone, compared with another.
func (t *tally) findDeficits(side, other int) (found []Deficit) {
	for _, kind := range []DeficitKind{Failed, Dropped} {
		if d, ok := t.moreUndone(side, other, kind); ok {
			found = append(found, d)
		}
	}
	if d, ok := t.fewerServed(side, other); ok {
		return append(found, d)
	}
	if d, ok := t.compareWorkRates(side, other, t.operation); ok && !slices.ContainsFunc(found, Deficit.servesLess) {
		return append(found, d)
	}
	return found
}

// moreUndone reports whether a larger share of the requests failed, or was dropped, on a side.
func (t *tally) moreUndone(side, other int, kind DeficitKind) (d Deficit, ok bool) {
	reference := t
	if t.sum(other).all() == 0 && t.reference != nil {
		reference = t.reference
	}
	own, others := t.sum(side), reference.sum(other)
	d = Deficit{Kind: kind, Operation: t.operation, Value: own.Share(kind), OtherValue: others.Share(kind), Other: other}
	if d.Value <= (1+sameTolerance)*d.OtherValue {
		return d, false
	}
	if stat.HigherShare(others.undone(kind), others.all(), own.undone(kind), own.all()) > t.risk {
		d.Estimate = true // however few the requests are, none was served
		return d, own.Served == 0 && t.sum(other).Served > 0
	}
	// A share of 0 has no logarithm, so it counts as half a request of the larger runs.
	least := 0.5 / max(own.all()/float64(len(t.Sides[side].work)), others.all()/float64(len(reference.Sides[other].work)))
	share := func(o Outcomes) float64 { return wholeShare * max(o.Share(kind), least) }
	ratio := unpairedRatio(reference.perRun(other, share), t.perRun(side, share), hist.Resolution{})
	excess := d.Value - d.OtherValue
	if ratio.SampleCount < MinRuns {
		d.Estimate = excess < grossShare
		return d, true
	}
	d.Estimate = ratio.Low <= 1
	return d, !d.Estimate || excess >= notableShare
}

// fewerServed reports whether a side served fewer requests in its runs than another, and did not just fail
// them. The limits are those of compareWorkRates. One run alone counts if it is a third below all others.
func (t *tally) fewerServed(side, other int) (d Deficit, ok bool) {
	n, m := float64(len(t.Sides[other].work)), float64(len(t.Sides[side].work))
	if !t.counted || n == 0 || m == 0 {
		return d, false
	}
	served := func(o Outcomes) float64 { return max(float64(o.Served), leastRate) }
	own, others := t.perRun(side, served), t.perRun(other, served)
	a, b, lowestOther := served(t.sum(other)), served(t.sum(side)), slices.Min(valuesOf(others))
	ratio := unpairedRatio(others, own, hist.Resolution{})
	d = Deficit{
		Kind: Fewer, Operation: t.operation, Other: other, Value: b / m, OtherValue: a / n,
		Estimate: ratio.pValue() > workRisk/float64(len(t.Sides)-1),
	}
	limit := result.MinAchievedShare * d.OtherValue
	if ratio.High >= 1 {
		limit = max(result.MinAchievedShare*lowestOther, d.OtherValue*2/3)
	}
	fewerSent := t.sum(side).all()/m < result.MinAchievedShare*t.sum(other).all()/n
	isFewer := d.Value < limit && fewerSent && stat.LowerCount(a, n, b, m) <= t.risk
	shortest := slices.Min(valuesOf(t.perRun(side, Outcomes.all)))
	isShort := shortest < lowestOther*2/3 && stat.LowerCount(lowestOther, 1, shortest, 1) <= t.risk/m
	if isShort && (!isFewer || stat.Median(valuesOf(own)) >= limit) {
		d.Kind, d.Value, d.OtherValue, d.Estimate = ShortRun, shortest, lowestOther, true
	}
	return d, isFewer || isShort
}

// lostShare returns the share of the work that a deficit stands for.
func (d Deficit) lostShare() float64 {
	switch {
	case d.Shared:
		return 0
	case d.Kind.IsShare():
		return d.Value - d.OtherValue
	}
	return 1 - d.Value/d.OtherValue
}

// distorts reports whether a deficit is large enough to explain a change in a row. The requests that failed
// may have been the slowest, so a tenth of those above the percentile is enough.
func (d Deficit) distorts(row LatencyRow) bool {
	return d.lostShare() >= (100-max(row.Percentile, 50))/1000
}
