package generator

import (
	"context"
	"testing"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/target/targettest"
	"commitlab/bench/workload"
)

func TestFill_WaitsForABusyStore(t *testing.T) {
	t.Parallel()
	mustRun(t, tinyPlan(t, targettest.Store{BusyPuts: 20}, nil, 100))
}

func TestFill_WaitsForTheStoreToUnlockItsFiles(t *testing.T) {
	t.Parallel()
	plan := tinyPlan(t, targettest.Store{}, nil, 100)
	plan.MemoryLimit, plan.Evict = int64(plan.Workload.LogSize), true // the fill then needs several parts
	plan.Program.UnlockDelay = 100 * time.Millisecond
	s := newSession(plan)
	var pausedAt []int64 // the lengths of the log
	err := s.launch(t.Context())
	if err == nil {
		err = s.fill(t.Context(), func(ctx context.Context, d time.Duration) error {
			pausedAt = append(pausedAt, s.retention.logEnd)
			began := time.Now()
			err := s.pause(ctx, d)
			if took := time.Since(began); took < plan.Program.UnlockDelay {
				t.Errorf("a pause took %v, want at least %v", took, plan.Program.UnlockDelay)
			}
			return err
		})
	}
	if run := s.Close(t.Context(), err); run.Status != result.OK {
		t.Fatalf("%s: %s", run.Status, run.Error)
	}
	if len(pausedAt) != 2 || pausedAt[0] >= pausedAt[1] || pausedAt[1] >= int64(plan.Workload.LogSize) {
		t.Errorf("paused at %v of %v, want a pause between each two of the three parts", pausedAt, plan.Workload.LogSize)
	}
}

// The first file becomes due in the warm-up, and the step writes too little for a second one.
func TestRun_DoesNotCountADeletionOfTheWarmUp(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	t.Parallel()
	largerFiles := func(w *workload.Spec) { w.FileSize, w.LogSize = 1<<20, 2<<20 }
	run := mustRun(t, tinyPlan(t, targettest.Store{DestroyDelay: 300 * time.Millisecond}, largerFiles, 100))
	for _, m := range []result.Metric{result.Destroy, result.AppendDeleting, result.LookupDeleting} {
		if n := run.Steps[0].Latency[m].Count; n > 0 {
			t.Errorf("%s has %d values, want none", m, n)
		}
	}
}

func TestRun_RecordsTheLookupsDuringDeletions(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	t.Parallel()
	store := targettest.Store{DestroyDelay: 100 * time.Millisecond, LookupDelay: 100 * time.Millisecond}
	run := mustRun(t, tinyPlan(t, store, nil, 1000))
	if run.Steps[0].Latency[result.LookupDeleting].Count == 0 {
		t.Error("no lookup overlapped a deletion")
	}
}
