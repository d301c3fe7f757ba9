// Package live serves a web page, Prometheus metrics and profiles for benchmark runs that are in
// progress.
//
//	loadgen run                     loadgen study
//	measure ─ result.Tick ─► View   View ◄─ Receive ◄─ stdout ─ Send ◄─ result.Tick ─ measure
//	                                  └─── /debug/ ──────────► the child process
//
//	/                 progress, latencies, rate and heat map; updates automatically
//	/metrics          the latencies as native histograms, summed over each cell's runs
//	/debug/pprof/     net/http/pprof for the measuring process
//	/debug/fgprof     wall-clock profiles of the measuring process
//
// All values come from the completed intervals (result.Tick) that a run records anyway, a few times
// per second. The live view adds nothing to the hot path. No measuring package imports this one, so
// the same code runs with and without --listen.
//
// The page prefers own time, which is the duration of an operation excluding the time that its
// thread waited for a CPU or was paused by the hypervisor, and sojourn time, which is the response
// time that a first-in, first-out queue would have with these own times.
//
// Anyone who can reach the listener can read the command line and take profiles, which uses CPU
// time during the run. An address without a host therefore binds to the loopback interface.
package live
