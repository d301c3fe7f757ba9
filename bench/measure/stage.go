package measure

import (
	"slices"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// stageBuffer holds one worker's latency histograms for one stage of a varying load, such as one
// rate step.
type stageBuffer struct {
	series
	inTime uint64 // operations that succeeded before the stage ended
}

// keepStages allocates separate latency histograms for each of the n stages (such as rate steps) of
// a varying load. The parameter "kinds" lists the metrics needed besides service time.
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

// stage returns the histograms for the load stage, such as a rate step, in which an operation was
// scheduled. It also counts the operation as on time if it ended within that stage. It assumes that
// each worker runs its operations in schedule order.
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

// stageTotals holds the measurements of one stage of a varying load, such as a rate step, merged
// over all workers.
type stageTotals struct {
	tick    opTotals // latencies of the current reporting interval
	service hist.Dist
	inTime  uint64
	tail    tail
}

// takeStages adds one worker's measurements to the totals of each load stage, such as a rate step.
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

// joinStages adds the latencies of all load stages, such as rate steps, to the totals of the
// current reporting interval. It also returns each stage's own distributions for that interval.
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
		r.letOthersRun()
	}
	return byStage
}

// stageResults returns a summary of each load stage, such as a rate step, that began before
// measurement ended.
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
			stage.Tail = r.tailOf(&sum.tail, &sum.service)
		}
		all = append(all, stage)
	}
	return all
}
