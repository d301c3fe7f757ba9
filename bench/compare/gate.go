package compare

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/result"
)

var (
	// ErrWorse reports that a gate found a regression.
	ErrWorse = errors.New("worse than allowed")
	// ErrUndecided reports that a gate has too few measurements to pass or fail.
	ErrUndecided = errors.New("cannot check for a regression")
)

// A Gate fails a comparison that has the verdict Worse with a factor above 1 + Percent/100. A
// missing verdict is never a pass.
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
		if len(missing.Configs) > 0 {
			return fmt.Errorf("%w: %s", ErrUndecided, missing.Line())
		}
	}
	return nil
}

// Study checks the latencies and the highest rates of a study.
func (g Gate) Study(tables []*Table) *Findings {
	f := &Findings{gate: g}
	for _, t := range tables {
		f.undecided = append(f.undecided, t.failedRuns()...)
		for _, c := range t.Latencies {
			f.checkLatencies(c)
			if !t.Searched() {
				f.checkHigherLoads(c)
			}
		}
		for i, row := range t.Rows {
			name := row.Config + t.Disk.Suffix()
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

// Sources checks the latencies of results or logs.
func (g Gate) Sources(s *Sources) *Findings {
	f := &Findings{gate: g, undecided: slices.Clone(s.gaps)}
	for _, c := range s.Comparisons {
		f.checkLatencies(c)
		f.checkHigherLoads(c)
		if slices.ContainsFunc(c.Sides[0].runs, hasHolds) {
			f.Caveats = result.AppendNew(f.Caveats, "highest rate: compared only within one study")
		}
	}
	return f
}

func hasHolds(run *result.Run) bool {
	return slices.ContainsFunc(run.Steps, func(s result.Step) bool { return s.Hold })
}

// failedRuns describes the runs that ended early, except those that a search overloaded on purpose.
func (t *Table) failedRuns() (lines []string) {
	for _, run := range t.Failures {
		overloaded := run.Status == result.OutOfMemory || run.Status == result.Hung
		expected := overloaded && run.Valid && t.Searched()
		if !expected {
			lines = result.AppendNew(lines, fmt.Sprintf("%s: a run has the status %s", run.Config, run.Status))
		}
	}
	return lines
}

// Findings is the outcome of a gate.
type Findings struct {
	// Passed counts the values in which no regression was found.
	Passed int
	// Caveats name what a pass does not cover, one line each.
	Caveats []string

	gate             Gate
	worse, undecided []string
}

// Err returns nil for a pass. Otherwise the error wraps ErrWorse if any value is too much worse, or
// else ErrUndecided. It has a line for each reason.
func (f *Findings) Err() error {
	reasons := strings.Join(slices.Concat(f.worse, f.undecided), "\n  ")
	switch {
	case len(f.worse) > 0:
		return fmt.Errorf("%w (%g %%):\n  %s", ErrWorse, f.gate.Percent, reasons)
	case len(f.undecided) > 0:
		return fmt.Errorf("%w:\n  %s", ErrUndecided, reasons)
	case f.Passed == 0:
		return fmt.Errorf("%w: nothing was compared with a baseline", ErrUndecided)
	}
	return nil
}

func (f *Findings) addUndecided(name, reason string) {
	f.undecided = result.AppendNew(f.undecided, name+": "+reason)
}

func (f *Findings) exceeds(factor float64) bool { return factor > 1+f.gate.Percent/100 }

// label distinguishes a side from those of other comparisons.
func (c *Comparison) label(side Side) string {
	return strings.TrimSpace(side.Name+" "+c.Subject) + c.Disk.Suffix()
}

func (f *Findings) checkLatencies(c *Comparison) {
	rejected := func(run *result.Run) bool { return run.Steps[stepAt(run, c.Load)].FailedPuts > 0 }
	for i := 1; i < len(c.Sides); i++ {
		side := c.Sides[i]
		if slices.ContainsFunc(side.runs, rejected) {
			f.addUndecided(c.label(side), "appends failed, so it did less work")
		}
		for _, row := range c.Rows {
			if row.getsVerdict() {
				statistic := strings.TrimSpace(fmt.Sprintf("%s p%v", row.Metric, row.Percentile))
				f.checkCell(c.label(side)+", "+statistic, row.Cells[0], row.Cells[i])
			}
		}
	}
}

// checkHigherLoads finds a side that failed at a much lower rate than the baseline. The latencies
// do not show that, because they are compared at a load that all sustained.
func (f *Findings) checkHigherLoads(c *Comparison) {
	baseline := c.Sides[0]
	for _, side := range c.Sides[1:] {
		sustained := max(side.highestSustained(), c.Load.Offered)
		if sustained > 0 && f.exceeds(baseline.highestSustained()/sustained) {
			f.addUndecided(c.label(side), fmt.Sprintf("only %s sustained %.0f appends/s; compare them at that --rate",
				baseline.Name, baseline.highestSustained()))
		}
	}
}

// highestSustained returns the highest append rate of a short step that s sustained, or 0.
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

func (f *Findings) checkCell(name string, baseline, cell Cell) {
	switch {
	case baseline.unavailable() || cell.unavailable() || baseline.Count+cell.Count == 0:
		f.Caveats = append(f.Caveats, name+": not compared")
	case cell.Ratio == nil:
		f.addUndecided(name, "one side has no values")
	case cell.Value == 0 && cell.Verdict == Inconclusive: // has no ratio, but cannot be slower
		f.Passed++
	default:
		f.checkFactor(name, *cell.Ratio, cell.Verdict)
	}
}

// checkRate checks the highest rate of a row. It inverts the ratio, because less is worse there.
func (f *Findings) checkRate(name string, row Row) {
	r := row.Ratio
	switch {
	case r != nil && r.Bound == Below && !f.exceeds(1/r.Value):
		f.addUndecided(name, "the ratio is only an upper bound")
	case r != nil:
		f.checkFactor(name, Ratio{Value: 1 / r.Value, High: 1 / r.Low, Bound: r.Bound}, row.Verdict)
	case row.Verdict == Worse:
		f.worse = append(f.worse, name+": no rate was held")
	case row.Verdict == Better:
		f.Passed++
	default:
		f.addUndecided(name, "no rates to compare")
	}
}

// checkFactor checks a ratio in which more is worse.
func (f *Findings) checkFactor(name string, factor Ratio, verdict Verdict) {
	switch {
	case !slices.Contains([]Verdict{Better, Worse, Same, Inconclusive}, verdict):
		f.addUndecided(name, string(verdict))
	case factor.Bound == Unknown:
		f.addUndecided(name, "the values give no ratio")
	case verdict == Worse && f.exceeds(factor.Value):
		f.worse = append(f.worse, fmt.Sprintf("%s: %.2f× worse", name, factor.Value))
	default:
		f.Passed++
		if f.exceeds(factor.High) {
			f.Caveats = append(f.Caveats, fmt.Sprintf("%s: up to %.2f× worse is not ruled out", name, factor.High))
		}
	}
}
