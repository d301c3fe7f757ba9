package enginestore

import (
	"testing"
	"time"

	"commitlab/engine"
)

func TestDeletionTimer_CountsTheSyncButNoPausesOrWaits(t *testing.T) {
	var got time.Duration
	timer := &deletionTimer{
		onDeleted:  func(_ int64, work time.Duration) { got = work },
		workByFile: make(map[int64]time.Duration),
	}
	for _, step := range []engine.DestroyPhase{
		{Name: engine.PhaseSync, Duration: 1},
		{Name: engine.PhaseUnlink, Duration: 2},
		{Name: engine.PhaseWait, Duration: 100},
		{Name: engine.PhaseUnmap, Duration: 4},
		{Name: engine.PhaseClose, Duration: 24, Paused: 16},
		{Name: engine.PhaseTotal, Duration: 1000},
	} {
		step.Path = "store/commitlog/00000000000000004096"
		timer.addPhase(step)
	}
	if want := time.Duration(1 + 2 + 4 + 8); got != want {
		t.Errorf("the work is %v, want %v", got, want)
	}
}
