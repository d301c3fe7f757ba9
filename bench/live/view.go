package live

import (
	"cmp"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/report"
	"commitlab/bench/result"
)

// View is what is known of the runs of a command while they are on. All methods are safe for
// concurrent use; a nil View takes everything and keeps nothing.
type View struct {
	server  *http.Server
	address string
	closing chan struct{} // closed when the process is about to end

	mu       sync.Mutex // guards all below
	version  int        // counts changes
	changed  chan struct{}
	profiles http.Handler // of the process that measures

	title  string
	blocks int
	total  int  // runs that were planned
	behind int  // of those, how many are done
	made   int  // by this process
	done   bool // no run follows
	begun  time.Time
	cells  []*cell
	on     *run // the last one between runs and at the end; nil before the first
}

// cell is all runs of a cell, summed.
type cell struct {
	result.Cell
	class  string    // its colour and line style
	times  hist.Dist // of the kind shown, of the primary operation
	kind   result.Kind
	ended  map[result.Status]int // runs by how they ended
	failed uint64                // operations
	// histograms are all distributions for Prometheus.
	histograms map[series]*histogram
}

// run is one run.
type run struct {
	cell  *cell
	block int
	over  bool
	state string // why there is nothing to see, or how it ended
	ops   []result.OpTimes
	last  result.Tick // zero before the first
	time  *report.Timeline
}

// Plan announces what the command is going to do.
func (v *View) Plan(title string, cells []result.Cell, blocks, runs int) {
	if v == nil {
		return
	}
	defer v.change()()
	v.title, v.blocks, v.total = title, blocks, runs
	var labels []string
	for _, c := range cells {
		labels = append(labels, c.Label)
	}
	classes := report.Classes(labels)
	for _, c := range cells {
		v.cells = append(v.cells, &cell{
			Cell: c, class: classes[c.Label], ended: make(map[result.Status]int), histograms: make(map[series]*histogram),
		})
	}
}

// change locks the view; the function that it returns unlocks it and wakes those who wait.
func (v *View) change() (done func()) {
	v.mu.Lock()
	return func() {
		v.version++
		close(v.changed)
		v.changed = make(chan struct{})
		v.mu.Unlock()
	}
}

// Begin opens a run of a planned cell, with so many runs behind it.
func (v *View) Begin(name string, block, behind int) {
	if v == nil {
		return
	}
	defer v.change()()
	if v.begun.IsZero() {
		v.begun = time.Now()
	}
	i := slices.IndexFunc(v.cells, func(c *cell) bool { return c.Name == name })
	v.behind, v.on = max(v.behind, behind), &run{cell: v.cells[i], block: block, state: "set-up and warm-up"}
	if v.cells[i].Binary != nil {
		v.on.state = "measured by another build of loadgen, whose figures are in the report"
	}
}

// Tick takes an interval of the run that is on. It keeps nothing of t.Ops.
func (v *View) Tick(t result.Tick) {
	if v == nil {
		return
	}
	defer v.change()()
	r := v.on
	if r.time == nil {
		r.state = ""
		r.time = report.NewTimeline(t.Ops[0].Name, t.To-t.From, time.Duration(r.cell.DurationNs), runtime.NumCPU())
		for _, op := range t.Ops {
			r.ops = append(r.ops, result.OpTimes{Name: op.Name})
		}
	}
	r.time.Tick(t)
	r.last = t
	for i, op := range t.Ops {
		r.ops[i].Add(op)
	}
	r.cell.add(t)
}

// add sums an interval.
func (c *cell) add(t result.Tick) {
	if c.kind == "" {
		c.kind = judged(t.Ops[0])[0]
	}
	c.times.Add(t.Ops[0].Of(c.kind))
	c.failed += t.Failed
	for _, op := range t.Ops {
		for _, kind := range result.Kinds {
			c.record(series{op.Name, kind}, op.Of(kind))
		}
	}
	c.record(series{}, t.Hiccup)
}

// judged are the kinds of an operation that show most of the target and least of the
// machine, without and with waiting, as far as they were recorded.
func judged(op result.OpTimes) []result.Kind {
	kinds := []result.Kind{result.Service}
	if op.Own.Count() > 0 {
		kinds[0] = result.Own
	}
	for _, kind := range []result.Kind{result.Sojourn, result.Response} {
		if op.Of(kind).Count() > 0 {
			return append(kinds, kind)
		}
	}
	return kinds
}

// Ended closes the run that is on.
func (v *View) Ended(status result.Status, reason string) {
	if v == nil {
		return
	}
	defer v.change()()
	v.made++
	v.behind = min(v.behind+1, v.total) // a block that is repeated was counted
	v.on.cell.ended[status]++
	v.on.over, v.on.state = true, "ended "+string(status)
	if reason != "" {
		v.on.state += ": " + reason
	}
}

// Done announces that no run follows, although some may be left.
func (v *View) Done() {
	if v == nil {
		return
	}
	defer v.change()()
	v.done = true
}

// left estimates how long the runs that are left will take, from those that were made.
func (v *View) left() time.Duration {
	return time.Since(v.begun) / time.Duration(max(v.made, 1)) * time.Duration(v.total-v.behind)
}

// scenario is the name under which the study has the scenario: that of the cell without its
// configuration.
func (c *cell) scenario() string {
	config, _, _ := strings.Cut(c.Label, " ")
	if i := strings.LastIndex(c.Name, "."+config); i > 0 {
		return c.Name[:i]
	}
	return cmp.Or(c.Scenario, c.Name)
}
