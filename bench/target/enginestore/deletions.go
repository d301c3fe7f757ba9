package enginestore

import (
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"commitlab/bench/internal/calltrace"
	"commitlab/engine"
)

// A deletionTimer adds up the work of deleting each commit log file, starting with the sync of the
// queues. It excludes the time in which the deletion pauses, or waits for readers or for its turn.
// It is safe for concurrent use.
type deletionTimer struct {
	onDeleted func(position int64, work time.Duration)

	mu         sync.Mutex
	workByFile map[int64]time.Duration // guarded by mu; by the file's position
}

// addPhase is called by the engine after each phase of a file's deletion (Options.OnDestroy). It
// sums the working time of the phases of each commit log file in t.workByFile. When the deletion is
// complete, it passes the sum to t.onDeleted.
func (t *deletionTimer) addPhase(phase engine.DestroyPhase) {
	// The name of a log file is the log offset at which it starts.
	position, err := strconv.ParseInt(filepath.Base(phase.Path), 10, 64)
	if err != nil || filepath.Base(filepath.Dir(phase.Path)) != "commitlog" {
		return // a file of a queue or of the index
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	switch phase.Name {
	case engine.PhaseWait: // waiting is not work
	case engine.PhaseTotal: // the deletion is complete
		t.onDeleted(position, t.workByFile[position])
		delete(t.workByFile, position)
	default:
		t.workByFile[position] += phase.Duration - phase.Paused
		calltrace.MarkIfSlow("destroy", phase.Start, phase.Duration)
	}
}
