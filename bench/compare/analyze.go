package compare

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// ErrNothing reports that the input holds no valid measurement.
var ErrNothing = errors.New("nothing to compare")

// Analyze evaluates the runs of a study, which need not be finished, and returns a table for each of
// its disks. baseline names the configuration that the others are compared with; if it is empty,
// that is the first. If no run is valid, the error wraps ErrNothing and gives the reason.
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
	case !slices.ContainsFunc(runs, valid):
		return nil, fmt.Errorf("%w: no run is valid; the first, of %s, has the status %s: %s", ErrNothing, runs[0].Config, runs[0].Status, runs[0].Error)
	}
	// Distributions that were merged from only some of the runs would be misleading.
	withoutLogs := slices.ContainsFunc(runs, func(run *result.Run) bool { return run.LogMissing })
	for i := 0; withoutLogs && i < len(runs); i++ {
		runs[i] = new(*runs[i])
		runs[i].Intervals = nil
	}
	for _, d := range r.Study.Disks {
		t := &Table{Dirs: r.Dirs, Study: r.Study, Disk: d, Axis: axisOf(d.Steps), WithoutLogs: withoutLogs}
		t.evaluate(names, slices.DeleteFunc(slices.Clone(runs), func(run *result.Run) bool { return run.Disk != d.Name }))
		if len(tables) > 0 {
			t.compareDisks(tables[0])
		}
		tables = append(tables, t)
	}
	return tables, nil
}

// evaluate fills in t from the runs on its disk, with one row for each of the configurations.
func (t *Table) evaluate(configs []string, runs []*result.Run) {
	t.DiskLimit = diskLimit(t.Disk, t.Study.Workload, t.Axis)
	t.listRuns(runs)
	for _, name := range configs {
		t.Rows = append(t.Rows, t.newRow(name, runs))
	}
	t.chooseCommonStep()
	for i := range t.Rows {
		t.Rows[i].setCommon(t.CommonStep)
		if i > 0 && t.techniqueOf(t.Rows[i].Config) == nil {
			t.Rows[i].compareWith(&t.Rows[0], t.CommonStep)
		}
	}
	t.addEffects()
	t.addNotes()
}

// compareDisks compares each configuration with itself on another disk.
func (t *Table) compareDisks(other *Table) {
	for i := range t.Rows {
		row := &t.Rows[i]
		if row.DiskRatio = row.ratioTo(&other.Rows[i], highestRateOf); row.DiskRatio != nil {
			row.DiskVerdict = row.DiskRatio.verdict(Better, Worse)
		}
	}
}

// listRuns counts the complete blocks, and collects the failures and the notes of the runs.
func (t *Table) listRuns(runs []*result.Run) {
	finished := map[int]int{}
	for _, run := range runs {
		if run.Status != result.OK {
			t.Failures = append(t.Failures, Failure{run.Config, run.Block, run.Status, run.Error, valid(run)})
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
	row := Row{Config: config}
	var rates []Rate
	var knees []knee
	for _, run := range all {
		if run.Config != config {
			continue
		}
		if k, ok := findKnee(&t.Study, run); ok {
			row.Store = run.Store
			row.Runs = append(row.Runs, RunRate{Block: run.Block, Highest: k.rate, Run: run, met: k.met, failed: k.failed})
			rates, knees = append(rates, k.rate), append(knees, k)
		}
	}
	for i, load := range t.Disk.Steps {
		row.Steps = append(row.Steps, row.mergeStep(i, load))
	}
	if len(row.Runs) == 0 {
		return row
	}
	row.Highest, row.Limit = medianRate(rates), majorityLimit(knees)
	row.Pooled = row.merge([]result.Metric{result.Destroy, result.DestroyService, result.AppendDeleting, result.AppendOther}, pooled)
	return row
}

// A selection returns the values of a metric that one run contributes to a Latency.
type selection func(*result.Run, result.Metric) *hist.Dist

// spansSteps reports whether a metric has so few values that it is evaluated over all steps.
func spansSteps(m result.Metric) bool { return m == result.Destroy || m == result.DestroyService }

// pooled selects the values for Row.Pooled.
func pooled(run *result.Run, m result.Metric) *hist.Dist {
	if spansSteps(m) {
		return run.Merged(-1, m)
	}
	sum := new(hist.Dist)
	for _, i := range run.Intervals {
		if i.Metric == m && i.Step < len(run.Steps) && run.Steps[i.Step].Met {
			sum.Add(i.Values)
		}
	}
	return sum
}

// merge returns the distributions of those metrics that have values.
func (r *Row) merge(metrics []result.Metric, values selection) map[result.Metric]Latency {
	merged := map[result.Metric]Latency{}
	for _, m := range metrics {
		var runs []*hist.Dist
		for _, run := range r.Runs {
			runs = append(runs, values(run.Run, m))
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
		p99 := percentile(d, 99)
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

// percentile returns 0 if d is empty.
func percentile(d *hist.Dist, percent float64) time.Duration {
	ns, _ := d.Percentile(percent)
	return time.Duration(ns)
}

func (r *Row) mergeStep(index int, load result.Load) Step {
	merged := Step{Load: load}
	var steps []*result.Step
	var achieved, catchUp []float64
	for _, run := range r.Runs {
		if index >= len(run.Run.Steps) {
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
	merged.Latency = r.merge(result.Metrics, func(run *result.Run, m result.Metric) *hist.Dist { return run.Merged(index, m) })
	merged.Cost = costOf(steps...)
	return merged
}

// chooseCommonStep prefers a step at which even the merged percentiles are within the objective.
// One bad run can put them beyond it, although most runs sustained the step.
func (t *Table) chooseCommonStep() {
	o := t.Study.Objective
	rank := func(index int) (rank int) {
		rank = 2
		for _, row := range t.Rows {
			l := row.Steps[index].Latency
			if len(row.Runs) > 0 && !row.sustained(t.Axis, index) {
				return 0
			}
			if l[result.Append].P99 > o.Put || max(l[result.EndToEnd].P99, l[result.Dispatch].P99) > o.EndToEnd {
				rank = 1
			}
		}
		return rank
	}
	best := rank(0)
	for i, load := range t.Disk.Steps {
		r, rise := rank(i), t.Axis.Of(load)-t.Axis.Of(t.Disk.Steps[t.CommonStep])
		if r > best || r == best && (r > 0 && rise > 0 || r == 0 && rise < 0) {
			best, t.CommonStep = r, i
		}
	}
	t.Sustained = best > 0
}

// sustained reports whether most runs met the objective in a step that lies below their knee.
func (r *Row) sustained(axis Axis, index int) bool {
	n := 0
	for _, run := range r.Runs {
		steps := run.Run.Steps
		if index < len(steps) && steps[index].Met && run.met != nil && axis.Of(steps[index].Load) <= axis.Of(run.met.Load) {
			n++
		}
	}
	return 2*n > len(r.Runs)
}

func (r *Row) setCommon(step int) {
	r.Common = map[result.Metric]Latency{}
	for _, m := range append([]result.Metric{result.EndToEnd}, Operations...) {
		if l := r.LatencyAt(step, m); l.Count > 0 {
			r.Common[m] = l
		}
	}
}

// compareWith sets the ratios of r to the baseline.
func (r *Row) compareWith(baseline *Row, commonStep int) {
	if r.Ratio = r.ratioTo(baseline, highestRateOf); r.Ratio == nil {
		return
	}
	r.Verdict = r.Ratio.verdict(Better, Worse)

	r.CommonRatios = map[result.Metric]*Ratio{}
	for m := range r.Common {
		if p99s := r.ratioTo(baseline, p99Of(commonStep, m)); p99s != nil {
			r.CommonRatios[m] = p99s
		}
	}
}

// A measure returns a value of a run, or false if the run has none.
type measure func(RunRate) (span, bool)

func highestRateOf(run RunRate) (span, bool) { return run.Highest.span(), true }

func p99Of(step int, m result.Metric) measure {
	if spansSteps(m) {
		step = -1
	}
	return func(run RunRate) (span, bool) {
		d := run.Run.Merged(step, m)
		p99 := float64(percentile(d, 99))
		return span{p99, p99}, d.Count() > 0
	}
}

// ratioTo divides a value of r by that of another row. It returns nil if no block has both.
func (r *Row) ratioTo(other *Row, value measure) *Ratio {
	var as, bs []span
	for _, run := range r.Runs {
		i := slices.IndexFunc(other.Runs, func(o RunRate) bool { return o.Block == run.Block })
		if i < 0 {
			continue
		}
		a, hasA := value(other.Runs[i])
		if b, hasB := value(run); hasA && hasB {
			as, bs = append(as, a), append(bs, b)
		}
	}
	return pairedRatio(as, bs)
}

func (t *Table) addNotes() {
	t.Notes = slices.Clone(t.Study.Notes)
	if t.Blocks < t.Study.Blocks {
		t.Notes = append(t.Notes, fmt.Sprintf("Only %d of the study's %d blocks are complete.", t.Blocks, t.Study.Blocks))
	}
	var cached []string
	for _, row := range t.Rows {
		if written, ok := row.writtenShare(); ok && written < leastWritten {
			cached = append(cached, fmt.Sprintf("%s %.0f %%", row.Config, 100*written))
		}
	}
	if len(cached) > 0 {
		t.Notes = append(t.Notes, fmt.Sprintf("At the highest rate, the %s disk wrote only part of the stored bytes (%s), so that rate may not last in longer steps.", t.Disk, strings.Join(cached, ", ")))
	}
	if t.WithoutLogs {
		t.Notes = append(t.Notes, "Latencies are not shown, because latency.hlog is missing in some runs. Each run.json has their percentiles.")
	}
	t.noteLateEmulator()
}

// writtenShare divides the bytes that the disk wrote by those that the store added, in the highest
// met step of each run. The result is false if that is not known.
func (r *Row) writtenShare() (float64, bool) {
	var written, stored int64
	for _, run := range r.Runs {
		measured := slices.ContainsFunc(run.Run.Steps, func(s result.Step) bool { return s.Usage.Reads+s.Usage.Writes > 0 })
		if run.met != nil && measured {
			written, stored = written+run.met.Usage.WrittenBytes, stored+run.met.Usage.StoredBytes
		}
	}
	return float64(written) / float64(stored), stored > 0
}
