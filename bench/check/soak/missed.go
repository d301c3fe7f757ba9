package soak

import (
	"fmt"
	"io"
	"slices"
	"time"

	"commitlab/bench/result"
)

// misses describes the steps that missed the objective.
type misses struct {
	list         []miss
	totalSteps   int
	excusedCount int
	medianStolen time.Duration // the median of all steps
}

type miss struct {
	result.Step
	life, stepNumber int // from 1
	excused          bool
}

// misses collects the steps that missed the objective. It marks a step as excused if CPU time
// stolen by the hypervisor explains the miss.
func (r *Report) misses() (missed misses) {
	var stolenTimes []time.Duration
	for i, l := range r.lives {
		for j, step := range l.steps {
			stolenTimes = append(stolenTimes, step.Usage.StolenCPU)
			if !step.MetObjective {
				missed.list = append(missed.list, miss{Step: step, life: i + 1, stepNumber: j + 1})
			}
		}
	}
	missed.totalSteps = len(stolenTimes)
	if missed.totalSteps > 0 {
		slices.Sort(stolenTimes)
		missed.medianStolen = stolenTimes[missed.totalSteps/2]
	}
	for i, m := range missed.list {
		extraStolen := m.Usage.StolenCPU - missed.medianStolen
		if explainedByStolenTime(extraStolen, m.Step, r.options.Plan.Objective) {
			missed.list[i].excused = true
			missed.excusedCount++
		}
	}
	return missed
}

// explainedByStolenTime reports whether the hypervisor can be blamed for a step that missed the
// objective. extraStolen is the CPU time that it stole in this step, minus the median of all steps.
// The step must meet the objective once the latency limits are raised by that time.
//
// A generator that fell behind its schedule gets no such allowance, because the store itself can
// delay the generator.
func explainedByStolenTime(extraStolen time.Duration, step result.Step, objective result.Objective) bool {
	objective.PutP99 += extraStolen
	objective.EndToEndP99 += extraStolen
	return extraStolen > 0 && len(objective.Missed(&step)) == 0
}

func (all misses) String() string {
	return fmt.Sprintf("%d of %d steps missed the objective, and stolen time excuses %d",
		len(all.list), all.totalSteps, all.excusedCount)
}

// writeTable writes a row of tab-separated cells for each miss, if there are any.
func (all misses) writeTable(w io.Writer) {
	if len(all.list) == 0 {
		return
	}
	fmt.Fprintf(w, "\nlife\tstep\tappend p99\tend-to-end p99\tlateness p99\tstolen (median %v)\tmissed\n",
		all.medianStolen)
	for _, m := range all.list {
		stolen := m.Usage.StolenCPU.String()
		remark := m.FirstFailure
		if m.Usage.Unknown.CPU {
			stolen = "unknown"
		}
		if m.excused {
			remark = "excused"
		}
		fmt.Fprintf(w, "%d\t%d\t%s\t%s\t%s\t%s\t%q %s\n", m.life, m.stepNumber,
			formatDuration(m.Latency[result.Append].P99),
			formatDuration(m.Latency[result.EndToEnd].P99),
			formatDuration(m.Latency[result.Lateness].P99),
			stolen, m.MissedCriteria, remark)
	}
}
