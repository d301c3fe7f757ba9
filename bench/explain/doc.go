// Package explain finds where a process stalls, and why.
//
//	perf events ─► timeline ─► spans ─┬─► threadStalls ─────────────────┬─► tally ─► Explanation
//	                  ▲               └─► spool ─► replay ──────────────┘
//	                rules                             ▲
//	                                        Go's execution trace
//
// The kernel reports each context switch and wake-up, and samples the running threads. The timeline
// turns those events into spans: periods in which one thread was idle, blocked, runnable or running.
// The rules give each span a cause, from the functions on its stack. Two causes have no events, so
// their counters are polled: the CPU quota of a cgroup, and the pauses of a JVM.
//
// A [Watcher] knows only the spans, so it reports the stalls of threads. A [Session] traces a store of
// the lab. A store in Go also sends its execution trace, in which it marks its slow calls. That trace
// says on which thread a call ran and where it was parked, so each call is split into its causes.
//
// All times inside the package are nanoseconds of CLOCK_MONOTONIC. Tracing needs Linux 4.14 or later.
package explain
