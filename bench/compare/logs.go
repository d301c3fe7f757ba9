package compare

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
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

// hasOnlyTags reports whether l is the log of another tool or of a benchmark, and so has no steps.
func (l log) hasOnlyTags() bool { return !l.Own || l.prefix != "" }

// The values of a tag are compared as those of a metric without a name.
const tagMetric result.Metric = ""

var tagStatistics = []Statistic{{tagMetric, 50}, {tagMetric, 99}, {tagMetric, 99.9}, {tagMetric, 100}}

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
		if source.Tag != "" || slices.ContainsFunc(logs, log.hasOnlyTags) {
			bySteps = false
		}
	}
	if bySteps {
		return s.compareSteps(sides)
	}
	return s.compareTags(sources, sides)
}

// compareTags compares each tag that the logs of all sources have.
func (s *Sources) compareTags(sources []Source, sides [][]log) error {
	var groups []map[string]group
	for i, logs := range sides {
		tags, err := s.groupByTag(sources[i], logs)
		if err != nil {
			return err
		}
		groups = append(groups, tags)
	}
	return s.match(groups, byTag, s.addTag)
}

// addTag compares the values of one tag.
func (s *Sources) addTag(subject string, matched []group) error {
	c := &Comparison{Subject: subject}
	c.evaluate(sidesOf(matched), tagStatistics, []result.Metric{tagMetric})
	for _, row := range c.Rows {
		if row.getsVerdict() {
			continue
		}
		for i := range row.Cells {
			row.Cells[i].Verdict = ""
		}
	}
	s.Comparisons = append(s.Comparisons, c)
	return nil
}

// compareSteps compares logs that the lab wrote, as the runs that they record.
func (s *Sources) compareSteps(sides [][]log) error {
	var groups []group
	for i, logs := range sides {
		g := group{Side: Side{Name: s.Names[i], incomplete: logs[0].incomplete}}
		for _, l := range logs {
			run, err := l.asRun()
			if err != nil {
				return err
			}
			g.runs = append(g.runs, run)
		}
		groups = append(groups, g)
	}
	s.note("Logs do not record the workload, disk or machine. Compare the result directories to check those.")
	return s.addRuns(&Comparison{}, groups, Statistics)
}

// asRun returns the run that a log of the lab records.
func (l log) asRun() (*result.Run, error) {
	if len(l.Steps) == 0 {
		return nil, fmt.Errorf("%w: %s is from an earlier version and does not record its loads, "+
			"which may differ from those of the other logs; "+
			"compare the result directories, or choose a step with --tag, such as %s",
			ErrNothing, l.path, sortedKeys(l.tags)[0])
	}
	run := &result.Run{Steps: l.Steps}
	for tag, values := range l.tags {
		step, metric, err := result.ParseTag(tag)
		if err != nil || step >= len(run.Steps) {
			return nil, fmt.Errorf("read %s: got the tag %q, "+
				"want one of its %d steps and a metric, such as step1.append", l.path, tag, len(run.Steps))
		}
		addValues(run, step, metric, values)
	}
	return run, nil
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
		s.noteAssumptions(source, l)
		for tag, values := range l.tags {
			run := &result.Run{Steps: []result.Step{{Met: true}}}
			addValues(run, 0, tagMetric, values)
			tag = l.prefix + tag
			prefixOf[tag] = l.prefix
			g := groups[tag]
			g.runs = append(g.runs, run)
			g.resolution = g.resolution.Coarser(l.resolution)
			g.incomplete = logs[0].incomplete
			groups[tag] = g
		}
	}
	if g, ok := groups[source.Tag]; ok {
		groups = map[string]group{source.Tag: g}
	} else if source.Tag != "" {
		tags := strings.Join(sortedKeys(groups), ", ")
		return nil, fmt.Errorf("%w: %s has no tag %q, only %s", ErrNothing, source.Path, source.Tag, tags)
	}
	for _, tag := range sortedKeys(groups) {
		s.noteTagProblems(source, tag, groups[tag].runs, logCount[prefixOf[tag]])
	}
	return groups, nil
}

// noteAssumptions says what is taken on trust when a log is compared by its tags.
func (s *Sources) noteAssumptions(source Source, l log) {
	if source.Unit == 0 && !l.Nanoseconds {
		s.note("Logs do not record their unit, so nanoseconds are assumed; --unit sets it.")
	} else if l.Own {
		s.note("The loads of the steps are not checked when tags are compared.")
	}
}

// noteTagProblems says if a tag is missing from some logs, or has values that are out of range.
func (s *Sources) noteTagProblems(source Source, tag string, runs []*result.Run, logCount int) {
	if len(runs) < logCount {
		s.note("Only %d of the %d logs in %s have values for %s.", len(runs), logCount, source.Path, tag)
	}
	outOfRange := func(run *result.Run) bool { return run.Steps[0].Latency[tagMetric].Max > hist.HighestNs }
	if slices.ContainsFunc(runs, outOfRange) {
		s.note("%s has values above %v for %s; check the unit. A percentile above that limit is shown as the maximum.",
			source.Path, time.Duration(hist.HighestNs), tag)
	}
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
	if len(logs) == 0 {
		return nil, noLogsError(source, files)
	}
	return logs, nil
}

// noLogsError explains why the log files of a source, if it has any, gave nothing to compare.
func noLogsError(source Source, files []string) error {
	if len(files) == 0 && result.IsWhole(source.Path) {
		return fmt.Errorf("%s is a whole result, which can be compared only with another result, "+
			"and without --tag, --from and --to; or choose a configuration in %s",
			source.Path, filepath.Join(source.Path, "runs"))
	}
	where := ""
	if source.From > 0 || source.To > 0 {
		where = " in the selected time"
	}
	err := fmt.Errorf("%w: %s has no HdrHistogram log with values%s", ErrNothing, source.Path, where)
	return cmp.Or(textfile.Mistaken(source.Path, textfile.IntervalLog), err)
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

// readLog merges the lines of each tag in the time that the source selects.
func (s *Sources) readLog(path string, source Source) (log, error) {
	text, err := textfile.ReadFile(path)
	if err != nil {
		return log{}, err
	}
	l := log{LogHeader: result.ReadLogHeader(text), path: path, tags: map[string]*hist.Dist{}}
	if l.Nanoseconds { // a unit is meant for the logs of other tools
		source.Unit = time.Nanosecond
	}
	var origin *time.Duration // the start of the first line
	err = result.ScanLog(text, cmp.Or(source.Unit, time.Nanosecond), func(line result.LogLine) error {
		if origin == nil {
			origin = &line.Start
		}
		elapsed := max(line.Start-*origin, 0)
		if !source.selects(elapsed) || line.Values.Count() == 0 {
			return nil
		}
		return l.add(line)
	})
	if errors.Is(err, result.ErrTornLog) && origin != nil {
		s.note("The last line of %s is incomplete, so that interval is missing.", path)
		s.gaps = append(s.gaps, path+": incomplete")
	} else if err != nil {
		err = fmt.Errorf("read %s as an HdrHistogram interval log: %w", path, err)
		return l, cmp.Or(textfile.Mistaken(path, textfile.IntervalLog), err)
	}
	for tag, sum := range l.tags {
		l.tags[tag] = sum.Clone() // which is compact
	}
	return l, nil
}

// add merges the values of a line into those of its tag.
func (l *log) add(line result.LogLine) error {
	tag := cmp.Or(line.Tag, Untagged)
	if l.tags[tag] == nil {
		l.tags[tag] = new(hist.Dist)
	}
	l.tags[tag].Add(line.Values)
	if l.tags[tag].Count() > hist.MaxCount {
		return fmt.Errorf("got more than %d values", hist.MaxCount)
	}
	l.resolution = l.resolution.Coarser(line.Resolution)
	return nil
}
