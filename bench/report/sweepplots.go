package report

import (
	"fmt"
	"slices"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/report/chart"
)

// A sweepSection opens the page of a study that varies something.
type sweepSection struct {
	Title  string
	Curves []figure
	Grid   *grid // may be nil
	Notes  []string
}

const sweepCaption = "A dot is the median of the runs, and its bar spans all of them. " +
	"A hollow dot has too few values, or is only a bound."

// withoutNotes is a value for the last argument of sweepSections.
const withoutNotes = true

// sweepSections returns a section for each sweep. A search for the highest rate has only the curves of that rate.
func sweepSections(tables []*compare.Table, bare bool) (sections []sweepSection) {
	draw := func(plots []chart.Plot, note string) []chart.Drawing {
		if bare {
			note = ""
		}
		return drawAll(plots, note)
	}
	study := tables[0].Study
	setup := "Workload " + joinNonEmpty(study.Workload.Name, human.Count(study.Machine.CPUs, "CPU")) + "."
	for _, s := range sweepsOf(tables) {
		note := fmt.Sprintf("%s. %s\nMedian and range of %s. Lower is faster.", s.title(), setup, describeMethod(tables))
		section := sweepSection{Title: bindUnitsToNumbers(s.title()), Curves: []figure{
			{capitalized(clientHeading), sweepCaption, draw(s.plots(s.client), note)},
			{capitalized(storeHeading), sweepCaption, draw(s.plots(s.store), note)},
		}}
		if s.Kind != compare.OfSetting { // otherwise the table of the configurations has the same cells
			section.Grid, _ = s.grid(false, true)
			section.Notes = s.notes()
		}
		sections = append(sections, section)
	}
	for _, group := range compare.ByDisk(tables) {
		if len(group) > 1 && group[0].HasRateSearch() {
			title := ratesTitle(group[0]) + group[0].Disk.Unvaried().LabelSuffix()
			curves := []figure{{"", sweepCaption, draw([]chart.Plot{highestRatePlot(group)}, title+". "+setup)}}
			sections = append(sections, sweepSection{Title: bindUnitsToNumbers(title), Curves: curves})
		}
	}
	return sections
}

// plots returns a plot for each row that is a time, and has values at several points of a line.
func (s sweep) plots(statistics []compare.Statistic) (plots []chart.Plot) {
	var names []string
	for _, line := range s.Lines {
		names = append(names, line.Name)
	}
	colors := colorsOf(names)
	for _, statistic := range statistics {
		if statistic.Share || statistic.IsMinor() || statistic.Metric == compare.CatchUp {
			continue
		}
		where := storeHeading
		if isForClient(statistic) {
			where = "for a client"
		}
		plot := chart.Plot{
			Title:    capitalized(s.rowName(statistic)) + ", " + where,
			Axis:     chart.Values,
			XLabel:   axisName(s.field),
			Troubled: troubledTerm.Value,
		}
		for i, v := range s.Values {
			plot.Values = append(plot.Values, chart.Value{Number: v.Number, Text: s.texts[i]})
		}
		for _, line := range s.Lines {
			plot.Series = append(plot.Series, s.series(line, statistic, colors[line.Name]))
		}
		if slices.ContainsFunc(plot.Series, func(series chart.Series) bool { return len(series.Points) > 1 }) {
			plots = append(plots, plot)
		}
	}
	return plots
}

func (s sweep) series(line compare.Line, statistic compare.Statistic, class string) chart.Series {
	series := chart.Series{Name: Shorten(oneLine(line.Name), widestChartName), Class: class}
	for i, p := range line.Points {
		v := p.Cell(statistic)
		if v.Count == 0 {
			continue
		}
		shown := latencyCell(statistic, v)
		point := chart.Point{X: float64(i), Y: float64(v.Value), Uncertain: shown.hasTooFewValues(), Troubled: p.Troubled}
		point.Low, point.High = p.Spread(statistic)
		if v.Ratio != nil {
			shown.Outcome = &outcome{scale: scaleOf(statistic), ratio: v.Ratio, verdict: v.Verdict}
		}
		point.Tip = lineName(line) + s.whereOn(line, " ", i) + ": " + shown.String()
		series.Points = append(series.Points, point)
	}
	if len(series.Points) == 0 {
		series.Name += ": no values"
	}
	return series
}

// highestRatePlot plots the highest rates of tables that differ in the value of a varied field.
func highestRatePlot(tables []*compare.Table) chart.Plot {
	plot := chart.Plot{
		Title: "Highest rate, in appends per second", Axis: chart.Values, OfRates: true,
		XLabel: axisName(tables[0].Disk.Varied.Field),
	}
	for _, row := range tables[0].Rows {
		name := Shorten(oneLine(row.Config), widestChartName)
		plot.Series = append(plot.Series, chart.Series{Name: name, Class: configColors(tables[0])[row.Config]})
	}
	for i, t := range tables {
		v := t.Disk.Varied
		plot.Values = append(plot.Values, chart.Value{Number: v.Number, Text: Shorten(oneLine(v.Text), 24)})
		for j, row := range t.Rows[:min(len(t.Rows), len(plot.Series))] {
			rate := row.HighestRate
			point := chart.Point{X: float64(i), Y: rate.Value, Low: rate.Value, Uncertain: rate.Bound != compare.Exact}
			for _, run := range row.Runs {
				point.Low, point.High = min(point.Low, run.HighestRate.Value), max(point.High, run.HighestRate.Value)
			}
			point.Tip = row.Config + " " + v.Where() + ": " + formatHighestRate(rate)
			if rate.Value > 0 {
				plot.Series[j].Points = append(plot.Series[j].Points, point)
			}
		}
	}
	return plot
}
