// Package measure runs a benchmark against a target (an Instance) and records the latency of every
// operation. All scenarios use this package, and it does not depend on any storage engine.
//
// A run has three parts: warm-up, measured window and drain.
//
//	run's clock  0       windowStart                     end         limit
//	             |  warm-up  |  measured window           |   drain   |
//	due there:     discarded   Due                          (nothing is due here)
//	ended there:               Done                         Late        Unfinished, NeverSent
//
// In an open loop, a schedule from package pace gives each operation a due time. Workers take the
// operations in order and start each one at its due time, or as soon as possible afterwards. No
// operation is skipped. In a closed loop, each worker starts its next operation when the previous
// one ends.
//
// An operation belongs to the window if its due time does, regardless of when it ends. A closed
// loop has no due times, so the start time decides, and response time, sojourn, slip and lag are
// not recorded. There, a worker that started nothing in the window starts one operation after it,
// which counts as late. If the schedule has stages (steps, ramps or bursts), each stage is also
// recorded separately; see result.Stage.
//
// # Latency metrics
//
//	due       worker free           start     preempted, stolen     end
//	 |-------------|------------------|--------###########------------|
//	 |             |<---- delay ----->|<----------- service --------->|
//	 |<------------ slip ------------>|<-------->           <-------->|  own
//	 |<-------------------------- response -------------------------->|
//	 |<-- queueing, ideally --><-- own -->|                              sojourn
//
// Response time runs from the due time to the end of the operation. Service time runs from its
// start to its end.
//
// Own time is the service time minus the time in which the thread was runnable but not running, or
// the hypervisor had taken its CPU. Time spent blocked on a page lock, a disk or a futex is
// included, because the store caused it.
//
// Sojourn, a term from queueing theory, is the response time that a first-in, first-out server
// would have with these own times and a load generator that is never late:
//
//	ideal start = max(due, ideal end of the worker's previous operation)
//	ideal end   = ideal start + own
//	sojourn     = ideal end - due
//
// A stall of the target increases sojourn, because operations queue up. A stall of the load
// generator or the machine increases only response time, slip and lag. The correction is not
// perfect: a late generator sends operations in a burst, so they may run into a stall of the
// target, find warmer caches, or find background work in a different state.
//
// Lag is the part of the slip that the load generator caused, including the backlog from its
// earlier delays. It is the actual start time minus the start time that the operation would have
// had with the same service times and a generator that is never late.
//
// # How own time is measured
//
// The kernel's accounting is per thread, so each worker stays locked to one thread. For an
// operation of up to 20 µs, own time equals service time. After a longer operation the worker
// inspects it by reading the thread's CPU clock (CLOCK_THREAD_CPUTIME_ID), its context switches and
// page faults (getrusage with RUSAGE_THREAD) and, if available, its run delay
// (/proc/PID/task/TID/schedstat).
//
// These values are compared with an earlier reading, which is at most 200 µs old when the operation
// starts. The earlier reading is refreshed while the worker spins or just before the operation,
// never within the service time. It is also refreshed if the worker has not read the clock for 20
// µs, so that a long preemption before the operation is not attributed to it. The difference
// between the two readings gives a value between 0 and the service time:
//
//	no voluntary switch               own = service - (wall time - CPU time)
//	voluntary switch, run delay       own = service - run delay
//	voluntary switch, no run delay    own = service
//
// When the Go runtime parks a worker on a mutex, a channel or a group commit, the thread blocks in
// a futex. That is a voluntary switch and counts as the store's time. Waking a locked goroutine
// takes a few microseconds longer than waking an unlocked one. Preemption by the Go scheduler,
// which happens after 10 ms, looks the same to the kernel. To avoid it, each worker yields between
// two operations every 5 ms.
//
// Own time has these sources of error:
//
//   - Differences of less than 2 µs between the two clocks are not subtracted.
//   - A preemption of less than 20 µs just before the operation is subtracted from it.
//   - Steal time is included if the guest kernel has no paravirtual steal accounting.
//     Load.Steal reports the amount.
//   - Preemption by one of the store's own threads is subtracted like any other.
//     Accounting.TakenOutNs reports the total time subtracted.
//   - Time spent waiting for a lock whose holder was preempted is included.
//
// A reading takes 0.35 µs, or 1.3 µs with the run delay. Accounting.CostNs reports the average cost
// per operation.
//
// Own time and sojourn are not recorded if the kernel has no per-thread accounting, or if there are
// more workers than CPUs. Locking that many workers to threads would change the result: 64
// synchronous writers on 2 CPUs completed only a fifth to a half as many operations. Accounting.Why
// gives the reason.
//
// # Causes of tail latency
//
// Each inspected operation is assigned one cause from result.Causes. The cause comes from the
// thread's accounting or from an event that overlapped the operation: a garbage collection pause, a
// disturbance reported through Events.Disturb, a file roll (NoteRoll) or a hiccup of the machine.
// One in 4,096 operations is inspected regardless of its duration. These samples give the base rate
// of each cause, which helps to distinguish a real cause from a coincidence.
//
// The classification has limits. The Go runtime dates only the second of the two pauses of a
// collection. An event is missed if it is reported after the tick in which the operation ended. An
// operation that both blocked and had a minor fault counts as blocked on a page, even if it was
// really blocked on a lock.
//
// The measurement adds one cause of its own. After a yield, a worker may resume on another CPU, and
// its next operation then takes a few microseconds. At 200,000 operations per second this affects
// one in a thousand, which is enough to move p99.9. These operations have the class "cold after a
// yield".
//
// Interrupts and very short pauses by the hypervisor do not appear in a thread's accounting. They
// also hit a worker that is spinning until a due time, which sees them as gaps between two clock
// readings. The rate of these gaps gives an estimate of how much of the remaining tail is due to
// short stalls of the machine. The estimate is made separately for operations above and below 20
// µs. The rest is reported as unexplained.
//
// # Broker runs
//
// A Broker is a target with further actors, such as consumers, and a window of two phases. Own time
// is unsuitable for it, because own time excludes the delay that the store's other threads cause.
// Its results are therefore response times, and its workers sleep instead of spinning. A Meter in a
// separate process measures the machine's share of the delay; see PhaseSink for the rules. The
// causes of its tail include the workers' late wake-ups; see result.Tail.
//
// # Invalid runs
//
// Whether a run is valid depends only on the load generator and the machine (result.Load), never on
// the performance of the target. The rules are in validity.go.
//
// # Work outside operations
//
// A target implements Preparer for per-operation setup that must not be timed, and uses Events to
// record the work of its own goroutines. Operations that overlap such work can be recorded
// separately; see Plan.Bystanders. Plan.Background runs a deliberate background load.
//
// # Concurrency and memory
//
// Each worker is a goroutine with its own recorder. The hot path takes no lock, allocates nothing,
// and reads the clock twice per operation, not counting the wait for the due time. At each tick,
// the goroutine that called Run merges the recorders and passes the result to the Sink. It also
// samples system counters and the page cache, which takes 1 to 2 ms of CPU time per tick
// (BenchmarkTickSystem). Another goroutine repeatedly sleeps and records how late it wakes up. This
// hiccup histogram shows the noise of the machine and the Go scheduler.
//
// Memory use depends on the number of workers and histograms (112 KiB each, double-buffered). It
// does not depend on the rate, the length of the run or the size of the backlog.
package measure
