package compare

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result"
)

var (
	// ErrWorse reports that a gate found a regression.
	ErrWorse = errors.New("worse than allowed")
	// ErrUndecided reports that a gate has too few measurements to pass or fail.
	ErrUndecided = errors.New("cannot check for a regression")
)

// A Gate fails a comparison whose runs are clearly worse in any value, by a factor above 1 + Percent/100.
// It uses the ratios of the single runs, not the quotient of the medians that a report shows.
//
// Whether it has seen enough to pass depends on the steady values: the medians and the costs. It must
// rule out such a regression in at least half of them, and none may be likely. A tail is too noisy for
// that on most machines. If there are only tails, they all count as steady.
type Gate struct{ Percent float64 }

// CheckPlan returns an error that wraps ErrUndecided if a study could not give verdicts.
func (Gate) CheckPlan(plan result.Study) error {
	switch {
	case len(plan.Configs) < 2:
		return fmt.Errorf("%w: the study has one configuration; add a baseline with --config", ErrUndecided)
	case plan.Blocks < MinRuns:
		return fmt.Errorf("%w: a verdict needs --blocks %d or more, got %d", ErrUndecided, MinRuns, plan.Blocks)
	case plan.Shard != "":
		return fmt.Errorf("%w: a shard has only some of the blocks; omit --shard", ErrUndecided)
	}
	for _, missing := range plan.NotInEffect {
		if len(missing.Configs) > 0 { // otherwise it concerns the machine, and so all sides alike
			return fmt.Errorf("%w: %s", ErrUndecided, missing.Line())
		}
	}
	return nil
}

// CheckStudy checks the latencies and the highest rates of a study.
func (g Gate) CheckStudy(tables []*Table) *Findings {
	f := &Findings{gate: g}
	for _, t := range tables {
		f.undecided = append(f.undecided, t.failedRuns()...)
		for _, c := range t.WorkComparisons() {
			f.checkWork(c)
			f.checkLatencies(c)
			f.checkCosts(c)
		}
		// If the study searched for the highest rates, checkRate finds a loss of capacity.
		if t.Comparison != nil && !t.HasRateSearch() {
			f.checkHigherLoads(t.Comparison)
		}
		f.checkJobs(t.Jobs)
		for i, row := range t.Rows {
			name := row.Config + t.Disk.LabelSuffix()
			switch {
			case len(row.Runs) == 0:
				f.addUndecided(name, "no valid run")
			case t.comparesRateOf(i):
				f.checkRate(name+", highest rate", row)
			}
		}
	}
	return f
}

// CheckSources checks the latencies of results or logs. It does not check their highest rates. If
// the baseline searched for its highest rate, it adds a caveat about that omission.
func (g Gate) CheckSources(s *Sources) *Findings {
	f := &Findings{gate: g, undecided: slices.Clone(s.missingData), Caveats: slices.Clone(s.surplus)}
	defer f.shorten()
	f.checkWorkOfSources(s)
	for _, c := range s.Comparisons {
		f.checkLatencies(c)
		f.checkCosts(c)
		f.checkHigherLoads(c)
		f.checkDoubts(c)
		if slices.ContainsFunc(c.Sides[0].runs, hasHolds) {
			f.Caveats = result.AppendNew(f.Caveats, "highest rate: compared only within one study")
		}
	}
	return f
}

// hasHolds reports whether a run searched for its highest rate. Holds are the steps of that search.
func hasHolds(run *result.Run) bool {
	return slices.ContainsFunc(run.Steps, func(s result.Step) bool { return s.IsHold })
}

// failedRuns describes the runs that ended abnormally. The search for the highest rate overloads
// the store on purpose, so in such a study a valid run that hung or ran out of memory is not
// listed.
func (t *Table) failedRuns() (lines []string) {
	for _, run := range t.Failures {
		overloaded := run.Status == result.OutOfMemory || run.Status == result.Hung
		expected := overloaded && run.Valid && t.HasRateSearch()
		if !expected {
			lines = result.AppendNew(lines, fmt.Sprintf("%s: a run has the status %s", run.Config, run.Status))
		}
	}
	return lines
}

// Findings is the outcome of a gate.
type Findings struct {
	// Passed counts the values in which a regression is ruled out.
	Passed int
	// Covered names the kinds of values that were checked, and Caveats what a pass does not cover, one
	// line each.
	Covered, Caveats []string

	gate             Gate
	worse, undecided []string
	steady, tails    evidence
}

// evidence holds what some values say about a regression, other than that there is one.
type evidence struct {
	passed     int
	likely     []string  // regressions that are not confirmed
	runsNeeded []float64 // for each value that is too noisy to rule out a regression
}

// A value is one thing that a gate checks.
type value struct {
	name   string
	steady bool
}

func (f *Findings) evidenceOf(v value) *evidence {
	if v.steady {
		return &f.steady
	}
	return &f.tails
}

func (f *Findings) pass(v value) {
	f.Passed++
	f.evidenceOf(v).passed++
}

func (f *Findings) cover(what string) { f.Covered = result.AppendNew(f.Covered, what) }

// doubts returns the reasons why the deciding values do not rule out a regression.
func (f *Findings) doubts() []string {
	e := f.steady
	if e.passed+len(e.likely)+len(e.runsNeeded) == 0 {
		e = f.tails
	}
	if noisy := len(e.runsNeeded); noisy > e.passed && len(f.worse) == 0 {
		return append(slices.Clone(e.likely),
			fmt.Sprintf("the runs vary too much to rule out a regression of %g %%; use an idle machine, or %s",
				f.gate.Percent, MeasureAgain(int(math.Ceil(stat.Median(e.runsNeeded))))))
	}
	return e.likely
}

// Err returns nil for a pass. Otherwise the error wraps ErrWorse if any value is too much worse, or
// else ErrUndecided. It has a line for each reason.
func (f *Findings) Err() error {
	undecided := slices.Concat(f.undecided, f.doubts())
	reasons := strings.Join(slices.Concat(f.worse, undecided), "\n  ")
	switch {
	case len(f.worse) > 0:
		return fmt.Errorf("%w (%g %%):\n  %s", ErrWorse, f.gate.Percent, reasons)
	case len(undecided) > 0:
		return fmt.Errorf("%w:\n  %s", ErrUndecided, reasons)
	case f.Passed == 0:
		return fmt.Errorf("%w: nothing was compared with a baseline", ErrUndecided)
	}
	return nil
}

func (f *Findings) addUndecided(name, reason string) {
	f.undecided = result.AppendNew(f.undecided, name+": "+reason)
}

// exceedsLimit reports whether a slowdown by factor is more than the gate allows.
func (f *Findings) exceedsLimit(factor float64) bool { return factor > 1+f.gate.Percent/100 }

func (f *Findings) isClearlyWorse(slowdown Ratio) bool {
	return slowdown.confirmed && slowdown.Low > 1 && f.exceedsLimit(slowdown.runsValue)
}

// label returns the name of a side together with the subject and the disk of the comparison.
func (c *Comparison) label(side Side) string {
	if c.Subject == Untagged {
		return side.Name
	}
	return strings.TrimSpace(side.Name+" "+c.Subject) + c.Disk.LabelSuffix()
}

// checkLatencies checks the latencies of each side against those of the baseline.
func (f *Findings) checkLatencies(c *Comparison) {
	for i := 1; i < len(c.Sides); i++ { // side 0 is the baseline
		side := c.Sides[i]
		if !c.ByTag() {
			f.cover(fmt.Sprintf("the latencies and the CPU time at %.0f appends/s", c.Load.Offered))
		}
		for _, row := range c.Rows {
			name, baseline, cell := c.label(side)+", "+row.name(), row.Cells[0], row.Cells[i]
			switch {
			case row.IsMax() || cell.Verdict == ByParts:
			case row.IsReadTime() && cell.Verdict == NotCompared:
				f.Caveats = append(f.Caveats, name+": not compared, because version 0.8 timed replies of any size")
			case row.Share && cell.Ratio != nil:
				name += fmt.Sprintf(" (from %.3g to %.3g %%)", 100*baseline.Share(), 100*cell.Share())
				f.checkCell(value{name: name}, baseline, cell)
			case row.IsPart() && (cell.Ratio == nil || cell.Verdict == TooFewRuns):
				// This hump is missing from some runs, which the share shows.
			default:
				f.checkCell(value{name, row.isSteady()}, baseline, cell)
			}
		}
	}
}

// checkDoubts records each doubt about a possible loss as undecided, or else as a caveat.
func (f *Findings) checkDoubts(c *Comparison) {
	for _, d := range c.doubts {
		if d.Kind == NoRatio || d.To < d.From { // checkCell records the former
			continue
		}
		side := c.Sides[d.Side]
		factor := float64(d.To) / side.atLeastResolution(float64(d.From))
		reason := fmt.Sprintf("the %s is %.1f× that of the baseline", d.name(), factor)
		if d.Kind == RunsDisagree {
			reason = fmt.Sprintf("the runs disagree by %.1f× in the %s", factor, d.name())
		}
		if d.stopsGate && f.exceedsLimit(factor) {
			f.addUndecided(c.label(side), reason)
		} else {
			f.Caveats = append(f.Caveats, c.label(side)+": "+reason)
		}
	}
}

// checkHigherLoads keeps a side from passing the gate if it has lost capacity. Latencies are
// compared at a load that all sides share, so they would not show that loss. A side is recorded as
// undecided if the baseline sustained a higher rate, by more than the gate allows.
func (f *Findings) checkHigherLoads(c *Comparison) {
	baseline := c.Sides[0]
	for _, side := range c.Sides[1:] {
		// A side that sustained no load is credited with the load of the comparison.
		sideRate := max(side.highestSustained(), c.Load.Offered)
		if sideRate <= 0 { // logs that are compared by tag have no rates
			continue
		}
		if f.exceedsLimit(baseline.highestSustained() / sideRate) {
			f.addUndecided(c.label(side), fmt.Sprintf("only %s sustained %.0f appends/s; compare them at that --rate",
				baseline.Name, baseline.highestSustained()))
		}
	}
}

// highestSustained returns the highest append rate of a planned step in which s met the objective
// (see sustained), or 0 if there is none.
func (s Side) highestSustained() (rate float64) {
	for _, run := range s.runs {
		for _, step := range run.Steps {
			if step.Offered > rate && s.sustained(step.Load) {
				rate = step.Offered
			}
		}
	}
	return rate
}

// checkCell records the outcome for one latency of one side. A latency that a store cannot provide,
// that neither side measured, or that has too few values, is only a caveat.
func (f *Findings) checkCell(v value, baseline, cell Cell) {
	name := v.name
	switch {
	case cell.Verdict.IsUnequalWork(): // checkWork has recorded any loss
	case baseline.unavailable() || cell.unavailable() || baseline.Count+cell.Count == 0:
		f.Caveats = append(f.Caveats, name+": not compared")
	case cell.Verdict == NotCompared && cell.Value == 0 && baseline.Value == 0:
		f.Caveats = append(f.Caveats, name+": 0 on both sides, so not compared")
	case cell.Verdict == TooFewValues:
		f.Caveats = append(f.Caveats, name+": too few values")
	case cell.Verdict == UnequalSpeed:
		f.addUndecided("the machine's speed differed", "measure both sides in one study")
	case cell.Ratio == nil:
		f.addUndecided(name, "one side has no values")
	case cell.Value == 0 && (cell.Verdict.Decided() || cell.Verdict == NotCompared): // a latency of 0 cannot be slower
		f.pass(v)
	case cell.Verdict == NotCompared && cell.Ratio.High <= f.smallestRegression(): // rounded, but finely enough
		f.pass(v)
	case cell.Verdict == NotCompared:
		f.addUndecided(name, "the values give no ratio")
	case cell.Ratio.Bound == AtLeast && cell.Verdict.Decided() && !f.isClearlyWorse(*cell.Ratio):
		f.addUndecided(name, "the ratio is only a lower bound")
	default:
		f.checkSlowdown(v, *cell.Ratio, cell.Verdict)
	}
}

// checkRate records whether the highest rate of a row has regressed from that of the baseline.
func (f *Findings) checkRate(name string, row Row) {
	f.cover("the highest rate")
	ratio, v := row.Ratio, value{name: name, steady: true}
	if ratio == nil {
		// A side met the objective at no rate, or the sides share no block. The verdict decides.
		switch row.Verdict {
		case Worse:
			f.worse = append(f.worse, name+": no rate was held")
		case Better: // it was the baseline that held no rate
			f.pass(v)
		default:
			f.addUndecided(name, "no rates to compare")
		}
		return
	}
	// Half the rate is a slowdown of 2. Inverting the ratio swaps the ends of its interval.
	slowdown := *ratio
	slowdown.runsValue, slowdown.Low, slowdown.High = 1/ratio.runsValue, 1/ratio.High, 1/ratio.Low
	slowdownMayBeLarger := ratio.Bound == Below // the true ratio is at most ratio.Value
	if slowdownMayBeLarger && !f.exceedsLimit(slowdown.runsValue) {
		f.addUndecided(name, "the ratio is only an upper bound")
		return
	}
	f.checkSlowdown(v, slowdown, row.Verdict)
}

// checkSlowdown records a slowdown factor as undecided, worse, too noisy or passed.
func (f *Findings) checkSlowdown(v value, slowdown Ratio, verdict Verdict) {
	name, e := v.name, f.evidenceOf(v)
	switch {
	case !verdict.Decided():
		f.addUndecided(name, string(verdict)) // a reason, such as "too few runs"
	case slowdown.Bound == Unknown:
		f.addUndecided(name, "the values give no ratio")
	case f.isClearlyWorse(slowdown):
		f.worse = append(f.worse, fmt.Sprintf("%s: %.2f× worse, run against run", name, slowdown.runsValue))
	case f.exceedsLimit(slowdown.runsValue) && (slowdown.Low > 1+leastDifference || slowdown.runsValue >= 2):
		doubt := fmt.Sprintf("%s: %.2f× worse, which may be chance", name, slowdown.runsValue)
		e.likely = append(e.likely, doubt+"; "+MeasureAgain(slowdown.RunsToConfirm()))
		f.Caveats = append(f.Caveats, doubt)
	case slowdown.High > f.smallestRegression():
		e.runsNeeded = append(e.runsNeeded, f.runsToRuleOut(slowdown))
		f.Caveats = append(f.Caveats, fmt.Sprintf("%s: up to %.2f× worse is not ruled out", name, slowdown.High))
	default:
		f.pass(v)
	}
}

// smallestRegression returns the factor from which the gate can fail.
func (f *Findings) smallestRegression() float64 { return 1 + max(f.gate.Percent/100, leastDifference) }

// runsToRuleOut estimates how many runs of each side would bring the interval of a slowdown within the
// limit. An interval shrinks with the square root of the runs.
func (f *Findings) runsToRuleOut(slowdown Ratio) float64 {
	const allowance = 1.4 // the next estimate is off too; this covers four cases in five
	margin := math.Log(slowdown.High/slowdown.Low) / 2
	room := math.Log(f.smallestRegression() / max(slowdown.Low, 1))
	if room <= 0 || math.IsInf(margin, 0) {
		return float64(slowdown.RunsToConfirm())
	}
	return float64(slowdown.SampleCount) * max(math.Pow(allowance*margin/room, 2), 1.5)
}
