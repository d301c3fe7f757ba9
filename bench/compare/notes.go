package compare

import (
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/host"
	"commitlab/bench/internal/human"
	"commitlab/bench/result"
)

// addNotes sets t.Notes to the notes of the study, followed by caveats about its runs.
func (t *Table) addNotes() {
	t.Notes = slices.Clone(t.Study.Notes)
	if t.CompleteBlocks < t.Study.Blocks {
		t.addNote("Only %d of the study's %d blocks are complete.", t.CompleteBlocks, t.Study.Blocks)
	}
	if t.HasRateSearch() {
		t.noteUnknownBacklogs()
	}
	if t.WithoutLogs {
		t.addNote("Some runs have no latency.hlog. The plots therefore have only a few percentiles, " +
			"no latency is compared by its parts, and the median lookup is left out.")
	}
	t.noteLateEmulator()
	t.noteReadAhead()
	t.noteLimitedCatchUp()
}

// noteLimitedCatchUp names the configurations whose catch-up rate may be that of the generator.
func (t *Table) noteLimitedCatchUp() {
	c := t.Comparison
	if c == nil || c.Row(CatchUp).Cells == nil {
		return
	}
	for _, row := range t.Rows {
		step := row.StepAt(c.Load)
		if busy := step.Cost.GeneratorCPU.Seconds() * step.Achieved; busy >= busyGenerator {
			t.addNote("%s may catch up faster than measured, because the generator used %.0f %% of a CPU.", row.Config, 100*busy)
		}
	}
}

func (t *Table) addNote(format string, args ...any) {
	t.Notes = append(t.Notes, fmt.Sprintf(format, args...))
}

// noteBusyMachine adds one note on all runs of some tables to each of them, if the machine was busy.
func noteBusyMachine(tables []*Table, runs []*result.Run) {
	note := busyNote(filter(runs, func(run *result.Run) bool {
		return slices.ContainsFunc(tables, func(t *Table) bool { return t.Disk.Key() == run.DiskKey() })
	}))
	for _, t := range tables {
		if note != "" {
			t.addNote("%s", note)
		}
	}
}

// busyNote says how many runs were disturbed by other work. It returns "" if none was, or only one
// of many.
func busyNote(runs []*result.Run) string {
	busyRuns := len(filter(runs, func(run *result.Run) bool { return run.MachineBusy }))
	oneOfMany := busyRuns == 1 && len(runs) >= stat.MinRuns
	if busyRuns == 0 || oneOfMany {
		return ""
	}
	return fmt.Sprintf("The machine was busy with other work in %d of %d runs; repeat them when it is idle.",
		busyRuns, len(runs))
}

// noteUnknownBacklogs adds a note for each store that does not report its backlog. Such a store may
// have held a rate only by falling behind.
func (t *Table) noteUnknownBacklogs() {
	for _, row := range t.Rows {
		if len(row.Runs) == 0 || row.Store.ReportsBacklog {
			continue
		}
		name := row.Config
		if row.Store.Remote {
			t.addNote("The backlog of %s cannot be observed, so it may have grown while the rate was held.", name)
		} else {
			t.addNote("%s does not report its unflushed bytes, so they may have grown while the rate was held.", name)
		}
	}
}

// noteReadAhead names the configurations that read far more than they were asked for, if the disk has
// a large read-ahead.
func (t *Table) noteReadAhead() {
	readAheadKiB := t.Study.Machine.Dir.ReadAheadKiB
	if t.Disk.Model != nil {
		readAheadKiB = uint64(t.Disk.Model.ReadAhead() >> 10)
	}
	if readAheadKiB <= host.MaxReadAheadKiB {
		return
	}
	var names []string
	for _, row := range t.Rows {
		w := t.Study.WorkloadOf(row.Config)
		wasteful := filter(row.Runs, func(r RunRate) bool { return readFarTooMuch(w, &r.Run.Steps[0]) })
		if 2*len(wasteful) > len(row.Runs) {
			names = append(names, row.Config)
		}
	}
	if len(names) > 0 {
		t.addNote("With the disk's read-ahead of %s (Linux's default is 128 KiB), "+
			"%s read far more than the clients asked for.",
			human.Size(int64(readAheadKiB<<10)), strings.Join(names, ", "))
	}
}

// readFarTooMuch reports whether a store read several times as much from the disk as a step can
// need. That is a record for each lookup, and a pass over the log for each lagging group.
func readFarTooMuch(w result.Workload, s *result.Step) bool {
	const factor, noiseBytesPerSecond = 4, 1e6
	seconds := s.Usage.Elapsed.Seconds()
	needed := noiseBytesPerSecond*seconds + float64(s.Latency[result.Lookup].Count)*(w.RecordBytes+blockBytes)
	for _, share := range w.LaggingShares {
		needed += max(s.CatchUpRequired(), s.CatchUpAchieved) * seconds / share * w.RecordBytes / w.BodyBytes
	}
	return float64(s.Usage.StoreReadBytes) > factor*needed
}
