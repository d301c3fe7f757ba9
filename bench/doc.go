// Package bench holds the Go benchmarks of the store. Its subpackages make up the performance lab
// that cmd/loadgen and cmd/report use; README.md in this directory is the user guide.
//
// # Benchmarks
//
// The benchmarks are plain testing.B functions on the engine's public API: Append, Dispatch,
// Follow, Steady, Lookup, Get and Destroy, and variants such as AppendSync and LookupCold. Each
// runs with the configurations plain, random, locked and tuned, which this command compares:
//
//	go test ./bench -run '^$' -bench . -rounds 6 | go tool benchstat -col /config -
//
// Write, Replay, Pipeline, Find and Restart run plain and tuned at full speed, and report the CPU time.
// Idle and NewStore measure the resources that tuned uses when it has little to do. To write
// another benchmark, copy one from append_test.go. REFERENCE.md explains the flags.
//
// # Packages for other programs
//
// Two packages of the lab are meant for other programs:
//
//   - [commitlab/bench/target] connects a store of your own to the lab.
//   - [commitlab/bench/result] reads the results of a study. Its subpackage hist has the histograms.
//
// The others serve this module's commands and tests, and may change in any release.
//
// # Layout
//
// The subdirectories follow the path of a measurement:
//
//	workload   describes the load: workload files, OpenMessaging files, or a sample of a store
//	generator  offers the load, checks each message and records the latencies
//	target     runs what is driven: the engine, RocketMQ's store or broker, or another store
//	machine    limits the memory, emulates disks, applies pressure and reads the counters
//	study      runs several configurations on several disks, in randomized blocks
//	result     writes and reads the files of a run, with their histograms
//	compare    computes the statistics and makes the verdicts
//	explain    finds the cause of each stall, and records profiles
//	report     renders the results as text, HTML and export formats
//
// The others are not on that path:
//
//	host       finds the facts of this computer, such as its CPUs, disks and limits
//	check      tests correctness: crashes (torture), long runs (soak) and compatibility (interop)
//	others     runs the benchmarks on other stores; it is a module of its own
//	benchtest  has the flags, the timer and the jobs of the Go benchmarks
//	internal   has small helpers, which import from no other subdirectory
//
// Imports between the subdirectories run in one direction, which engine/imports_test.go lists and
// checks. The generator knows neither the engine nor Java, and report does not know the generator.
package bench
