package compare

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/compare/stat"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// ErrNothing reports that the input holds no valid measurement.
var ErrNothing = errors.New("nothing to compare")

// Analyze evaluates the runs of a study, which need not be finished, and returns a table for each of
// its disks. baseline names the configuration that the others are compared with; if it is empty,
// that is the first. If no run is valid, the error wraps ErrNothing and gives the reason. The only
// other error is an unknown baseline.
func Analyze(r *result.Result, baseline string) (tables []*Table, err error) {
	var names []string
	for _, c := range r.Study.Configs {
		names = append(names, c.Name)
	}
	if i := slices.Index(names, baseline); i >= 0 {
		names = slices.Insert(slices.Delete(names, i, i+1), 0, baseline)
	} else if baseline != "" {
		return nil, fmt.Errorf("the baseline is %q, want one of %s", baseline, strings.Join(names, ", "))
	}
	runs := slices.Clone(r.Runs)
	slices.SortStableFunc(runs, func(a, b *result.Run) int {
		return cmp.Or(a.Block-b.Block, slices.Index(names, a.Config)-slices.Index(names, b.Config))
	})
	switch {
	case len(runs) == 0:
		return nil, fmt.Errorf("%w: no run has finished", ErrNothing)
	case !slices.ContainsFunc(runs, (*result.Run).Valid):
		return nil, fmt.Errorf("%w: no run is valid; the first, of %s, has the status %s: %s", ErrNothing, runs[0].Config, runs[0].Status, runs[0].Error)
	}
	// Distributions that were merged from only some of the runs would be misleading.
	withoutLogs := slices.ContainsFunc(runs, logMissing)
	for i := 0; withoutLogs && i < len(runs); i++ {
		runs[i] = new(*runs[i])
		runs[i].Intervals = nil
	}
	for i, d := range r.Study.Disks {
		t := &Table{Dirs: r.Dirs, Study: r.Study.On(d), Disk: d, WithoutLogs: withoutLogs}
		t.evaluate(names, slices.DeleteFunc(slices.Clone(runs), func(run *result.Run) bool { return r.Study.DiskOf(run) != i }))
		if len(tables) > 0 && t.Searched() {
			t.compareDisks(tables[0])
		}
		tables = append(tables, t)
	}
	return tables, nil
}

// evaluate fills in t from the runs on its disk, with one row for each of the configurations.
func (t *Table) evaluate(configs []string, runs []*result.Run) {
	t.DiskLimit = diskLimit(t.Disk, t.Study.Workload)
	t.listRuns(runs)
	t.addShortfalls(runs)
	for _, name := range configs {
		if t.Disk.Has(name) {
			t.Rows = append(t.Rows, t.newRow(name, runs))
		}
	}
	var sides []Side
	for i := range t.Rows {
		row := &t.Rows[i]
		if len(row.Runs) > 0 && t.techniqueOf(row.Config) == nil {
			sides = append(sides, row.side())
		}
		if i > 0 && t.Searched() && t.techniqueOf(row.Config) == nil {
			row.Ratio, row.Verdict = row.compareRates(&t.Rows[0])
		}
	}
	switch techniques := slices.ContainsFunc(t.Study.Configs, func(c result.Config) bool { return c.Technique != nil }); {
	case t.Disk.Condition.Name != "" && len(sides) > 1:
		for _, other := range sides[:len(sides)-1] {
			t.addLatencies(nil, []Side{other, sides[len(sides)-1]})
		}
	case !techniques || len(sides) > 1:
		t.addLatencies(nil, sides)
	}
	t.addTechniques()
	t.addNotes(runs)
}

// addLatencies compares sides in the latencies of the study, and in that which a technique should
// help, unless that is nil. It does nothing if no side has a valid run.
func (t *Table) addLatencies(technique *result.Technique, sides []Side) {
	subject, further := "", t.Study.Latencies
	if technique != nil {
		subject, further = technique.Name, append([]result.Metric{technique.Helps}, further...)
	}
	load, ok := commonLoad(sides)
	if !ok {
		return
	}
	c := compareLatencies(sides, load, true, statisticsWith(further...), Operations)
	var runs []*result.Run
	for _, s := range sides {
		runs = append(runs, s.runs...)
	}
	c.Subject, c.Technique = subject, technique
	c.Workload, c.Disk, c.MemoryBytes = t.Study.Workload, t.Disk, memoryLimit(runs)
	t.Latencies = append(t.Latencies, c)
}

// memoryLimit returns the lowest limit of runs, which must not be empty.
func memoryLimit(runs []*result.Run) int64 {
	return slices.MinFunc(runs, func(a, b *result.Run) int { return cmp.Compare(a.MemoryLimitBytes, b.MemoryLimitBytes) }).MemoryLimitBytes
}

// compareDisks compares each configuration with itself on another disk.
func (t *Table) compareDisks(other *Table) {
	for i := range t.Rows {
		row := &t.Rows[i]
		row.DiskRatio, row.DiskVerdict = row.compareRates(&other.Rows[i])
	}
}

// listRuns counts the complete blocks, and collects the failures and the notes of the runs.
func (t *Table) listRuns(runs []*result.Run) {
	finished := map[int]int{}
	for _, run := range runs {
		if run.Status != result.OK {
			t.Failures = append(t.Failures, Failure{run.Config, run.Block, run.Status, run.Error, run.Valid()})
		}
		if run.Status != result.Interrupted {
			if finished[run.Block]++; finished[run.Block] == len(t.Study.Configs) {
				t.Blocks++
			}
		}
		for _, note := range run.Notes {
			if note = run.Config + ": " + note; !slices.Contains(t.RunNotes, note) {
				t.RunNotes = append(t.RunNotes, note)
			}
		}
	}
}

// newRow evaluates the valid runs of one configuration, without comparing them with others.
func (t *Table) newRow(config string, all []*result.Run) Row {
	row := Row{Config: config, objective: t.Study.Objective, incomplete: t.ranWithout(config)}
	var rates []Rate
	var knees []knee
	for _, run := range all {
		if run.Config != config || !run.Valid() {
			continue
		}
		var k knee
		if row.Store = run.Store; t.Searched() {
			k = findKnee(t.Disk.Model, run)
		}
		row.Runs = append(row.Runs, RunRate{Block: run.Block, Highest: k.rate, Run: run, span: k.span})
		rates, knees = append(rates, k.rate), append(knees, k)
	}
	for i, load := range t.Disk.Steps {
		row.Steps = append(row.Steps, row.mergeStep(i, load))
	}
	if len(row.Runs) > 0 && t.Searched() {
		row.Highest, row.Limit = medianRate(rates), majorityLimit(knees)
	}
	return row
}

// merge returns the distributions of those metrics that have values in a step.
func (r *Row) merge(step int) map[result.Metric]Latency {
	merged := map[result.Metric]Latency{}
	for _, m := range result.Metrics {
		var runs []*hist.Dist
		for _, run := range r.Runs {
			if run.reached(step) {
				runs = append(runs, run.Run.Merged(step, m))
			}
		}
		if l := newLatency(runs); l.Count > 0 {
			merged[m] = l
		}
	}
	return merged
}

// newLatency merges the distributions of several runs, of which some may be empty.
func newLatency(runs []*hist.Dist) (l Latency) {
	var sum hist.Dist
	for _, d := range runs {
		if d.Count() == 0 {
			continue
		}
		p99 := result.Summarize(d).P99
		if sum.Count() == 0 {
			l.LowestP99 = p99
		}
		l.LowestP99, l.HighestP99 = min(l.LowestP99, p99), max(l.HighestP99, p99)
		sum.Add(d)
	}
	l.Values = sum.Clone()
	l.Summary = result.Summarize(l.Values)
	return l
}

func (r *Row) mergeStep(index int, load result.Load) Step {
	merged := Step{Load: load}
	var steps []*result.Step
	var achieved, catchUp []float64
	for _, run := range r.Runs {
		if !run.reached(index) {
			continue
		}
		s := &run.Run.Steps[index]
		steps, achieved, catchUp = append(steps, s), append(achieved, s.Achieved), append(catchUp, s.CatchUpAchieved)
		merged.Missed = append(merged.Missed, s.Missed...)
		merged.FailedPuts += s.FailedPuts
		merged.Rejections.Merge(s.Rejections)
		if s.Met {
			merged.Met++
		}
	}
	if merged.Reached = len(steps); merged.Reached == 0 {
		return merged
	}
	merged.Missed = byFrequency(merged.Missed)
	merged.Achieved, merged.CatchUpAchieved = stat.Median(achieved), stat.Median(catchUp)
	merged.Latency = r.merge(index)
	merged.Cost = costOf(steps...)
	return merged
}

// compareRates divides the highest rate of r by that of another row. The results are nil and empty if
// no block has both. If either held no rate there is only a verdict, because the ratio would just tell
// how far that search had descended.
func (r *Row) compareRates(other *Row) (*Ratio, Verdict) {
	var as, bs []span
	for _, run := range r.Runs {
		if i := slices.IndexFunc(other.Runs, func(o RunRate) bool { return o.Block == run.Block }); i >= 0 {
			as, bs = append(as, other.Runs[i].span), append(bs, run.span)
		}
	}
	ratio := pairedRatio(as, bs)
	if ratio == nil {
		return nil, ""
	}
	verdict := ratio.verdict(Better, Worse)
	if r.incomplete || other.incomplete {
		verdict = NoVerdict
	}
	if r.Highest.Bound == Below || other.Highest.Bound == Below {
		return nil, verdict
	}
	return ratio, verdict
}

// busyNote says if other work disturbed more than a single one of several runs, or returns "".
func busyNote(runs []*result.Run) string {
	busy := len(slices.DeleteFunc(slices.Clone(runs), func(run *result.Run) bool { return !run.Busy }))
	if busy == 0 || busy == 1 && len(runs) >= stat.MinRuns {
		return ""
	}
	return fmt.Sprintf("The machine was busy with other work in %d of %d runs; repeat them when it is idle.", busy, len(runs))
}

func (t *Table) addNotes(runs []*result.Run) {
	t.Notes = slices.Clone(t.Study.Notes)
	if t.Blocks < t.Study.Blocks {
		t.Notes = append(t.Notes, fmt.Sprintf("Only %d of the study's %d blocks are complete.", t.Blocks, t.Study.Blocks))
	}
	if tried, used := t.Study.TryRate, t.Disk.Steps[0].Offered; used < tried {
		t.Notes = append(t.Notes, fmt.Sprintf("The load was lowered to %.0f appends/s. In a trial at %.0f, a configuration "+
			"fell behind or missed the objective (append p99 of %v, end-to-end p99 of %v).",
			used, tried, t.Study.Objective.Put, t.Study.Objective.EndToEnd))
	}
	if note := busyNote(runs); note != "" {
		t.Notes = append(t.Notes, note)
	}
	for _, row := range t.Rows {
		switch {
		case !t.Searched() || len(row.Runs) == 0 || row.Store.ReportsBacklog:
		case row.Store.Remote:
			t.Notes = append(t.Notes, fmt.Sprintf("The backlog of %s cannot be observed, so it may have grown while the rate was held.", row.Config))
		default:
			t.Notes = append(t.Notes, fmt.Sprintf("%s does not report its unflushed bytes, so they may have grown while the rate was held.", row.Config))
		}
	}
	if t.WithoutLogs {
		t.Notes = append(t.Notes, "Distributions are not shown, because latency.hlog is missing in some runs.")
	}
	t.noteLateEmulator()
}
