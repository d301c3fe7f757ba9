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

// An overview is the answer of a study that tests techniques in conditions: one table for all.
type overview struct {
	Title      string
	Grid       *grid
	Notes      []string // qualify the comparisons
	Conditions []string // say what each one is
}

// newOverview summarizes the effects of a study's techniques (single changes, such as mlock). The
// result is nil if the study has no conditions, or if no technique was measured.
func newOverview(tables []*compare.Table, withIntervals bool) *overview {
	if !hasConditions(tables) {
		return nil
	}
	g := techniquesGrid(tables, withIntervals)
	if len(g.Rows) == 0 {
		return nil
	}
	return &overview{
		Title:      "Latency with each technique vs without it",
		Grid:       g,
		Notes:      overviewNotes(tables),
		Conditions: describeConditions(tables),
	}
}

// hasConditions reports whether each table is a named variation of the study, rather than a disk.
func hasConditions(tables []*compare.Table) bool { return tables[0].Disk.Condition.Name != "" }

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

// techniquesGrid returns a table with a row for each technique (a single change, such as
// mlock). The row shows its gain and its cost. The gain is its effect on the latency that it should
// improve, in the condition that it is intended for. The cost is its worst effect on any latency in
// the study's first condition.
func techniquesGrid(tables []*compare.Table, withIntervals bool) *grid {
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
	return g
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
