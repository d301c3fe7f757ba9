package live

import (
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// These are the Prometheus metrics. Counts never decrease during the life of the process.
var (
	durations = prometheus.NewDesc("loadgen_operation_duration_seconds",
		"Latency of operations during measurement. The time label is the kind of latency, as defined in package bench/measure.", []string{"cell", "operation", "time"}, nil)
	hiccups = prometheus.NewDesc("loadgen_hiccup_seconds",
		"Wake-up delay of an idle thread, which indicates scheduling noise on the machine.", []string{"cell"}, nil)
	failures = prometheus.NewDesc("loadgen_failed_operations_total",
		"Operations that returned an error. They are not included in any histogram.", []string{"cell"}, nil)
	ended = prometheus.NewDesc("loadgen_runs_ended_total",
		"Finished runs, by status.", []string{"cell", "status"}, nil)
	planned = prometheus.NewDesc("loadgen_runs_planned",
		"Number of runs planned for the whole study.", nil, nil)
	done = prometheus.NewDesc("loadgen_runs_done",
		"Number of finished runs, including those from before the study was resumed.", nil, nil)
)

// collector generates the Prometheus metrics on each scrape.
type collector struct{ *View }

func (c collector) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{durations, hiccups, failures, ended, planned, done} {
		to <- d
	}
}

func (c collector) Collect(to chan<- prometheus.Metric) {
	c.mu.Lock()
	defer c.mu.Unlock()
	number := func(d *prometheus.Desc, t prometheus.ValueType, n float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, t, n, labels...)
	}
	number(planned, prometheus.GaugeValue, float64(c.total))
	number(done, prometheus.GaugeValue, float64(c.finished))
	for _, cell := range c.cells {
		if len(cell.histograms) > 0 {
			number(failures, prometheus.CounterValue, float64(cell.failed), cell.Name)
		}
		for status, n := range cell.ended {
			number(ended, prometheus.CounterValue, float64(n), cell.Name, string(status))
		}
		for s, h := range cell.histograms {
			if s.kind == "" {
				to <- h.metric(hiccups, c.begun, cell.Name)
			} else {
				to <- h.metric(durations, c.begun, cell.Name, s.operation, string(s.kind))
			}
		}
	}
}

// series identifies one latency distribution of a configuration. The kind field is empty for the
// distribution of the machine's scheduling delay.
type series struct {
	operation string
	kind      result.Kind
}

// histogram is a latency distribution with the buckets of a Prometheus native histogram. Bucket i
// ends at 2^(i/32) seconds, so each bucket is 2.2 % wide. The recorded histograms have finer
// buckets, each of which is added to the bucket that contains its upper bound.
type histogram struct {
	buckets map[int]int64
	count   int64
	sum     float64 // seconds
}

const (
	schema            = 5
	bucketsPerDoubled = 1 << schema
)

// record adds the latencies of one interval to the histogram of series s.
func (c *cell) record(s series, d *hist.Dist) {
	mean, ok := d.Mean()
	if !ok {
		return
	}
	h := c.histograms[s]
	if h == nil {
		h = &histogram{buckets: make(map[int]int64)}
		c.histograms[s] = h
	}
	h.count += d.Count()
	h.sum += mean / 1e9 * float64(d.Count())
	for ns, n := range d.Cells() {
		h.buckets[int(math.Ceil(bucketsPerDoubled*math.Log2(float64(max(ns, 1))/1e9)))] += n
	}
}

func (h *histogram) metric(d *prometheus.Desc, since time.Time, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstNativeHistogram(d, uint64(h.count), h.sum, h.buckets, nil, 0, schema, 0, since, labels...)
}
