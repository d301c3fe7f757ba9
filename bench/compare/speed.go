package compare

import (
	"slices"
	"time"

	"commitlab/bench/result"
)

// A SpeedChange is evidence that the machine's speed differed between two studies: the generator
// needed a different CPU time for the same work.
type SpeedChange struct {
	Source          int           // index of the study that is compared with the first
	Baseline, Other time.Duration // CPU time per message, median of the runs
}

// maxSpeedRatio is the factor by which the generator's CPU time may differ. A store that keeps up
// changes it by about a tenth, as between plain and tuned.
const maxSpeedRatio = 1.2

// sameGeneratorWork reports whether the generator had the same work per message in both groups.
func (g group) sameGeneratorWork(other group) bool {
	return g.runs[0].Store.Name == other.runs[0].Store.Name && g.table.Study.Schedule == other.table.Study.Schedule &&
		g.table.Disk.Name == other.table.Disk.Name && g.pressure() == other.pressure() &&
		len(g.workload().Diff(other.workload())) == 0
}

// checkSpeed adds a source to s.SpeedChanges if the runs of c show such a change.
func (s *Sources) checkSpeed(c *Comparison, source int) {
	if !c.Sides[0].sustained(c.Load) || !c.Sides[source].sustained(c.Load) {
		return // an overloaded store answers in bursts, which cost the generator less
	}
	baseline, other := c.Sides[0].generatorCPU(c.Load), c.Sides[source].generatorCPU(c.Load)
	r := unpairedRatio(baseline, other, c.Sides[0].resolution)
	differs := r.Low > 1 && r.Value > maxSpeedRatio || r.High < 1 && r.Value < 1/maxSpeedRatio
	if differs && !slices.ContainsFunc(s.SpeedChanges, func(known SpeedChange) bool { return known.Source == source }) {
		s.SpeedChanges = append(s.SpeedChanges, SpeedChange{source, median(baseline), median(other)})
	}
}

// generatorCPU returns the generator's CPU time per message in each run.
func (s Side) generatorCPU(load result.Load) (samples []sample) {
	for _, run := range s.runs {
		cost := costOf(&run.Steps[stepIndex(run, load)])
		samples = append(samples, sample{run.Block, float64(cost.GeneratorCPU)})
	}
	return samples
}

// withdrawVerdicts leaves only estimates for the sources in s.SpeedChanges. That concerns all their
// configurations, because these took turns on the same machine.
func (s *Sources) withdrawVerdicts() {
	for _, change := range s.SpeedChanges {
		for _, c := range s.Comparisons {
			for _, row := range c.Rows {
				if cell := &row.Cells[change.Source]; cell.Verdict.Decided() {
					cell.Verdict = UnequalSpeed
				}
			}
		}
	}
}
