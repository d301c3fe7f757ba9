package measure

import (
	"slices"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// stageBuffer holds one worker's latency histograms, except slip and lag, for the operations due in
// one stage of the schedule.
type stageBuffer struct {
	series
	inTime uint64 // operations that succeeded before the stage ended
}

// keepStages allocates separate histograms for n stages of the schedule, for service time and the
// metrics in kinds.
func (r *recorder) keepStages(n int, kinds []int) {
	for _, b := range []*buffer{r.spare, r.active.Load()} {
		b.stages = make([]stageBuffer, n)
		for i := range b.stages {
			b.stages[i].series[service] = hist.NewCounts()
			for _, kind := range kinds {
				if kind != slip && kind != lag {
					b.stages[i].series[kind] = hist.NewCounts()
				}
			}
		}
	}
}

// stage returns the histograms of the stage in which an operation was due, and counts the operation
// if it ended within that stage. It relies on a worker's due times never decreasing.
func (r *run) stage(w *Worker, b *buffer, t *times) *series {
	for w.stage < len(r.schedule)-1 && t.due >= r.schedule[w.stage].To {
		w.stage++
	}
	s := &b.stages[w.stage]
	if t.end <= r.schedule[w.stage].To {
		s.inTime++
	}
	return &s.series
}

// stageTotals holds the measurements of one stage of the schedule, merged over all workers.
type stageTotals struct {
	tick    opTotals // totals of the current interval; empty between ticks
	service hist.Dist
	inTime  uint64
	tail    tail
}

// takeStages adds a worker's per-stage measurements to the totals of each stage.
func (r *run) takeStages(b *buffer, m *concurrentEvents) {
	for i := range b.stages {
		r.stages[i].tick.take(&b.stages[i].series)
		r.stages[i].inTime += b.stages[i].inTime
		b.stages[i].inTime = 0
	}
	for i := range b.slow {
		at := slices.IndexFunc(r.schedule, func(s pace.Stage) bool { return b.slow[i].due < s.To })
		if at >= 0 {
			r.stages[at].tail.add(&b.slow[i], m)
		}
	}
}

// joinStages merges the current interval of every stage into the overall interval, and returns the
// distributions of the individual stages.
func (r *run) joinStages() (byStage []result.OpTimes) {
	for i := range r.stages {
		s := &r.stages[i]
		if s.tick[service].Count() == 0 {
			continue
		}
		byStage = append(byStage, s.tick.times(result.StageOp(r.plan.Primary, r.schedule[i].Name)))
		s.service.Add(&s.tick[service])
		for kind := range s.tick {
			r.tickOps[0][kind].Add(&s.tick[kind])
			s.tick[kind].Reset()
		}
	}
	return byStage
}

// stageResults returns a summary of each stage that began before the measured window ended.
func (r *run) stageResults(end time.Duration) (all []result.Stage) {
	for i, s := range r.schedule {
		if s.From >= end {
			break
		}
		sum := &r.stages[i]
		s.To = min(s.To, end)
		stage := result.Stage{
			Name: s.Name, FromNs: int64(s.From - r.opened), ToNs: int64(s.To - r.opened),
			Due: pace.Count(r.plan.Pacer, s.To) - pace.Count(r.plan.Pacer, s.From), InTime: sum.inTime,
		}
		if r.accounting {
			stage.Tail = sum.tail.result(&sum.service)
		}
		all = append(all, stage)
	}
	return all
}
