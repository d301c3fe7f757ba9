package live

import (
	_ "embed"
	"fmt"
	"html/template"
	"net/http"
	"slices"
	"strconv"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/hist"
	"commitlab/bench/report"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

//go:embed page.html
var pageText string

var templates = template.Must(template.New("page").Parse(pageText))

// pageData is what the template shows, in the order of the page.
type pageData struct {
	Style   template.CSS
	Version int
	Last    bool // the process is about to end
	Title   string
	State   string
	Run     string // what is on, or was last
	Now     string
	Columns []string
	Rows    []row
	Heat    template.HTML
	Groups  []group
}

type row struct {
	Kind, Label string
	Cells       []string
}

// group is the cells of one scenario.
type group struct {
	Keys   []key
	Figure template.HTML
}

type key struct{ Class, Label string }

// redraw is the shortest time between two pictures of a page.
const redraw = 500 * time.Millisecond

// longestWait is how long a page waits for something new before it gets the same once more.
const longestWait = 20 * time.Second

func (v *View) page(w http.ResponseWriter, _ *http.Request) { v.render(w, "page") }

// figures returns the page's content as soon as it is another than that of the version named
// by "after", and at the latest when the process ends.
func (v *View) figures(w http.ResponseWriter, r *http.Request) {
	if after, err := strconv.Atoi(r.FormValue("after")); err == nil {
		v.await(r, after)
	}
	v.render(w, "figures")
}

func (v *View) await(r *http.Request, after int) {
	select {
	case <-time.After(redraw):
	case <-v.closing:
	}
	v.mu.Lock()
	changed, isNew := v.changed, v.version != after
	v.mu.Unlock()
	if isNew {
		return
	}
	select {
	case <-changed:
	case <-v.closing:
	case <-r.Context().Done():
	case <-time.After(longestWait):
	}
}

func (v *View) render(w http.ResponseWriter, name string) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	_ = templates.ExecuteTemplate(w, name, v.data()) // the client has gone
}

func (v *View) data() pageData {
	v.mu.Lock()
	defer v.mu.Unlock()
	p := pageData{Style: report.Style(), Version: v.version, Title: v.title, State: v.state()}
	select {
	case <-v.closing:
		p.Last, p.State = true, fmt.Sprintf("loadgen has ended after %d of %d runs; these are its last figures", v.behind, v.total)
	default:
	}
	if v.on != nil {
		v.on.show(&p, v.blocks)
	}
	p.Groups = v.groups()
	return p
}

// state is how far the command is.
func (v *View) state() string {
	switch {
	case v.done:
		return fmt.Sprintf("the runs have ended, %d of %d are done; the report follows", v.behind, v.total)
	case v.on == nil:
		return "looking at the machine"
	case v.behind == v.total && v.on.over:
		return "all runs have ended"
	case v.behind == v.total:
		return "a block that the machine spoiled is repeated"
	case v.made == 0:
		return fmt.Sprintf("run %d of %d", v.behind+1, v.total)
	}
	return fmt.Sprintf("%d of %d runs done, about %s left", v.behind, v.total, v.left().Round(time.Second))
}

// show adds a run.
func (r *run) show(p *pageData, blocks int) {
	p.Run = r.cell.scenario() + ", " + r.cell.Label
	if r.block > 0 {
		p.Run += fmt.Sprintf(", block %d of %d", r.block, blocks)
	}
	if p.Now = r.state; r.time == nil {
		return
	}
	if r.over {
		p.Now += fmt.Sprintf("; %s operations per second", rate(r.ops[0], r.last.To))
	} else {
		p.Now = fmt.Sprintf("%s of %s; now %s operations per second", chart.Duration(float64(min(int64(r.last.To), r.cell.DurationNs))),
			chart.Duration(float64(r.cell.DurationNs)), rate(r.last.Ops[0], r.last.To-r.last.From))
	}
	for _, s := range compare.Statistics {
		p.Columns = append(p.Columns, s.Name)
	}
	for i := range r.ops {
		for _, kind := range judged(r.ops[i]) {
			if r.ops[i].Of(kind).Count() == 0 {
				continue
			}
			p.Rows = append(p.Rows, latencies("value", fmt.Sprintf("%s %s time", r.ops[i].Name, kind), r.ops[i].Of(kind)))
			if i == 0 && !r.over { // the others are too few in an interval
				p.Rows = append(p.Rows, latencies("spread", "now", r.last.Ops[i].Of(kind)))
			}
		}
	}
	p.Heat = template.HTML(r.time.Chart(r.ops[0].Name+" service time", r.cell.class, 2)) // package chart escapes all names
}

func rate(op result.OpTimes, length time.Duration) string {
	return chart.PerSecond(float64(op.Service.Count()) / length.Seconds())
}

func latencies(kind, label string, d *hist.Dist) row {
	r := row{Kind: kind, Label: label}
	for _, s := range compare.Statistics {
		text := chart.NoData
		if ns, ok := d.Percentile(s.Percent); ok {
			text = chart.Duration(float64(ns))
		}
		r.Cells = append(r.Cells, text)
	}
	return r
}

// groups draws what was measured so far, each scenario by itself.
func (v *View) groups() []group {
	var out []group
	var names []string
	for _, c := range v.cells {
		if !slices.Contains(names, c.scenario()) {
			names = append(names, c.scenario())
		}
	}
	for _, name := range names {
		var g group
		var f chart.Percentiles
		for _, c := range v.cells {
			if c.scenario() != name || c.times.Count() == 0 {
				continue
			}
			f.Title = fmt.Sprintf("%s %s time, all runs so far", name, c.kind)
			f.Curves = append(f.Curves, chart.Curve{Name: c.Label, Class: c.class, Points: report.Points(&c.times)})
			g.Keys = append(g.Keys, key{c.class, c.Label})
		}
		if g.Figure = template.HTML(f.SVG()); g.Figure != "" {
			out = append(out, g)
		}
	}
	return out
}
