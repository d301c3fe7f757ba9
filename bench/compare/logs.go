package compare

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"commitlab/bench/internal/textfile"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// Untagged is the name given to log lines that have no tag.
const Untagged = "untagged"

// A log is the selected part of an interval log. It is one run, whose intervals are merged because
// they are not independent samples.
type log struct {
	result.LogHeader
	path       string
	prefix     string                // of its tags, such as "tuned/" in the directory of that configuration
	tags       map[string]*hist.Dist // none is empty
	resolution hist.Resolution
	incomplete bool // see Table.ranWithout; set in the first log of a source
}

// compareLogs compares sources that are interval logs.
func (s *Sources) compareLogs(sources []Source) error {
	var sides [][]log
	bySteps := true
	for i, source := range sources {
		logs, err := s.readLogs(source)
		if err != nil {
			return err
		}
		if _, _, inResult := result.Locate(source.Path); inResult {
			configs, err := s.readResult(i)
			if err != nil {
				return err
			}
			for _, g := range configs {
				logs[0].incomplete = g.incomplete
			}
		}
		sides = append(sides, logs)
		bySteps = bySteps && source.Tag == "" && !slices.ContainsFunc(logs, func(l log) bool { return !l.Own || l.prefix != "" })
	}
	if bySteps {
		return s.compareSteps(sides)
	}
	var groups []map[string]group
	for i, logs := range sides {
		tags, err := s.groupByTag(sources[i], logs)
		if err != nil {
			return err
		}
		groups = append(groups, tags)
	}
	return s.match(groups, "tag", "--tag", func(subject string, matched []group) error {
		c := compareLatencies(sidesOf(matched), result.Load{}, false, []Statistic{{"", 50}, {"", 99}, {"", 99.9}, {"", 100}}, []result.Metric{""})
		for _, row := range c.Rows {
			for i := range row.Cells {
				if !row.getsVerdict() {
					row.Cells[i].Verdict = ""
				}
			}
		}
		c.Subject = subject
		s.Comparisons = append(s.Comparisons, c)
		return nil
	})
}

// compareSteps compares logs that the lab wrote, as the runs that they record.
func (s *Sources) compareSteps(sides [][]log) error {
	var groups []group
	for i, logs := range sides {
		g := group{Side: Side{Name: s.Names[i], incomplete: logs[0].incomplete}}
		for _, l := range logs {
			if len(l.Steps) == 0 {
				return fmt.Errorf("%w: %s is from an earlier version and does not record its loads, which may differ from those of the other logs; "+
					"compare the result directories, or choose a step with --tag, such as %s", ErrNothing, l.path, slices.Min(slices.Collect(maps.Keys(l.tags))))
			}
			run := &result.Run{Steps: l.Steps}
			for tag, values := range l.tags {
				step, metric, err := result.ParseTag(tag)
				if err != nil || step >= len(run.Steps) {
					return fmt.Errorf("read %s: got the tag %q, want one of its %d steps and a metric, such as step1.append", l.path, tag, len(run.Steps))
				}
				addValues(run, step, metric, values)
			}
			g.runs = append(g.runs, run)
		}
		groups = append(groups, g)
	}
	s.note("Logs do not record the workload, disk or machine. Compare the result directories to check those.")
	return s.addRuns("", groups, false, nil)
}

// addValues adds the whole distribution of a metric to a step.
func addValues(run *result.Run, step int, m result.Metric, values *hist.Dist) {
	if run.Steps[step].Latency == nil {
		run.Steps[step].Latency = map[result.Metric]result.Summary{}
	}
	run.Steps[step].Latency[m] = result.Summarize(values)
	run.Intervals = append(run.Intervals, result.Interval{Step: step, Metric: m, Values: values})
}

// groupByTag returns a group for each selected tag. Its runs have one step, and one metric without
// a name.
func (s *Sources) groupByTag(source Source, logs []log) (map[string]group, error) {
	groups := map[string]group{}
	prefixOf := map[string]string{} // by tag
	logCount := map[string]int{}    // by prefix
	for _, l := range logs {
		logCount[l.prefix]++
		if source.Unit == 0 && !l.Nanoseconds {
			s.note("Logs do not record their unit, so nanoseconds are assumed; --unit sets it.")
		} else if l.Own {
			s.note("The loads of the steps are not checked when tags are compared.")
		}
		for tag, values := range l.tags {
			run := &result.Run{Steps: []result.Step{{Met: true}}}
			addValues(run, 0, "", values)
			tag = l.prefix + tag
			prefixOf[tag] = l.prefix
			g := groups[tag]
			g.runs, g.resolution = append(g.runs, run), g.resolution.Coarser(l.resolution)
			g.incomplete = logs[0].incomplete
			groups[tag] = g
		}
	}
	if g, ok := groups[source.Tag]; ok {
		groups = map[string]group{source.Tag: g}
	} else if source.Tag != "" {
		return nil, fmt.Errorf("%w: %s has no tag %q, only %s", ErrNothing, source.Path, source.Tag, strings.Join(slices.Sorted(maps.Keys(groups)), ", "))
	}
	for _, tag := range slices.Sorted(maps.Keys(groups)) {
		runs := groups[tag].runs
		if all := logCount[prefixOf[tag]]; len(runs) < all {
			s.note("Only %d of the %d logs in %s have values for %s.", len(runs), all, source.Path, tag)
		}
		if slices.ContainsFunc(runs, func(run *result.Run) bool { return run.Steps[0].Latency[""].Max > hist.HighestNs }) {
			s.note("%s has values above %v for %s; check the unit. A percentile above that limit is shown as the maximum.",
				source.Path, time.Duration(hist.HighestNs), tag)
		}
	}
	return groups, nil
}

// readLogs returns the logs of a source that have values in the selected time, at least one. It
// leaves out those of partial runs.
func (s *Sources) readLogs(source Source) (logs []log, err error) {
	files, err := logFiles(source.Path)
	if err != nil {
		return nil, err
	}
	nested := len(files) == 0
	if nested {
		files, err = benchmarkLogs(source.Path)
		if err != nil {
			return nil, err
		}
	}
	for _, path := range files {
		l, err := s.readLog(path, source)
		if nested {
			l.prefix = filepath.Base(filepath.Dir(path)) + "/"
		}
		switch {
		case err != nil:
			return nil, err
		case l.Partial && len(files) == 1:
			return nil, fmt.Errorf("%w: the run of %s has not finished", ErrNothing, path)
		case l.Partial:
			s.note("%s is left out, because its run has not finished.", path)
			s.gaps = append(s.gaps, path+": partial")
		case len(l.tags) > 0:
			logs = append(logs, l)
		default:
			s.note("%s has no values to compare.", path)
			s.gaps = append(s.gaps, path+": no values")
		}
	}
	if len(logs) > 0 {
		return logs, nil
	}
	if _, holds, ok := result.Locate(source.Path); ok && len(files) == 0 && holds(new(result.Run)) {
		return nil, fmt.Errorf("%s is a whole result, which can be compared only with another result, and without --tag, --from and --to; "+
			"or choose a configuration in %s", source.Path, filepath.Join(source.Path, "runs"))
	}
	where := ""
	if source.From > 0 || source.To > 0 {
		where = " in the selected time"
	}
	return nil, cmp.Or(textfile.Mistaken(source.Path, textfile.IntervalLog), fmt.Errorf("%w: %s has no HdrHistogram log with values%s", ErrNothing, source.Path, where))
}

// logFiles returns path itself or, if it is a directory, the logs in it and in its runs.
func logFiles(path string) (files []string, err error) {
	if info, err := os.Stat(path); err != nil || !info.IsDir() {
		return []string{path}, err
	}
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		file := filepath.Join(path, e.Name())
		if isLogName(file) {
			files = append(files, file)
		} else if _, err := os.Stat(filepath.Join(file, result.LogFile)); err == nil {
			files = append(files, filepath.Join(file, result.LogFile))
		}
	}
	return files, err
}

// benchmarkLogs returns the logs of go test -bench -hlog, which has a directory for each
// configuration.
func benchmarkLogs(dir string) (files []string, err error) {
	names, err := fs.Glob(os.DirFS(dir), "*/*")
	for _, name := range names {
		if isLogName(name) {
			files = append(files, filepath.Join(dir, name))
		}
	}
	return files, err
}

func isLogName(name string) bool { return strings.HasSuffix(strings.TrimSuffix(name, ".gz"), ".hlog") }

func (s *Sources) readLog(path string, source Source) (log, error) {
	text, err := textfile.ReadFile(path)
	if err != nil {
		return log{}, err
	}
	l := log{LogHeader: result.ReadLogHeader(text), path: path, tags: map[string]*hist.Dist{}}
	if l.Nanoseconds { // a unit is meant for the logs of other tools
		source.Unit = time.Nanosecond
	}
	var origin *time.Duration
	err = result.ScanLog(text, cmp.Or(source.Unit, time.Nanosecond), func(line result.LogLine) error {
		origin = cmp.Or(origin, &line.Start)
		if at := max(line.Start-*origin, 0); at < source.From || source.To > 0 && at >= source.To || line.Values.Count() == 0 {
			return nil
		}
		tag := cmp.Or(line.Tag, Untagged)
		if l.tags[tag] == nil {
			l.tags[tag] = new(hist.Dist)
		}
		if l.tags[tag].Add(line.Values); l.tags[tag].Count() > hist.MaxCount {
			return fmt.Errorf("got more than %d values", hist.MaxCount)
		}
		l.resolution = l.resolution.Coarser(line.Resolution)
		return nil
	})
	if errors.Is(err, result.ErrTornLog) && origin != nil {
		s.note("The last line of %s is incomplete, so that interval is missing.", path)
		s.gaps = append(s.gaps, path+": incomplete")
	} else if err != nil {
		return l, cmp.Or(textfile.Mistaken(path, textfile.IntervalLog), fmt.Errorf("read %s as an HdrHistogram interval log: %w", path, err))
	}
	for tag, sum := range l.tags {
		l.tags[tag] = sum.Clone() // which is compact
	}
	return l, nil
}
