package report

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// A figure is a set of charts on the page. One without panels is not shown.
type figure struct {
	Title, Caption string
	Panels         []chart.Drawing
}

// drawAll draws charts, each with a note that gives its conditions when it is saved as a file.
func drawAll[T interface{ Draw() chart.Drawing }](charts []T, note string) (drawings []chart.Drawing) {
	for _, c := range charts {
		drawings = append(drawings, c.Draw().WithNote(note))
	}
	return drawings
}

// distributionFigures returns the histograms of a comparison, and then its percentile plots.
func distributionFigures(c *compare.Comparison, colors map[string]string) []figure {
	histogramsOf := func(rows []compare.LatencyRow) []chart.Drawing {
		return drawAll(histograms(c, rows, colors), chartNote(c))
	}
	store, client := storeAndClientRows(c)
	figures := []figure{
		{"Histograms " + storeHeading, histogramCaption, histogramsOf(store)},
		{"Histograms " + clientHeading, histogramCaption, histogramsOf(client)},
	}
	for _, f := range latencyFigures(c, colors, chartNote(c)) {
		if c.ByTag() { // each kind of chart has only one panel, so they share a figure
			panels := append(figures[0].Panels, f.Panels...)
			caption := strings.TrimSpace(workNote(c) + " " + histogramCaption + " " + latencyCaption)
			return []figure{{"Histogram and percentiles", caption, panels}}
		}
		figures = append(figures, figure{"Percentiles " + strings.ToLower(f.Title), latencyCaption, f.Panels})
	}
	return figures
}

// timeFigures returns the heat maps of a comparison. Each metric has its own figure, unless there is
// only one side.
func timeFigures(c *compare.Comparison, colors map[string]string) (figures []figure) {
	caption := heatMapCaption
	if !c.ByTag() {
		caption += " Appends and lookups include queueing."
	}
	together := figure{Title: "Latency over time", Caption: caption}
	for _, m := range heatMapMetrics(c) {
		panels := drawAll(heatMaps(c, m, colors), chartNote(c))
		if len(c.Sides) == 1 || c.ByTag() {
			together.Panels = append(together.Panels, panels...)
		} else {
			figures = append(figures, figure{metricTitles[m] + " over time", caption, panels})
		}
	}
	return append(figures, together)
}

// chartNote says what the charts of a comparison are about, unless their titles do, and what they leave out.
func chartNote(c *compare.Comparison) string {
	switch {
	case !c.ByTag():
		return latencyTitle(c)
	case subjectOf(c) == "":
		return workNote(c)
	}
	return strings.TrimSuffix(latencyTitle(c)+". "+workNote(c), ". ")
}

// SaveCharts writes each chart of a study's page to an SVG file in dir, and returns the paths. It
// creates dir if necessary, and replaces files of the same names.
func SaveCharts(dir string, tables []*compare.Table, partial ...*result.Run) (paths []string, err error) {
	return studyPage(tables, partial).saveCharts(dir)
}

// SaveSourcesCharts is like SaveCharts for a comparison of results or logs.
func SaveSourcesCharts(dir string, s *compare.Sources) (paths []string, err error) {
	return sourcesPage(s).saveCharts(dir)
}

// charts returns the charts of a study or a comparison, in the order of the page.
func (p page) charts() (all []chart.Drawing) {
	for _, section := range p.Sweeps {
		for _, f := range section.Curves {
			all = append(all, f.Panels...)
		}
	}
	for _, section := range p.Latencies {
		all = append(all, section.Factors...)
		for _, f := range section.Plots {
			all = append(all, f.Panels...)
		}
	}
	for _, disk := range p.Disks {
		if disk.Rates != nil {
			all = append(all, disk.Rates.Figure.Panels...)
		}
	}
	for _, section := range p.Partial {
		all = append(all, section.Time.Panels...)
	}
	return all
}

func (p page) saveCharts(dir string) (paths []string, err error) {
	charts := p.charts()
	if len(charts) == 0 {
		return nil, errNoCharts
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, err
	}
	for i, d := range charts {
		path := filepath.Join(dir, fmt.Sprintf("%02d-%s", i+1, chartFileName(d))) // labels can repeat
		if err := writeFile(path, []byte(d.SVG())); err != nil {
			return paths, err // the files written so far
		}
		paths = append(paths, path)
	}
	return paths, nil
}

var errNoCharts = errors.New("the result has no latencies to plot")

var notInChartFileName = regexp.MustCompile(`[^a-z0-9]+`)

// chartFileName returns a name such as "histogram-append-inside-the-store.svg".
func chartFileName(d chart.Drawing) string {
	const maxLength = 100
	name := notInChartFileName.ReplaceAllString(strings.ToLower(d.Label), "-")
	return strings.Trim(name[:min(len(name), maxLength)], "-") + ".svg"
}
