package report

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/host"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// declaredTable is a table that is data: a row per configuration and a column per
// figure. It is shown where any configuration has the first figure, or with byAny any figure.
type resourceTable struct {
	id, title, caption string
	// unknown names an end value that states why the figures marked so do not exist.
	unknown string
	columns []column
	byAny   bool
}

// column is a figure of the runs of a configuration that count. It is one of
//
//	a metric       append.inside.service.p99.99, of the merged runs
//	count TAG      the number of operations of a tag
//	end NAME       a value of the end of each run, by its dotted name in JSON
//
// "{op}" stands for the operation that the group is about.
type column struct {
	head, figure string
	over         merge // of an end value: how runs are put together
	unit         unit
	measured     bool // does not exist where the table's unknown has a text
}

type merge int

const (
	sum  merge = iota
	most       // the largest
	average
)

// unit is how a figure is written.
type unit func(float64) string

func bytesOf(v float64) string { return host.Size(uint64(v)) }
func countOf(v float64) string { return chart.Count(int64(v)) }

// declared lists the tables about what went on beside the operations, in their order.
var resourceTables = []resourceTable{
	{
		id: "machine", title: "Generator and machine",
		caption: "What does not depend on how fast a configuration was. Started late: share of the schedule that the generator was late for. Lag: how long after it was due and its worker was free an operation started. Hiccup: how late a thread woke up that only sleeps. Steal: processor time that the host took. Throttled: time without the quota of the control group. Hiccup and lag are of all runs together, the others means.",
		columns: []column{
			{"hiccup p99", "hiccup.p99", sum, chart.Duration, false},
			{"hiccup p99.9", "hiccup.p99.9", sum, chart.Duration, false},
			{"hiccup max", "hiccup.max", sum, chart.Duration, false},
			{"started late", "end load.started_late", average, percent, false},
			{"lag p50", "{op}.lag.p50", sum, chart.Duration, false},
			{"lag p99.9", "{op}.lag.p99.9", sum, chart.Duration, false},
			{"steal", "end load.steal", average, percent, false},
			{"throttled", "end load.throttled", average, percent, false},
		},
	},
	{
		id: "cpu", title: "Processor time per operation", byAny: true,
		caption: "Of workers (operations and generator), of the store's services by role, of the collector's threads of a Java virtual machine (gc), and of the rest (the runtime, the lab). A target that does not report its services has services in place of their roles, and workers without threads of their own leave the whole process. Means of the runs.",
		columns: []column{
			{"workers", "end cost.cpu_ns.workers", average, chart.Duration, false},
			{"flush", "end cost.cpu_ns.flush", average, chart.Duration, false},
			{"populate", "end cost.cpu_ns.populate", average, chart.Duration, false},
			{"dispatch", "end cost.cpu_ns.dispatch", average, chart.Duration, false},
			{"destroy", "end cost.cpu_ns.destroy", average, chart.Duration, false},
			{"gc", "end cost.cpu_ns.gc", average, chart.Duration, false},
			{"rest", "end cost.cpu_ns.rest", average, chart.Duration, false},
			{"services", "end cost.cpu_ns.services", average, chart.Duration, false},
			{"process", "end cost.cpu_ns.process", average, chart.Duration, false},
		},
	},
	{
		id: "cost", title: "Cost",
		caption: "Page faults, and bytes to be written to the device, per operation; the latter, and bytes that the files take at the end, per byte stored. The kernel counts a page as a whole each time it becomes dirty, and pages of files may be large: with synchronous puts the device gets less. Means of the runs.",
		columns: []column{
			{"operations", "end cost.operations", sum, countOf, false},
			{"minor faults", "end cost.minor_faults", average, chart.PerSecond, false},
			{"major faults", "end cost.major_faults", average, chart.PerSecond, false},
			{"to the device", "end cost.device_bytes", average, bytesOf, false},
			{"device per byte", "end cost.device_bytes_per_stored_byte", average, chart.PerSecond, false},
			{"on disk per byte", "end cost.disk_bytes_per_stored_byte", average, chart.PerSecond, false},
			{"collections", "end cost.gcs", sum, countOf, false},
			{"GC pauses", "end cost.gc_pause_ns", sum, chart.Duration, false},
		},
	},
	{
		id: "io", title: "Device and page cache",
		caption: "Per operation: bytes that the block device really wrote, for any process, and bytes read from it for this one. At the end: how much of the log was in the page cache, and how much the kernel had evicted. Means of the runs.",
		columns: []column{
			{"written", "end cost.io.written_bytes", average, bytesOf, false},
			{"read", "end cost.io.read_bytes", average, bytesOf, false},
			{"log cached", "end cost.io.log_cached_bytes", average, bytesOf, false},
			{"log evicted", "end cost.io.log_evicted_bytes", average, bytesOf, false},
		},
	},
	{
		id: "bystanders", title: "Inside and outside of disturbances",
		caption: "Service time of operations that overlapped the taking down of a file, or came within the margin after it (inside), and of all others.",
		columns: []column{
			{"inside", "count {op}.inside.service", sum, countOf, false},
			{"inside p50", "{op}.inside.service.p50", sum, chart.Duration, false}, {"inside p99", "{op}.inside.service.p99", sum, chart.Duration, false},
			{"inside p99.99", "{op}.inside.service.p99.99", sum, chart.Duration, false},
			{"outside", "count {op}.outside.service", sum, countOf, false},
			{"outside p50", "{op}.outside.service.p50", sum, chart.Duration, false}, {"outside p99", "{op}.outside.service.p99", sum, chart.Duration, false},
			{"outside p99.99", "{op}.outside.service.p99.99", sum, chart.Duration, false},
			{"disturbances", "end disturbed.count", sum, countOf, false}, {"time disturbed", "end disturbed.time_ns", sum, chart.Duration, false},
			{"known too late", "end disturbed.unsorted_ns", sum, chart.Duration, false}, {"not sorted", "end disturbed.lost", sum, countOf, false},
		},
	},
	{
		id: "destruction", title: "Taking files down",
		caption: "Time from the first attempt to take a file down until nothing of it is left.",
		columns: []column{
			{"files", "count destroy.total.service", sum, countOf, false},
			{"total p50", "destroy.total.service.p50", sum, chart.Duration, false},
			{"total p99", "destroy.total.service.p99", sum, chart.Duration, false},
			{"total max", "destroy.total.service.max", sum, chart.Duration, false},
		},
	},
	{
		id: "cold", title: "How cold the log was",
		caption: "Its pages were dropped from the page cache before each round, in which one record is read of each block. That stands for a memory that is smaller than the log; it is no limit of memory.",
		unknown: "counters.cache.unknown",
		columns: []column{
			{"log", "end counters.cache.logBytes", most, bytesOf, false},
			{"reads in a round", "end counters.cache.blocks", most, countOf, false},
			{"rounds", "end counters.cache.rounds", sum, countOf, false},
			{"cached when filled", "end counters.cache.filledBytes", most, bytesOf, true},
			{"after a round, most", "end counters.cache.roundBytes", most, bytesOf, true},
			{"once dropped, most", "end counters.cache.leftBytes", most, bytesOf, true},
		},
	},
}

// declaredTables evaluates the declared tables that have anything to show.
func (g *group) resourceTables() []table {
	var tables []table
	for _, d := range resourceTables {
		if t, ok := g.resourceTable(d); ok {
			tables = append(tables, t)
		}
	}
	return tables
}

func (g *group) resourceTable(d resourceTable) (t table, ok bool) {
	t = table{ID: d.id, Title: d.title, Caption: d.caption, Columns: []string{"configuration"}}
	for _, col := range d.columns {
		t.Columns = append(t.Columns, col.head)
	}
	for _, c := range g.Cells {
		unknown := endText(c, d.unknown)
		if unknown != "" {
			t.Notes = append(t.Notes, fmt.Sprintf("%s: figures are missing: %s.", c.Label, unknown))
		}
		r := row{Kind: value, Colour: g.styles[c.Label], Label: c.Label}
		for j, col := range d.columns {
			v := columnValue(c, g.Primary, col)
			ok = ok || (j == 0 || d.byAny) && !math.IsNaN(v)
			if math.IsNaN(v) || col.measured && unknown != "" {
				r.Cells = append(r.Cells, chart.NoData)
			} else {
				r.Cells = append(r.Cells, col.unit(v))
			}
		}
		t.Rows = append(t.Rows, r)
	}
	return t, ok
}

// endText returns a text of the end of the first shown run that has one.
func endText(c *compare.Cell, name string) string {
	for _, r := range c.ShownRuns() {
		if s := r.EndValues[name]; s != "" {
			return s
		}
	}
	return ""
}

// declaredFigure evaluates a column, NaN where there is no such figure.
func columnValue(c *compare.Cell, primary string, col column) float64 {
	figure := strings.ReplaceAll(col.figure, "{op}", primary)
	if tag, ok := strings.CutPrefix(figure, "count "); ok {
		if n := c.Latency[tag].Count(); n > 0 {
			return float64(n)
		}
		return math.NaN()
	}
	if name, ok := strings.CutPrefix(figure, "end "); ok {
		return endValue(c, name, col.over)
	}
	m, err := result.ParseMetric(figure)
	if err != nil {
		return math.NaN()
	}
	for _, s := range compare.Statistics {
		if s.Name == m.Statistic {
			return compare.Percentile(c.Latency[compare.TagOf(m)], s.Percent)
		}
	}
	return math.NaN()
}

// endFigure puts together a value of the ends of the shown runs.
func endValue(c *compare.Cell, name string, over merge) float64 {
	total, n := math.NaN(), 0.0
	for _, r := range c.ShownRuns() {
		v, err := strconv.ParseFloat(r.EndValues[name], 64)
		switch {
		case err != nil: // this run has none
			continue
		case n == 0:
			total = v
		case over == most:
			total = max(total, v)
		default:
			total += v
		}
		n++
	}
	if over == average {
		return total / n
	}
	return total
}
