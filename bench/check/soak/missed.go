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
	list        []miss
	steps       int // including those that met the objective
	excused     int
	usualStolen time.Duration // the median of all steps
}

type miss struct {
	result.Step
	life, number int // from 1
	excused      bool
}

func (r *Report) misses() (all misses) {
	var stolen []time.Duration
	for i, l := range r.lives {
		for j, step := range l.steps {
			stolen = append(stolen, step.Usage.StolenCPU)
			if !step.Met {
				all.list = append(all.list, miss{Step: step, life: i + 1, number: j + 1})
			}
		}
	}
	all.steps = len(stolen)
	if all.steps > 0 {
		slices.Sort(stolen)
		all.usualStolen = stolen[all.steps/2]
	}
	for i, m := range all.list {
		if excuses(m.Usage.StolenCPU-all.usualStolen, m.Step, r.options.Plan.Objective) {
			all.list[i].excused = true
			all.excused++
		}
	}
	return all
}

// excuses reports whether a step missed only latency limits, by no more than the CPU time that the
// hypervisor stole beyond the usual. The generator's lateness is no excuse: a store can provoke it.
func excuses(stolen time.Duration, s result.Step, o result.Objective) bool {
	o.Put += stolen
	o.EndToEnd += stolen
	return stolen > 0 && len(o.Missed(&s)) == 0
}

func (all misses) String() string {
	return fmt.Sprintf("%d of %d steps missed the objective, and stolen time excuses %d",
		len(all.list), all.steps, all.excused)
}

// writeTable writes a row of tab-separated cells for each miss, if there are any.
func (all misses) writeTable(w io.Writer) {
	if len(all.list) == 0 {
		return
	}
	fmt.Fprintf(w, "\nlife\tstep\tappend p99\tend-to-end p99\tlateness p99\tstolen (median %v)\tmissed\n",
		all.usualStolen)
	for _, m := range all.list {
		stolen := m.Usage.StolenCPU.String()
		remark := m.FirstFailure
		if m.Usage.Unknown.CPU {
			stolen = "unknown"
		}
		if m.excused {
			remark = "excused"
		}
		fmt.Fprintf(w, "%d\t%d\t%s\t%s\t%s\t%s\t%q %s\n", m.life, m.number,
			duration(m.Latency[result.Append].P99),
			duration(m.Latency[result.EndToEnd].P99),
			duration(m.Latency[result.Lateness].P99),
			stolen, m.Missed, remark)
	}
}
