package main

import (
	"os"
	"testing"

	"commitlab/bench/generator"
	"commitlab/bench/generator/generatortest"
	"commitlab/bench/result"
	"commitlab/bench/target"
)

func TestMain(m *testing.M) {
	if len(os.Args) < 2 || os.Args[1] != "serve" {
		os.Exit(m.Run())
	}
	main()
}

func TestStore_IsMeasuredOnlyInWhatItSupports(t *testing.T) {
	program := target.Program{Command: []string{os.Args[0], "serve"}}
	run := generator.Run(t.Context(), generatortest.Plan(t, program, generatortest.Workloads()["batches"]))
	if run.Status != result.OK {
		t.Fatalf("%s: %s", run.Status, run.Error)
	}
	for _, m := range result.Metrics {
		if count := run.Steps[0].Latency[m].Count; run.Store.Supports(m) != (count > 0) {
			t.Errorf("%s has %d values, and unsupported are %v", m, count, run.Store.Unsupported)
		}
	}
}
