package compare

import (
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"commitlab/bench/host"
	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// Trend shows how the metrics of a repeated study developed over time, and where they changed.
type Trend struct {
	Changes  int // number of change points in all series
	Series   []Series
	Problems []string // as in Analysis
	Groups   []*Group
}

// Series is the history of one metric of one configuration over repeated executions of a study,
// oldest first. Each execution contributes one value, the median of its runs. The runs are not used
// individually, because they share the state of the machine and so are not independent.
type Series struct {
	Group         *Group
	Configuration string
	Metric        result.Metric
	Values        []float64
	From          []Origin // one for each value
	Changes       []stat.ChangePoint
}

// Origin identifies the result that a value of a Series comes from.
type Origin struct {
	Name    string // base name of the result directory
	Start   time.Time
	Machine host.Facts
}

// FalseAlarmRate is the probability of reporting a change in a series that has none.
const FalseAlarmRate = 0.01

// NewTrend reads repeated results of one study, given in any order, and finds the change points of
// the named metrics. If metrics is empty, it uses the primary metrics of the studies.
func NewTrend(metrics []string, paths ...string) (*Trend, error) {
	b, err := read(false, paths)
	if err != nil {
		return nil, err
	}
	if len(b.analysis.Studies) == 0 {
		return nil, fmt.Errorf("trend: %s is a single run; specify study directories", paths[0])
	}
	for i := range b.analysis.Studies {
		s := &b.analysis.Studies[i]
		if s.Shard != nil {
			return nil, fmt.Errorf("trend: %s holds only part of a study (--shard %s); a trend needs complete studies", b.studyPaths[i], s.Shard)
		}
		if len(metrics) > 0 {
			s.Primary = metrics
		}
	}
	return b.trend(), nil
}

// trend builds the history of each primary metric for each configuration. It does not compare
// configurations with each other.
func (b *builder) trend() *Trend {
	metrics := b.primary()
	metrics = slices.DeleteFunc(metrics, func(m result.Metric) bool {
		if m.OftenZero() {
			b.problem("no trend for %s: change points are found from ratios, and this metric is often zero", m)
		}
		return m.OftenZero()
	})
	t := &Trend{Groups: b.analysis.Groups, Problems: b.analysis.Problems}
	for _, g := range b.analysis.Groups {
		b.separateChecks(g)
		for _, c := range g.Cells {
			for _, m := range metrics {
				if !g.hasMetric(m) || slices.ContainsFunc(t.Series, func(s Series) bool {
					return s.Group == g && s.Configuration == c.Config && s.Metric == m
				}) {
					// One series covers a configuration even if its default options changed.
					continue
				}
				if s := b.collect(g, c.Config, m); len(s.Values) > 0 {
					t.Series = append(t.Series, s)
					t.Changes += len(s.Changes)
				}
			}
		}
	}
	return t
}

// collect gathers the values of a metric in chronological order and finds their change points.
func (b *builder) collect(g *Group, config string, m result.Metric) Series {
	s := Series{Group: g, Configuration: config, Metric: m}
	byStudy := map[string][]*Run{}
	for _, c := range g.Cells {
		if c.Config == config {
			for _, r := range g.ComparableRuns(c, m) {
				byStudy[r.Block.Study] = append(byStudy[r.Block.Study], r)
			}
		}
	}
	order := slices.Clone(b.studyPaths)
	slices.SortStableFunc(order, func(x, y string) int { return b.started(x).Compare(b.started(y)) })
	for _, path := range order {
		var values []float64
		for _, r := range byStudy[path] {
			if v := r.Value(m); v > 0 {
				values = append(values, v)
			}
		}
		if len(values) > 0 {
			h := byStudy[path][0].Manifest.Host
			s.Values = append(s.Values, stat.Median(values))
			s.From = append(s.From, Origin{filepath.Base(path), b.started(path), h})
		}
	}
	s.Changes = stat.ChangePoints(s.Values, FalseAlarmRate, Margin)
	return s
}

func (b *builder) started(path string) time.Time {
	return b.analysis.Studies[slices.Index(b.studyPaths, path)].Start
}

// Verdict returns Better or Worse, depending on the direction of change point c.
func (s *Series) Verdict(c stat.ChangePoint) Verdict {
	if (c.Ratio > 1) == s.Metric.HigherIsBetter() {
		return Better
	}
	return Worse
}

// Level returns the median of the values from one change point up to the next. The parameter
// "change" is an index into s.Changes, or -1 for the values before the first change point.
func (s *Series) Level(change int) float64 {
	from, to := 0, len(s.Values)
	if change >= 0 {
		from = s.Changes[change].At
	}
	if change+1 < len(s.Changes) {
		to = s.Changes[change+1].At
	}
	return stat.Median(s.Values[from:to])
}

// MachineChange describes how the machine changed at change point c, or returns "" if it did not.
func (s *Series) MachineChange(c stat.ChangePoint) string {
	return machineChange(s.From[c.At-1].Machine, s.From[c.At].Machine)
}
