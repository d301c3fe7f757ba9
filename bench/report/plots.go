package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/host"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// loadPlots returns the main chart: the two latencies of the objective against the offered load.
func loadPlots(t *compare.Table) []chart.Plot {
	// Without a tailing group, the objective applies to the dispatch latency.
	second := result.Dispatch
	for _, row := range t.Rows {
		if slices.ContainsFunc(row.Steps, func(s compare.Step) bool { return s.Latency[result.EndToEnd].Count > 0 }) {
			second = result.EndToEnd
		}
	}
	return []chart.Plot{
		loadPlot(t, "Append p99", result.Append, t.Study.Objective.Put),
		loadPlot(t, metricTitles[second]+" p99", second, t.Study.Objective.EndToEnd),
	}
}

var metricTitles = map[result.Metric]string{
	result.Append: "Append", result.Dispatch: "Dispatch", result.Lookup: "Lookup", result.Destroy: "Destroy", result.EndToEnd: "End-to-end",
}

func loadPlot(t *compare.Table, title string, m result.Metric, objective time.Duration) chart.Plot {
	p := chart.Plot{Title: onDisk(title, t), Axis: chart.Load, XLabel: "offered load, messages per second", Objective: float64(objective), DiskLimit: t.DiskLimit}
	for _, row := range t.Rows {
		series := chart.Series{Class: configColors(t)[row.Config]}
		if row.Highest.Bound != compare.Below {
			series.Mark = chart.Mark{X: row.Highest.Value, AtLeast: row.Highest.Bound == compare.AtLeast, Tip: row.Config + ": " + highestRate(row.Highest)}
		}
		for _, s := range row.Steps {
			l := s.Latency[m]
			if l.Count == 0 {
				continue
			}
			series.Points = append(series.Points, chart.Point{
				X: s.Offered, Y: float64(l.P99), Low: float64(l.LowestP99), High: float64(l.HighestP99),
				Uncertain: s.Reached < len(row.Runs) || l.Few(99),
				Tip:       fmt.Sprintf("%s at %s: p99 %s (%d of %s)", row.Config, offered(t, s.Load), p99(l), s.Reached, host.Count(len(row.Runs), "run")),
			})
		}
		slices.SortStableFunc(series.Points, func(a, b chart.Point) int { return cmp.Compare(a.X, b.X) })
		p.Series = append(p.Series, series)
	}
	return p
}

// timePlots returns, for each configuration, the latency over time in the median run: by the highest
// rate if there is one, and else by the append p99.
func timePlots(t *compare.Table) (plots []chart.Plot) {
	var all []float64
	for _, row := range t.Rows {
		if len(row.Runs) == 0 {
			continue
		}
		runs := slices.SortedStableFunc(slices.Values(row.Runs), func(a, b compare.RunRate) int {
			return cmp.Or(cmp.Compare(a.Highest.Value, b.Highest.Value), cmp.Compare(a.Run.Steps[0].Latency[result.Append].P99, b.Run.Steps[0].Latency[result.Append].P99))
		})
		run := runs[(len(runs)-1)/2].Run
		p := chart.Plot{
			Title: fmt.Sprintf("%s, block %d", Shorten(row.Config, 32), run.Block), Axis: chart.Time, XLabel: "seconds", Periods: stepPeriods(run),
			Series: []chart.Series{{Class: "grey thin", Points: maxima(run, result.EndToEnd)}, {Class: configColors(t)[row.Config], Points: maxima(run, result.Append)}},
		}
		for _, at := range run.Deletions {
			p.Events = append(p.Events, at.Seconds())
		}
		for _, q := range slices.Concat(p.Series[0].Points, p.Series[1].Points) {
			all = append(all, q.Y)
		}
		plots = append(plots, p)
	}
	for i := range plots {
		plots[i].Include = all
	}
	return plots
}

// maxima returns the longest latency in each interval of a run. The intervals of a long run are
// combined, so that the size of the page is bounded.
func maxima(run *result.Run, m result.Metric) (points []chart.Point) {
	const mostPoints = 400
	intervals := slices.DeleteFunc(slices.Clone(run.Intervals), func(in result.Interval) bool { return in.Metric != m || in.Values.Count() == 0 })
	for group := range slices.Chunk(intervals, len(intervals)/mostPoints+1) {
		p := chart.Point{X: (group[0].Start + group[len(group)-1].End).Seconds() / 2}
		for _, in := range group {
			ns, _ := in.Values.Percentile(100)
			p.Y = max(p.Y, float64(ns))
		}
		points = append(points, p)
	}
	return points
}

// stepPeriods returns the time that each step of a run took, labeled with its offered rate.
func stepPeriods(run *result.Run) []chart.Period {
	byStep := map[int]chart.Period{}
	for _, in := range run.Intervals {
		p, seen := byStep[in.Step]
		if !seen {
			p = chart.Period{From: in.Start.Seconds(), Label: chart.Short(run.Steps[in.Step].Offered), Backlog: backlogPoints(run.Steps[in.Step])}
		}
		p.To = max(p.To, in.End.Seconds())
		byStep[in.Step] = p
	}
	var periods []chart.Period
	for _, step := range slices.Sorted(maps.Keys(byStep)) {
		periods = append(periods, byStep[step])
	}
	return periods
}

// backlogPoints returns the total backlog during a step. Of many samples, it keeps the maxima.
func backlogPoints(s result.Step) (points []chart.Point) {
	const mostPoints = 100
	for group := range slices.Chunk(s.Backlog, len(s.Backlog)/mostPoints+1) {
		p := chart.Point{X: group[0].At.Seconds()}
		for _, b := range group {
			p.Y = max(p.Y, float64(b.Unanswered+b.Unflushed+b.Undispatched+b.Undeleted))
		}
		points = append(points, p)
	}
	return points
}
