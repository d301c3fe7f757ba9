package compare

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"commitlab/bench/compare/internal/latencyfile"
	"commitlab/bench/internal/textfile"
	"commitlab/bench/result"
)

// Untagged is the name given to latencies that have no tag.
const Untagged = latencyfile.Untagged

// A log is the selected part of a file of latencies. It is one run, because its values are not
// independent samples.
type log struct {
	*latencyfile.File
	tagPrefix        string   // such as "tuned/" in the directory of that configuration
	metricPrefix     string   // such as "clat/" in a directory of fio's logs
	threads          []string // of fio, whose files were merged
	missingTechnique bool     // see Table.missedRequiredFeature; set in the first log of a source
}

// hasOnlyTags reports whether l is the log of another tool or of a benchmark, and so has no steps.
func (l log) hasOnlyTags() bool { return !l.WrittenByLab || l.tagPrefix != "" }

// fullTag returns the name under which a tag of the file is compared.
func (l log) fullTag(tag string) string {
	return strings.TrimSuffix(l.tagPrefix+l.metricPrefix+tag, "/"+Untagged)
}

// A logKind says which logs are runs of the same thing: those with the same configuration of a Go benchmark,
// and with the same operation in their header and in their name.
type logKind struct{ prefix, declared, named string }

func kindsOf(logs []log) (kinds []logKind) {
	for i, name := range operationNames(logs) {
		kinds = append(kinds, logKind{logs[i].tagPrefix + logs[i].metricPrefix, logs[i].Operation, name})
	}
	return kinds
}

// mergeThreads merges the logs that the threads of one run of fio wrote for one metric. fio numbers the
// threads of all jobs in a run, so a number that repeats starts another run.
func mergeThreads(logs []log) (runs []log) {
	latest := map[[2]string]int{} // the index in runs, by operation and metric
	for i, name := range operationNames(logs) {
		l, kind := logs[i], [2]string{name, logs[i].Metric}
		j, seen := latest[kind]
		if !seen || l.Thread == "" || slices.Contains(runs[j].threads, l.Thread) {
			l.threads, latest[kind] = []string{l.Thread}, len(runs)
			runs = append(runs, l)
			continue
		}
		runs[j].threads = append(runs[j].threads, l.Thread)
		runs[j].Merge(l.File)
	}
	return runs
}

var notDigits = regexp.MustCompile(`\D+`)

// mergeFailures adds each log in which YCSB records the failures of an operation to the log of the same
// run, whose name has the same numbers.
func mergeFailures(logs []log) (runs []log) {
	for _, l := range logs {
		i := slices.IndexFunc(logs, func(other log) bool {
			return l.Operation != "" && len(l.Intervals) == 0 && len(other.Intervals) > 0 && other.Operation == l.Operation &&
				notDigits.ReplaceAllString(other.Stem, "") == notDigits.ReplaceAllString(l.Stem, "")
		})
		if i < 0 {
			runs = append(runs, l)
		} else {
			logs[i].Merge(l.File)
		}
	}
	return runs
}

// readLogs returns the runs of a source.
func (s *Sources) readLogs(source Source, options latencyfile.Options) (logs []log, err error) {
	paths, fromBenchmarks, err := logFiles(source.Path)
	if err != nil {
		return nil, err
	}
	for _, path := range paths {
		file, err := latencyfile.Read(path, options)
		if errors.Is(err, latencyfile.ErrOtherMeasure) && len(paths) > 1 {
			s.addNote("fio's logs of rates, and its empty logs of submission times, are left out.")
			continue
		} else if err != nil {
			return nil, err
		} else if file.IsCleanup() && len(paths) > 1 {
			continue
		}
		l := log{File: file}
		if fromBenchmarks {
			l.tagPrefix = filepath.Base(filepath.Dir(path)) + "/"
		} else if l.Metric != "" && path != source.Path {
			l.metricPrefix = l.Metric + "/"
		}
		if l.Partial && len(paths) == 1 {
			return nil, fmt.Errorf("%w: the run of %s has not finished", ErrNothing, path)
		} else if s.admit(l) {
			logs = append(logs, l)
		}
	}
	if logs == nil {
		return nil, noValuesError(source)
	}
	return mergeFailures(mergeThreads(logs)), nil
}

// admit reports whether a log can be compared, and records what is missing from it.
func (s *Sources) admit(l log) bool {
	s.Notes = result.AppendNew(s.Notes, l.Notes...)
	gaps, usable := l.Gaps, false
	switch {
	case l.Partial:
		s.addNote("%s is left out, because its run has not finished.", l.Path)
		gaps = []string{"partial"}
	case len(l.Intervals) == 0 && !l.HasFailures():
		s.addNote("%s has no values to compare.", l.Path)
		gaps = []string{"no values"}
	default:
		usable = true
	}
	for _, gap := range gaps {
		s.missingData = result.AppendNew(s.missingData, l.Path+": "+gap)
	}
	return usable
}

func noValuesError(source Source) error {
	timeSuffix := ""
	if source.From > 0 || source.To > 0 {
		timeSuffix = " in the selected time"
	}
	return fmt.Errorf("%w: %s has no latencies%s", ErrNothing, latencyfile.Name(source.Path), timeSuffix)
}

// logFiles returns path itself, unless it is a directory. There it looks in turn for
//
//   - interval logs, and the latency.hlog of each subdirectory
//   - the logs of the Go benchmarks, which have a subdirectory for each configuration
//   - any other files
func logFiles(path string) (files []string, fromBenchmarks bool, err error) {
	if info, err := os.Stat(path); path == latencyfile.Stdin || err != nil || !info.IsDir() {
		return []string{path}, false, nil // reading it reports the error
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, false, err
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
	if len(files) > 0 {
		return files, false, nil
	}
	if files = benchmarkLogs(path); len(files) > 0 {
		return files, true, nil
	}
	return others, false, checkOtherFiles(path, others)
}

// checkOtherFiles returns an error unless the files of a directory can all be runs. They need the same
// extension, because nothing else distinguishes a list of latencies from a process ID, for example.
func checkOtherFiles(dir string, files []string) error {
	if result.IsWhole(dir) {
		return fmt.Errorf("%s is a whole result, which can be compared only with another result, "+
			"and without --tag, --from and --to; or choose a configuration in %s", dir, filepath.Join(dir, "runs"))
	}
	if err := textfile.WrongKindError(dir, textfile.Latencies); err != nil {
		return err
	}
	extension := func(path string) string {
		name := strings.TrimSuffix(strings.ToLower(path), ".gz")
		return strings.TrimRight(filepath.Ext(name), ".0123456789")
	}
	if i := slices.IndexFunc(files, func(path string) bool { return extension(path) != extension(files[0]) }); i >= 0 {
		return fmt.Errorf("%s and %s are different kinds of file; each file of such a directory is one run, "+
			"so all must have the same extension", files[0], files[i])
	}
	return nil
}

// benchmarkLogs returns the logs of go test -bench -hlog, which has a directory for each
// configuration.
func benchmarkLogs(dir string) (files []string) {
	names, _ := fs.Glob(os.DirFS(dir), "*/*") // which fails only for a bad pattern
	for _, name := range names {
		if path := filepath.Join(dir, name); isLog(path) {
			files = append(files, path)
		}
	}
	return files
}

// isLog reports whether a file is an interval log. The name counts too, so that an empty or corrupt
// log is reported.
func isLog(path string) bool {
	return strings.HasSuffix(strings.TrimSuffix(path, ".gz"), ".hlog") || textfile.IsIntervalLogFile(path)
}
