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

// readableFormats ends the error for an input that is not a log.
const readableFormats = "any tool can be compared through a text file with one latency per line"

// A log is the selected part of an interval log, or a list of latencies. It is one run, because its
// intervals are not independent samples.
type log struct {
	result.LogHeader
	path             string
	tagPrefix        string                       // such as "tuned/" in the directory of that configuration
	intervalsByTag   map[string][]result.Interval // none is empty; times count from the first
	count            int64                        // of all values
	resolution       hist.Resolution
	missingTechnique bool // see Table.missedRequiredFeature; set in the first log of a source
}

// hasOnlyTags reports whether l is the log of another tool or of a benchmark, and so has no steps.
func (l log) hasOnlyTags() bool {
	fromOtherTool := !l.WrittenByLab
	fromBenchmark := l.tagPrefix != ""
	return fromOtherTool || fromBenchmark
}

// readLogs returns the logs of a source. It leaves out, with a note, the logs of unfinished runs
// and those without values in the selected time. It is an error if no log remains.
func (s *Sources) readLogs(source Source) (logs []log, err error) {
	files, err := logFiles(source.Path)
	if err != nil {
		return nil, err
	}
	// The Go benchmarks keep their logs one level deeper, in a directory for each configuration.
	fromBenchmarks := len(files) == 0
	if fromBenchmarks {
		files, err = benchmarkLogs(source.Path)
		if err != nil {
			return nil, err
		}
	}
	for _, path := range files {
		l, err := s.readLog(path, source)
		if err != nil {
			return nil, err
		}
		if fromBenchmarks {
			l.tagPrefix = filepath.Base(filepath.Dir(path)) + "/"
		}
		switch {
		case l.Partial && len(files) == 1:
			return nil, fmt.Errorf("%w: the run of %s has not finished", ErrNothing, path)
		case l.Partial:
			s.addNote("%s is left out, because its run has not finished.", path)
			s.missingData = append(s.missingData, path+": partial")
		case l.count == 0:
			s.addNote("%s has no values to compare.", path)
			s.missingData = append(s.missingData, path+": no values")
		default:
			logs = append(logs, l)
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
	if wrongKind := textfile.WrongKindError(source.Path, textfile.IntervalLog); wrongKind != nil {
		return fmt.Errorf("%w; %s", wrongKind, readableFormats)
	}
	timeSuffix := ""
	if source.From > 0 || source.To > 0 {
		timeSuffix = " in the selected time"
	}
	return fmt.Errorf("%w: %s has no HdrHistogram log with values%s; %s",
		ErrNothing, source.Path, timeSuffix, readableFormats)
}

// logFiles returns path itself if it is a file. For a directory, it returns the logs directly in
// it, and the latency.hlog of each subdirectory. If there are none, it returns the lists of latencies.
func logFiles(path string) (files []string, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return []string{path}, nil
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	var others []string
	for _, e := range entries {
		entryPath := filepath.Join(path, e.Name())
		runLog := filepath.Join(entryPath, result.LogFile)
		if isLog(entryPath) {
			files = append(files, entryPath)
		} else if _, err := os.Stat(runLog); err == nil {
			files = append(files, runLog)
		} else if !e.IsDir() && !strings.HasPrefix(e.Name(), ".") {
			others = append(others, entryPath)
		}
	}
	if len(files) == 0 {
		return listFiles(others)
	}
	return files, nil
}

// listFiles returns the files of a directory if they are lists of latencies, and nothing if none is.
// A mixture is an error, because a list has no header that distinguishes it from other numbers, such
// as a process ID.
func listFiles(files []string) ([]string, error) {
	isList := func(path string) bool { return textfile.KindOf(path) == textfile.LatencyList }
	first := slices.IndexFunc(files, isList)
	if first < 0 {
		return nil, nil
	}
	for _, path := range files {
		if !isList(path) || filepath.Ext(path) != filepath.Ext(files[first]) {
			return nil, fmt.Errorf("%s is not a list of latencies like %s; all files of such a directory "+
				"must have one latency per line, and the same extension", path, files[first])
		}
	}
	return files, nil
}

// benchmarkLogs returns the logs of go test -bench -hlog, which has a directory for each
// configuration.
func benchmarkLogs(dir string) (files []string, err error) {
	names, err := fs.Glob(os.DirFS(dir), "*/*")
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if path := filepath.Join(dir, name); isLog(path) {
			files = append(files, path)
		}
	}
	return files, nil
}

// isLog reports whether a file is an interval log. The name counts too, so that an empty or corrupt
// log is reported.
func isLog(path string) bool {
	return strings.HasSuffix(strings.TrimSuffix(path, ".gz"), ".hlog") || textfile.KindOf(path) == textfile.IntervalLog
}

// readLog reads one log or list, within the time that the source selects. An incomplete last line
// of a log is skipped with a note, unless it is the only interval.
func (s *Sources) readLog(path string, source Source) (log, error) {
	text, err := textfile.ReadFile(path)
	if err != nil {
		return log{}, err
	}
	l := log{LogHeader: result.ReadLogHeader(text), path: path, intervalsByTag: map[string][]result.Interval{}}
	if l.InNanoseconds { // the unit that the log declares overrides the user's
		source.Unit = time.Nanosecond
	}
	source.Unit = cmp.Or(source.Unit, time.Nanosecond)
	kind := textfile.KindOfText(text)
	if kind == textfile.LatencyList {
		err := l.addList(text, source)
		return l, err
	}
	var firstStart *time.Duration // nil until an interval has been read
	err = result.ScanLog(text, source.Unit, func(line result.LogLine) error {
		if firstStart == nil {
			firstStart = new(line.Start)
		}
		line.Start = max(line.Start-*firstStart, 0) // a later line may start before the first
		line.End = max(line.End-*firstStart, line.Start)
		if !source.selects(line.Start) || line.Values.Count() == 0 {
			return nil
		}
		return l.add(line)
	})
	if errors.Is(err, result.ErrTornLog) && firstStart != nil {
		s.addNote("The last line of %s is incomplete, so that interval is missing.", path)
		s.missingData = append(s.missingData, path+": incomplete")
	} else if err != nil {
		err = fmt.Errorf("read %s as an HdrHistogram interval log: %w", path, err)
		if kind != textfile.IntervalLog {
			err = fmt.Errorf("%w; %s", cmp.Or(textfile.WrongKindError(path, textfile.IntervalLog), err), readableFormats)
		}
		return l, err
	}
	return l, nil
}

// addList adds the values of a list of latencies.
func (l *log) addList(text []byte, source Source) error {
	if source.From != 0 || source.To != 0 {
		return fmt.Errorf("%s is a list of latencies, which has no times; omit --from and --to", l.path)
	}
	line, err := result.ParseList(text, source.Unit)
	if err != nil {
		return fmt.Errorf("read %s as a list of latencies, whose unit --unit sets: %w", l.path, err)
	}
	line.Values = line.Values.Clone() // a clone uses less memory
	return l.add(line)
}

// keptIntervals is the number of intervals to which a long log is reduced. A plot shows fewer.
const keptIntervals = 500

// add adds a line to the intervals of its tag. It fails if the log then has too many values. The
// log keeps the coarsest resolution of its lines.
func (l *log) add(line result.LogLine) error {
	if l.count += line.Values.Count(); l.count > hist.MaxCount {
		return fmt.Errorf("got more than %d values", hist.MaxCount)
	}
	tag := cmp.Or(line.Tag, Untagged)
	intervals := append(l.intervalsByTag[tag], result.Interval{Start: line.Start, End: line.End, Values: line.Values})
	if len(intervals)%(4*keptIntervals) == 0 {
		intervals = result.Coarsen(intervals, line.Start/keptIntervals+1)
	}
	l.intervalsByTag[tag] = intervals
	l.resolution = l.resolution.Coarser(line.Resolution)
	return nil
}
