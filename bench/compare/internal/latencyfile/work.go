package latencyfile

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// Work is what a run did, as far as its file says.
type Work struct {
	Served, Failed int64
	Dropped        int64   // were due, but were never sent
	Rate           float64 // of the served requests per second, or 0 if it is unknown
}

// Add adds the work that was done at the same time as w.
func (w *Work) Add(other Work) {
	*w = Work{w.Served + other.Served, w.Failed + other.Failed, w.Dropped + other.Dropped, w.Rate + other.Rate}
}

// A Kind is the work of one tag.
type Kind struct {
	Work
	Noun string // a plural for what is counted, unless that is the requests of the tag
	Role Role
}

// A Role says how a tag relates to the requests of its file.
type Role int

const (
	Request   Role = iota
	Secondary      // it times requests that another tag counts, or that are no part of the load
	Outcome        // it has no latencies, and judges requests without saying which
	Counter        // like Outcome, but the file may have no row for a request that succeeded
)

// kind returns the entry of a tag, which it adds if necessary.
func (f *File) kind(tag string, role Role, noun string) *Kind {
	if f.Kinds[tag] == nil {
		f.Kinds[tag] = &Kind{Role: role, Noun: noun}
	}
	return f.Kinds[tag]
}

// count adds work to a tag, and to the total if the tag has requests.
func (f *File) count(k *Kind, w Work) {
	k.Add(w)
	if k.Role == Request {
		f.Add(w)
	}
}

// HasFailures reports whether anything failed or was dropped.
func (f *File) HasFailures() bool {
	for _, k := range f.Kinds {
		if k.Failed+k.Dropped > 0 {
			return true
		}
	}
	return false
}

// Merge adds the work and the latencies of another part of the same run.
func (f *File) Merge(other *File) {
	f.Add(other.Work)
	for tag, k := range other.Kinds {
		f.kind(tag, k.Role, k.Noun).Add(k.Work)
		f.addLatencies(tag, other, tag)
	}
}

// addLatencies adds to a tag those of a tag in any file.
func (f *File) addLatencies(tag string, from *File, fromTag string) {
	if intervals := from.Intervals[fromTag]; intervals != nil {
		f.Intervals[tag] = append(f.Intervals[tag], intervals...)
		f.Resolution[tag] = f.Resolution[tag].Coarser(from.Resolution[fromTag])
	}
}

// A request is what a row of a table says apart from its latency.
type request struct {
	metric, operation string        // --by replaces the operation, but never merges metrics
	unit              time.Duration // if it depends on the metric
	role              Role
	noun              string
	failed            bool
	work              *Work // if the row has counts in place of a latency
	ignored           bool
}

// tag returns a name such as "READ" or "group_duration/login".
func (r request) tag() string {
	if r.metric != "" && r.operation != "" {
		return r.metric + "/" + r.operation
	}
	return cmp.Or(r.metric, r.operation, Untagged)
}

// These match the names of the columns that have the outcome of each request, and their cells.
var (
	successName = regexp.MustCompile(`^(is )?(success|successful|succeeded|ok|passed)$`)
	errorName   = regexp.MustCompile(`^(is |has )?(errors?|err|errno|exception|failed|failure|timed out|exit)\b`)
	statusName  = regexp.MustCompile(`(status|(^|status |response |http |return )code|^outcome|^result)$`)

	no         = regexp.MustCompile(`(?i)^(false|no|[fn0]|none|null|<?nil>?|n/?a|nan|-|0[.,]0*|)$`)
	yes        = regexp.MustCompile(`(?i)^(true|yes|[ty1])$`)
	goodStatus = regexp.MustCompile(`(?i)^([123]\d\d\b.*|ok|success(ful)?|succeeded|pass(ed)?|completed?|done)$`)
	badStatus  = regexp.MustCompile(`(?i)^([45]\d\d\b|ko$)|err|fail|time[d _]*out|refused|unavailable`)
)

// describeByHeader describes the rows of a table of no known tool by its columns of outcomes.
func (t *table) describeByHeader() func([]string) (request, error) {
	metric := t.index("metric", "metric name")
	var outcomes []func([]string) (bool, error)
	for i, name := range t.header {
		words := strings.Join(wordsOf(name), " ")
		ofSuccess, ofErrors := successName.MatchString(words), errorName.MatchString(words)
		if (ofSuccess || ofErrors || statusName.MatchString(words)) && i != t.latency && !namesLatency(name) {
			outcomes = append(outcomes, t.outcomeIn(i, ofSuccess, ofErrors))
		}
	}
	t.HasAllRequests = len(outcomes) > 0 // a plain list may be a sample
	return func(cells []string) (r request, unclear error) {
		r.metric = cellAt(cells, metric)
		for _, outcome := range outcomes {
			failed, err := outcome(cells)
			if unclear = cmp.Or(unclear, err); failed {
				r.failed = true
				return r, nil
			}
		}
		return r, unclear
	}
}

// outcomeIn returns a function that reports whether a row has failed according to a column. An unknown
// status is an error, unless the rows are divided by that column.
func (t *table) outcomeIn(column int, ofSuccess, ofErrors bool) func(cells []string) (failed bool, err error) {
	return func(cells []string) (bool, error) {
		switch cell := cellAt(cells, column); {
		case ofErrors:
			return !no.MatchString(cell) && !strings.EqualFold(cell, "ok"), nil
		case ofSuccess && cell != "" && no.MatchString(cell), badStatus.MatchString(cell):
			return true, nil
		case ofSuccess && yes.MatchString(cell), goodStatus.MatchString(cell), cell == "" && !ofSuccess, column == t.operation:
			return false, nil
		default:
			return false, fmt.Errorf("got %.30q in the column %q, which may or may not be a failure; "+
				"write ok or error there, or compare each value separately with --by %[2]q", cell, t.name(column))
		}
	}
}

// A meter finds the rate of the served requests from their timestamps, which may be in any order.
type meter struct {
	first, last     int64 // in ticks
	tick            time.Duration
	atFirst, atLast int64 // the served requests in those ticks
	unreadable      bool
}

// ticks has the unit of a Unix time by its number of digits. Other times are in milliseconds.
var ticks = map[int]time.Duration{10: time.Second, 16: time.Microsecond, 19: time.Nanosecond}

func (m *meter) add(timestamp string, served int64) {
	if m.unreadable {
		return
	}
	at, err := strconv.ParseInt(timestamp, 10, 64)
	if m.tick == 0 || at < m.first {
		m.first, m.atFirst = at, 0
	}
	if m.tick == 0 || at > m.last {
		m.last, m.atLast = at, 0
	}
	m.tick, m.unreadable = cmp.Or(ticks[len(timestamp)], time.Millisecond), err != nil
	if at == m.first {
		m.atFirst += served
	}
	if at == m.last {
		m.atLast += served
	}
}

// rate returns the rate per second, or 0. It omits the first and the last tick, which the run covers in part.
func (m *meter) rate(served int64) float64 {
	if m.unreadable || m.last-m.first < 2 {
		return 0
	}
	return float64(served-m.atFirst-m.atLast) / (float64(m.last-m.first-1) * m.tick.Seconds())
}
