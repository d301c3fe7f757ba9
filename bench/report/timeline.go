package report

import (
	"cmp"
	"encoding/json"
	"errors"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// Timeline holds the data for a chart of one benchmark run over time. It divides the run into
// columns of equal duration, each with its own latencies and counters. Archived runs keep only
// totals and cannot be drawn. A Timeline is not safe for concurrent use.
type Timeline struct {
	primary string // operation whose latencies are drawn
	kind    result.Kind
	start   time.Time
	tick    time.Duration
	width   time.Duration // length of a column, a multiple of tick
	cpus    int
	columns []timeColumn
	// events holds the longest event in each time column, keyed by event name. If a column has no
	// such event, the entry's At field is negative.
	events map[string][]chart.Event
}

// timeColumn holds the measurements of one column of a Timeline.
type timeColumn struct {
	levels     chart.Levels
	operations int64
	seconds    float64 // total length of the intervals in the column
	hiccupNs   int64   // longest scheduling delay
	unflushed  int64   // bytes, at the end of the column
	syncs      int64   // syncs, rolls and destroyed are cumulative
	rolls      int64
	destroyed  int64
	system     result.System // counters are summed; gauges hold their last value
	traffic    result.Traffic
}

// maxColumns limits the size of a timeline in memory and on the page, however long the run is.
const maxColumns = 80

// NewTimeline returns an empty timeline for the given kind of latency of the operation named by the
// parameter "primary". The parameter "tick" is the run's reporting interval, window is the length
// of the measurement, and cpus is the machine's CPU count.
func NewTimeline(primary string, kind result.Kind, tick, window time.Duration, cpus int) *Timeline {
	return &Timeline{
		primary: primary, kind: kind, tick: max(tick, 1), width: columnWidth(tick, window, maxColumns),
		cpus: max(cpus, 1), events: map[string][]chart.Event{},
	}
}

// columnWidth returns the smallest multiple of tick that divides window into at most n columns.
func columnWidth(tick, window, n time.Duration) time.Duration {
	tick = max(tick, 1)
	ticks := max(1, (window+tick-1)/tick)
	return tick * ((ticks + n - 1) / n)
}

// Tick adds the measurements of one reporting interval of a run that is in progress.
func (t *Timeline) Tick(i result.Tick) {
	t.record(i.Start, i.To-i.From, i.Ops[0].Of(t.kind).Cells())
	c := t.at(i.Start)
	if i.Hiccup != nil {
		c.hiccupNs = max(c.hiccupNs, i.Hiccup.Extremes.MaxNs)
	}
	if raw, err := json.Marshal(i.Counters); err == nil {
		c.count(raw)
	}
	t.system(c, i.System, i.Traffic, i.Marks)
}

// record adds the latencies of one reporting interval. The iterator yields pairs of a latency in
// nanoseconds and the number of operations with that latency.
func (t *Timeline) record(start time.Time, length time.Duration, cells iter.Seq2[int64, int64]) {
	if len(t.columns) == 0 {
		t.start = start
	}
	c := t.at(start)
	c.seconds += length.Seconds()
	for ns, n := range cells {
		c.levels.Add(ns, n)
		c.operations += n
	}
}

// at returns the chart column for the reporting interval that starts at the given time. It
// tolerates timer jitter of up to half an interval.
func (t *Timeline) at(start time.Time) *timeColumn {
	i := min(max(0, int((start.Sub(t.start)+t.tick/2)/t.width)), maxColumns-1)
	for len(t.columns) <= i {
		t.columns = append(t.columns, timeColumn{})
	}
	return &t.columns[i]
}

// storeCounters holds the engine counters that a timeline displays.
type storeCounters struct {
	CommitLog struct {
		AppendedOffset, FlushedOffset, Syncs, Rolls, RetiredFiles int64
	} `json:"commitLog"`
}

// readTimeline builds the timeline of a finished run from its result files. After an error, it
// returns the part that could be read.
func readTimeline(r *result.Run, kind result.Kind) (*Timeline, error) {
	m := r.Manifest
	t := NewTimeline(m.Primary, kind, time.Duration(m.TickNs), time.Duration(m.DurationNs), cmp.Or(m.Host.CPUsOnline, m.Host.CPUs))
	for i, err := range r.Intervals(result.Tag(m.Primary, kind)) {
		if errors.Is(err, result.ErrTorn) {
			break // the run was interrupted while it wrote this line
		} else if err != nil {
			return t, err
		}
		t.record(i.Start, i.Length(), i.Cells.All())
	}
	if len(t.columns) < 2 {
		return t, nil
	}
	for line, err := range r.Counters() {
		if errors.Is(err, result.ErrTorn) {
			break
		} else if err != nil {
			return t, err
		}
		c := t.at(line.Start)
		c.hiccupNs = max(c.hiccupNs, line.Extremes[result.HiccupTag].MaxNs)
		c.count(line.Counters)
		t.system(c, line.System, line.Traffic, line.Marks)
	}
	return t, nil
}

// system adds the system statistics, a broker's traffic and the events of one interval to column c.
func (t *Timeline) system(c *timeColumn, s *result.System, traffic *result.Traffic, marks map[string][]result.Mark) {
	if traffic != nil {
		c.traffic.Add(*traffic)
	}
	if s != nil {
		c.addSystem(*s)
	}
	for name, all := range marks {
		t.mark(name, all)
	}
}

// count records the store's counters at the end of an interval.
func (m *timeColumn) count(counters json.RawMessage) {
	var s storeCounters
	if json.Unmarshal(counters, &s) == nil { // an external program has different counters
		m.unflushed = s.CommitLog.AppendedOffset - s.CommitLog.FlushedOffset
		m.syncs, m.rolls, m.destroyed = s.CommitLog.Syncs, s.CommitLog.Rolls, s.CommitLog.RetiredFiles
	}
}

// addSystem adds the system statistics of one interval to the column.
func (c *timeColumn) addSystem(s result.System) {
	s.MinorFaults += c.system.MinorFaults
	s.MajorFaults += c.system.MajorFaults
	s.StealNs += c.system.StealNs
	s.CPUWaitNs += c.system.CPUWaitNs
	s.MemoryWaitNs += c.system.MemoryWaitNs
	s.IOWaitNs += c.system.IOWaitNs
	c.system = s
}

// mark records events of one type, keeping only the longest event in each column.
func (t *Timeline) mark(name string, marks []result.Mark) {
	for _, m := range marks {
		at := time.Duration(max(0, m[0])) * time.Microsecond
		i := min(int(at/t.width), maxColumns-1)
		for len(t.events[name]) <= i {
			t.events[name] = append(t.events[name], chart.Event{At: -1})
		}
		e := chart.Event{At: at.Seconds(), Length: float64(m[1]) / 1e6}
		if old := t.events[name][i]; old.At < 0 || e.Length > old.Length {
			t.events[name][i] = e
		}
	}
}

// strips returns one chart row for each type of event, such as a file roll.
func (t *Timeline) strips() []chart.Strip {
	var out []chart.Strip
	for name, events := range t.events {
		events = slices.DeleteFunc(slices.Clone(events), func(e chart.Event) bool { return e.At < 0 })
		out = append(out, chart.Strip{Name: name, Events: events})
	}
	slices.SortFunc(out, func(a, b chart.Strip) int { return compareEvents(a.Name, b.Name) })
	return out
}

// compareEvents orders event names for display. The steps of deleting a file come last, in the
// order in which they happen.
func compareEvents(a, b string) int {
	order := []string{
		"roll", result.SyncInProgress, result.Overtaken, result.GarbageCollection,
		"destroy.unlink", "destroy.wait", "destroy.replace", "destroy.munmap", "destroy.close", "destroy.total",
	}
	return cmp.Or(cmp.Compare(slices.Index(order, a), slices.Index(order, b)), strings.Compare(a, b))
}

// Chart returns the timeline as a heat map in the given style (see chart.Class). The parameter
// "fewest" is the minimum number of time columns; with less data, the heat map is empty.
func (t *Timeline) Chart(title, class string, fewest int) chart.Heat {
	if len(t.columns) < fewest {
		return chart.Heat{}
	}
	f := chart.Heat{Title: title, Class: class, Seconds: t.width.Seconds() * float64(len(t.columns)), Strips: t.strips()}
	shown := &t.columns[0]
	for i := range t.columns {
		if t.columns[i].seconds > 0 { // a delayed interval also covers the following columns
			shown = &t.columns[i]
		}
		f.Columns = append(f.Columns, shown.levels)
	}
	f.Lanes = append(t.storeLanes(), t.systemLanes()...)
	return f
}

// values computes one chart value for each time column. It passes each column and the previous one
// to the callback, which can subtract their cumulative counters. The first column is paired with
// itself, so that warm-up counts are not shown. A column without data is replaced by the previous
// one.
func (t *Timeline) values(value func(c, before *timeColumn) float64) []float64 {
	var out []float64
	before := &t.columns[0]
	for i := range t.columns {
		c := &t.columns[i]
		if c.seconds == 0 {
			c = before
		}
		out = append(out, value(c, before))
		before = c
	}
	return out
}

// storeLanes returns the bar charts of store activity that appear below the heat map. It omits
// counters whose events are already drawn individually.
func (t *Timeline) storeLanes() []chart.Lane {
	var lanes []chart.Lane
	lane := func(name string, write unit, value func(c, before *timeColumn) float64) {
		lanes = append(lanes, chart.Lane{Name: name, Write: write, Values: t.values(value)})
	}
	lane("operations per second", chart.PerSecond, func(c, _ *timeColumn) float64 { return float64(c.operations) / math.Max(c.seconds, 1e-9) })
	lane("catch-up reads per second", bytesOf, func(c, _ *timeColumn) float64 { return float64(c.traffic.CatchUpBytes) / math.Max(c.seconds, 1e-9) })
	lane("backlog", bytesOf, func(c, _ *timeColumn) float64 { return float64(c.traffic.BacklogBytes) })
	lane("longest hiccup", chart.Duration, func(c, _ *timeColumn) float64 { return float64(c.hiccupNs) })
	lane("bytes not yet on disk", bytesOf, func(c, _ *timeColumn) float64 { return float64(c.unflushed) })
	lane("commit log syncs", countOf, func(c, before *timeColumn) float64 { return float64(c.syncs - before.syncs) })
	if t.events["roll"] == nil {
		lane("new log files", countOf, func(c, before *timeColumn) float64 { return float64(c.rolls - before.rolls) })
	}
	if t.events["destroy.total"] == nil {
		lane("log files deleted", countOf, func(c, before *timeColumn) float64 { return float64(c.destroyed - before.destroyed) })
	}
	return lanes
}

// systemLanes returns the bar charts of page faults, page cache use and system-wide pressure that
// appear below the heat map.
func (t *Timeline) systemLanes() []chart.Lane {
	var lanes []chart.Lane
	lane := func(name string, write unit, value func(*result.System) int64) {
		lanes = append(lanes, chart.Lane{Name: name, Write: write, Values: t.values(func(c, _ *timeColumn) float64 { return float64(value(&c.system)) })})
	}
	// share adds a bar chart that shows a duration as a fraction of each time column. The fraction
	// is capped at 1, because a reading may be taken slightly after the column ends.
	share := func(name string, ns func(*result.System) int64) {
		lanes = append(lanes, chart.Lane{Name: name, Write: percent, Values: t.values(func(c, _ *timeColumn) float64 {
			return math.Min(1, float64(ns(&c.system))/1e9/math.Max(c.seconds, 1e-9))
		})})
	}
	lane("minor page faults", countOf, func(s *result.System) int64 { return s.MinorFaults })
	lane("major page faults", countOf, func(s *result.System) int64 { return s.MajorFaults })
	for _, part := range []string{"log", "queues", "index"} {
		lane(part+" in the page cache", bytesOf, func(s *result.System) int64 { return s.Cache[part].Cached })
		whole := &lanes[len(lanes)-1]
		whole.PartName, whole.Part = "dirty", t.values(func(c, _ *timeColumn) float64 { return float64(c.system.Cache[part].Dirty) })
		lane(part+" under writeback", bytesOf, func(s *result.System) int64 { return s.Cache[part].Writeback })
		lane(part+" evicted", bytesOf, func(s *result.System) int64 { return s.Cache[part].Evicted })
	}
	lane("system-wide dirty pages", bytesOf, func(s *result.System) int64 { return s.DirtyBytes })
	lane("system-wide writeback", bytesOf, func(s *result.System) int64 { return s.WritebackBytes })
	share("tasks waited for a CPU", func(s *result.System) int64 { return s.CPUWaitNs })
	share("tasks waited for memory", func(s *result.System) int64 { return s.MemoryWaitNs })
	share("tasks waited for a disk", func(s *result.System) int64 { return s.IOWaitNs })
	share("CPU steal time", func(s *result.System) int64 { return s.StealNs / int64(t.cpus) })
	return lanes
}
