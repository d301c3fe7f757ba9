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

// newOverview returns the table of techniques or, if there are none, the table that compares
// configurations in each condition. It returns nil if the study has no conditions, or if both
// tables are empty.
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

// overviewNotes returns the caveats of the comparisons in all conditions. Stolen CPU time and a
// late generator get one note each, which lists the affected conditions.
func overviewNotes(tables []*compare.Table) (notes []string) {
	var stolenConditions, lateConditions []string
	for _, t := range tables {
		name := t.Disk.Condition.Name
		for _, c := range t.Latencies {
			notes = result.AppendNew(notes, unequalWorkNotes(c)...)
			notes = result.AppendNew(notes, prefixed("In "+name+", ", stallAndMissNotes(c))...)
			if len(disturbedSides(c, compare.StolenTime)) > 0 {
				stolenConditions = result.AppendNew(stolenConditions, name)
			}
			if len(disturbedSides(c, compare.LateGenerator)) > 0 {
				lateConditions = result.AppendNew(lateConditions, name)
			}
		}
	}
	if len(stolenConditions) > 0 {
		notes = append(notes, "In "+strings.Join(stolenConditions, ", ")+": "+stolenNote)
	}
	if len(lateConditions) > 0 {
		notes = append(notes, "In "+strings.Join(lateConditions, ", ")+": "+lateNote)
	}
	return notes
}

// describeConditions returns a line for each condition, for each workload, and for the machine.
func describeConditions(tables []*compare.Table) []string {
	var conditions, workloads []string
	for _, t := range tables {
		load := t.Disk.Steps[0]
		setup := joinNonEmpty(t.Study.Workload.Name, t.Disk.Name, t.Study.Pressure)
		conditions = append(conditions, fmt.Sprintf("%s: %s appends/s for %s, workload %s",
			t.Disk.Condition.Name, chart.PerSecond(load.Offered), chart.RoundDuration(float64(load.Duration)), setup))
		workloads = result.AppendNew(workloads, describeWorkload(t))
	}
	runs := human.Count(completeBlocks(tables), "run")
	machineLine := fmt.Sprintf("%s of each; machine: %s", runs, describeMachine(tables[0].Study.Machine))
	return slices.Concat(conditions, workloads, []string{machineLine})
}

// techniquesOverview has a row for each technique, with its gain and its cost.
func techniquesOverview(tables []*compare.Table, withIntervals bool) *overview {
	g := newGrid("<technique", "<condition", "<should help", "<effect",
		"<worst effect in "+tables[0].Disk.Condition.Name, unnamedColumn, "<longest append")
	for _, e := range compare.Effects(tables) {
		costName := cell{Text: string(compare.NoVerdict)}
		var cost cell
		if e.Cost != nil { // nil if no latency has a verdict in the first condition
			costName = nameCell(e.Cost.Statistic)
			cost = verdictCell(*e.Cost, withIntervals)
		}
		g.Rows = append(g.Rows, []cell{
			{Text: oneLine(e.Intended.Subject)},
			{Text: e.Intended.Disk.Condition.Name},
			nameCell(e.Gain.Statistic),
			verdictCell(e.Gain, withIntervals),
			costName,
			cost,
			longestAppends(e.Intended),
		})
	}
	return &overview{Title: "Latency with each technique vs without it", Grid: g}
}

// statisticsOrder returns the indexes of compare.Statistics, with the four operations first.
func statisticsOrder() []int {
	var mainIndexes, otherIndexes []int
	for i, s := range compare.Statistics {
		if isMainRow(s) {
			mainIndexes = append(mainIndexes, i)
		} else {
			otherIndexes = append(otherIndexes, i)
		}
	}
	return slices.Concat(mainIndexes, otherIndexes)
}

// matrixOverview has a row of verdicts for each condition and baseline. All rows must compare the
// same configuration with their baseline; otherwise the grid is empty.
func matrixOverview(tables []*compare.Table, withIntervals bool) *overview {
	order := statisticsOrder()
	names := []string{"<condition"}
	for _, i := range order {
		names = append(names, "<"+statisticName(compare.Statistics[i]))
	}
	g := newGrid(append(names, "<longest append")...)
	var comparedConfigs []string
	for _, t := range tables {
		for _, c := range t.Latencies {
			if len(c.Sides) < 2 || c.Technique != nil {
				continue
			}
			baseline, compared := c.Sides[0], c.Sides[1]
			comparedConfigs = result.AppendNew(comparedConfigs, compared.Name)
			cells := []cell{{Text: t.Disk.Condition.Name + ", vs " + baseline.Name, Legend: []fact{serviceLegend}}}
			for _, i := range order {
				cells = append(cells, verdictCell(c.Rows[i], withIntervals))
			}
			g.Rows = append(g.Rows, append(cells, longestAppends(c)))
		}
	}
	if len(comparedConfigs) != 1 { // one title would not describe all rows
		return &overview{Grid: new(grid)}
	}
	return &overview{Title: "Latency of " + comparedConfigs[0] + " in each condition", Grid: g}
}

// verdictCell formats the verdict of a row's second side against its first.
func verdictCell(row compare.LatencyRow, withInterval bool) cell {
	second := row.Cells[1]
	return latencyScale.format(second.Ratio, cmp.Or(second.Verdict, compare.NoVerdict), withInterval)
}

// longestAppends shows the longest append of the second side next to that of the first.
func longestAppends(c *compare.Comparison) cell {
	return cell{Text: longestAppend(c.Sides[1]) + " vs " + longestAppend(c.Sides[0])}
}
