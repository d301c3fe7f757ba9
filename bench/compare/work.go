package compare

import (
	"fmt"
	"math"
	"slices"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// This file holds the rule that less work is never faster. A store that rejects requests, or serves
// fewer of them, has more time for the rest. The rule is the same for studies and for the files of
// other tools.

// A work is what one run did of one operation.
type work struct {
	operation string // a plural noun, such as "requests"

	succeeded, failed int64
	dropped           int64 // were due, but were never sent or never answered

	// rate counts the operations that succeeded per second. It is 0 if it is not known.
	rate float64
	// offered is the rate that was asked for, if that is known. Sides that were asked for different
	// rates are not expected to reach the same.
	offered float64

	block int // of a run in a study
}

// CatchingUp is the operation of the lagging groups. Its rate is in bytes per second.
const CatchingUp = "catching up"

// workOf returns the work of a step in one of the lab's runs.
func workOf(s *result.Step, block int) []work {
	puts := s.Latency[result.Append].Count // includes those that failed
	requests := puts + s.Latency[result.Lookup].Count
	paced := func(operation string, offered, achieved float64) work {
		w := work{operation: operation, offered: offered, block: block}
		if offered > 0 {
			w.rate = max(achieved, leastRate)
		}
		return w
	}
	return []work{
		{operation: "appends", succeeded: max(puts-s.FailedPuts, 0), failed: s.FailedPuts},
		{operation: "reads", succeeded: s.Gets - s.FailedGets, failed: s.FailedGets},
		{operation: "appends and lookups", succeeded: max(requests-s.Unfinished, 0), dropped: s.Unfinished},
		paced("appends", s.Offered, s.Achieved),
		paced("lookups", s.LookupsOffered, s.LookupsAchieved),
		paced(CatchingUp, s.CatchUpOffered, s.CatchUpAchieved),
	}
}

// leastRate stands for a measured rate of 0, which has no logarithm.
const leastRate = 1e-3

// A Deficit is work that a side did not do.
type Deficit struct {
	Kind      DeficitKind
	Operation string // a plural noun, or CatchingUp
	// Value is the side's rate (the median of its runs), the operations that it served in a run, or the share
	// of those that failed or were dropped (in all runs). OtherValue is the same for the side with the index Other.
	Value, OtherValue float64
	Other             int
	// Estimate marks a deficit for which the runs are too few, or vary too much, to give a verdict.
	Estimate bool
	// Shared marks failures that are not clearly more than those of the other side.
	Shared bool
}

// A DeficitKind says how work was left undone.
type DeficitKind string

const (
	Failed    DeficitKind = "failed"
	Dropped   DeficitKind = "were dropped"
	LowerRate DeficitKind = "had a lower rate"
	Fewer     DeficitKind = "were fewer"          // on average
	ShortRun  DeficitKind = "were fewer in a run" // than in any run of the other side
)

// IsShare reports whether the values of such a deficit are shares of the operations.
func (k DeficitKind) IsShare() bool { return k == Failed || k == Dropped }

// Factor returns how many times worse the side is than the other. It can be +Inf.
func (d Deficit) Factor() float64 {
	if !d.Kind.IsShare() {
		return d.OtherValue / d.Value
	}
	return d.Value / d.OtherValue
}

// weighWork finds the deficits of each side. A side that did less work than the baseline loses its
// gains. One that reached a higher rate is not blamed for the CPU time that this took.
func (c *Comparison) weighWork() {
	for i := range c.Sides {
		side := &c.Sides[i]
		didMore := false
		for _, operation := range side.operations() {
			side.Deficits = slices.Concat(side.Deficits, c.failures(i, operation), c.lowerRate(i, operation))
			_, baselineIsLower := c.compareWorkRates(0, i, operation)
			didMore = didMore || baselineIsLower
		}
		for _, row := range c.Rows {
			switch cell := &row.Cells[i]; {
			case side.DidLessWork() && cell.appears(Better):
				cell.Verdict = LessWork
			case didMore && row.Metric == CPU && cell.appears(Worse):
				cell.Verdict = MoreWork
			}
		}
	}
}

// IsUnequalWork reports whether v replaces a gain or a loss that the amount of work explains.
func (v Verdict) IsUnequalWork() bool { return v == LessWork || v == MoreWork }

// DidLessWork reports whether s has a deficit that the side it was compared with does not share.
func (s Side) DidLessWork() bool {
	return s.SyncsFarLess() || slices.ContainsFunc(s.Deficits, func(d Deficit) bool {
		return !d.Shared && d.Factor() > 1+sameTolerance
	})
}

// appears reports whether a report would show the cell as Better or Worse, even if only as an estimate.
func (c Cell) appears(v Verdict) bool {
	isHidden := c.Ratio == nil || c.Verdict == NoVerdict || c.Verdict == ByParts
	isEstimate := !isHidden && (!c.Verdict.Decided() || c.Verdict == Unconfirmed)
	return c.Verdict == v || isEstimate && (v == Better && c.Ratio.Value < 1-leastDifference ||
		v == Worse && c.Ratio.Value > 1+leastDifference)
}

func (s Side) operations() (names []string) {
	for _, w := range s.work {
		names = result.AppendNew(names, w.operation)
	}
	return names
}

// failures returns a deficit if any operations of a side failed, and another if any were dropped.
// Those of the baseline are compared with the next side, if there is one.
func (c *Comparison) failures(side int, operation string) (deficits []Deficit) {
	other := 0
	if side == 0 && len(c.Sides) > 1 {
		other = 1
	}
	own, others := c.Sides[side].outcomes(operation), c.Sides[other].outcomes(operation)
	for _, kind := range []DeficitKind{Failed, Dropped} {
		if own.Share(kind) > 0 {
			deficits = append(deficits,
				Deficit{Kind: kind, Operation: operation, Value: own.Share(kind), OtherValue: others.Share(kind), Other: other})
		}
	}
	return deficits
}

// outcomes counts an operation in all runs.
func (s Side) outcomes(operation string) (sum Outcomes) {
	for _, w := range s.work {
		if w.operation == operation {
			sum = Outcomes{sum.Served + w.succeeded, sum.Failed + w.failed, sum.Dropped + w.dropped}
		}
	}
	return sum
}

// lowerRate returns a deficit if a side reached a lower rate than the baseline. The baseline has one
// if another side reached a higher rate.
func (c *Comparison) lowerRate(side int, operation string) []Deficit {
	for other := range c.Sides {
		if oneIsBaseline := (side == 0) != (other == 0); oneIsBaseline {
			if d, lower := c.compareWorkRates(side, other, operation); lower {
				return []Deficit{d}
			}
		}
	}
	return nil
}

// workRisk is the chance that any side gets a verdict of a lower rate by mistake. It is small, because
// it adds to the risk of the other verdicts.
const workRisk = 0.005

// compareWorkRates reports whether the rate of a side is lower than that of another, by more than a
// step may miss its offered rate. If the confidence interval includes equal rates, it must be that far
// below every run of the other, or a third below their median.
func (c *Comparison) compareWorkRates(side, other int, operation string) (d Deficit, lower bool) {
	own, offered := c.Sides[side].rates(operation)
	others, otherOffered := c.Sides[other].rates(operation)
	if len(own) == 0 || len(others) == 0 || offered != otherOffered {
		return d, false
	}
	ratio := ratioByBlock(others, own)
	if !c.Paired {
		ratio = unpairedRatio(others, own, hist.Resolution{})
	}
	d = Deficit{
		Kind: LowerRate, Operation: operation, Other: other,
		Value: stat.Median(valuesOf(own)), OtherValue: stat.Median(valuesOf(others)),
		Estimate: ratio == nil || ratio.pValue() > workRisk/float64(len(c.Sides)-1),
	}
	if operation == CatchingUp { // as in the table, whose median of an even number of runs is that of times
		d.Value, d.OtherValue = c.Sides[side].catchUpRate(c.Load), c.Sides[other].catchUpRate(c.Load)
	}
	limit := result.MinAchievedShare * d.OtherValue
	if likely := ratio != nil && ratio.High < 1; !likely {
		limit = max(result.MinAchievedShare*slices.Min(valuesOf(others)), d.OtherValue*2/3)
	}
	return d, d.OtherValue > 0 && d.Value < limit
}

// catchUpRate returns the median rate of the lagging groups in bytes per second, or 0 if in most runs
// they read nothing.
func (s Side) catchUpRate(load result.Load) float64 {
	samples, _ := s.samples(load, Statistic{Metric: CatchUp})
	if 2*len(samples) <= len(s.runs) {
		return 0
	}
	return CatchUpRate(float64(median(samples)))
}

// rates returns the rate of an operation in each run that has one, and the rate that was offered.
func (s Side) rates(operation string) (rates []sample, offered float64) {
	for _, w := range s.work {
		if w.operation == operation && w.rate > 0 {
			rates, offered = append(rates, sample{w.block, w.rate}), w.offered
		}
	}
	return rates, offered
}

// WorkComparisons returns the comparisons whose deficits count: t.Comparison, and those at the other
// rates that the baseline sustained. Beyond those, every side is expected to fall behind.
func (t *Table) WorkComparisons() []*Comparison {
	if t.Comparison == nil {
		return nil
	}
	others := filter(t.ByStep, func(c *Comparison) bool {
		return c.Load != t.Comparison.Load && c.Sides[0].sustained(c.Load)
	})
	return append([]*Comparison{t.Comparison}, others...)
}

// checkWork keeps a side with a deficit from passing, whatever the gate's limit. The side is worse if it
// clearly served less, or if it has more failures than the limit allows. Otherwise it is undecided.
// No operation of the lab's runs should fail, but in the files of other tools some usually do.
func (f *Findings) checkWork(c *Comparison) {
	for i, side := range c.Sides {
		for _, d := range side.Deficits {
			isWorse := !d.Kind.IsShare() || f.exceedsLimit(d.Factor()) || d.servesLess()
			switch reason := d.reason(); {
			case i == 0 && !d.Kind.IsShare(): // that is a gain of another side
			case i == 0 || d.Shared || !isWorse && c.ByTag():
				f.Caveats = result.AppendNew(f.Caveats, c.label(side)+": "+reason)
			case isWorse && !d.Estimate:
				f.worse = result.AppendNew(f.worse, c.label(side)+": "+reason)
			default:
				f.addUndecided(c.label(side), reason)
			}
		}
	}
}

// servesLess reports whether the failures alone take as much from the served requests as a lower rate must.
func (d Deficit) servesLess() bool {
	return d.Kind.IsShare() && 1-d.Value < result.MinAchievedShare*(1-d.OtherValue)
}

// reason describes d in the terse style of a gate.
func (d Deficit) reason() string {
	switch d.Kind {
	case LowerRate:
		return fmt.Sprintf("%s reached %.2g %% of the baseline's rate", d.Operation, math.Round(1e4/d.Factor())/100)
	case Fewer:
		return fmt.Sprintf("%.0f %s per run, against %.0f in the baseline", d.Value, d.Operation, d.OtherValue)
	case ShortRun:
		return fmt.Sprintf("%.0f %s in one run, against at least %.0f in the baseline", d.Value, d.Operation, d.OtherValue)
	}
	percent := 100 * d.Value
	if percent < 100 {
		percent = min(percent, 99.9)
	}
	return fmt.Sprintf("%.3g %% of the %s %s", percent, d.Operation, d.Kind)
}
