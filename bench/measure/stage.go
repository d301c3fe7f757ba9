package measure

import (
	"slices"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// stageBuffer is what a worker records of the operations due in one stage of the
// schedule: their times, but for slip and lag.
type stageBuffer struct {
	series
	inTime uint64 // ended well before the stage did
}

// keepStages makes the recorder keep n stages apart, with the kinds given.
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

// stage returns where the times of an operation go, and counts it. The due times of a
// worker never fall.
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

// stageTotals is what the run's own goroutine sums up of one stage.
type stageTotals struct {
	tick    opTotals // of the current interval; empty between ticks
	service hist.Dist
	inTime  uint64
	tail    tail
}

// takeStages adds what a worker recorded by stage.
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

// joinStages adds the stages to the interval as a whole, and returns them apart.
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

// stageResults sums up the stages that began before the window ended.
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
