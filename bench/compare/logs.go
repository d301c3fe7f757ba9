package compare

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"commitlab/bench/compare/internal/latencyfile"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// The values of a tag are compared as those of a metric without a name.
const tagMetric result.Metric = ""

var tagStatistics = []Statistic{{Percentile: 50}, {Percentile: 99}, {Percentile: 99.9}, {Percentile: 100}}

// compareLogs compares sources that are interval logs. If all logs come from the lab's runs and no
// tag is selected, they are compared by their steps. Otherwise they are compared by tag.
func (s *Sources) compareLogs(sources []Source) error {
	var logsBySource [][]log
	var pipe bytes.Buffer
	bySteps := true
	for i, source := range sources {
		options := source.options()
		if len(sources) > 1 && !slices.ContainsFunc(sources, func(other Source) bool { return other.Path != source.Path }) {
			options.Replay = &pipe // several columns or tags of one path
		}
		logs, err := s.readLogs(source, options)
		if err != nil {
			return err
		}
		logsBySource = append(logsBySource, logs)
		// A store gets no verdict if a technique that it needs, such as mlock, was not in effect.
		// Logs do not record that, so read it from the result directory that contains them.
		if _, _, inResult := result.Locate(source.Path); inResult {
			configs, err := s.readResult(i)
			if err != nil {
				return err
			}
			// The logs belong to one configuration. The first log holds the flag for all of them.
			for _, g := range configs {
				logs[0].missingTechnique = g.missingTechnique
			}
		}
		if source.Tag != "" || slices.ContainsFunc(logs, log.hasOnlyTags) {
			bySteps = false
		}
	}
	if bySteps {
		return s.compareSteps(logsBySource)
	}
	return s.compareTags(sources, logsBySource)
}

// compareTags compares the work of each tag, and the latencies of those that all sources have.
func (s *Sources) compareTags(sources []Source, logsBySource [][]log) error {
	files := make([][]*latencyfile.File, len(sources))
	for i, logs := range logsBySource {
		for _, l := range logs {
			files[i] = append(files[i], l.File)
		}
	}
	if note := latencyfile.MergeTags(files); note != "" {
		s.addNote("%s", note)
	}
	s.separateOperations(logsBySource)
	var groups []map[string]group
	for i, logs := range logsBySource {
		tags, err := s.groupByTag(sources[i], logs)
		if err != nil {
			return err
		}
		groups = append(groups, tags)
	}
	hasLatencies := func(tags map[string]group) bool {
		return slices.ContainsFunc(sortedKeys(tags), func(tag string) bool { return len(tags[tag].runs) > 0 })
	}
	if !slices.ContainsFunc(groups, hasLatencies) {
		return fmt.Errorf("%w: all requests failed in %s", ErrNothing, strings.Join(s.Paths, " and "))
	}
	s.countWork(sources, logsBySource, groups)
	s.matchUnserved(groups)
	return s.compareMatching(groups, byTag, func(subject string, matched []group) error {
		c := &Comparison{Subject: subject}
		c.evaluate(sidesOf(matched), tagStatistics)
		s.Comparisons = append(s.Comparisons, c)
		return nil
	})
}

// matchUnserved deals with the tags that have no latencies on a side because it did not serve them. They are
// left out, since the deficit says more. If no tag would remain, that side gets empty groups instead.
func (s *Sources) matchUnserved(groups []map[string]group) {
	sidesWithout := func(name string) (sides []int) {
		for i := range groups {
			if _, ok := groups[i][name]; !ok {
				sides = append(sides, i)
			}
		}
		return sides
	}
	anyCommon := slices.ContainsFunc(sortedKeys(groups[0]), func(name string) bool { return sidesWithout(name) == nil })
	var isEmpty []bool
	for _, tags := range groups {
		isEmpty = append(isEmpty, len(tags) == 0)
	}
	for _, t := range s.Tags {
		sides := sidesWithout(t.Name)
		if len(sides) == len(groups) {
			continue
		}
		for _, side := range sides {
			switch {
			case !anyCommon && (isEmpty[side] || t.Outcomes[side].Failed > 0):
				groups[side][t.Name] = group{}
			case anyCommon && t.hasDeficit(side):
				for _, tags := range groups {
					delete(tags, t.Name)
				}
			}
		}
	}
}

// compareSteps converts each log that the lab wrote back to a run, and compares the runs at a load
// that all sources have.
func (s *Sources) compareSteps(logsBySource [][]log) error {
	var groups []group
	for i, logs := range logsBySource {
		// Only the first log of a source says whether a requested technique failed to take effect.
		g := group{Side: Side{Name: s.Names[i], missingTechnique: logs[0].missingTechnique}}
		for _, l := range logs {
			run, err := l.asRun()
			if err != nil {
				return err
			}
			g.runs = append(g.runs, run)
		}
		groups = append(groups, g)
	}
	s.addNote("Logs do not record the workload, disk or machine. Compare the result directories to check those.")
	return s.addAtCommonLoad(&Comparison{}, groups, Statistics)
}

// asRun converts l to a run. l must have been written by this lab, not by another tool.
func (l log) asRun() (*result.Run, error) {
	run := &result.Run{Config: filepath.Base(l.Path), Steps: l.Steps}
	for tag, intervals := range l.Intervals {
		step, metric, err := result.ParseTag(tag)
		if err != nil || step >= len(run.Steps) {
			return nil, fmt.Errorf("%w: %s does not record the load of %q; compare it with --tag", ErrNothing, l.Path, tag)
		}
		addIntervals(run, step, metric, intervals)
	}
	return run, nil
}

// addIntervals stores the intervals of a metric in a step of run, together with their summary.
func addIntervals(run *result.Run, step int, m result.Metric, intervals []result.Interval) {
	for _, in := range intervals {
		in.Step, in.Metric = step, m
		run.Intervals = append(run.Intervals, in)
	}
	if run.Steps[step].Latency == nil {
		run.Steps[step].Latency = map[result.Metric]result.Summary{}
	}
	run.Steps[step].Latency[m] = result.Summarize(run.MergedDist(step, m))
}

// groupByTag converts the logs of a source to one group of runs for each tag, or only for
// source.Tag if that is set. Caveats about the logs are added to the notes.
//
// The comparison code works on runs. The values of one tag in one log therefore become an
// artificial run, with one step and the one metric tagMetric.
func (s *Sources) groupByTag(source Source, logs []log) (map[string]group, error) {
	groups := map[string]group{}
	kindsByTag := map[string][]logKind{} // a tag is expected in every log of these kinds
	logsPerKind := map[logKind]int{}
	for i, k := range kindsOf(logs) {
		l := logs[i]
		if len(l.Intervals) > 0 && !l.HasAllRequests { // otherwise the counts show what is missing
			logsPerKind[k]++
		}
		if l.WrittenByLab {
			s.addNote("The loads of the steps are not checked when tags are compared.")
		}
		for tag, intervals := range l.Intervals {
			run := &result.Run{Config: filepath.Base(l.Path), Steps: []result.Step{{MetObjective: true}}}
			addIntervals(run, 0, tagMetric, intervals)
			missing, resolution := l.Missing[tag], l.Resolution[tag]
			tag = l.fullTag(tag)
			kindsByTag[tag] = result.AppendNew(kindsByTag[tag], k)
			g := groups[tag]
			g.runs = append(g.runs, run)
			g.resolution = g.resolution.Coarser(resolution)
			g.missingPercentiles = append(g.missingPercentiles, missing...)
			g.interpolated = g.interpolated || l.Interpolated
			g.shapeUnknown = g.shapeUnknown || l.ShapeUnknown
			g.CountUnknown = g.CountUnknown || l.CountUnknown
			g.missingTechnique = logs[0].missingTechnique // the first log holds it for all logs
			groups[tag] = g
		}
	}
	if source.Tag != "" && len(groups) > 0 {
		selected, ok := groups[source.Tag]
		hasFailed := func(l log) bool { // then the empty group shows that
			k := l.Kinds[source.Tag]
			return k != nil && k.Role < latencyfile.Outcome
		}
		if !ok && !slices.ContainsFunc(logs, hasFailed) {
			return nil, fmt.Errorf("%w: %s has no tag %q, only %s", ErrNothing, source.Path, source.Tag, listNames(groups))
		}
		groups = map[string]group{source.Tag: selected}
	}
	for _, tag := range sortedKeys(groups) {
		expectedLogs := 0
		for _, k := range kindsByTag[tag] {
			expectedLogs += logsPerKind[k]
		}
		s.noteTagProblems(source, tag, groups[tag].runs, expectedLogs)
	}
	return groups, nil
}

// noteTagProblems says if a tag is missing from some logs, or has values that are out of range.
func (s *Sources) noteTagProblems(source Source, tag string, runs []*result.Run, logCount int) {
	if len(runs) < logCount {
		s.addNote("Only %d of the %d logs in %s have values for %s.", len(runs), logCount, source.Path, tag)
		s.surplus = append(s.surplus,
			fmt.Sprintf("%s: only %d of the %d logs in %s have it", tag, len(runs), logCount, source.Path))
	}
	outOfRange := func(run *result.Run) bool { return run.Steps[0].Latency[tagMetric].Max > hist.HighestNs }
	if slices.ContainsFunc(runs, outOfRange) {
		s.addNote("%s has values above %v for %s; check the unit. "+
			"A percentile above that limit is shown as the maximum.",
			source.Path, time.Duration(hist.HighestNs), tag)
	}
}
