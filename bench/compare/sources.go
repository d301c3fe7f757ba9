package compare

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"commitlab/bench/compare/internal/latencyfile"
	"commitlab/bench/result"
)

// A Source is one side of a comparison of things that were measured separately.
type Source struct {
	// Path is a result, the directory of a configuration or run within one, a file of latencies, a
	// directory in which each such file is one run, or "-" for standard input.
	Path string

	// Unit is that of the values in files that do not give their own.
	Unit time.Duration
	// In a table, Column has the latencies and By the operations. Decimal is its decimal mark.
	Column, By string
	Decimal    rune
	// With Tag, From or To, a part of a result is read as logs. Tag is the only tag to compare.
	Tag string
	// Only the intervals that start in [From, To) are used, counted from the start of each log's
	// first interval. A To of 0 means the end.
	From, To time.Duration
}

func (s Source) options() latencyfile.Options {
	return latencyfile.Options{
		Unit: s.Unit, Tag: s.Tag, From: s.From, To: s.To, Column: s.Column, By: s.By, Decimal: s.Decimal,
	}
}

// Sources is the comparison of several sources with the first.
type Sources struct {
	Names, Paths []string // of each source; the names are those of the sides
	// Differences lists the conditions in which a source differs from the first.
	// MinorDifferences does the same for the facts of a machine that rarely change a latency.
	Differences, MinorDifferences []Difference
	// SpeedChanges lists the sources that ran on an evidently faster or slower machine than the first.
	// They get no verdicts.
	SpeedChanges []SpeedChange
	// Comparisons has one element for each configuration or tag that all sources have, at least
	// one.
	Comparisons []*Comparison
	// These are set if files are compared by their tags. Tags and Comparisons then have the worst first.
	// Work has no rows, but the deficits of each side in all tags, again the worst first.
	Tags []*Tag
	Work *Comparison
	// Studies holds the plan of each result that a source is a part of, by its directory.
	Studies map[string]result.Study
	// Notes say what else a reader must know, such as what was not compared, one sentence each.
	Notes []string

	totals []*Tag // the requests of whole files

	missingData []string // failed runs and missing measurements, with which no Gate passes
	surplus     []string // what only some logs have, or only a later source; a Gate passes with a caveat
}

// WorkComparisons returns the comparisons whose sides have the deficits.
func (s *Sources) WorkComparisons() []*Comparison {
	if s.Work != nil {
		return []*Comparison{s.Work}
	}
	return s.Comparisons
}

// Omissions lists what could not be compared, such as a failed run or a tag that only one side has.
func (s *Sources) Omissions() []string { return slices.Concat(s.missingData, s.surplus) }

func (s *Sources) addNote(format string, args ...any) {
	s.Notes = result.AppendNew(s.Notes, fmt.Sprintf(format, args...))
}

// A group is the runs of one configuration on one disk, or one tag in a set of logs.
type group struct {
	Side
	table *Table // nil for logs
}

// Compare reads at least one source, and compares the others with the first. If the sources have no
// configuration, tag or load in common, the error wraps ErrNothing.
//
// For results, it compares the latencies listed in [Statistics], at the highest load that all
// sustained. Runs of the same study are paired. If any source is outside a result, or selects a tag
// or a time range, all sources are instead read as files of latencies. The logs of the lab's runs
// are compared by their steps, unless a tag is selected. All others are compared tag by tag.
func Compare(sources ...Source) (*Sources, error) {
	s := &Sources{Studies: map[string]result.Study{}}
	asLogs := false
	for _, source := range sources {
		if _, err := os.Stat(source.Path); err != nil && source.Path != latencyfile.Stdin {
			return nil, err
		}
		s.Paths = append(s.Paths, source.Path)
		_, _, inResult := result.Locate(source.Path)
		selectsLines := source.Tag != "" || source.From != 0 || source.To != 0
		if selectsLines || !inResult {
			asLogs = true
		}
	}
	s.Names = distinctNames(sources)
	var err error
	if asLogs {
		err = s.compareLogs(sources)
	} else {
		err = s.compareResults()
	}
	confirm(claimsOf(s.Comparisons...))
	for _, c := range s.Comparisons {
		c.findDoubts()
	}
	if err == nil && s.Work != nil {
		s.concludeTags()
	}
	return s, err
}

// readResult analyzes the i-th source, which must be a result directory or a part of one. It
// returns the valid runs, grouped by configuration name. If the study has several disks, the names
// also identify the disk.
//
// It records failed runs in s.missingData. It adds notes if a requested feature was not in effect,
// or if the machine was busy with other work.
func (s *Sources) readResult(i int) (map[string]group, error) {
	root, containsRun, _ := result.Locate(s.Paths[i])
	r, err := result.Read(root)
	if err != nil {
		return nil, err
	}
	s.Studies[root] = r.Study
	r.Runs = filter(r.Runs, containsRun)
	tables, err := Analyze(r, "")
	if err != nil {
		return nil, fmt.Errorf("%s: %w", s.Paths[i], err)
	}
	groupsByName := map[string]group{}
	for _, t := range tables {
		for _, line := range t.failedRuns() {
			s.missingData = append(s.missingData, s.Names[i]+", "+line)
		}
		for _, missing := range t.NotInEffect {
			s.addNote("%s: %s", s.Names[i], missing.Line())
		}
		for _, row := range t.Rows {
			if len(row.Runs) == 0 {
				continue
			}
			name := row.Config
			if len(tables) > 1 {
				name += t.Disk.LabelSuffix()
			}
			groupsByName[name] = group{row.side(), t}
		}
	}
	if note := busyNote(r.Runs); note != "" {
		s.addNote("%s: %s", s.Names[i], note)
	}
	return groupsByName, nil
}

// compareResults compares each configuration that all of the results have.
func (s *Sources) compareResults() error {
	var groups []map[string]group
	for i := range s.Paths {
		groupsByName, err := s.readResult(i)
		if err != nil {
			return err
		}
		groups = append(groups, groupsByName)
	}
	err := s.compareMatching(groups, byConfig, s.addConfigComparison)
	s.withdrawVerdicts()
	return err
}

// addConfigComparison adds the comparison of one configuration, given its group in each result, and
// lists how their conditions differ. Runs are paired only if every group shares a block with the
// baseline.
func (s *Sources) addConfigComparison(subject string, matched []group) error {
	baseline := matched[0]
	c := &Comparison{Subject: subject, Paired: true}
	for i, g := range matched[1:] {
		sourceIndex := i + 1
		s.addDifferences(sourceIndex, baseline, g)
		if !g.sharesBlock(baseline) {
			c.Paired = false
		}
	}
	if err := s.addAtCommonLoad(c, matched, statisticsWith(baseline.table.Study.ExtraMetrics...)); err != nil {
		return err
	}
	for i, g := range matched {
		if !g.sharesBlock(baseline) && g.sameGeneratorWork(baseline) {
			s.checkSpeed(c, i)
		}
	}
	return nil
}

// sharesBlock reports whether g and other have runs in the same block of one study.
func (g group) sharesBlock(other group) bool {
	sameStudy := g.table.Dirs[0] == other.table.Dirs[0]
	if !sameStudy {
		return false
	}
	for _, run := range g.runs {
		if slices.ContainsFunc(other.runs, func(o *result.Run) bool { return o.Block == run.Block }) {
			return true
		}
	}
	return false
}

func sidesOf(groups []group) (sides []Side) {
	for _, g := range groups {
		sides = append(sides, g.Side)
	}
	return sides
}

// addAtCommonLoad fills in c with the statistics of the groups at their commonLoad, and appends c
// to s.Comparisons. It is an error if the groups have no load in common.
func (s *Sources) addAtCommonLoad(c *Comparison, groups []group, statistics []Statistic) error {
	sides := sidesOf(groups)
	load, ok := commonLoad(sides)
	if !ok {
		return s.unequalLoadsError(c.Subject, sides)
	}
	c.Load = load
	c.evaluate(sides, statistics)
	s.Comparisons = append(s.Comparisons, c)
	return nil
}

// unequalLoadsError returns an error that lists the loads of each side.
func (s *Sources) unequalLoadsError(subject string, sides []Side) error {
	var loads []string
	for i, side := range sides {
		name := s.Paths[i]
		if subject != "" {
			name += " (" + subject + ")"
		}
		loads = append(loads, name+" has "+side.describeLoads())
	}
	return fmt.Errorf("%w: latencies are compared only under equal loads, but %s; measure them with the same --rate",
		ErrNothing, strings.Join(loads, ", and "))
}

// describeLoads lists the distinct append rates and catch-up rates of all steps of s.
func (s Side) describeLoads() string {
	var appendRates, catchUpRates []string
	for _, run := range s.runs {
		for _, step := range run.Steps {
			appendRates = append(appendRates, fmt.Sprintf("%.0f", step.Offered))
			rate := fmt.Sprint(step.CatchUpOffered / 1e6)
			if step.CatchUpOffered == result.MaxCatchUp {
				rate = "max"
			}
			catchUpRates = append(catchUpRates, rate)
		}
	}
	return fmt.Sprintf("%s appends/s with a catch-up of %s MB/s",
		strings.Join(distinctByFrequency(appendRates), ", "), strings.Join(distinctByFrequency(catchUpRates), ", "))
}
