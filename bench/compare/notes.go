package compare

import (
	"fmt"
	"slices"

	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result"
)

// addNotes sets t.Notes to the notes of the study, followed by caveats about its runs.
func (t *Table) addNotes(runs []*result.Run) {
	t.Notes = slices.Clone(t.Study.Notes)
	if t.CompleteBlocks < t.Study.Blocks {
		t.addNote("Only %d of the study's %d blocks are complete.", t.CompleteBlocks, t.Study.Blocks)
	}
	if note := busyNote(runs); note != "" {
		t.addNote("%s", note)
	}
	if t.HasRateSearch() {
		t.noteUnknownBacklogs()
	}
	if t.WithoutLogs {
		t.addNote("The plots have only a few percentiles, because latency.hlog is missing in some runs.")
	}
	t.noteLateEmulator()
}

func (t *Table) addNote(format string, args ...any) {
	t.Notes = append(t.Notes, fmt.Sprintf(format, args...))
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
