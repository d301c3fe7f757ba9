package compare

import (
	"cmp"
	"slices"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result"
)

// An Amount is the value of a result.Measure on one side.
type Amount struct {
	Value float64 `json:"value"` // median of the runs; for a job, see compareAmounts
	// Ratio divides the value by that of the baseline, and above 1 is Worse. Ratio and Verdict are nil
	// and empty for the baseline, and if no runs can be compared.
	Ratio   *Ratio  `json:"ratio,omitempty"`
	Verdict Verdict `json:"verdict,omitempty"`
}

// compareAmounts compares the samples of a side, which must have some, with those of the baseline.
//
// In a job, the machine's speed differs far more between the rounds than between the builds within one, so
// the quotient of two medians would be much less exact than the median of the ratios. The value of a job
// therefore follows from that ratio and the baseline's median.
func compareAmounts(baseline, own []sample, ofJob bool) *Amount {
	a := &Amount{Value: stat.Median(valuesOf(own)), Ratio: ratioByBlock(baseline, own)}
	if a.Ratio == nil {
		return a
	}
	a.Verdict = a.Ratio.verdict(Worse, Better)
	switch divisor := stat.Median(valuesOf(baseline)); {
	case ofJob && a.Ratio.Bound == Exact:
		a.Value = divisor * a.Ratio.Value
	case !ofJob && divisor > 0 && a.Value > 0 && a.Ratio.Bound != Unknown:
		a.Verdict = a.Ratio.useQuotient(a.Value/divisor, a.Verdict)
	}
	return a
}

func claimsOfAmounts(amounts map[result.Measure]*Amount, measures []result.Measure) (claims []claim) {
	for _, m := range measures {
		if a := amounts[m]; a != nil {
			claims = append(claims, claim{a.Ratio, &a.Verdict})
		}
	}
	return claims
}

// LoadMeasures lists the costs of a run under load that have no row among the latencies. The bytes
// and the syncs are per second.
var LoadMeasures = []result.Measure{result.WrittenBytes, result.LogSyncs, result.MemoryBytes}

// valueOf returns one of LoadMeasures for a step, unless it is not known.
func valueOf(m result.Measure, u result.Usage) (value float64, known bool) {
	switch {
	case u.Elapsed <= 0: // a run that was read from a bare log has no counters
		return 0, false
	case m == result.MemoryBytes:
		return float64(u.StoreMemoryBytes), u.StoreMemoryBytes > 0
	case m == result.LogSyncs && u.LogSyncs == nil:
		return 0, false
	case m == result.LogSyncs:
		return max(float64(*u.LogSyncs)/u.Elapsed.Seconds(), leastRate), true
	}
	inStep := cmp.Or(u.StoreWrittenBytes, u.WrittenBytes) // all that the results of earlier versions have
	bytes := cmp.Or(int64(u.WrittenPerMessage*float64(u.Messages)), inStep)
	return float64(bytes) / u.Elapsed.Seconds(), bytes > 0 || !u.Unknown.Disk
}

// amounts returns the value of one of LoadMeasures in each run that has it.
func (s Side) amounts(load result.Load, m result.Measure) (samples []sample) {
	for _, run := range s.runs {
		if value, known := valueOf(m, run.Steps[stepIndex(run, load)].Usage); known {
			samples = append(samples, sample{run.Block, value})
		}
	}
	return samples
}

// compareCosts sets the Costs of each side. They get a ratio only within one study.
func (c *Comparison) compareCosts() {
	for i := range c.Sides {
		side := &c.Sides[i]
		side.Costs = map[result.Measure]*Amount{}
		for _, m := range LoadMeasures {
			var baseline []sample
			if i > 0 && c.Paired && !c.Sides[0].missingTechnique && !side.missingTechnique {
				baseline = c.Sides[0].amounts(c.Load, m)
			}
			if own := side.amounts(c.Load, m); len(own) > 0 {
				side.Costs[m] = compareAmounts(baseline, own, false)
			}
		}
	}
}

const farFewerSyncs = 0.5

// SyncsFarLess reports whether s clearly synced its log less than half as often as the baseline. That
// saves time, but puts more messages at risk.
func (s Side) SyncsFarLess() bool {
	syncs := s.Costs[result.LogSyncs]
	return syncs != nil && syncs.Verdict == Better && syncs.Ratio.Value < farFewerSyncs
}

// minExtraCost is the factor from which a cost is worth a mention. In a short run, one flush more or
// less changes the bytes by a fifth.
const minExtraCost = 1.3

// ExtraCost returns how many times as much of one of LoadMeasures s used as the baseline. It returns 0
// unless that is much more, and the runs agree on it by the rule for verdicts.
func (s Side) ExtraCost(m result.Measure) float64 {
	if a := s.Costs[m]; a != nil && a.Verdict == Worse && a.Ratio.Bound == Exact && a.Ratio.Value >= minExtraCost {
		return a.Ratio.Value
	}
	return 0
}

var measureNames = map[result.Measure]string{
	result.CPUTime:      "CPU time",
	result.WallTime:     "time",
	result.WrittenBytes: "bytes written",
	result.MemoryBytes:  "memory",
	result.LogSyncs:     "syncs of the log",
}

// checkCosts checks the LoadMeasures of each side.
func (f *Findings) checkCosts(c *Comparison) {
	for _, side := range c.Sides[1:] {
		switch syncs := side.Costs[result.LogSyncs]; {
		case side.SyncsFarLess():
			f.worse = append(f.worse, c.label(side)+": far fewer syncs of the log")
		case syncs != nil && syncs.Ratio != nil && syncs.Ratio.Value < farFewerSyncs:
			f.addUndecided(c.label(side), "far fewer syncs of the log, which may be chance; raise --duration")
		case syncs == nil && side.IsBuild:
			f.Caveats = result.AppendNew(f.Caveats, side.Name+": the syncs of the log could not be counted")
		}
		for _, m := range f.checkAmounts(c.label(side), side.Costs, LoadMeasures, LoadMeasures...) {
			f.cover(measureNames[m])
		}
	}
}

// checkAmounts checks those of the measures that have a ratio, and returns them.
func (f *Findings) checkAmounts(
	name string, amounts map[result.Measure]*Amount, measures []result.Measure, steady ...result.Measure,
) (checked []result.Measure) {
	for _, m := range measures {
		if a := amounts[m]; a != nil && a.Ratio != nil && a.Ratio.Bound != Unknown && !a.Verdict.IsUnequalWork() {
			f.checkSlowdown(value{name + ", " + measureNames[m], slices.Contains(steady, m)}, *a.Ratio, a.Verdict)
			checked = append(checked, m)
		}
	}
	return checked
}
