package scenario

import (
	"path/filepath"
	"slices"
	"testing"

	. "commitlab/engine"
)

func TestOnDestroy_ReportsTheSyncOfTheQueuesFirst(t *testing.T) {
	t.Parallel()
	var names []string // DestroyBlocking runs every step on the caller's goroutine
	s, _ := storeForRetention(t, Options{Destroy: DestroyBlocking, OnDestroy: func(step DestroyPhase) {
		if filepath.Base(filepath.Dir(step.Path)) == "commitlog" && step.Name != PhaseWait {
			names = append(names, step.Name)
		}
	}}, 3)
	if err := s.Flush(); err != nil {
		t.Fatal(err)
	}
	deleteOldest(t, s, 1, 1)
	if want := []string{PhaseSync, PhaseUnlink, PhaseUnmap, PhaseClose, PhaseTotal}; !slices.Equal(names, want) {
		t.Errorf("got the steps %q, want %q", names, want)
	}
}
