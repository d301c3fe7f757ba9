package compare

import (
	"math"
	"slices"
	"time"

	"commitlab/bench/result"
)

// stage is one stage of a schedule in all runs that a cell shows.
type Stage struct {
	result.Stage               // Due and InTime are sums; the limits are those of the first run
	length       time.Duration // of all runs together
	tails        []*result.Tail
}

// offered and achieved are rates of the operations due in the stage: of all, and of those
// that ended before it did.
func (s *Stage) Offered() float64  { return float64(s.Due) / s.length.Seconds() }
func (s *Stage) Achieved() float64 { return float64(s.InTime) / s.length.Seconds() }

// stages returns the stages of the schedule in their order; none where its rate is constant.
func (c *Cell) Stages() []*Stage { return stagesOf(c.ShownRuns()) }

func stagesOf(runs []*Run) []*Stage {
	var all []*Stage
	for _, r := range runs {
		for _, s := range r.Stages() {
			i := slices.IndexFunc(all, func(o *Stage) bool { return o.Name == s.Name })
			if i < 0 {
				i, all = len(all), append(all, &Stage{Stage: s})
				all[i].Due, all[i].InTime = 0, 0
			}
			all[i].Due += s.Due
			all[i].InTime += s.InTime
			all[i].length += time.Duration(s.ToNs - s.FromNs)
			all[i].tails = append(all[i].tails, s.Tail)
		}
	}
	return all
}

func (r *Run) Stages() []result.Stage {
	if r.Manifest.End == nil {
		return nil
	}
	return r.Manifest.End.Stages
}

// stagedOp returns the operation that has times by stage: the one that workers do, which
// need not be the one that the scenario is about. "" if there is none.
func StagedOp[T any](latency map[string]T) string {
	for tag := range latency {
		name, _ := SplitTag(tag)
		if op, _, ok := result.StageOf(name); ok {
			return op
		}
	}
	return ""
}

// stageTags returns the tags of the operations of single stages, stage by stage.
func (g *Group) StageTags() []string {
	var tags []string
	for _, c := range g.Cells {
		op := StagedOp(c.Latency)
		for _, s := range c.Stages() {
			for _, kind := range result.Kinds {
				tag := result.Tag(result.StageOp(op, s.Name), kind)
				if c.Latency[tag].Count() > 0 && !slices.Contains(tags, tag) {
					tags = append(tags, tag)
				}
			}
		}
	}
	return tags
}

// ratesOf returns the offered and the achieved rate of an operation, or of a stage of it, per
// second.
func (r *Run) RatesOf(op string) (offered, achieved float64) {
	_, name, ok := result.StageOf(op)
	if !ok {
		return r.Rates()
	}
	return stageRates([]*Run{r}, name)
}

// ratesOf is the same of all runs that the cell shows.
func (c *Cell) RatesOf(op string) (offered, achieved float64) {
	_, name, ok := result.StageOf(op)
	if !ok {
		t := c.Throughput()
		return t.OfferedPerSecond, t.AchievedPerSecond
	}
	return stageRates(c.ShownRuns(), name)
}

func stageRates(runs []*Run, name string) (offered, achieved float64) {
	for _, s := range stagesOf(runs) {
		if s.Name == name {
			return s.Offered(), s.Achieved()
		}
	}
	return math.NaN(), math.NaN()
}

// MergedTail returns the causes of the slowest operations in the stage, merged over its runs, or
// nil if no run recorded them.
func (s *Stage) MergedTail() *result.Tail { return mergeTails(s.tails) }
