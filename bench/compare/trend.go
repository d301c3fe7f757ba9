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

// Trend is how the figures of one study went from one result of it to the next, and where
// they changed their level.
type Trend struct {
	Changes  int // number of change points in all series
	Series   []Series
	Problems []string // as in Analysis
	Groups   []*Group
}

// series is one metric of a configuration in all results that have it, in order of time. A
// result is one value, the median of its blocks: they share the state of the machine, and
// are no independent witnesses of a change.
type Series struct {
	Group         *Group
	Configuration string
	Metric        result.Metric
	Values        []float64
	From          []Origin // one for each value
	Changes       []stat.ChangePoint
}

// origin is the result that a value is from.
type Origin struct {
	Name    string // base name of the result directory
	Start   time.Time
	Machine host.Facts
}

// chance is how often a series without a change shows one.
const FalseAlarmRate = 0.01

// NewTrend reads the results of a study that was run again and again, in any order. Without
// metrics it follows the primary ones of the studies.
func NewTrend(metrics []string, paths ...string) (*Trend, error) {
	b, err := read(false, paths)
	if err != nil {
		return nil, err
	}
	if len(b.analysis.Studies) == 0 {
		return nil, fmt.Errorf("trend: %s and others are single runs: want directories of studies", paths[0])
	}
	for i := range b.analysis.Studies {
		s := &b.analysis.Studies[i]
		if s.Shard != nil {
			return nil, fmt.Errorf("trend: %s is shard %s of a study: want whole studies, since each result is one value", b.studyPaths[i], s.Shard)
		}
		if len(metrics) > 0 {
			s.Primary = metrics
		}
	}
	return b.trend(), nil
}

// trend finds the changes. It needs no comparison of configurations.
func (b *builder) trend() *Trend {
	_, metrics := b.primary()
	t := &Trend{Groups: b.analysis.Groups, Problems: b.analysis.Problems}
	for _, g := range b.analysis.Groups {
		b.separateChecks(g)
		for _, c := range g.Cells {
			for _, m := range metrics {
				if !g.hasMetric(m) || slices.ContainsFunc(t.Series, func(s Series) bool {
					return s.Group == g && s.Configuration == c.Config && s.Metric == m
				}) {
					continue // of other defaults, which are part of the trend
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

// follow collects the values of a metric and finds its changes.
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
			if v := r.value(m); v > 0 {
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

// verdict is whether a change of the metric is for the better.
func (s *Series) Verdict(c stat.ChangePoint) Verdict {
	if (c.Ratio > 1) == (s.Metric.Kind == result.Rate) {
		return Better
	}
	return Worse
}

// level is the median from one change to the next.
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

// machine states what else changed with the result at which a level begins.
func (s *Series) MachineChange(c stat.ChangePoint) string {
	return machineChange(s.From[c.At-1].Machine, s.From[c.At].Machine)
}
