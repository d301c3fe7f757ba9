package compare

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"commitlab/bench/result"
)

// A Source is one side of a comparison of things that were measured separately.
type Source struct {
	// Path is a result, the directory of a configuration or run within one, an HdrHistogram interval
	// log, or a directory in which each log is one run.
	Path string

	// Unit is that of the values in the logs of other tools. Without it, nanoseconds are assumed.
	Unit time.Duration
	// With Tag, From or To, a part of a result is read as logs. Tag is the only tag to compare.
	Tag string
	// Only the intervals that start in [From, To) are used, counted from the start of each log's first
	// interval. A To of 0 means the end.
	From, To time.Duration
}

// Sources is the comparison of several sources with the first.
type Sources struct {
	Names, Paths []string // of each source; the names are those of the sides
	// Differences lists the conditions in which a source differs from the first, one sentence each.
	Differences []string
	// Comparisons has one element for each configuration or tag that all sources have, at least one.
	Comparisons []*Comparison
	// Notes say what else a reader must know, such as what was not compared, one sentence each.
	Notes []string

	gaps []string // failed runs and missing measurements, with which no Gate passes
}

func (s *Sources) note(format string, args ...any) {
	if note := fmt.Sprintf(format, args...); !slices.Contains(s.Notes, note) {
		s.Notes = append(s.Notes, note)
	}
}

// A group is the runs of one configuration on one disk, or one tag in a set of logs.
type group struct {
	Side
	table *Table // nil for logs
}

// Compare reads at least one source, and compares the others with the first. The lab's own runs are
// compared in the rows of Statistics, at the highest load that all sustained, and are paired if they
// belong to the same study. Other logs are compared tag by tag. If the sources have no configuration,
// tag or load in common, the error wraps ErrNothing.
func Compare(sources ...Source) (*Sources, error) {
	s := new(Sources)
	asLogs := false
	for _, source := range sources {
		if _, err := os.Stat(source.Path); err != nil {
			return nil, err
		}
		s.Paths = append(s.Paths, source.Path)
		_, _, inResult := result.Locate(source.Path)
		asLogs = asLogs || !inResult || source != Source{Path: source.Path, Unit: source.Unit}
	}
	s.Names = distinctNames(s.Paths)
	if asLogs {
		return s, s.compareLogs(sources)
	}
	return s, s.compareResults()
}

// distinctNames returns the base names of paths, or letters if those are equal or too long for a
// table.
func distinctNames(paths []string) (names []string) {
	const longest = 24
	for _, path := range paths {
		name, _, _ := strings.Cut(filepath.Base(path), ".hlog")
		if names = append(names, name); len(name) > longest || slices.Index(names, name) < len(names)-1 {
			names = nil
			for i := range paths {
				names = append(names, strings.Repeat(string(rune('A'+i%26)), 1+i/26))
			}
			break
		}
	}
	return names
}

// readResult returns the configurations of the i-th source, which must be in a result, and notes
// what qualifies them.
func (s *Sources) readResult(i int) (map[string]group, error) {
	root, holds, _ := result.Locate(s.Paths[i])
	r, err := result.Read(root)
	if err != nil {
		return nil, err
	}
	r.Runs = slices.DeleteFunc(r.Runs, func(run *result.Run) bool { return !holds(run) })
	tables, err := Analyze(r, "")
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.Paths[i], err)
	}
	found := map[string]group{}
	for _, t := range tables {
		for _, line := range t.failedRuns() {
			s.gaps = append(s.gaps, s.Names[i]+", "+line)
		}
		for _, missing := range t.NotInEffect {
			s.note("%s: %s", s.Names[i], missing.Line())
		}
		for _, row := range t.Rows {
			if name := row.Config; len(row.Runs) > 0 {
				if len(tables) > 1 {
					name += t.Disk.Suffix()
				}
				found[name] = group{row.side(), t}
			}
		}
	}
	if note := busyNote(r.Runs); note != "" {
		s.note("%s: %s", s.Names[i], note)
	}
	return found, nil
}

func (s *Sources) compareResults() error {
	var groups []map[string]group
	for i := range s.Paths {
		found, err := s.readResult(i)
		if err != nil {
			return err
		}
		groups = append(groups, found)
	}
	return s.match(groups, "configuration", "a path such as RESULT/runs/tuned", func(subject string, matched []group) error {
		paired := true
		for i, g := range matched[1:] {
			s.differences(i+1, matched[0], g)
			paired = paired && g.sharesBlock(matched[0])
		}
		return s.addRuns(subject, matched, paired, matched[0].table.Study.Latencies)
	})
}

// sharesBlock reports whether g and other have runs in the same block of one study.
func (g group) sharesBlock(other group) bool {
	return g.table.Dirs[0] == other.table.Dirs[0] && slices.ContainsFunc(g.runs, func(a *result.Run) bool {
		return slices.ContainsFunc(other.runs, func(b *result.Run) bool { return a.Block == b.Block })
	})
}

// match calls add for each name that all sources have, and notes the others. If each source has
// only one group, their names need not be equal. choice tells the user how to select a group.
func (s *Sources) match(groups []map[string]group, kind, choice string, add func(subject string, matched []group) error) error {
	var names [][]string
	var contents []string
	for i, g := range groups {
		names = append(names, slices.Sorted(maps.Keys(g)))
		contents = append(contents, s.Paths[i]+" has "+strings.Join(names[i], ", "))
	}
	single := !slices.ContainsFunc(names, func(n []string) bool { return len(n) != 1 })
	for _, name := range names[0] {
		var matched []group
		var subjects []string
		for i := range groups {
			if single {
				name = names[i][0]
			}
			if g, ok := groups[i][name]; ok {
				g.Name = s.Names[i]
				matched, subjects = append(matched, g), append(subjects, name)
			}
		}
		if len(matched) < len(groups) {
			s.gaps = append(s.gaps, name+": the baseline has it, but another side does not")
			continue
		}
		subject := strings.Join(byFrequency(subjects), " and ")
		if slices.Equal(subjects, s.Names) && kind != "tag" {
			subject = ""
		}
		if err := add(subject, matched); err != nil {
			return err
		}
		for i, name := range subjects {
			delete(groups[i], name)
		}
	}
	if len(s.Comparisons) == 0 {
		return fmt.Errorf("%w: no %s is common to all, so choose one of each with %s: %s", ErrNothing, kind, choice, strings.Join(contents, "; "))
	}
	for i, rest := range groups {
		if len(rest) > 0 {
			s.note("Not compared, because not all have the %s: %s in %s.", kind, strings.Join(slices.Sorted(maps.Keys(rest)), ", "), s.Names[i])
		}
	}
	return nil
}

func sidesOf(groups []group) (sides []Side) {
	for _, g := range groups {
		sides = append(sides, g.Side)
	}
	return sides
}

// addRuns compares runs of the lab, in Statistics and in the p99 of further metrics.
func (s *Sources) addRuns(subject string, groups []group, paired bool, further []result.Metric) error {
	load, ok := commonLoad(sidesOf(groups))
	if !ok {
		var loads []string
		for i, g := range groups {
			loads = append(loads, fmt.Sprintf("%s has %s", strings.TrimSuffix(s.Paths[i]+" ("+subject+")", " ()"), g.describeLoads()))
		}
		return fmt.Errorf("%w: latencies are compared only under equal loads, but %s; measure them with the same --rate", ErrNothing, strings.Join(loads, ", and "))
	}
	c := compareLatencies(sidesOf(groups), load, paired, statisticsWith(further...), Operations)
	c.Subject = subject
	s.Comparisons = append(s.Comparisons, c)
	return nil
}

func (s Side) describeLoads() string {
	var puts, catchUps []string
	for _, run := range s.runs {
		for _, step := range run.Steps {
			puts, catchUps = append(puts, fmt.Sprintf("%.0f", step.Offered)), append(catchUps, fmt.Sprint(step.CatchUpOffered/1e6))
		}
	}
	return fmt.Sprintf("%s appends/s with a catch-up of %s MB/s", strings.Join(byFrequency(puts), ", "), strings.Join(byFrequency(catchUps), ", "))
}

// differences adds the conditions in which b, of the i-th source, differs from a, of the first.
func (s *Sources) differences(i int, a, b group) {
	differ := func(what, x, y string) {
		sentence := fmt.Sprintf("%s: %s in %s, %s in %s", what, cmp.Or(x, "none"), s.Names[0], cmp.Or(y, "none"), s.Names[i])
		if x != y && !slices.Contains(s.Differences, sentence) {
			s.Differences = append(s.Differences, sentence)
		}
	}
	x, y := a.conditions(), b.conditions()
	both := maps.Clone(x)
	maps.Copy(both, y)
	for _, name := range slices.Sorted(maps.Keys(both)) {
		differ(name, x[name], y[name])
	}
	for _, d := range a.table.Study.Machine.Diff(b.table.Study.Machine) {
		differ(d.Fact, d.A, d.B)
	}
}

// conditions returns everything by name that may change a latency, except the store, the machine
// and the rates.
func (g group) conditions() map[string]string {
	t := g.table
	all := map[string]string{"pressure": t.Study.Pressure, "disk": t.Disk.String(), "step duration": t.Disk.Steps[0].Duration.String(), "memory limit": "applied"}
	if memoryLimit(g.runs) == 0 {
		delete(all, "memory limit")
	}
	var fields map[string]json.RawMessage
	_ = json.Unmarshal(t.Study.Workload.Definition, &fields) // a result without one has no fields
	for name, value := range fields {
		var text bytes.Buffer
		if !slices.Contains([]string{"name", "notes", "rate", "peak", "steps", "duration"}, name) && json.Compact(&text, value) == nil {
			all["workload "+name] = strings.ReplaceAll(text.String(), `"`, "")
		}
	}
	return all
}
