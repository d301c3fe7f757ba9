package compare

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/result"
)

// ErrNothing reports that the input holds no valid measurement.
var ErrNothing = errors.New("nothing to compare")

// Analyze evaluates the runs of a study, which need not be finished, and returns a table for each
// of its disks and conditions. baseline names the configuration that the others are compared with; if
// it is empty or missing from a table, that is the first. If no run is valid, the error wraps
// ErrNothing and gives the reason. The only other error is an unknown baseline.
func Analyze(r *result.Result, baseline string) (tables []*Table, err error) {
	configNames, err := baselineFirst(r.Study.Configs, baseline)
	if err != nil {
		return nil, err
	}
	runs := slices.Clone(r.Runs)
	slices.SortStableFunc(runs, func(a, b *result.Run) int {
		configOrder := slices.Index(configNames, a.Config) - slices.Index(configNames, b.Config)
		return cmp.Or(a.Block-b.Block, configOrder)
	})
	jobs := compareJobs(r.Jobs, configNames)
	if r.Study.OnlyJobs && len(jobs) > 0 {
		confirm(claimsOfJobs(jobs))
		return []*Table{{Dirs: r.Dirs, Plan: r.Study, Study: r.Study, Jobs: jobs}}, nil
	}
	if err := checkAnyValid(runs); err != nil {
		return nil, err
	}
	// Distributions that were merged from only some of the runs would be misleading.
	withoutLogs := slices.ContainsFunc(runs, logMissing)
	if withoutLogs {
		runs = withoutIntervals(runs)
	}
	for i, d := range r.Study.Disks {
		runsOnDisk := filter(runs, func(run *result.Run) bool { return r.Study.DiskIndex(run) == i })
		t := &Table{Dirs: r.Dirs, Plan: r.Study, Study: r.Study.On(d), Disk: d, WithoutLogs: withoutLogs}
		t.evaluate(filter(configNames, func(name string) bool { return t.Study.ConfigIndex(name) >= 0 }), runsOnDisk)
		// The highest rates on each further disk are compared with those on the first, at the same value of a sweep.
		if first := slices.IndexFunc(tables, t.hasSameValue); first >= 0 && t.HasRateSearch() {
			t.compareDiskRates(tables[first])
		}
		tables = append(tables, t)
	}
	for _, group := range ByDisk(tables) {
		noteBusyMachine(group, runs)
	}
	if d := tables[0].Disk; len(configNames) == 1 && !tables[0].HasRateSearch() && !d.HasCondition() && d.Varied == nil {
		compareAcrossDisks(tables)
	}
	tables[0].Jobs = jobs
	tables[0].weighJobs()
	confirmStudy(tables)
	return tables, nil
}

// hasSameValue reports whether two tables of a study agree in the varied field, if there is one.
func (t *Table) hasSameValue(other *Table) bool {
	return t.Disk.Varied == nil || t.Disk.Varied.Value == other.Disk.Varied.Value
}

// compareAcrossDisks sets AcrossDisks if the only configuration has valid runs on several disks.
func compareAcrossDisks(tables []*Table) {
	var sides []Side
	for _, t := range tables {
		if side := t.Rows[0].side(); len(side.runs) > 0 {
			side.Name = t.Disk.String()
			sides = append(sides, side)
		}
	}
	c := newComparison(tables[0].Study, result.Disk{}, sides)
	if c == nil || len(sides) == 1 {
		return
	}
	c.Subject, c.OfDisks = tables[0].Rows[0].Config, true
	for _, t := range tables {
		t.AcrossDisks = c
	}
}

// baselineFirst returns the names of the configurations, with the baseline moved to the front. An
// empty baseline keeps the order.
func baselineFirst(configs []result.Config, baseline string) (names []string, err error) {
	for _, c := range configs {
		names = append(names, c.Name)
	}
	if baseline == "" {
		return names, nil
	}
	i := slices.Index(names, baseline)
	if i < 0 {
		return nil, fmt.Errorf("the baseline is %q, want one of %s", baseline, strings.Join(names, ", "))
	}
	return slices.Concat([]string{baseline}, names[:i], names[i+1:]), nil
}

// checkAnyValid returns an error that wraps ErrNothing unless a run is valid.
func checkAnyValid(runs []*result.Run) error {
	if len(runs) == 0 {
		return fmt.Errorf("%w: no run has finished", ErrNothing)
	}
	if slices.ContainsFunc(runs, (*result.Run).Valid) {
		return nil
	}
	first := runs[0]
	return fmt.Errorf("%w: no run is valid; the first, of %s, has the status %s: %s",
		ErrNothing, first.Config, first.Status, first.Error)
}

// withoutIntervals returns copies of the runs that have only the summaries of their steps.
func withoutIntervals(runs []*result.Run) (copies []*result.Run) {
	for _, run := range runs {
		summary := *run
		summary.Intervals, summary.LogMissing = nil, true
		copies = append(copies, &summary)
	}
	return copies
}

// filter returns a new slice with the values that are wanted.
func filter[T any](values []T, wanted func(T) bool) (kept []T) {
	for _, v := range values {
		if wanted(v) {
			kept = append(kept, v)
		}
	}
	return kept
}

// evaluate fills in t from the runs on its disk. It adds a row for each configuration that runs
// there, compares their highest rates and their latencies, and adds the notes.
func (t *Table) evaluate(configs []string, runs []*result.Run) {
	t.DiskRateLimit = diskRateLimit(t.Disk, t.Study.Workload)
	t.tallyRuns(runs)
	t.addShortfalls(runs)
	for _, name := range configs {
		t.Rows = append(t.Rows, t.newRow(name, runs))
	}
	for i := range t.Rows {
		if t.comparesRateOf(i) {
			row, baseline := &t.Rows[i], &t.Rows[0]
			t.compareRates(row, baseline, &row.Ratio, &row.Verdict)
		}
	}
	t.compareConfigs()
	t.rank()
	t.addNotes()
}

// comparesRateOf reports whether the highest rate of t.Rows[row] is compared with that of the
// baseline, which is row 0.
func (t *Table) comparesRateOf(row int) bool { return row > 0 && t.HasRateSearch() }

// compareConfigs compares the latencies of the configurations that have valid runs.
func (t *Table) compareConfigs() {
	var sides []Side
	for _, row := range t.Rows {
		if len(row.Runs) > 0 {
			sides = append(sides, row.side())
		}
	}
	t.Comparison = newComparison(t.Study, t.Disk, sides)
	if len(sides) > 0 && t.HasSeveralSteps() && !t.HasRateSearch() {
		for _, load := range t.Disk.Steps {
			c := t.Comparison
			if c == nil || c.Load != load {
				c = compareAt(load, t.Study, t.Disk, sides)
			}
			t.ByStep = append(t.ByStep, c)
		}
	}
}

// newComparison compares the latencies of sides from one study, under a load that they all reached.
// It returns nil if there is no such load.
func newComparison(study result.Study, d result.Disk, sides []Side) *Comparison {
	load, ok := commonLoad(sides)
	if !ok {
		return nil
	}
	return compareAt(load, study, d, sides)
}

// defaultsConfig is the built-in configuration that has the defaults of the Go store.
const defaultsConfig = "tuned"

// compareAt compares the latencies of sides from one study under a load. Each side must have runs.
func compareAt(load result.Load, study result.Study, d result.Disk, sides []Side) *Comparison {
	var runs []*result.Run
	for _, s := range sides {
		runs = append(runs, s.runs...)
	}
	c := &Comparison{Load: load, Workload: study.Workload, Disk: d, MemoryLimitBytes: lowestMemoryLimit(runs), Paired: true}
	for _, config := range study.Configs {
		if w := config.Workload; w != nil { // keep only the sizes that are sure to hold for all sides
			c.MemoryLimitBytes = 0
			c.Workload.RecordBytes = 0
			if w.FileBytes != study.Workload.FileBytes {
				c.Workload.FileBytes = 0
			}
		}
	}
	c.evaluate(sides, statisticsWith(study.ExtraMetrics...))
	for i, side := range c.Sides {
		if j := study.ConfigIndex(side.Name); j >= 0 {
			c.Sides[i].hasDefaults = study.Configs[j].Base == defaultsConfig && len(study.Configs[j].Set) == 0
			c.Sides[i].IsBuild = study.Configs[j].IsBuild
		}
	}
	return c
}

// Comparisons returns the comparisons of latencies that a report shows: the one across the disks if
// there is one, and otherwise one for each disk.
func Comparisons(tables []*Table) (all []*Comparison) {
	if c := tables[0].AcrossDisks; c != nil {
		return []*Comparison{c}
	}
	for _, t := range tables {
		if t.Comparison != nil {
			all = append(all, t.Comparison)
		}
	}
	return all
}

// lowestMemoryLimit returns the lowest memory limit of one or more runs, or 0 if any had no limit.
func lowestMemoryLimit(runs []*result.Run) int64 {
	lowest := runs[0].MemoryLimitBytes
	for _, run := range runs {
		lowest = min(lowest, run.MemoryLimitBytes)
	}
	return lowest
}

// compareDiskRates compares the highest rate of each configuration in t with its highest rate on
// another disk.
func (t *Table) compareDiskRates(otherDisk *Table) {
	for i := range t.Rows {
		row := &t.Rows[i]
		if j := slices.IndexFunc(otherDisk.Rows, func(r Row) bool { return r.Config == row.Config }); j >= 0 {
			t.compareRates(row, &otherDisk.Rows[j], &row.DiskRatio, &row.DiskVerdict)
		}
	}
}

// tallyRuns collects the failures of the runs, counts the blocks in which every configuration has
// finished, and collects the memory limits and the notes of the runs.
func (t *Table) tallyRuns(runs []*result.Run) {
	finishedPerBlock := map[int]int{}
	for _, run := range runs {
		if run.Status != result.OK {
			t.Failures = append(t.Failures, Failure{run.Config, run.Block, run.Status, run.Error, run.Valid()})
		}
		if run.Status != result.Interrupted {
			finishedPerBlock[run.Block]++
			if finishedPerBlock[run.Block] == len(t.Study.Configs) {
				t.CompleteBlocks++
			}
		}
		t.MemoryLimited = t.MemoryLimited || run.MemoryLimitBytes > 0
		t.LimitedByEviction = t.LimitedByEviction || run.LimitedByEviction
		for _, note := range run.Notes {
			t.RunNotes = result.AppendNew(t.RunNotes, run.Config+": "+note)
		}
	}
}
