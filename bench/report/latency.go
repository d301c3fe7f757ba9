package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/host"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// latencyTitle says under which load and pressure latencies are compared.
func latencyTitle(c *compare.Comparison) string {
	if c.Load == (result.Load{}) {
		return "Latency of " + oneLine(c.Subject)
	}
	title := "Latency at " + chart.PerSecond(c.Load.Offered) + " puts/s"
	if c.Subject != "" {
		title = oneLine(c.Subject) + ": latency" + strings.TrimPrefix(title, "Latency")
	}
	title += c.Disk.Suffix()
	if c.MemoryBytes > 0 && c.MemoryBytes < c.Workload.LogBytes {
		title += fmt.Sprintf(", with more log (%s) than memory (%s)", host.Size(c.Workload.LogBytes), host.Size(c.MemoryBytes))
	}
	return title
}

// rowName returns a name such as "append p99.9, in store".
func rowName(c *compare.Comparison, s compare.Statistic) string {
	operation, part, _ := strings.Cut(string(s.Metric), ".")
	name := fmt.Sprintf("%s p%v", metricName(result.Metric(operation)), s.Percentile)
	if s.Percentile == 100 {
		name = "max"
	}
	part = map[string]string{"service": "in store", "deleting": "in deletions", "other": "other puts"}[part]
	if s.Metric == result.Destroy && c.Workload.FileBytes > 0 {
		part = host.Size(c.Workload.FileBytes)
	}
	return joinKnown(strings.TrimSpace(name), part)
}

// cellValue formats the median of the runs.
func cellValue(s compare.Statistic, cell compare.Cell) string {
	switch {
	case cell.Unmeasured:
		return notMeasured
	case cell.Count == 0:
		return chart.NoData
	case cell.Count < s.Needs():
		return duration(cell.Value) + fewMark
	}
	return duration(cell.Value)
}

// cellRatio formats the ratio of a cell and its verdict. The brief form has the estimate only if
// that shows a difference, or if there is no interval.
func cellRatio(cell compare.Cell, brief bool) string {
	r := cell.Ratio
	switch {
	case r == nil || r.Bound == compare.Unknown:
		return ""
	case cell.Verdict == compare.NoVerdict:
		return string(cell.Verdict)
	case cell.Verdict == compare.TooFewValues || r.N < compare.MinRuns: // a note says so
		return "×" + factor(r.Value)
	case brief && (cell.Verdict == compare.Inconclusive || cell.Verdict == compare.Same):
		return fmt.Sprintf("(%s–%s) %s", factor(r.Low), factor(r.High), cell.Verdict)
	}
	return strings.TrimSpace(fmt.Sprintf("×%s (%s–%s) %s", factor(r.Value), factor(r.Low), factor(r.High), cell.Verdict))
}

// latencyGrid has a column for each of the sides with the given indexes.
func latencyGrid(c *compare.Comparison, sides []int, brief bool) *grid {
	names := []string{"<"}
	for _, i := range sides {
		names = append(names, "<"+Shorten(oneLine(c.Sides[i].Name), 32))
	}
	g := newGrid(names...)
	for _, row := range c.Rows {
		cells := g.add(rowName(c, row.Statistic))
		for j, i := range sides {
			width := 0
			for _, other := range c.Rows {
				width = max(width, columns(cellValue(other.Statistic, other.Cells[i])))
			}
			text := fmt.Sprintf("%*s %s", width, cellValue(row.Statistic, row.Cells[i]), cellRatio(row.Cells[i], brief))
			cells[j+1] = cell{strings.TrimRight(text, " "), verdictClass(row.Cells[i].Verdict)}
		}
	}
	if c.Load == (result.Load{}) { // no study says how much was measured
		cells := g.add("count")
		for j, i := range sides {
			cells[j+1].Text = chart.Count(c.Rows[0].Cells[i].Count) + " in " + host.Count(c.Sides[i].Runs, "log")
		}
	}
	return g
}

// latencyLines returns a comparison with its notes, for the terminal.
func latencyLines(c *compare.Comparison) []string {
	return append(latencyTable(c), wrapAll(latencyNotes(c)...)...)
}

// latencyTable returns the title and the rows. Sides for which there is no room continue in further
// tables, each with the baseline.
func latencyTable(c *compare.Comparison) []string {
	lines := wrapAll(latencyTitle(c))
	for next := 1; next == 1 || next < len(c.Sides); {
		g := latencyGrid(c, []int{0, next}[:min(len(c.Sides), 2)], false)
		if next++; next < len(c.Sides) {
			if both := latencyGrid(c, []int{0, next - 1, next}, true); both.fits() {
				g, next = both, next+1
			}
		}
		lines = append(lines, g.lines()...)
	}
	return lines
}

// latencyLegend explains the cells of comparisons that are all paired, or all not. It is empty if
// they have one run and no ratio.
func latencyLegend(c *compare.Comparison) string {
	switch {
	case len(c.Sides) == 1 && c.Sides[0].Runs == 1:
		return ""
	case len(c.Sides) == 1:
		return "Values are medians of the runs."
	}
	text := "Values are medians of the runs; × is their median ratio to the first column (95 % interval)."
	if slices.ContainsFunc(c.Sides, func(s compare.Side) bool { return s.Runs < compare.MinRuns }) {
		return fmt.Sprintf("%s A verdict needs %d runs of each.", text, compare.MinRuns)
	} else if !c.Paired {
		text += " The runs are not paired, so a verdict includes the machine's drift between them."
	}
	return text
}

// latencyNotes returns what qualifies the values of a comparison, one sentence each.
func latencyNotes(c *compare.Comparison) (notes []string) {
	for _, row := range c.Rows {
		if note := fewValues(c, row); note != "" {
			notes = append(notes, note)
		}
	}
	missed, stalled := troubles(c)
	return withStalls(append(notes, missed...), stalled)
}

// troubles returns a sentence for each side that mostly missed the objective, and the names of the
// sides with which the generator was late.
func troubles(c *compare.Comparison) (missed, stalled []string) {
	for i, s := range c.Sides {
		if s.Runs > 0 && 2*s.Met <= s.Runs {
			missed = append(missed, fmt.Sprintf("%s missed the objective in %d of %s (%s), at an achieved rate of %s.",
				s.Name, s.Runs-s.Met, host.Count(s.Runs, "run"), cmp.Or(criteriaList(s.Missed), "no details"), rate(s.Achieved)))
		}
		if slices.ContainsFunc(c.Rows, func(row compare.LatencyRow) bool { return row.Cells[i].Lateness > 0 }) {
			stalled = append(stalled, s.Name)
		}
	}
	return missed, stalled
}

// withStalls adds one note for the sides or conditions in which the generator was late, if any.
func withStalls(notes, stalled []string) []string {
	if len(stalled) > 0 {
		notes = append(notes, strings.Join(stalled, ", ")+": stalls of the whole machine delayed the load generator by over half of a p99.")
	}
	return notes
}

// fewValues says what would give a row enough values, or returns "" if it has them.
func fewValues(c *compare.Comparison, row compare.LatencyRow) string {
	fewest := row.Needs()
	for i, cell := range row.Cells {
		if !cell.Unmeasured && c.Sides[i].Runs > 0 {
			fewest = min(fewest, cell.Count)
		}
	}
	if fewest == row.Needs() {
		return ""
	}
	remedy := "longer or more runs would provide them"
	switch seconds := c.Load.Duration.Seconds(); {
	case seconds == 0:
	case fewest > 0:
		remedy = fmt.Sprintf("use --duration %.0fs", math.Ceil(1.1*seconds*float64(row.Needs())/float64(fewest)))
	case row.Metric == result.Lookup || row.Metric == result.LookupService:
		remedy = "set lookups in the workload"
	case row.Metric == result.EndToEnd:
		remedy = "add a group without lag to the workload"
	case c.Workload.FileBytes > 0 && c.Workload.RecordBytes > 0:
		remedy = fmt.Sprintf("a file is deleted every %.1f s, so raise --duration or --rate", float64(c.Workload.FileBytes)/c.Workload.RecordBytes/c.Load.Offered)
	}
	return fmt.Sprintf("%s %s has %s of the %s values that it needs; %s.", fewMark, rowName(c, row.Statistic), chart.Count(fewest), chart.Count(row.Needs()), remedy)
}

// latencyFigure returns a percentile plot for each distribution. colors has a class for each side.
func latencyFigure(c *compare.Comparison, colors map[string]string) (f chart.Figure) {
	for _, s := range c.Sides {
		f.Legend = append(f.Legend, chart.Key{Name: s.Name, Class: colors[s.Name]})
	}
	for _, d := range c.Distributions {
		p := chart.Plot{Title: cmp.Or(metricTitles[d.Metric], Shorten(c.Subject, 40)), Axis: chart.Percentile, XLabel: "percentile"}
		for i, l := range d.Sides {
			if l.Count > 0 {
				p.Series = append(p.Series, chart.Series{Class: f.Legend[i].Class, Points: percentilePoints(c.Sides[i].Name, l)})
			}
		}
		f.Panels = append(f.Panels, p)
	}
	return f
}

const latencyCaption = "All runs together. A curve is dotted where it has too few values, and ends at the maximum."

// percentilePoints samples a distribution up to its maximum.
func percentilePoints(name string, l compare.Latency) (points []chart.Point) {
	const perDecade = 10
	at, n := l.Values.Ascend(), float64(l.Count)
	for i := 1.0; math.Pow(10, i/perDecade) < n; i++ {
		tail := math.Pow(10, i/perDecade)
		percent := 100 - 100/tail
		p := chart.Point{X: tail, Y: float64(at(percent)), Uncertain: l.Few(percent)}
		if i == 2*perDecade {
			p.Tip = name + ": p99 of all runs " + p99(l)
		}
		points = append(points, p)
	}
	return append(points, chart.Point{X: n, Y: float64(l.Max), Uncertain: true, Tip: name + ": max " + duration(l.Max)})
}
