package compare

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/internal/human"
	"commitlab/bench/result"
)

// A condition is something that can affect a latency, in words.
type condition struct {
	name, value string
	facts       []string // the facts of host.Facts.Diff that the value includes
}

// conditions returns those of g, the most influential first. It leaves out the store, the workload
// and the rates.
func (g group) conditions() []condition {
	t, m := g.table, g.table.Study.Machine
	disk := t.Disk.String()
	if t.Disk.Model == nil { // the machine's own
		disk = strings.TrimSpace(m.Dir.DeviceModel + " " + m.Dir.Summary())
	}
	var cpuLimit, memoryLimit string
	if m.Cgroup.CPUs > 0 {
		cpuLimit = fmt.Sprintf("%.3g CPUs", m.Cgroup.CPUs)
	}
	if lowestMemoryLimit(g.runs) != 0 {
		memoryLimit = "by a cgroup"
		if g.runs[0].LimitedByEviction {
			memoryLimit = "by eviction"
		}
	}
	schedule := "a fixed grid (before version 0.6)"
	if t.Study.Schedule == result.RandomSchedule {
		schedule = "random instants"
	}
	return []condition{
		{"disk", disk, nil},
		{"CPU", strings.TrimSpace(human.Count(m.CPUs, "CPU") + " " + m.CPUModel), []string{"cpus", "cpu_model"}},
		{"CPU limit", cpuLimit, []string{"cgroup.cpus"}},
		{"pressure", g.pressure(), nil},
		{"memory limit", memoryLimit, nil},
		{"kernel", m.Kernel, []string{"kernel"}},
		{"timing of requests", schedule, nil},
		{"step duration", t.Disk.Steps[0].Duration.String(), nil},
	}
}

func (g group) pressure() string          { return g.table.Study.PressureOf(g.runs[0].Config) }
func (g group) workload() result.Workload { return g.table.Study.WorkloadOf(g.runs[0].Config) }

// A Difference is a condition that is not the same in the baseline and in another source.
type Difference struct {
	Condition           string
	Baseline, Other     string // the names of the sources
	InBaseline, InOther string // the values of the condition
}

// Values returns words such as "ext4 in A, but xfs in B".
func (d Difference) Values() string {
	return fmt.Sprintf("%s in %s, but %s in %s", cmp.Or(d.InBaseline, "none"), d.Baseline, cmp.Or(d.InOther, "none"), d.Other)
}

func (d Difference) String() string { return d.Condition + ": " + d.Values() }

// addDifferences adds the conditions in which a group of the i-th source differs from the baseline.
func (s *Sources) addDifferences(i int, baseline, other group) {
	add := func(list *[]Difference, what, inBaseline, inOther string) {
		if inBaseline != inOther {
			*list = result.AppendNew(*list, Difference{what, s.Names[0], s.Names[i], inBaseline, inOther})
		}
	}
	var described []string
	otherConditions := other.conditions()
	for j, c := range baseline.conditions() {
		add(&s.Differences, c.name, c.value, otherConditions[j].value)
		described = append(described, c.facts...)
	}
	for _, d := range baseline.workload().Diff(other.workload()) {
		add(&s.Differences, "workload "+d.Fact, d.A, d.B)
	}
	for _, d := range baseline.table.Study.Machine.Diff(other.table.Study.Machine) {
		if !slices.Contains(described, d.Fact) {
			add(&s.MinorDifferences, d.Fact, d.A, d.B)
		}
	}
}
