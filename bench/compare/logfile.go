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
	path       string
	prefix     string                // of its tags, such as "tuned/" in the directory of that configuration
	tags       map[string]*hist.Dist // none is empty
	resolution hist.Resolution
	incomplete bool // see Table.ranWithout; set in the first log of a source
}

// hasOnlyTags reports whether l is the log of another tool or of a benchmark, and so has no steps.
func (l log) hasOnlyTags() bool { return !l.Own || l.prefix != "" }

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
