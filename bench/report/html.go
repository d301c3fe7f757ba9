package report

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// PageFile is the name of the HTML report in the directory of a result.
const PageFile = "report.html"

var (
	//go:embed page.html
	pageHTML string
	//go:embed page.css
	pageCSS string

	pageTemplate = template.Must(template.New("page").Funcs(template.FuncMap{
		// SVG escapes its text.
		"svg":      func(d chart.Drawing) template.HTML { return template.HTML(d.SVG()) },
		"fileName": chartFileName,
		"css":      func() template.CSS { return template.CSS(chart.CSS + pageCSS) },
	}).Parse(pageHTML))
)

// A page holds what page.html shows.
type page struct {
	Name       string
	Warnings   []string // follow the title
	Conclusion []lead
	Sweeps     []sweepSection
	Configs    []fact   // follow the conclusion and the curves
	Before     []string // the conditions, which follow the configurations
	Latencies  []latencySection
	Jobs       *latencySection // only its title, method, grid and legend
	OverTime   string          // follows them: how to see other heat maps, or why there are none
	Profiles   []profileAnswer
	Disks      []diskSection
	Partial    []partialSection
	Stalls     *stallsPage
	Facts      []fact
}

// A latencySection shows one comparison of latencies.
type latencySection struct {
	Title, Method string
	Folded        bool // it is closed at first, because the curves summarize it
	Factors       []chart.Drawing
	Grid          *grid
	Legend        []fact
	Notes         []string
	Plots         []figure
}

// A diskSection holds the part of a page that is repeated for each disk.
type diskSection struct {
	On       string // names the disk after a heading
	Rates    *ratesSection
	Details  []detail
	RunNotes []string
}

// A ratesSection shows the highest rates on one disk.
type ratesSection struct {
	Question, Disk string
	Answer         *grid
	Figure         figure
	Peak, Evidence []string
}

func (p *page) addLatencies(c *compare.Comparison, colors map[string]string) {
	g := latencyGrid(c, showIntervals)
	p.Latencies = append(p.Latencies, latencySection{
		Title:   bindUnitsToNumbers(latencyTitle(c)),
		Method:  howCompared(c),
		Factors: drawAll(factorCharts(c, colors), chartNote(c)),
		Grid:    g.stacked(),
		Legend:  g.Legend(),
		Notes:   p.sectionNotes(c),
		Plots:   append(distributionFigures(c, colors), timeFigures(c, colors)...),
	})
}

// WriteHTML writes the report as one page that needs no other file. If that fails, an existing file
// is unchanged. If tables is empty, the page shows only the partial runs.
func WriteHTML(path string, tables []*compare.Table, partial ...*result.Run) error {
	p := studyPage(tables, partial)
	if len(tables) > 0 {
		p.Profiles = linkedFrom(path, profileAnswers(tables))
		p.addConclusion(profileConclusion(p.Profiles), nil, withoutRate)
	}
	return p.write(path)
}

func studyPage(tables []*compare.Table, partial []*result.Run) page {
	if len(tables) == 0 {
		return page{Name: "Partial result", Partial: partialSections(partial)}
	}
	first := tables[0]
	if first.OnlyJobs() {
		p := page{Name: "Study " + first.Study.Name, Configs: describeConfigs(tables), Jobs: jobsSection(first.Jobs)}
		p.Before, p.Facts = []string{describeMachine(tables)}, studyFacts(first)
		p.addConclusion(studyConclusion(tables), nil, withoutRate)
		return p
	}
	setup := append(describeWorkloads(tables), describeMethod(tables), describeMachine(tables))
	p := page{
		Name:     "Study " + first.Study.Name,
		Before:   append(setup, describeEviction(tables)...),
		Warnings: append(shortfallLines(tables), warnings(tables)...),
		Configs:  describeConfigs(tables),
		Jobs:     jobsSection(first.Jobs),
		OverTime: heatMapAdvice(compare.Comparisons(tables)),
		Partial:  partialSections(partial),
		Facts:    studyFacts(first),
		Sweeps:   sweepSections(tables, !withoutNotes),
	}
	p.addConclusion(studyConclusion(tables), outsideSweeps(tables), first.HasSeveralSteps())
	for i, c := range compare.Comparisons(tables) {
		p.addLatencies(c, sideColors(tables))
		p.Latencies[i].Folded = len(p.Sweeps) > 0 && c.Disk.Varied != nil && len(tables) > 1
	}
	for _, t := range tables {
		if title := diskTitle(t); title != "" {
			p.Before = result.AppendNew(p.Before, title)
		}
		s := diskSection{On: diskSuffix(t), Details: details(t), RunNotes: t.RunNotes}
		s.Details = slices.DeleteFunc(s.Details, func(d detail) bool { return len(d.Grid.Rows) == 0 })
		if t.HasRateSearch() {
			s.Rates = newRatesSection(t)
		}
		p.Disks = append(p.Disks, s)
	}
	return p
}

// newRatesSection returns the part of the page that shows how much load each configuration
// sustained. Its chart is omitted without valid runs and their latency logs.
func newRatesSection(t *compare.Table) *ratesSection {
	s := &ratesSection{
		Question: bindUnitsToNumbers(ratesTitle(t)),
		Disk:     joinNonEmpty(diskTitle(t), conditionTitle(t)),
		Answer:   highestRatesGrid(t, showIntervals),
		Figure:   figure{Caption: ratesCaption},
		Peak:     peakComparisons(t),
		Evidence: describeBottlenecks(t),
	}
	hasRuns := slices.ContainsFunc(t.Rows, func(row compare.Row) bool { return len(row.Runs) > 0 })
	if hasRuns && !t.WithoutLogs {
		s.Figure.Panels = drawAll(loadPlots(t), ratesTitle(t))
	}
	return s
}

const ratesCaption = "A curve is the p99 of all runs together, so one slow run can lift it, " +
	"and its band spans the single runs. Hollow points were not reached by every run, or have too few values. " +
	"The curves show the short steps. ▼ marks the highest rate (the median of the runs), and ▶ a lower bound for it."

// write renders the page to path.
func (p page) write(path string) error {
	var b bytes.Buffer
	if err := pageTemplate.Execute(&b, p); err != nil {
		return err
	}
	return writePage(path, b.Bytes())
}

// writePage writes HTML to path. It refuses to replace a non-empty file without an HTML extension,
// because the user may have put the name of a log after --html by mistake.
func writePage(path string, html []byte) error {
	info, err := os.Stat(path)
	hasContent := err == nil && info.Mode().IsRegular() && info.Size() > 0
	hasHTMLName := strings.HasPrefix(strings.ToLower(filepath.Ext(path)), ".htm")
	if hasContent && !hasHTMLName {
		return fmt.Errorf("write %s: the file exists and its name does not end in .html, so it was not replaced", path)
	}
	return writeFile(path, html)
}
