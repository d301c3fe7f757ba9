// Package scenario defines the benchmark scenarios and the named engine configurations that they
// run with. [All] lists the scenarios and [Configs] the configurations. The command `loadgen list`
// prints both with their descriptions.
//
// The scenario broker runs producers, consumer groups, lookups and retention at once, as a
// workload.Broker describes them. All others are microbenchmarks, which measure one operation.
//
// Scenarios whose names start with "baseline_" do the minimum work of an operation without the
// engine, which gives a lower bound for this machine. A baseline uses the same file size and data
// volume as the scenario it is compared with, and also touches every byte once.
//
// # Byte budget
//
// A closed-loop run can write 10 GB in a second, so every microbenchmark has a byte budget
// (Spec.MaxBytes). When the budget is used up, the operation returns an error that wraps
// measure.ErrEnd. The run then ends early, and its results remain valid.
//
// # Concurrency
//
// A Scenario is immutable. Up to Spec.Writers workers may call an instance's Op concurrently, each
// with its own Worker.ID in the range [0, Spec.Writers). Setup, Verify and Close are never called
// while an Op is running.
package scenario
