package report

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// latencyTitle returns the heading of a comparison, with its subject, load and disk. It adds the
// sizes of the log and the memory if the log does not fit in memory.
func latencyTitle(c *compare.Comparison) string {
	if c.ByTag() {
		return strings.TrimSuffix("Latency of "+subjectOf(c), " of ")
	}
	title := "Latency"
	if c.Subject != "" {
		title = oneLine(c.Subject) + ": latency"
	}
	d, sizes := c.Disk, pressureSizes(c)
	if v := d.Varied; v != nil && (v.Field == "rate" || sizes != nil && (v.Field == "memory" || v.Field == "log")) {
		d = d.Unvaried() // the title has the value anyway
	}
	title += " at " + chart.PerSecond(c.Load.Offered) + " appends/s" + d.LabelSuffix()
	if sizes != nil {
		title += ", with " + strings.Join(sizes, " and ")
	}
	return title
}

// subjectOf returns the configuration or tag that c is about, or "" if it needs no name.
func subjectOf(c *compare.Comparison) string {
	if c.Subject == compare.Untagged {
		return ""
	}
	return oneLine(c.Subject)
}

// pressureSizes returns the sizes of the log and the memory, or nil if the log fits in memory.
func pressureSizes(c *compare.Comparison) []string {
	if c.MemoryLimitBytes == 0 || c.MemoryLimitBytes >= c.Workload.LogBytes {
		return nil
	}
	return []string{human.Size(c.Workload.LogBytes) + " of log", human.Size(c.MemoryLimitBytes) + " of memory"}
}

// rowName returns the name of a statistic below the heading of its part, which makes the word
// "service" unnecessary. For destroy, it adds the size of the deleted files.
func rowName(c *compare.Comparison, s compare.Statistic) string {
	switch {
	case s.Metric == result.AppendService || s.Metric == result.LookupService || s.Metric == result.ReadService:
		s.Metric = s.Metric.Operation()
	case s.Metric == result.Destroy && c.Workload.FileBytes > 0 && !s.IsPart():
		return statisticName(s) + " (" + human.Size(c.Workload.FileBytes) + ")"
	}
	return statisticName(s)
}

// statisticName returns a name such as "append p99" or "max".
func statisticName(s compare.Statistic) string {
	switch {
	case s.Metric == compare.CPU:
		return "CPU per message"
	case s.Metric == compare.CatchUp:
		return "catch-up rate"
	case s.IsReadTime():
		return "read per message"
	case s.IsPart():
		return partName(s)
	case s.Percentile == 100:
		return "max"
	case s.Metric == result.AppendDeleting:
		return fmt.Sprintf("append p%v in a destroy", s.Percentile)
	case s.Metric == result.LookupDeleting:
		return fmt.Sprintf("lookup p%v in a destroy", s.Percentile)
	case s.Metric == result.AppendOther:
		return fmt.Sprintf("append p%v at other times", s.Percentile)
	}
	// A statistic from a bare latency log may have no metric. Its name is then just "p99".
	return strings.TrimSpace(fmt.Sprintf("%s p%v", metricName(s.Metric), s.Percentile))
}

// formatLatency formats the latency of a cell, or says why it has none. A latency that rests on too
// few values gets the tooFewMark.
func formatLatency(s compare.Statistic, v compare.Cell) string { return latencyCell(s, v).String() }

func sideName(s compare.Side) string { return Shorten(oneLine(s.Name), 64) }

// shownRows returns the rows of c, without those that no store lets the lab measure.
func shownRows(c *compare.Comparison) []compare.LatencyRow {
	measurable := func(v compare.Cell) bool { return !v.Unmeasured }
	return slices.DeleteFunc(slices.Clone(c.Rows), func(row compare.LatencyRow) bool {
		return !slices.ContainsFunc(row.Cells, measurable)
	})
}

// storeAndClientRows divides the shown rows into the latencies inside the store and those of a
// client. The rows of another tool's logs count as the former.
func storeAndClientRows(c *compare.Comparison) (store, client []compare.LatencyRow) {
	for _, row := range shownRows(c) {
		if isForClient(row.Statistic) {
			client = append(client, row)
		} else {
			store = append(store, row)
		}
	}
	return store, client
}

func isForClient(s compare.Statistic) bool { return s.IsResponseTime() || s.Metric == compare.CatchUp }

// These are the headings of the two parts of a latencyGrid.
const (
	storeHeading  = "inside the store"
	clientHeading = "as a client sees it, with queueing"
)

// latencyGrid returns the table that compares latencies. Each side of the comparison has a column
// of values. Each side except the baseline also has an unnamed column of verdicts. The latencies
// inside the store come first, then those of a client, and then the counters. The rows that
// only inform are shown with the intervals.
func latencyGrid(c *compare.Comparison, withIntervals bool) *grid {
	names := []string{unnamedColumn, sideName(c.Sides[0])}
	for _, s := range c.Sides[1:] {
		names = append(names, sideName(s), unnamedColumn)
	}
	g := newGrid(names...)
	g.repeatedColumns = 2 // the row names and the baseline
	if c.ByTag() {        // a log does not say where its values were measured
		for _, row := range c.Rows {
			g.addLatencyRow(c, row, withIntervals)
		}
		g.addValuesRow(c, "count", func(side int) cell {
			if c.Sides[side].CountUnknown {
				return cell{Text: chart.NoData}
			}
			return countCell(c.Rows[len(c.Rows)-1].Cells[side].Count) // every file has a maximum
		})
		g.addOutcomes(c)
		g.addValuesRow(c, "logs", func(side int) cell { return countCell(int64(c.Sides[side].RunCount)) })
		return g
	}
	heading := storeHeading
	if slices.ContainsFunc(c.Row(result.AppendService).Cells, func(v compare.Cell) bool { return v.Unmeasured }) {
		heading += " (the calls inside a whole broker cannot be timed)"
	}
	g.addHeading(heading)
	store, client := storeAndClientRows(c)
	if !withIntervals {
		store, client = slices.DeleteFunc(store, isDetail), slices.DeleteFunc(client, isDetail)
	}
	for _, row := range store {
		g.addLatencyRow(c, row, withIntervals)
	}
	g.addHeading(clientHeading)
	for _, row := range client {
		g.addLatencyRow(c, row, withIntervals)
	}
	g.addValuesRow(c, "longest append", func(side int) cell { return durationIfKnown(c.Sides[side].LongestAppend) })
	if withIntervals {
		g.addValuesRow(c, "generator late, p99", func(side int) cell { return durationIfKnown(c.Sides[side].Lateness) })
	}
	g.addCounters(c, withIntervals)
	for _, row := range g.Rows {
		if !isHeading(row) {
			row[0].Text = "  " + row[0].Text
		}
	}
	return g
}

// durationIfKnown holds a duration for which 0 means unknown.
func durationIfKnown(d time.Duration) cell {
	if d == 0 {
		return cell{Text: chart.NoData}
	}
	return durationCell(d)
}

// atOnceText stands for a dispatch latency of 0.
const atOnceText = "at once"

// addLatencyRow appends a row to a latencyGrid: the name of the statistic, and the value of each
// side. Every value except the baseline's is followed by its verdict.
func (g *grid) addLatencyRow(c *compare.Comparison, row compare.LatencyRow, withIntervals bool) {
	cells := []cell{{Text: rowName(c, row.Statistic), Legend: splitLegend(c, row.Statistic)}}
	for i, value := range row.Cells {
		shown := latencyCell(row.Statistic, value)
		dispatchedAtOnce := row.Metric == result.Dispatch && !row.Share && value.Count > 0 && value.Value == 0
		if dispatchedAtOnce {
			shown = cell{Text: atOnceText, Legend: []fact{{atOnceText, "readable before the append returned"}}}
		}
		cells = append(cells, shown)
		if i > 0 {
			cells = append(cells, scaleOf(row.Statistic).ratioCell(value.Ratio, value.Verdict, withIntervals))
		}
	}
	g.Rows = append(g.Rows, cells)
}

// addValuesRow appends a row without verdicts to a latencyGrid.
func (g *grid) addValuesRow(c *compare.Comparison, name string, value func(side int) cell) {
	cells := []cell{{Text: name}, value(0)} // the baseline has no column of verdicts
	for i := 1; i < len(c.Sides); i++ {
		cells = append(cells, value(i), cell{}) // the verdict stays empty
	}
	g.Rows = append(g.Rows, cells)
}

// A counterRow is a row of a latencyGrid that shows one of the Counters, or a cost.
type counterRow struct {
	name   string
	format func(float64) string
	value  func(compare.Side) *float64 // nil if it is not known
	cost   result.Measure              // empty for a counter, which has no verdict
}

func (row counterRow) cellOf(s compare.Side) cell {
	if value := row.value(s); value != nil {
		return numberCell(*value, row.format)
	}
	return cell{Text: chart.NoData}
}

// counterRows selects the counters to show below the latencies. It omits a counter that no side of
// the comparison measured. It includes the CPU time stolen by the host only if that is enough to
// decide a p99.
func counterRows(c *compare.Comparison, withDetails bool) (knownRows []counterRow) {
	formatMBs := func(bytes float64) string { return fmt.Sprintf("%.0f MB/s", bytes/1e6) }
	formatFaults := func(n float64) string { return chart.Count(int64(math.Round(n))) + "/s" }
	candidates := []counterRow{
		{name: "disk reads", format: formatMBs, value: func(s compare.Side) *float64 { return s.Counters.DiskReads }},
	}
	for _, row := range []counterRow{
		{name: "disk writes", format: formatMBs, cost: result.WrittenBytes},
		{name: "syncs of the log", format: formatSyncs, cost: result.LogSyncs},
		{name: "memory", format: formatBytes, cost: result.MemoryBytes},
	} {
		row.value = func(s compare.Side) *float64 {
			if a := s.Costs[row.cost]; a != nil {
				return &a.Value
			}
			return nil
		}
		// Most tuning costs some memory. The conclusion says so, and the short table stays narrow.
		standsOut := func(s compare.Side) bool {
			return s.IsBuild || row.cost == result.WrittenBytes && s.ExtraCost(row.cost) > 0
		}
		if withDetails || slices.ContainsFunc(c.Sides, standsOut) {
			candidates = append(candidates, row)
		}
	}
	if withDetails {
		faults := func(s compare.Side) *float64 { return s.Counters.MajorFaults }
		candidates = append(candidates, counterRow{name: "major page faults", format: formatFaults, value: faults})
	}
	lostCPU := func(s compare.Side) bool { return s.Counters.StolenCPU != nil && *s.Counters.StolenCPU >= 0.01 }
	if slices.ContainsFunc(c.Sides, lostCPU) {
		stolen := func(s compare.Side) *float64 { return s.Counters.StolenCPU }
		candidates = append(candidates, counterRow{name: "CPU stolen by host", format: formatPercent, value: stolen})
	}
	for _, row := range candidates {
		isKnown := func(side compare.Side) bool { return row.value(side) != nil }
		if slices.ContainsFunc(c.Sides, isKnown) {
			knownRows = append(knownRows, row)
		}
	}
	return knownRows
}

// addCounters appends the group of the counters to a latencyGrid. Without details, it does so only if
// one of them stands out, and so has joined the disk reads.
func (g *grid) addCounters(c *compare.Comparison, withDetails bool) {
	rows := counterRows(c, withDetails)
	if len(rows) == 0 || len(rows) == 1 && !withDetails {
		return
	}
	g.addHeading("counters")
	for _, row := range rows {
		g.addValuesRow(c, row.name, func(side int) cell { return row.cellOf(c.Sides[side]) })
		for i, side := range c.Sides {
			if a := side.Costs[row.cost]; i > 0 && a != nil && side.IsBuild {
				verdict := rateScale.ratioCell(a.Ratio, a.Verdict, withDetails)
				if row.cost == result.LogSyncs && side.SyncsFarLess() {
					verdict = cell{Text: string(compare.LessWork), Class: string(compare.Worse)}
				}
				g.Rows[len(g.Rows)-1][2*i+1] = verdict
			}
		}
	}
}

// howCompared says how the values of a comparison come about. It is empty for a single run.
func howCompared(c *compare.Comparison) string {
	if !slices.ContainsFunc(c.Sides, func(s compare.Side) bool { return s.RunCount > 1 }) {
		return ""
	}
	return "Each percentile is the median of the runs. A maximum is the largest value of all runs."
}
