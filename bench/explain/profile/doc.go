// Package profile records profiles of a part of a process's life, and compares those of two stores.
// [Start] writes one file for each kind:
//
//	cpu    samples of running code                      cpu.pprof
//	wall   samples of running and waiting goroutines    wall.pprof
//
// Profiling slows a run down, and the cost of the wall profile grows with the number of goroutines.
// Do not compare the latencies of a profiled run with those of other runs.
//
// A process can have only one recording at a time, because the runtime's CPU profiler is global.
//
// [Compare] finds the functions of the engine whose time per operation differs between two sets of
// runs. Idle goroutines, the lab's own code and the profilers are left out.
package profile
