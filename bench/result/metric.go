package result

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Metric identifies one measured value of a benchmark run. Its text form is one of:
//
//	append.service.p99.9   any percentile, max or mean of one of an operation's latencies
//	hiccup.p99             any percentile, max or mean of the machine's scheduling delay
//	append.rate            achieved operations per second
//	append.period          mean time between operations, the inverse of the rate
//	append.cpu             CPU time of the whole process per operation
//	append.written         bytes written by the store's block device per operation; see IO
//	append.stored          bytes added to the log per operation
//	append.memory          anonymous memory of the process at the end of the run, in bytes
//	catchup.busy_share     one of PhaseKinds in a phase of the broker scenario
//
// The latencies of one phase have names such as append/catchup.response.p99. Times are in
// nanoseconds.
type Metric struct {
	Op        string // operation or phase; empty for scheduling delay ("hiccup")
	Kind      Kind   // such as Service or Rate; empty for scheduling delay
	Statistic string // see ParseStatistic; empty unless the metric is a latency
}

// The kinds of metric that are not latency distributions.
const (
	Rate    Kind = "rate"
	Period  Kind = "period"
	CPU     Kind = "cpu"
	Written Kind = "written"
	Stored  Kind = "stored"
	Memory  Kind = "memory"
)

var latencyMetricText = regexp.MustCompile(`^(.+)\.(` + statisticSyntax + `)$`)

// ParseMetric parses the text form of a metric. See Metric for the syntax.
func ParseMetric(text string) (Metric, error) {
	for _, kind := range []Kind{Rate, Period, CPU, Written, Stored, Memory} {
		if op, ok := strings.CutSuffix(text, "."+string(kind)); ok && op != "" {
			return Metric{Op: op, Kind: kind}, nil
		}
	}
	if phase, kind, _ := strings.Cut(text, "."); slices.Contains(BrokerPhases, phase) {
		if !slices.Contains(PhaseKinds, Kind(kind)) {
			return Metric{}, fmt.Errorf("invalid metric %q: want %s. followed by one of %v, or a latency such as append/%[2]s.response.p99", text, phase, PhaseKinds)
		}
		return Metric{Op: phase, Kind: Kind(kind)}, nil
	}
	if parts := latencyMetricText.FindStringSubmatch(text); parts != nil {
		tag := parts[1]
		statistic, err := ParseStatistic(parts[2])
		if err != nil {
			return Metric{}, fmt.Errorf("metric %s: %w", text, err)
		}
		if tag == HiccupTag {
			return Metric{Statistic: statistic}, nil
		}
		for _, kind := range Kinds {
			if op, ok := strings.CutSuffix(tag, "."+string(kind)); ok && op != "" {
				return Metric{Op: op, Kind: kind, Statistic: statistic}, nil
			}
		}
	}
	return Metric{}, fmt.Errorf("invalid metric %q: want a name such as append.service.p99.9, append.service.mean, append.rate, append.period, catchup.busy_share or hiccup.p99", text)
}

// String returns the text form of the metric, which ParseMetric accepts.
func (m Metric) String() string {
	switch {
	case m.Op == "":
		return HiccupTag + "." + m.Statistic
	case m.Statistic == "":
		return Tag(m.Op, m.Kind)
	}
	return Tag(m.Op, m.Kind) + "." + m.Statistic
}

// A Quantity says what a metric's value measures. Its text is meant for error messages.
type Quantity string

// These are the quantities that metrics measure.
const (
	Time     Quantity = "a time" // in nanoseconds
	Size     Quantity = "a size" // in bytes
	OpRate   Quantity = "a rate" // in operations per second
	ByteRate Quantity = "a rate in bytes per second"
	Share    Quantity = "a share" // from 0 to 1
	Number   Quantity = "a plain number"
)

// Quantity returns what the metric measures.
func (m Metric) Quantity() Quantity {
	switch m.Kind {
	case Rate:
		return OpRate
	case CatchUpRate:
		return ByteRate
	case Written, Stored, Memory, Backlog, PhaseMemory:
		return Size
	case BusyShare:
		return Share
	case Expired, WrittenPerStored, ReadPerUseful:
		return Number
	}
	return Time
}

// HigherIsBetter reports whether the metric is a rate. For all other metrics, lower is better.
func (m Metric) HigherIsBetter() bool { return m.Kind == Rate || m.Kind == CatchUpRate }

// OftenZero reports whether zero is an ordinary value of the metric, so that two values may have no
// ratio.
func (m Metric) OftenZero() bool {
	return m.Kind == BusyShare || m.Kind == Backlog || m.Kind == Expired || m.Kind == ReadPerUseful
}

// Value returns the value of metric m in this benchmark run. ok is false if there is no such value,
// for example because the operation never occurred. Throughput is known only for the run's main
// operation, and is returned regardless of which operation m names.
func (s *Summary) Value(m Metric) (value float64, ok bool) {
	if slices.Contains(PhaseKinds, m.Kind) {
		return s.Phase(m.Op).value(m.Kind)
	}
	switch m.Kind {
	case Rate, Period:
		if s.AchievedPerSecond == nil || *s.AchievedPerSecond <= 0 {
			return 0, false
		}
		if m.Kind == Period {
			return 1e9 / *s.AchievedPerSecond, true
		}
		return *s.AchievedPerSecond, true
	case CPU:
		return s.Cost.CPU()
	case Written, Stored, Memory:
		return s.Cost.size(m.Kind)
	}
	stats := s.Hiccup
	if m.Op != "" {
		op, has := s.Ops[m.Op]
		if !has {
			return 0, false
		}
		stats = op.Of(m.Kind)
	}
	v := stats.Value(m.Statistic)
	if v == nil {
		return StatisticOf(stats.dist, m.Statistic)
	}
	return float64(*v), true
}
