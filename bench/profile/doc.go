// Package profile records Go runtime profiles that cover exactly the measured window of a benchmark
// run. It writes one file for each kind of profile:
//
//	cpu    samples of running code                      RUN-SCENARIO-CONFIG.cpu.pprof
//	wall   samples of running and waiting goroutines    RUN-SCENARIO-CONFIG.wall.pprof
//	heap   allocations and heap growth                  RUN-SCENARIO-CONFIG.heap.pprof
//	mutex  lock contention                              RUN-SCENARIO-CONFIG.mutex.pprof
//	block  time spent blocked                           RUN-SCENARIO-CONFIG.block.pprof
//	trace  execution trace for go tool trace            RUN-SCENARIO-CONFIG.trace
//
// The runtime's heap, mutex and block profiles accumulate from the start of the process, so this
// package writes the difference between the end and the start of the window. Every pprof file
// records the start time and length of the window, and has comments with the run, scenario and
// configuration.
//
// Profiling slows a run down, and the cost of the wall profile grows with the number of goroutines.
// Do not compare the latencies of a profiled run with those of other runs.
//
// A process can profile only one window at a time, because the runtime's profilers and sampling
// rates are global.
package profile
