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

// newOverview summarizes in one table a study that ran under several named conditions, such as
// different workloads. If the study tests techniques (single changes, such as mlock), the table
// shows their effects. Otherwise it compares the configurations in each condition. The result is
// nil if the study has no conditions, or if there is nothing to show.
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
		for _, c := range t.Comparisons {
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
	return slices.Concat(conditions, workloads, []string{machineLine}, describeEviction(tables))
}

// techniquesOverview returns a table with a row for each technique (a single change, such as
// mlock). The row shows its gain and its cost. The gain is its effect on the latency that it should
// improve, in the condition that it is intended for. The cost is its worst effect on any latency in
// the study's first condition.
func techniquesOverview(tables []*compare.Table, withIntervals bool) *overview {
	g := newGrid(
		leftAligned+"technique", leftAligned+"condition",
		leftAligned+"should help", leftAligned+"effect", // the gain
		leftAligned+"worst effect in "+tables[0].Disk.Condition.Name, unnamedColumn, // the cost
		leftAligned+"longest append",
	)
	for _, effect := range compare.Effects(tables) {
		costStatistic := cell{Text: string(compare.NoVerdict)}
		var costVerdict cell
		if effect.Cost != nil { // nil if no latency has a verdict in the first condition
			costStatistic = nameCell(effect.Cost.Statistic)
			costVerdict = verdictCell(*effect.Cost, withIntervals)
		}
		g.Rows = append(g.Rows, []cell{
			{Text: oneLine(effect.Intended.Subject)},
			{Text: effect.Intended.Disk.Condition.Name},
			nameCell(effect.Gain.Statistic),
			verdictCell(effect.Gain, withIntervals),
			costStatistic,
			costVerdict,
			longestAppendsCell(effect.Intended),
		})
	}
	return &overview{Title: "Latency with each technique vs without it", Grid: g}
}

// matrixOverview returns a table that compares one configuration with the others in each condition
// of a study. A row stands for one condition and one baseline, and has a verdict for each latency
// statistic. The table is empty unless all comparisons are about the same configuration.
func matrixOverview(tables []*compare.Table, withIntervals bool) *overview {
	names := []string{leftAligned + "condition"}
	for _, s := range compare.Statistics {
		names = append(names, leftAligned+statisticName(s))
	}
	g := newGrid(append(names, leftAligned+"longest append")...)
	var comparedConfigs []string
	for _, t := range tables {
		for _, c := range t.Comparisons {
			if len(c.Sides) < 2 || c.Technique != nil { // techniques have their own overview
				continue
			}
			baseline, compared := c.Sides[0], c.Sides[1]
			comparedConfigs = result.AppendNew(comparedConfigs, compared.Name)
			cells := []cell{{Text: t.Disk.Condition.Name + ", vs " + baseline.Name, Legend: []fact{serviceLegend}}}
			for i := range compare.Statistics {
				cells = append(cells, verdictCell(c.Rows[i], withIntervals))
			}
			g.Rows = append(g.Rows, append(cells, longestAppendsCell(c)))
		}
	}
	if len(comparedConfigs) != 1 { // one title would not describe all rows
		return &overview{Grid: new(grid)}
	}
	return &overview{Title: "Latency of " + comparedConfigs[0] + " in each condition", Grid: g}
}

// verdictCell formats the verdict of a row that compares one configuration with the baseline.
func verdictCell(row compare.LatencyRow, withInterval bool) cell {
	compared := row.Cells[1] // the baseline is at index 0
	return latencyScale.ratioCell(compared.Ratio, cmp.Or(compared.Verdict, compare.NoVerdict), withInterval)
}

// longestAppendsCell shows the longest append of the compared configuration and that of the
// baseline, such as "2.10 ms vs 340 ms".
func longestAppendsCell(c *compare.Comparison) cell {
	baseline, compared := c.Sides[0], c.Sides[1]
	return cell{Text: formatIfKnown(compared.LongestAppend) + " vs " + formatIfKnown(baseline.LongestAppend)}
}
