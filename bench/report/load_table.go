package report

import (
	"fmt"
	"slices"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// loadColumns is how many figures a row of the load table has.
const loadColumns = 9

// loadTable shows what each configuration was asked for and did.
func (g *group) loadTable() table {
	t := table{
		ID: "load", Title: "Load",
		Caption: "Rates are operations by measured time of the runs that count.",
		Columns: []string{"configuration", "offered/s", "achieved/s", "due", "done", "late", "never sent", "errors", "blocks", "state"},
	}
	for _, c := range g.Cells {
		l := c.Throughput()
		due, late, never := chart.Count(int64(l.Due)), chart.Count(int64(l.Late)), chart.Count(int64(l.NeverSent))
		if g.Closed {
			due, late, never = chart.NoData, chart.NoData, chart.NoData
		}
		t.Rows = append(t.Rows, row{Kind: value, Colour: g.styles[c.Label], Label: c.Label, Cells: []string{
			chart.PerSecond(l.OfferedPerSecond), chart.PerSecond(l.AchievedPerSecond), due, chart.Count(int64(l.Done)), late, never,
			chart.Count(int64(l.Errors)), fmt.Sprintf("%d of %d", len(c.ValidRuns()), c.PlannedRuns), c.State(),
		}})
		t.Rows = append(t.Rows, g.rateRows(c)...)
		if stages := stageLoadRows(c); len(stages) > 0 {
			t.Rows = append(t.Rows, stages...)
			t.Notes = append(t.Notes, stageNote)
		}
		if note := settledNote(c); note != "" {
			t.Notes = append(t.Notes, note)
		}
		if note := driftNote(c); note != "" {
			t.Notes = append(t.Notes, note)
		}
		if l.Errors > 0 {
			t.Notes = append(t.Notes, fmt.Sprintf("%s: %s operations failed; their latencies are not in the tables.", c.Label, chart.Count(int64(l.Errors))))
		}
		if !g.Closed && l.AchievedPerSecond < 0.99*l.OfferedPerSecond {
			rest := late + " operations ended after the window."
			if l.NeverSent > 0 {
				rest = "what was due but not done waits without end and is in no percentile."
			}
			t.Notes = append(t.Notes, fmt.Sprintf("WARNING: %s achieved %s of the offered rate; %s", c.Label, percent(l.AchievedPerSecond/l.OfferedPerSecond), rest))
		}
	}
	t.Notes = append(t.Notes, markNotes(t.Rows)...)
	t.Notes = append(t.Notes, g.comparisonNotes()...)
	if g.Closed {
		t.Notes = append(t.Notes, "Closed loop: each worker starts its next operation when the last one ends. It measures capacity and service time; there are no due times, so nothing is offered and there is no response time.")
	}
	return t
}

// settledNote warns of runs whose window began before they were steady, "" if there are none.
func settledNote(c *compare.Cell) string {
	n, longest := 0, time.Duration(0)
	for _, r := range c.ShownRuns() {
		if end := r.Manifest.End; end != nil && end.SettledNs > 0 {
			n++
			longest = max(longest, result.LongerWarmup(time.Duration(r.Manifest.WarmupNs), time.Duration(end.SettledNs)))
		}
	}
	if n == 0 {
		return ""
	}
	return fmt.Sprintf("WARNING: %s: the window of %s began before it was steady, which is in all figures; repeat with a warm-up of %s.", c.Label, plural(n, "run"), longest)
}

// driftNote warns of runs that never became steady, "" if there are none.
func driftNote(c *compare.Cell) string {
	drifting := slices.DeleteFunc(slices.Clone(c.ShownRuns()), func(r *compare.Run) bool { return !r.Manifest.End.Drifted() })
	if len(drifting) == 0 {
		return ""
	}
	return fmt.Sprintf("WARNING: %s was not steady in %d of %s (%s: %s); its figures depend on the length of the window.",
		c.Label, len(drifting), plural(len(c.ShownRuns()), "run"), drifting[0].Name(), drifting[0].Manifest.End.Steadiness)
}

// rateRows compare the capacity in closed loop. In open loop the rate is what
// was asked for and no result.
func (g *group) rateRows(c *compare.Cell) []row {
	p := g.Comparison(c, g.RateMetric())
	if p == nil || !g.Closed {
		return nil
	}
	cells := slices.Repeat([]string{""}, loadColumns)
	cells[1] = chart.Ratio(p.Ratio) + ratioMark(p)
	rows := []row{{Kind: ratio, Label: "ratio to " + p.To.Label, Cells: cells}}
	if p.Enough {
		cells = slices.Clone(cells)
		cells[1] = ratioRange(p.Interval())
		rows = append(rows, row{Kind: interval, Label: "95 % interval", Cells: cells})
	}
	return rows
}
