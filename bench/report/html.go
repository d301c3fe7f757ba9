package report

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"slices"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

//go:embed page.html
var pageText string

//go:embed page.css
var pageCSS string

// Style returns the report's style sheet, for use by other pages such as the live view.
func Style() template.CSS { return template.CSS(chart.CSS + pageCSS) }

//go:embed compare.js
var compareJS string

var page = template.Must(template.New("page").Parse(pageText))

// HTML writes the report as a single page that loads no external fonts, images or scripts. The page
// contains the same tables as the text report, plus charts, and is readable without JavaScript. The
// result files must still exist, because the charts over time are drawn from them.
func (r *Report) HTML(w io.Writer) error {
	p := pageData{
		Title: r.title(), CSS: Style(), Script: template.JS(compareJS), Notes: append(r.noVerdicts(), checkNotes(r.Analysis)...),
		Conditions: r.conditions(), Problems: append(r.Warnings(), r.Problems...), Limits: r.caveats(), Definitions: r.definitions(),
	}
	for _, s := range r.Studies {
		p.Dates = append(p.Dates, s.Start.Format(time.RFC3339))
	}
	if note := floorNote(r.Analysis); note != "" {
		p.Notes = append(p.Notes, note)
	}
	if len(r.Conclusions) > 0 {
		p.Tables = append(p.Tables, r.conclusionTable())
	}
	p.Tables = append(p.Tables, r.tables()...)
	for i, s := range r.sections(true) {
		g, err := s.page(i)
		if err != nil {
			return err
		}
		if g.Short = s.Scenario; slices.ContainsFunc(r.groups, func(o *group) bool { return o != s.group && o.Scenario == s.Scenario }) {
			g.Short = s.Heading
		}
		if s.IsBroker() {
			b, err := r.brokerPage(s, g.ID)
			if err != nil {
				return err
			}
			p.Brokers = append(p.Brokers, b)
		} else if v := r.summary(s.group); len(v.Lines) > 0 {
			v.ID = g.ID
			p.Verdicts = append(p.Verdicts, v)
		}
		p.Groups = append(p.Groups, g)
		if d := s.chartData(); len(d.Tags) > 0 {
			p.Distributions = append(p.Distributions, d)
		}
	}
	p.First = p.Groups[0].lead()
	return page.Execute(w, p)
}

// WriteHTML writes the HTML report to path. A regular file is replaced atomically.
func (r *Report) WriteHTML(path string) error {
	var b bytes.Buffer
	if err := r.HTML(&b); err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return writeOutput(path, b.Bytes())
}

// pageData is the input of the page template, in page order.
type pageData struct {
	Title         string
	CSS           template.CSS
	Dates         []string
	Brokers       []*brokerPage
	Definitions   []string
	Verdicts      []summary
	Notes         []string   // notes on controls and the noise floor
	First         *pageChart // first chart of the first group, moved to the top of the page
	Script        template.JS
	Distributions []chartGroup // input of the interactive chart
	Tables        []table
	Groups        []*pageGroup
	Conditions    []fact
	Problems      []string
	Limits        []string
}

// pageGroup is the part of the HTML page that compares the configurations under one scenario and
// load.
type pageGroup struct {
	ID, Heading string
	Short       string // name in the navigation bar
	Collapsed   bool
	Parts       []pagePart
}

// pagePart is a table together with the charts that precede it.
type pagePart struct {
	table
	Operation   string // heading of the charts, or "" if there are none
	Percentiles *pageChart
	Ratios      []template.HTML
	Times       *pageTimes
	Open        bool // whether the table is expanded initially
}

// pageTimes is a row of heat maps, each of which shows one run of a configuration.
type pageTimes struct {
	Latency  string // name of the distribution
	Panels   []template.HTML
	Overview []template.HTML // the same without events and counters; may be nil
}

// pageChart is a row of percentile charts with a shared legend and caption.
type pageChart struct {
	Heading string
	Legend  []row  // label and style of each configuration
	Kinds   []fact // definition of the latency in each panel
	Floor   string // configuration whose noise floor is drawn, or ""
	Panels  []template.HTML
}

func (s section) page(number int) (*pageGroup, error) {
	out := &pageGroup{ID: fmt.Sprintf("group-%d", number+1), Heading: s.Heading, Collapsed: s.IsBroker()}
	drawn := map[string]bool{"": true}
	first := "" // title of the first panel of the most recent chart
	for _, t := range s.Tables {
		p := pagePart{table: t}
		if !drawn[t.op] && !s.IsBroker() { // a broker's charts are by phase; see brokerPage
			drawn[t.op] = true
			tags := s.panels(t.op)
			p.Operation, p.Percentiles = t.op, s.chart(tags)
			if len(tags) > 0 {
				first = tagText(tags[0])
			}
			p.Ratios = chartRow(tags, func(tag string, wide bool) string {
				f := s.ratioChart(tag)
				f.Wide = wide
				return f.SVG()
			})
		}
		if t.op == s.Primary && p.Operation != "" {
			var err error
			if p.Times, err = s.timelines(result.Service); err != nil {
				return nil, err
			}
		}
		p.Open = t.ID == "load" || t.Title == first
		out.Parts = append(out.Parts, p)
	}
	return out, nil
}

// chart draws the percentiles of the named distributions. It returns nil if there is no data.
func (s section) chart(tags []string) *pageChart {
	f := &pageChart{Heading: s.Heading, Panels: s.percentileCharts(tags)}
	if len(f.Panels) == 0 {
		return nil
	}
	for _, c := range s.Cells {
		f.Legend = append(f.Legend, row{Label: c.Label, Colour: s.styles[c.Label]})
	}
	for _, tag := range tags {
		_, kind := compare.SplitTag(tag)
		f.Kinds = append(f.Kinds, fact{string(kind), explain(kind)})
	}
	if s.floorBand(tags[0]) != nil {
		f.Floor = s.Cells[0].Label
	}
	return f
}

// lead removes the first percentile chart from this section of the page and returns it, so that it
// can be shown at the top instead.
func (g *pageGroup) lead() *pageChart {
	for i := range g.Parts {
		if f := g.Parts[i].Percentiles; f != nil {
			g.Parts[i].Percentiles = nil
			return f
		}
	}
	return nil
}

// timelines draws the given kind of latency in the first run of each configuration over time. It
// reads the files of these runs again, because the analysis keeps only their merged distributions.
// It returns nil if there is nothing to draw.
func (s section) timelines(kind result.Kind) (*pageTimes, error) {
	var charts []chart.Heat
	var all []chart.Levels
	for _, c := range s.Cells {
		runs := c.ShownRuns()
		if len(runs) == 0 {
			continue
		}
		t, err := readTimeline(runs[0].Files, kind)
		if err != nil && !runs[0].Corrupt { // corruption is already listed among the problems
			return nil, err
		}
		f := t.Chart(c.Label+", "+runs[0].Name(), s.styles[c.Label], 8)
		charts, all = append(charts, f), append(all, f.Columns...)
	}
	draw := func(details bool) []template.HTML {
		return chartRow(charts, func(f chart.Heat, wide bool) string {
			if f.Wide, f.Shared = wide, all; !details {
				f.Strips, f.Lanes = nil, nil
			}
			return f.SVG()
		})
	}
	p := &pageTimes{Latency: tagText(result.Tag(s.Primary, kind)), Panels: draw(true)}
	if p.Panels == nil {
		return nil, nil
	}
	if s.IsBroker() { // its many counters would fill several screens
		p.Overview = draw(false)
	}
	return p, nil
}
