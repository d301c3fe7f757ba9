package compare

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// Untagged is the name given to log lines that have no tag.
const Untagged = "untagged"

// LogSource selects one side of a comparison of HdrHistogram interval logs.
type LogSource struct {
	Path string        // a log, or a directory in which each *.hlog file is one run
	Unit time.Duration // the unit of the recorded values; must be positive
	Tag  string        // the only tag to compare, or "" for all
	// Only the intervals that start in [From, To) are used, counted from the start of each log's
	// first interval. A To of 0 means the end.
	From time.Duration
	To   time.Duration
}

// Logs is an unpaired comparison of the HdrHistogram interval logs of any tool. Each log is one
// run. Its intervals are merged, because they are not independent samples.
type Logs struct {
	Sides [2]LogSource // A, the baseline, and B
	Pairs []LogPair    // by tag; never empty
	// Notes list the data that is missing or was not compared, one sentence each.
	Notes []string
}

// A LogPair compares one latency distribution of side B with one of side A.
type LogPair struct {
	Tags    [2]string
	Runs    [2]int     // the number of logs that have the tag
	Latency [2]Latency // merged over those logs
	// Changes compares p50, p99, p99.9 and the maximum.
	Changes []LogChange
	// Verdict is that of side B, for the p99.
	Verdict Verdict
}

// A LogChange compares one percentile of a pair of distributions.
type LogChange struct {
	Statistic string           // such as "p99" or "max"
	Percent   float64          // for Latency.Few
	Values    [2]time.Duration // of the merged distributions
	// Ratio is B divided by A, from the values of the single runs. Its interval is widened by the
	// resolution of the histograms.
	Ratio *Ratio
}

// LoadLogs compares the logs of b with those of a. Tags are matched by name, unless each side has
// only one. If a side has no values, or the sides have no tag in common, the error wraps
// ErrNothing.
func LoadLogs(a, b LogSource) (*Logs, error) {
	l := &Logs{Sides: [2]LogSource{a, b}}
	var sides [2]map[string]logSeries
	var tags [2][]string
	for i, source := range l.Sides {
		var err error
		if sides[i], err = l.readSide(source); err != nil {
			return nil, err
		}
		tags[i] = slices.Sorted(maps.Keys(sides[i]))
	}
	if len(tags[0]) == 1 && len(tags[1]) == 1 {
		l.Pairs = []LogPair{newLogPair(sides[0][tags[0][0]], sides[1][tags[1][0]])}
		return l, nil
	}
	for _, tag := range tags[0] {
		if other, ok := sides[1][tag]; ok {
			l.Pairs = append(l.Pairs, newLogPair(sides[0][tag], other))
			delete(sides[0], tag)
			delete(sides[1], tag)
		}
	}
	if len(l.Pairs) == 0 {
		return nil, fmt.Errorf("%w: the logs have no tag in common, so choose one of each: %s has %s; %s has %s",
			ErrNothing, a.Path, tagList(sides[0]), b.Path, tagList(sides[1]))
	}
	for i, rest := range sides {
		if len(rest) > 0 {
			l.note("Not compared, because only %s has these tags: %s.", l.Sides[i].Path, tagList(rest))
		}
	}
	return l, nil
}

func (l *Logs) note(format string, args ...any) {
	l.Notes = append(l.Notes, fmt.Sprintf(format, args...))
}

// logSeries is one tag in the logs of one side.
type logSeries struct {
	tag        string
	runs       []*hist.Dist // none is empty
	resolution hist.Resolution
}

func tagList(series map[string]logSeries) string {
	return strings.Join(slices.Sorted(maps.Keys(series)), ", ")
}

// readSide returns the selected distributions of one side by tag.
func (l *Logs) readSide(source LogSource) (map[string]logSeries, error) {
	files, err := logFiles(source.Path)
	if err != nil {
		return nil, err
	}
	series := map[string]logSeries{}
	for _, path := range files {
		if err := l.readLog(path, source, series); err != nil {
			return nil, err
		}
	}
	if len(series) == 0 {
		where := ""
		if source.From > 0 || source.To > 0 {
			where = " in the selected time"
		}
		return nil, fmt.Errorf("%w: %s has no HdrHistogram log with values%s", ErrNothing, source.Path, where)
	}
	if source.Tag != "" {
		s, ok := series[source.Tag]
		if !ok {
			return nil, fmt.Errorf("%w: %s has no tag %q, only %s", ErrNothing, source.Path, source.Tag, tagList(series))
		}
		series = map[string]logSeries{s.tag: s}
	}
	for _, tag := range slices.Sorted(maps.Keys(series)) {
		runs := series[tag].runs
		if len(runs) < len(files) {
			l.note("Only %d of the %d logs in %s have values for %s.", len(runs), len(files), source.Path, tag)
		}
		if slices.ContainsFunc(runs, func(d *hist.Dist) bool { return percentile(d, 100) > hist.HighestNs }) {
			l.note("%s has values above %v for %s; check the unit. A percentile above that limit is shown as the maximum.",
				source.Path, time.Duration(hist.HighestNs), tag)
		}
	}
	return series, nil
}

// logFiles returns path itself, or the logs in it if it is a directory.
func logFiles(path string) (files []string, err error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return []string{path}, err
	}
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		if filepath.Ext(e.Name()) == ".hlog" {
			files = append(files, filepath.Join(path, e.Name()))
		}
	}
	return files, err
}

// readLog adds one run to the series of each tag in a log.
func (l *Logs) readLog(path string, source LogSource, series map[string]logSeries) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	sums := map[string]*hist.Dist{}
	var origin *time.Duration
	err = result.ScanLog(text, source.Unit, func(line result.LogLine) error {
		origin = cmp.Or(origin, &line.Start)
		if at := max(line.Start-*origin, 0); at < source.From || source.To > 0 && at >= source.To || line.Values.Count() == 0 {
			return nil
		}
		tag := cmp.Or(line.Tag, Untagged)
		if sums[tag] == nil {
			sums[tag] = new(hist.Dist)
		}
		if sums[tag].Add(line.Values); sums[tag].Count() > hist.MaxCount {
			return fmt.Errorf("got more than %d values", hist.MaxCount)
		}
		series[tag] = logSeries{tag, series[tag].runs, series[tag].resolution.Coarser(line.Resolution)}
		return nil
	})
	if errors.Is(err, result.ErrTornLog) && origin != nil {
		l.note("The last line of %s is incomplete, so that interval is missing.", path)
	} else if err != nil {
		return fmt.Errorf("read %s as an HdrHistogram interval log: %w", path, err)
	}
	for tag, sum := range sums {
		s := series[tag]
		s.runs = append(s.runs, sum.Clone())
		series[tag] = s
	}
	return nil
}

func newLogPair(a, b logSeries) LogPair {
	p := LogPair{
		Tags:    [2]string{a.tag, b.tag},
		Runs:    [2]int{len(a.runs), len(b.runs)},
		Latency: [2]Latency{newLatency(a.runs), newLatency(b.runs)},
	}
	for _, percent := range []float64{50, 99, 99.9, 100} {
		c := LogChange{
			Statistic: fmt.Sprintf("p%v", percent),
			Percent:   percent,
			Values:    [2]time.Duration{percentile(p.Latency[0].Values, percent), percentile(p.Latency[1].Values, percent)},
			Ratio:     unpairedRatio(a, b, percent),
		}
		switch percent {
		case 99:
			p.Verdict = c.Ratio.verdict(Worse, Better)
		case 100:
			c.Statistic = "max"
		}
		p.Changes = append(p.Changes, c)
	}
	return p
}

// unpairedRatio divides a percentile of b by that of a. The ratio is Unknown if the percentile is 0
// or out of range in any run.
func unpairedRatio(a, b logSeries, percent float64) *Ratio {
	n := min(len(a.runs), len(b.runs))
	var logs [2][]float64
	rounding := 1.0
	for side, s := range []logSeries{a, b} {
		for _, d := range s.runs {
			ns := float64(percentile(d, percent))
			if ns == 0 || ns > hist.HighestNs && percent < 100 {
				return &Ratio{Value: 1, Bound: Unknown, High: math.Inf(1), N: n}
			}
			logs[side] = append(logs[side], math.Log(ns))
			rounding = max(rounding, 1+s.resolution.At(ns))
		}
	}
	e := stat.RankSum(logs[0], logs[1], Confidence)
	r := newRatio(e, e, n)
	r.Low, r.High = r.Low/rounding, r.High*rounding
	return r
}
