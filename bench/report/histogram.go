package report

import (
	"errors"
	"io"
	"math"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// metricsOf returns the distinct metrics of rows, without those that cover only some operations.
func metricsOf(rows []compare.LatencyRow) (metrics []result.Metric) {
	for _, row := range rows {
		if !row.IsSubset() && !row.IsCost() {
			metrics = result.AppendNew(metrics, row.Metric)
		}
	}
	return metrics
}

// histograms returns a chart for each metric of rows that has values.
func histograms(c *compare.Comparison, rows []compare.LatencyRow, colors map[string]string) (all []chart.Histogram) {
	for _, m := range metricsOf(rows) {
		h := chart.Histogram{Title: chartTitle(c, m)}
		for i, side := range c.Sides {
			if values := c.Distribution(i, m); values.Count() > 0 {
				h.Rows = append(h.Rows, chart.Distribution{
					Name:   Shorten(sideName(side), widestChartName),
					Class:  colors[side.Name],
					Values: values.Clone(),
					Marks:  percentileMarks(c, i, m, values),
					Splits: splitMarks(c, i, m),
				})
			}
		}
		if len(h.Rows) > 0 {
			all = append(all, h)
		}
	}
	return all
}

// percentileMarks returns the p50, p99 and p99.9 of a side, if they have enough values. If the runs
// of a study are too short to give one of them, it comes from the values of all runs together.
func percentileMarks(c *compare.Comparison, side int, m result.Metric, all *hist.Dist) (marks []chart.PercentileMark) {
	curve := c.Curve(side, m)
	for _, percent := range []float64{50, 99, 99.9} {
		notInFile := func(row compare.LatencyRow) bool {
			return row.Metric == m && row.Percentile == percent && row.Cells[side].Unmeasured
		}
		if slices.ContainsFunc(c.Rows, notInFile) {
			continue
		}
		i := slices.IndexFunc(curve, func(p compare.CurvePoint) bool { return p.Percentile == percent })
		if i >= 0 && !curve[i].TooFewValues {
			marks = append(marks, chart.PercentileMark{Percent: percent, Value: curve[i].Value})
		} else if !c.ByTag() && all.Count() >= hist.MinValues(percent) {
			ns, _ := all.Percentile(percent)
			marks = append(marks, chart.PercentileMark{Percent: percent, Value: float64(ns), OfAllRuns: true})
		}
	}
	return marks
}

const histogramCaption = "A histogram has all runs together. " +
	"Its percentiles are medians of the runs, as in the table. " +
	"One with " + chart.AllRunsMark + " is that of all runs together, because single runs are too short. " +
	"A shaded area holds the slow operations that the table compares separately. " +
	"The percentages give the share between two grid lines. Point at a bar to see the share below a latency. " +
	"Heights are square roots, which makes rare latencies visible. A latency of 0 is drawn at the left edge."

// These are the marks of a text histogram. rareMark stands for a share below rareShare.
const (
	barMarks  = "▁▂▃▄▅▆▇█"
	rareMark  = '·'
	rareShare = 0.001
	splitMark = '┊'
)

// Histograms writes the distribution of each latency as text, with one line for each side. It fails
// if the comparisons have no distributions.
func (out Terminal) Histograms(w io.Writer, comparisons []*compare.Comparison, notes ...string) error {
	a := &answer{Terminal: out}
	for _, c := range comparisons {
		if lines := out.histogramLines(c); lines != nil {
			a.sections = append(a.sections, append(out.wrapSentences(latencyTitle(c)), lines...))
		}
	}
	if len(a.sections) == 0 {
		return errors.New("the result has no histograms")
	}
	a.addProse("All runs. Each line has its own scale. " + string(rareMark) + " is under 0.1 %. The left edge holds 0.")
	if strings.ContainsRune(strings.Join(slices.Concat(a.sections...), ""), splitMark) {
		a.addProse(string(splitMark) + " divides the parts that the table compares separately.")
	}
	a.addProse(notes...)
	return writeSections(w, a.sections...)
}

// SourcesHistograms is like Histograms for a comparison of results or logs.
func (out Terminal) SourcesHistograms(w io.Writer, s *compare.Sources) error {
	return out.Histograms(w, s.Comparisons, slices.Concat(workConclusion(s.WorkComparisons(), withoutRate),
		sourceList(s), differences(s), prefixed("note: ", s.Notes))...)
}

// histogramLines returns the histograms of a comparison above one shared axis, or nil if it has none.
func (out Terminal) histogramLines(c *compare.Comparison) []string {
	const widestName = 20
	g := newGrid(unnamedColumn, unnamedColumn, unnamedColumn) // the metric, the side and the bars
	g.gap = 1
	var dists []*hist.Dist     // one for each row that is not a heading
	var splits [][]chart.Split // likewise
	add := func(heading string, rows []compare.LatencyRow) {
		for _, m := range metricsOf(rows) {
			metric := "  " + strings.ToLower(plotTitle(c, m))
			for i, side := range c.Sides {
				values := c.Distribution(i, m)
				if values.Count() == 0 {
					continue
				}
				if c.ByTag() {
					metric = ""
				} else if heading != "" {
					g.addHeading(heading)
				}
				g.addRow(metric, Shorten(sideName(side), widestName))
				heading, metric, dists = "", "", append(dists, values.Clone())
				splits = append(splits, splitMarks(c, i, m))
			}
		}
	}
	store, client := storeAndClientRows(c)
	add(storeHeading, store)
	add(clientHeading, client)
	if len(dists) == 0 {
		return nil
	}
	const mostPerDecade = 20
	axis := chart.DecadesOf(dists...)
	perDecade := min(max((out.Columns-g.columnStart(2))/axis.Len(), 1), mostPerDecade)
	for _, row := range g.Rows {
		if !isHeading(row) {
			bars := textBars(axis.Counts(dists[0], perDecade), dists[0].Count())
			for _, split := range splits[0] {
				column := int(math.Round((math.Log10(split.Value) - float64(axis.Low)) * float64(perDecade)))
				bars[min(max(column, 0), len(bars)-1)] = splitMark
			}
			row[2].Text, dists, splits = string(bars), dists[1:], splits[1:]
		}
	}
	g.addRow("", "", textAxis(axis, perDecade))
	return out.alignedLines(g)[1:] // without the empty header
}

// textBars returns one character for each count.
func textBars(counts []float64, total int64) (bars []rune) {
	marks, highest := []rune(barMarks), slices.Max(counts)
	for _, count := range counts {
		switch {
		case count == 0:
			bars = append(bars, ' ')
		case count < rareShare*float64(total):
			bars = append(bars, rareMark)
		default:
			bars = append(bars, marks[int(math.Ceil(count/highest*float64(len(marks))))-1])
		}
	}
	return bars
}

// textAxis labels the start of each decade that has room for it.
func textAxis(axis chart.Decades, perDecade int) (line string) {
	for i := range axis.Len() {
		label, column := "└"+strings.ReplaceAll(axis.Label(i), " ", ""), i*perDecade
		if textWidth(line) <= column && column+textWidth(label) <= axis.Len()*perDecade {
			line = pad(line, column, alignLeft) + label
		}
	}
	return line
}
