package compare

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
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
	path             string
	tagPrefix        string                // such as "tuned/" in the directory of that configuration
	valuesByTag      map[string]*hist.Dist // none is empty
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
		case len(l.valuesByTag) == 0:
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
		return wrongKind // says what the path is instead
	}
	timeSuffix := ""
	if source.From > 0 || source.To > 0 {
		timeSuffix = " in the selected time"
	}
	return fmt.Errorf("%w: %s has no HdrHistogram log with values%s", ErrNothing, source.Path, timeSuffix)
}

// logFiles returns path itself if it is a file. For a directory, it returns the logs directly in
// it, and the latency.hlog of each subdirectory.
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
	for _, e := range entries {
		entryPath := filepath.Join(path, e.Name())
		runLog := filepath.Join(entryPath, result.LogFile)
		if isLogName(entryPath) {
			files = append(files, entryPath)
		} else if _, err := os.Stat(runLog); err == nil {
			files = append(files, runLog)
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
		if isLogName(name) {
			files = append(files, filepath.Join(dir, name))
		}
	}
	return files, nil
}

func isLogName(name string) bool { return strings.HasSuffix(strings.TrimSuffix(name, ".gz"), ".hlog") }

// readLog reads one log and merges the intervals of each tag, within the time that the source
// selects. An incomplete last line is skipped with a note, unless it is the only interval.
func (s *Sources) readLog(path string, source Source) (log, error) {
	text, err := textfile.ReadFile(path)
	if err != nil {
		return log{}, err
	}
	l := log{LogHeader: result.ReadLogHeader(text), path: path, valuesByTag: map[string]*hist.Dist{}}
	if l.InNanoseconds { // the unit that the log declares overrides the user's
		source.Unit = time.Nanosecond
	}
	var firstStart *time.Duration // nil until an interval has been read
	err = result.ScanLog(text, cmp.Or(source.Unit, time.Nanosecond), func(line result.LogLine) error {
		if firstStart == nil {
			firstStart = &line.Start
		}
		elapsed := max(line.Start-*firstStart, 0) // a later line may start before the first
		if !source.selects(elapsed) || line.Values.Count() == 0 {
			return nil
		}
		return l.add(line)
	})
	if errors.Is(err, result.ErrTornLog) && firstStart != nil {
		s.addNote("The last line of %s is incomplete, so that interval is missing.", path)
		s.missingData = append(s.missingData, path+": incomplete")
	} else if err != nil {
		if wrongKind := textfile.WrongKindError(path, textfile.IntervalLog); wrongKind != nil {
			return l, wrongKind // says what the file is instead
		}
		return l, fmt.Errorf("read %s as an HdrHistogram interval log: %w", path, err)
	}
	for tag, sum := range l.valuesByTag {
		l.valuesByTag[tag] = sum.Clone() // a clone uses less memory
	}
	return l, nil
}

// add merges the values of a line into those of its tag. It fails if the tag then has too many
// values. The log keeps the coarsest resolution of its lines.
func (l *log) add(line result.LogLine) error {
	tag := cmp.Or(line.Tag, Untagged)
	if l.valuesByTag[tag] == nil {
		l.valuesByTag[tag] = new(hist.Dist)
	}
	l.valuesByTag[tag].Add(line.Values)
	if l.valuesByTag[tag].Count() > hist.MaxCount {
		return fmt.Errorf("got more than %d values", hist.MaxCount)
	}
	l.resolution = l.resolution.Coarser(line.Resolution)
	return nil
}
