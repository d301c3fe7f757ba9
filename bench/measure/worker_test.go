package measure_test

import (
	"testing"
	"time"

	"commitlab/bench/measure"
)

// Percentiles must be computed from the merged histograms of all workers, not averaged across
// workers (sourcegraph/sourcegraph-public-snapshot PR 9840).
func TestRun_ComputesPercentilesFromMergedWorkers(t *testing.T) {
	inst := &target{op: func(w *measure.Worker) error {
		times, d := 1000, 10*time.Millisecond
		if w.ID == 1 {
			times, d = 10, 2*time.Second
		}
		for range times {
			w.Observe("part", d)
		}
		time.Sleep(time.Second)
		return nil
	}}
	plan := measure.Plan{Ops: []string{"part"}, Workers: 2, Duration: time.Second}
	runInVirtualTime(t, inst, plan, nil, func(t *testing.T, o measure.Outcome, err error) {
		part := o.Ops[1].Service
		for percent, want := range map[float64]time.Duration{95: 10 * time.Millisecond, 99: 10 * time.Millisecond, 99.5: 2 * time.Second} {
			if got := percentile(part, percent); !near(got, want) {
				t.Errorf("p%v = %v, want %v", percent, got, want)
			}
		}
		if part.Count() != 1010 {
			t.Errorf("count %d, want 1010", part.Count())
		}
	})
}

func TestWorker_RecordsWithoutARun(t *testing.T) {
	w := measure.NewWorker(3, 1, "op", "part")
	inst := &target{op: func(w *measure.Worker) error {
		w.Observe("part", time.Duration(w.N))
		return nil
	}}
	for n := range uint64(10) {
		w.N = n
		if err := w.Timed(inst); err != nil {
			t.Fatal(err)
		}
	}
	got := w.Observed()
	if got[0].Name != "op" || got[0].Service.Count() != 10 || got[1].Service.Count() != 10 || got[1].Service.Extremes.MaxNs != 9 {
		t.Errorf("%+v, want ten of each, the longest part 9 ns", got)
	}
	if again := w.Observed(); again[0].Service != nil {
		t.Error("values were not taken away by the first call")
	}
}

func TestObserve_PanicsOnUnknownOperation(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("no panic")
		}
	}()
	measure.NewWorker(0, 1, "op").Observe("other", time.Second)
}
