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
)

//go:embed page.html
var pageText string

//go:embed page.css
var pageCSS string

// Style is the style sheet of the page, for others that look like it.
func Style() template.CSS { return template.CSS(chart.CSS + pageCSS) }

//go:embed compare.js
var compareJS string

var page = template.Must(template.New("page").Parse(pageText))

// HTML writes the report as one file that needs nothing else: no font, no image and no
// script from elsewhere. It holds the same tables as Text and the charts that text cannot
// have, and can be read without running scripts.
func (r *Report) HTML(w io.Writer) error {
	p := pageData{
		Title: r.title(), CSS: Style(), Script: template.JS(compareJS), Notes: checkNotes(r.Analysis),
		Conditions: r.conditions(), Problems: r.Problems, Limits: r.caveats(), Definitions: r.definitions(),
	}
	for _, s := range r.Studies {
		p.Dates = append(p.Dates, s.Start.Format(time.RFC3339))
	}
	if note := floorNote(r.Analysis); note != "" {
		p.Notes = append(p.Notes, note)
	}
	if r.concludes() {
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
		if v := r.summary(s.group); len(v.Lines) > 0 {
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

// pageData is what the template shows, in the order of the page.
type pageData struct {
	Title         string
	CSS           template.CSS
	Dates         []string
	Definitions   []string
	Verdicts      []summary
	Notes         []string   // what the verdicts rest on
	First         *pageChart // of the first group, which does not show it again
	Script        template.JS
	Distributions []chartGroup // for the script
	Tables        []table
	Groups        []*pageGroup
	Conditions    []fact
	Problems      []string
	Limits        []string
}

// pageGroup is one group on the page.
type pageGroup struct {
	ID, Heading string
	Short       string // for the contents
	Parts       []pagePart
}

// pagePart is a table with the charts that stand before it.
type pagePart struct {
	table
	Operation   string // heads the charts, "" without any
	Percentiles *pageChart
	Ratios      []template.HTML
	Times       []template.HTML // latency over time of one run of each configuration
	Open        bool            // shown without being asked for
}

// pageFigure is panels side by side, with what they have in common.
type pageChart struct {
	Heading string
	Legend  []row  // the configurations in their styles
	Kinds   []fact // what the panels show, in words
	Floor   string // the configuration whose noise floor is drawn, "" for none
	Panels  []template.HTML
}

func (s section) page(number int) (*pageGroup, error) {
	out := &pageGroup{ID: fmt.Sprintf("group-%d", number+1), Heading: s.Heading}
	drawn := map[string]bool{"": true}
	first := "" // the tag that the last figures are about
	for _, t := range s.Tables {
		p := pagePart{table: t}
		if !drawn[t.op] {
			drawn[t.op] = true
			p.Operation, p.Percentiles = t.op, s.chart(t.op)
			for i, tag := range s.panels(t.op) {
				if i == 0 {
					first = tagText(tag)
				}
				if f := s.ratioChart(tag); f != "" {
					p.Ratios = append(p.Ratios, template.HTML(f)) // package chart escapes all names
				}
			}
		}
		if t.op == s.Primary && p.Operation != "" {
			var err error
			if p.Times, err = s.timelines(); err != nil {
				return nil, err
			}
		}
		p.Open = t.ID == "load" || t.Title == first
		out.Parts = append(out.Parts, p)
	}
	return out, nil
}

// figure draws the latencies of an operation by percentile; nil without any.
func (s section) chart(op string) *pageChart {
	f := &pageChart{Heading: s.Heading}
	for _, c := range s.Cells {
		f.Legend = append(f.Legend, row{Label: c.Label, Colour: s.styles[c.Label]})
	}
	for _, svg := range s.percentileCharts(op) {
		f.Panels = append(f.Panels, template.HTML(svg))
	}
	if len(f.Panels) == 0 {
		return nil
	}
	tags := s.panels(op)
	for _, tag := range tags {
		_, kind := compare.SplitTag(tag)
		f.Kinds = append(f.Kinds, fact{string(kind), explain(kind)})
	}
	if s.floorBand(tags[0]) != nil {
		f.Floor = s.Cells[0].Label
	}
	return f
}

// lead takes the first figure out of the group, for the head of the page.
func (g *pageGroup) lead() *pageChart {
	for i := range g.Parts {
		if f := g.Parts[i].Percentiles; f != nil {
			g.Parts[i].Percentiles = nil
			return f
		}
	}
	return nil
}

// timelines draws the first run of each configuration over time. It reads the files of these runs
// again, because the analysis keeps only their merged distributions.
func (s section) timelines() ([]template.HTML, error) {
	var out []template.HTML
	for _, c := range s.Cells {
		runs := c.ShownRuns()
		if len(runs) == 0 {
			continue
		}
		t, err := readTimeline(runs[0].Files)
		if err != nil && !runs[0].Corrupt { // corruption is already listed among the problems
			return nil, err
		}
		if f := t.Chart(c.Label+", "+runs[0].Name(), s.styles[c.Label], 8); f != "" {
			out = append(out, template.HTML(f))
		}
	}
	return out, nil
}
