package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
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
	plots := []chart.Plot{
		loadPlot(t, "Append p99", result.Append, t.Study.Objective.PutP99),
		loadPlot(t, metricTitles[deliveryMetric]+" p99", deliveryMetric, t.Study.Objective.EndToEndP99),
	}
	chart.AlignPlots(plots)
	return plots
}

var metricTitles = map[result.Metric]string{
	result.Append:        "Append",
	result.AppendService: "Append",
	result.LookupService: "Lookup",
	result.ReadService:   "Read",
	result.ReadResponse:  "Read",
	result.Dispatch:      "Dispatch",
	result.Lookup:        "Lookup",
	result.Destroy:       "Destroy",
	result.EndToEnd:      "End-to-end",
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

// loadSeries returns a configuration's p99 in each step, with a mark at its highest rate, which its
// name also gives.
func loadSeries(t *compare.Table, row compare.Row, m result.Metric) chart.Series {
	series := chart.Series{Name: Shorten(oneLine(row.Config), widestChartName), Class: configColors(t)[row.Config]}
	if len(row.Runs) == 0 {
		series.Name += ": no valid run"
	} else {
		series.Name += ": " + formatHighestRate(row.HighestRate)
	}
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

// widestChartName is the length to which a name in a chart is shortened.
const widestChartName = 44

// latencyFigures returns the percentile plots of a comparison, with a note below each. Each part of
// the answer has one figure, unless it has no values. colors maps the name of a side to its class.
func latencyFigures(c *compare.Comparison, colors map[string]string, note string) (figures []chart.Figure) {
	add := func(title string, metrics ...result.Metric) {
		f := chart.Figure{Title: title}
		for _, m := range metrics {
			if dots := dotPlot(c, m, colors); len(dots.Rows) > 0 {
				f.Panels = append(f.Panels, dots.Draw().WithNote(note))
			} else if plot := percentilePlot(c, m, colors); len(plot.Series) > 0 {
				f.Panels = append(f.Panels, plot.Draw().WithNote(note))
			}
		}
		if len(f.Panels) > 0 {
			figures = append(figures, f)
		}
	}
	if c.ByTag() {
		add("", c.Rows[0].Metric) // all rows have the same metric
	} else {
		add("Inside the store", result.AppendService, result.Dispatch, result.LookupService, result.ReadService, result.Destroy)
		add("As a client sees it, with queueing", result.Append, result.Lookup)
	}
	return figures
}

const latencyCaption = "Curves are medians of the runs, and any bands span all runs. " +
	"Dots on a curve mark the values in the table. The dotted end leads to the longest operation."

// percentilePlot plots a metric against the percentile, with a curve for each side that has values.
func percentilePlot(c *compare.Comparison, m result.Metric, colors map[string]string) chart.Plot {
	plot := chart.Plot{Title: chartTitle(c, m), Axis: chart.Percentile, XLabel: "percentile"}
	for i, side := range c.Sides {
		series := chart.Series{Name: Shorten(sideName(side), widestChartName), Class: colors[side.Name]}
		for _, p := range c.Curve(i, m) {
			point := chart.Point{X: p.OneIn, Y: p.Value, Uncertain: p.TooFewValues || p.Percentile == 100}
			if len(c.Sides) <= maxSideBySide { // more bands would hide the curves
				point.Low, point.High = p.Lowest, p.Highest
			}
			for _, row := range c.Rows {
				if row.Metric == m && !row.IsPart() && row.Percentile == p.Percentile && p.Percentile < 100 {
					point.Tip = fmt.Sprintf("%s: %s %s",
						side.Name, statisticName(row.Statistic), formatLatency(row.Statistic, row.Cells[i]))
				}
			}
			series.Points = append(series.Points, point)
		}
		if len(series.Points) > 0 {
			plot.Series = append(plot.Series, series)
		}
	}
	return plot
}

func plotTitle(c *compare.Comparison, m result.Metric) string {
	// Another tool's log has no metric.
	return cmp.Or(metricTitles[m], metricName(m), Shorten(subjectOf(c), 40), "Latency")
}

// chartTitle is like plotTitle, but also says where a study measured the latency.
func chartTitle(c *compare.Comparison, m result.Metric) string {
	switch {
	case c.ByTag():
		return plotTitle(c, m)
	case compare.Statistic{Metric: m}.IsResponseTime():
		return plotTitle(c, m) + ", for a client"
	}
	return plotTitle(c, m) + ", " + storeHeading
}

// dotPlot has a dot for each value of a metric, in a row for each side. It has no rows unless the
// values are few and all known.
func dotPlot(c *compare.Comparison, m result.Metric, colors map[string]string) chart.Dots {
	const maxDots = 100
	dots := chart.Dots{Title: chartTitle(c, m)}
	for i, side := range c.Sides {
		values, ok := c.Values(i, m, maxDots)
		if !ok {
			return chart.Dots{}
		}
		if len(values) > 0 {
			row := chart.DotRow{Name: Shorten(sideName(side), widestChartName), Class: colors[side.Name], Values: values}
			dots.Rows = append(dots.Rows, row)
		}
	}
	return dots
}

// factorCharts returns a panel of factors for each side except the baseline, all on one scale.
func factorCharts(c *compare.Comparison, colors map[string]string) (panels []chart.Factors) {
	store, client := storeAndClientRows(c)
	for side := 1; side < len(c.Sides); side++ {
		panel := chart.Factors{Title: Shorten(versus(c, side), 50), Class: colors[c.Sides[side].Name]}
		add := func(heading string, rows []compare.LatencyRow) {
			if !c.ByTag() {
				panel.Rows = append(panel.Rows, chart.Factor{Name: heading, IsHeading: true})
			}
			for _, row := range rows {
				if !row.IsMax() && !row.IsReplacedByParts() {
					panel.Rows = append(panel.Rows, factorOf(rowName(c, row.Statistic), scaleOf(row.Statistic), row.Cells[side]))
				}
			}
		}
		add(storeHeading, store)
		add("as a client sees it", client)
		panels = append(panels, panel)
	}
	chart.AlignFactors(panels)
	return panels
}

func factorOf(name string, s scale, v compare.Cell) chart.Factor {
	f := chart.Factor{Name: name, Text: chart.NoData, Clear: v.Verdict.Clear()}
	if v.Verdict == compare.ByParts || v.Verdict.IsUnequalWork() {
		f.Text = string(v.Verdict)
	}
	if showsRatio(v.Ratio, v.Verdict) {
		f.Ratio = v.Ratio.Value
		f.Text = outcome{scale: s, ratio: v.Ratio, verdict: v.Verdict}.text()
		f.Text = strings.NewReplacer("at least ", "≥", "at most ", "≤").Replace(f.Text) // the margin is narrow
		if v.Verdict == compare.Inconclusive {                                          // a chart has no legend for the mark
			f.Text = "unclear"
		}
	}
	if hasInterval(v.Ratio, v.Verdict) {
		f.Low, f.High = v.Ratio.Low, v.Ratio.High
	}
	return f
}
