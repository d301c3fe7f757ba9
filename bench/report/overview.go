package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// An overview is the answer of a study with conditions: one table for all of them.
type overview struct {
	Title      string
	Grid       *grid
	Notes      []string // qualify the comparisons
	Conditions []string // say what each one is
}

// newOverview returns nil unless the study has conditions, and compares configurations in them.
func newOverview(tables []*compare.Table, withIntervals bool) *overview {
	if tables[0].Disk.Condition.Name == "" {
		return nil
	}
	o := techniquesOverview(tables, withIntervals)
	if len(o.Grid.Rows) == 0 {
		o = matrixOverview(tables, withIntervals)
	}
	if len(o.Grid.Rows) == 0 {
		return nil
	}
	o.Notes = overviewNotes(tables)
	o.Conditions = describeConditions(tables)
	return o
}

// overviewNotes returns what qualifies the comparisons in all conditions.
func overviewNotes(tables []*compare.Table) (notes []string) {
	var stolenIn, lateIn []string
	for _, t := range tables {
		name := t.Disk.Condition.Name
		for _, c := range t.Latencies {
			notes = result.AppendNew(notes, unequalWork(c)...)
			notes = result.AppendNew(notes, prefixed("In "+name+", ", stallsAndMisses(c))...)
			if len(disturbed(c, compare.StolenTime)) > 0 {
				stolenIn = result.AppendNew(stolenIn, name)
			}
			if len(disturbed(c, compare.LateGenerator)) > 0 {
				lateIn = result.AppendNew(lateIn, name)
			}
		}
	}
	if len(stolenIn) > 0 {
		notes = append(notes, "In "+strings.Join(stolenIn, ", ")+": "+stolenNote)
	}
	if len(lateIn) > 0 {
		notes = append(notes, "In "+strings.Join(lateIn, ", ")+": "+lateNote)
	}
	return notes
}

// describeConditions returns a line for each condition, for each workload, and for the machine.
func describeConditions(tables []*compare.Table) []string {
	var conditions, workloads []string
	for _, t := range tables {
		load := t.Disk.Steps[0]
		setup := joinKnown(t.Study.Workload.Name, t.Disk.Name, t.Study.Pressure)
		conditions = append(conditions, fmt.Sprintf("%s: %s appends/s for %s, workload %s",
			t.Disk.Condition.Name, chart.PerSecond(load.Offered), chart.RoundDuration(float64(load.Duration)), setup))
		workloads = result.AppendNew(workloads, describeWorkload(t))
	}
	runs := human.Count(completeBlocks(tables), "run")
	last := fmt.Sprintf("%s of each; machine: %s", runs, describeMachine(tables[0].Study.Machine))
	return slices.Concat(conditions, workloads, []string{last})
}

// techniquesOverview has a row for each technique, with its gain and its cost.
func techniquesOverview(tables []*compare.Table, withIntervals bool) *overview {
	g := newGrid("<technique", "<condition", "<should help", "<effect",
		"<worst effect in "+tables[0].Disk.Condition.Name, "<", "<longest append")
	for _, e := range compare.Effects(tables) {
		costName := cell{Text: string(compare.NoVerdict)}
		var cost cell
		if e.Cost != nil {
			costName = nameCell(e.Cost.Statistic)
			cost = secondVerdict(*e.Cost, withIntervals)
		}
		g.Rows = append(g.Rows, []cell{
			{Text: oneLine(e.Intended.Subject)},
			{Text: e.Intended.Disk.Condition.Name},
			nameCell(e.Gain.Statistic),
			secondVerdict(e.Gain, withIntervals),
			costName,
			cost,
			longestAppends(e.Intended),
		})
	}
	return &overview{Title: "Latency with each technique vs without it", Grid: g}
}

// statisticsOrder returns the indexes of compare.Statistics, with the four operations first.
func statisticsOrder() []int {
	var main, further []int
	for i, s := range compare.Statistics {
		if isMain(s) {
			main = append(main, i)
		} else {
			further = append(further, i)
		}
	}
	return slices.Concat(main, further)
}

// matrixOverview compares one configuration with each of the others, in each condition.
func matrixOverview(tables []*compare.Table, withIntervals bool) *overview {
	order := statisticsOrder()
	names := []string{"<condition"}
	for _, i := range order {
		names = append(names, "<"+shortName(compare.Statistics[i]))
	}
	g := newGrid(append(names, "<longest append")...)
	var subjects []string
	for _, t := range tables {
		for _, c := range t.Latencies {
			if len(c.Sides) < 2 || c.Technique != nil {
				continue
			}
			subjects = result.AppendNew(subjects, c.Sides[1].Name)
			cells := []cell{{Text: t.Disk.Condition.Name + ", vs " + c.Sides[0].Name, Legend: []fact{serviceLegend}}}
			for _, i := range order {
				cells = append(cells, secondVerdict(c.Rows[i], withIntervals))
			}
			g.Rows = append(g.Rows, append(cells, longestAppends(c)))
		}
	}
	if len(subjects) != 1 { // one title would not describe all rows
		return &overview{Grid: new(grid)}
	}
	return &overview{Title: "Latency of " + subjects[0] + " in each condition", Grid: g}
}

// secondVerdict compares the second side of a row with the first.
func secondVerdict(row compare.LatencyRow, withInterval bool) cell {
	second := row.Cells[1]
	return latencyScale.format(second.Ratio, cmp.Or(second.Verdict, compare.NoVerdict), withInterval)
}

// longestAppends shows the longest append of the second side next to that of the first.
func longestAppends(c *compare.Comparison) cell {
	return cell{Text: longestAppend(c.Sides[1]) + " vs " + longestAppend(c.Sides[0])}
}
