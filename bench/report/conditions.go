package report

import (
	"cmp"
	"fmt"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/host"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// An overview is the answer of a study with conditions: one table for all of them.
type overview struct {
	Title, Legend string
	Grid          *grid
	Notes         []string // qualify the comparisons
	Conditions    []string // say what each one is
}

// newOverview returns nil unless the study has conditions, and compares configurations in them.
func newOverview(tables []*compare.Table) *overview {
	if tables[0].Disk.Condition.Name == "" {
		return nil
	}
	o := techniquesOverview(tables)
	if len(o.Grid.Rows) == 0 {
		o = matrixOverview(tables)
	}
	if len(o.Grid.Rows) == 0 {
		return nil
	}
	var workloads, stalledIn []string
	for _, t := range tables {
		name, load := t.Disk.Condition.Name, t.Disk.Steps[0]
		o.Conditions = append(o.Conditions, fmt.Sprintf("%s: %s puts/s for %s, workload %s", name, chart.PerSecond(load.Offered),
			chart.RoundDuration(float64(load.Duration)), joinKnown(t.Study.Workload.Name, t.Disk.Name, t.Study.Pressure)))
		workloads = result.AppendNew(workloads, workload(t))
		for _, c := range t.Latencies {
			missed, stalled := troubles(c)
			if o.Notes = result.AppendNew(o.Notes, prefixed(name+": ", missed)...); len(stalled) > 0 {
				stalledIn = result.AppendNew(stalledIn, name)
			}
		}
	}
	o.Notes = withStalls(o.Notes, stalledIn)
	m := tables[0].Study.Machine
	o.Conditions = append(append(o.Conditions, workloads...),
		fmt.Sprintf("%s of each, on %s", host.Count(completeBlocks(tables), "run"), joinKnown(host.Count(m.CPUs, "CPU"), memory(m), m.Dir.FileSystem)))
	return o
}

func techniquesOverview(tables []*compare.Table) *overview {
	g := newGrid("<technique", "<should help", "<in", "<effect there", "<worst row in "+tables[0].Disk.Condition.Name)
	for _, e := range compare.Effects(tables) {
		cells := g.add(oneLine(e.Intended.Subject), shortName(e.Gain.Statistic), e.Intended.Disk.Condition.Name, "", string(compare.NoVerdict))
		if cells[3] = verdictCell(e.Gain.Cells[1]); e.Cost != nil {
			cells[4] = verdictCell(e.Cost.Cells[1])
			cells[4].Text += " (" + shortName(e.Cost.Statistic) + ")"
		}
	}
	return &overview{Title: "What each technique gains and costs", Grid: g, Legend: "× is the median ratio of the latency with the technique to that without it." + verdictLegend}
}

func matrixOverview(tables []*compare.Table) *overview {
	names := []string{"<condition ÷ baseline"}
	for _, s := range compare.Statistics {
		names = append(names, "<"+shortName(s))
	}
	g := newGrid(names...)
	var subjects []string
	for _, t := range tables {
		for _, c := range t.Latencies {
			if len(c.Sides) < 2 || c.Technique != nil {
				continue
			}
			subjects = result.AppendNew(subjects, c.Sides[1].Name)
			cells := g.add(t.Disk.Condition.Name + " ÷ " + c.Sides[0].Name)
			for i := range compare.Statistics {
				cells[i+1] = verdictCell(c.Rows[i].Cells[1])
			}
		}
	}
	if len(subjects) != 1 { // one title would not describe all rows
		return &overview{Grid: new(grid)}
	}
	return &overview{Title: "Latency of " + subjects[0] + " in each condition", Grid: g, Legend: "× is the median ratio to the baseline." + verdictLegend}
}

const verdictLegend = " ? marks an inconclusive one, and " + fewMark + " one with too few runs or values. The p99.9 is the time in the store."

// verdictCell is like cellRatio, without the interval.
func verdictCell(c compare.Cell) cell {
	if c.Ratio == nil || c.Ratio.Bound == compare.Unknown || c.Verdict == compare.NoVerdict {
		return cell{Text: string(compare.NoVerdict)}
	}
	short := map[compare.Verdict]string{compare.Inconclusive: "?", compare.Same: "same", compare.TooFewRuns: fewMark, compare.TooFewValues: fewMark}
	return cell{"×" + factor(c.Ratio.Value) + " " + cmp.Or(short[c.Verdict], string(c.Verdict)), verdictClass(c.Verdict)}
}

// shortName is like rowName, for a table with many columns.
func shortName(s compare.Statistic) string {
	return strings.TrimSuffix(rowName(new(compare.Comparison), s), ", in store")
}
