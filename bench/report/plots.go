package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// loadPlots returns two plots of a p99 against the offered load: one for appending messages, and
// one for delivering them. These are the latencies that the objective limits.
func loadPlots(t *compare.Table) []chart.Plot {
	// Delivery is the end-to-end latency if any step measured it, or else the dispatch latency.
	deliveryMetric := result.Dispatch
	for _, row := range t.Rows {
		if slices.ContainsFunc(row.Steps, func(s compare.Step) bool { return s.Latency[result.EndToEnd].Count > 0 }) {
			deliveryMetric = result.EndToEnd
		}
	}
	return chart.AlignPlots(
		loadPlot(t, "Append p99", result.Append, t.Study.Objective.PutP99),
		loadPlot(t, metricTitles[deliveryMetric]+" p99", deliveryMetric, t.Study.Objective.EndToEndP99),
	)
}

var metricTitles = map[result.Metric]string{
	result.Append:   "Append",
	result.Dispatch: "Dispatch",
	result.Lookup:   "Lookup",
	result.Destroy:  "Destroy",
	result.EndToEnd: "End-to-end",
}

// loadPlot plots the p99 of a metric against the offered load, with a curve for each configuration.
func loadPlot(t *compare.Table, title string, m result.Metric, objective time.Duration) chart.Plot {
	p := chart.Plot{
		Title:     withDiskName(title, t),
		Axis:      chart.Load,
		XLabel:    "offered load, messages per second",
		Objective: float64(objective),
		DiskLimit: t.DiskRateLimit,
	}
	for _, row := range t.Rows {
		p.Series = append(p.Series, loadSeries(t, row, m))
	}
	return p
}

// loadSeries returns a configuration's p99 in each step, with a mark at its highest rate.
func loadSeries(t *compare.Table, row compare.Row, m result.Metric) chart.Series {
	series := chart.Series{Class: configColors(t)[row.Config]}
	if row.HighestRate.Bound != compare.Below { // Below means that no rate was held
		series.Mark = chart.Mark{
			X:       row.HighestRate.Value,
			AtLeast: row.HighestRate.Bound == compare.AtLeast,
			Tip:     row.Config + ": " + formatHighestRate(row.HighestRate),
		}
	}
	for _, s := range row.Steps {
		l := s.Latency[m]
		if l.Count == 0 {
			continue
		}
		runs := fmt.Sprintf("%d of %s", s.RunsReached, human.Count(len(row.Runs), "run"))
		series.Points = append(series.Points, chart.Point{
			X:         s.Offered,
			Y:         float64(l.P99),
			Low:       float64(l.LowestP99),
			High:      float64(l.HighestP99),
			Uncertain: s.RunsReached < len(row.Runs) || l.TooFewValuesFor(99),
			Tip:       fmt.Sprintf("%s at %s: p99 %s (%s)", row.Config, formatOffered(t, s.Load), formatP99(l), runs),
		})
	}
	slices.SortStableFunc(series.Points, func(a, b chart.Point) int { return cmp.Compare(a.X, b.X) })
	return series
}

// latencyFigure returns a plot of latency against percentile for each metric, with a curve for each
// side of the comparison. colors maps the name of a side to its CSS class.
func latencyFigure(c *compare.Comparison, colors map[string]string) (f chart.Figure) {
	for _, s := range c.Sides {
		f.Legend = append(f.Legend, chart.Key{Name: s.Name, Class: colors[s.Name]})
	}
	for _, d := range c.Distributions {
		title := cmp.Or(metricTitles[d.Metric], Shorten(c.Subject, 40)) // latency logs may have no metric
		plot := chart.Plot{Title: title, Axis: chart.Percentile, XLabel: "percentile"}
		for i, latency := range d.Sides {
			if latency.Count > 0 {
				points := percentilePoints(c.Sides[i].Name, latency)
				plot.Series = append(plot.Series, chart.Series{Class: f.Legend[i].Class, Points: points})
			}
		}
		f.Panels = append(f.Panels, plot)
	}
	chart.AlignPlots(f.Panels...)
	return f
}

const latencyCaption = "All runs together. A curve is dotted where it has too few values, and ends at the maximum."

// percentilePoints returns the curve of latency against percentile. A point at X = n is the latency
// that one in n operations exceeded, so 10 is the p90 and 100 is the p99. The points are evenly
// spaced on a logarithmic axis, and the last is the maximum. Only the p99 and the maximum get
// tooltips.
func percentilePoints(name string, l compare.Latency) (points []chart.Point) {
	const pointsPerDecade = 10
	const p99Point = 2 * pointsPerDecade // p99 is one in 100, or two decades
	latencyAt := l.Values.AscendingPercentiles()
	count := float64(l.Count)
	for i := 1.0; math.Pow(10, i/pointsPerDecade) < count; i++ {
		oneIn := math.Pow(10, i/pointsPerDecade)
		percent := 100 - 100/oneIn
		p := chart.Point{X: oneIn, Y: float64(latencyAt(percent)), Uncertain: l.TooFewValuesFor(percent)}
		if i == p99Point {
			p.Tip = name + ": p99 of all runs " + formatP99(l)
		}
		points = append(points, p)
	}
	maximum := chart.Point{X: count, Y: float64(l.Max), Uncertain: true, Tip: name + ": max " + formatDuration(l.Max)}
	return append(points, maximum)
}
