package main

import (
	"os"
	"testing"

	"commitlab/bench/load/driver"
	"commitlab/bench/load/driver/drivertest"
	"commitlab/bench/load/target"
	"commitlab/bench/result"
)

func TestMain(m *testing.M) {
	if len(os.Args) < 2 || os.Args[1] != "serve" {
		os.Exit(m.Run())
	}
	main()
}

func TestStore_IsMeasuredOnlyInWhatItSupports(t *testing.T) {
	program := target.Program{Command: []string{os.Args[0], "serve"}}
	run := driver.Run(t.Context(), drivertest.Plan(t, program, drivertest.Workloads()["batches"]))
	if run.Status != result.OK {
		t.Fatalf("%s: %s", run.Status, run.Error)
	}
	for _, m := range result.Metrics {
		if count := run.Steps[0].Latency[m].Count; run.Store.Lacks(m) != (count == 0) {
			t.Errorf("%s has %d values, and unsupported are %v", m, count, run.Store.Unsupported)
		}
	}
}
