// Package measure is the one measuring core of the lab: it drives an Instance
// through warm-up, window and drain, and records where the time went. It knows
// no engine.
//
//	run's clock  0          cut                          end         limit
//	             |  warm-up  |  measured window           |   drain   |
//	due there:     not kept    Due                          (nothing is due here)
//	ended there:               Done                         Late        Unfinished, NeverSent
//
// In an open loop the schedule (bench/pace) gives each operation number a due
// time. Workers draw numbers in order (see tickets), each not before its due
// time and late if need be; nothing is skipped.
//
// # Four times of an operation
//
//	due       worker free           start     preempted, stolen     end
//	 |-------------|------------------|--------###########------------|
//	 |             |<---- delay ----->|<----------- service --------->|
//	 |<------------ slip ------------>|<-------->           <-------->|  own
//	 |<-------------------------- response -------------------------->|
//	 |<-- queueing, ideally --><-- own -->|                              sojourn
//
// Response is end - due and service end - start, both as they happened.
//
// Own time is service without the time in which the operation's thread was runnable
// and did not run, or the host had taken the processor. Time blocked in the kernel
// for the store (page lock, disk, futex) stays in: it is the store's.
//
// Sojourn (a term of queueing theory) is completion - due of a first-in-first-out
// server with these own times and a generator that is never late:
//
//	ideal start = max(due, ideal end of the worker's operation before)
//	ideal end   = ideal start + own
//	sojourn     = ideal end - due
//
// A target that stalls makes its callers queue in it. A generator or a machine that
// stalls does not: it makes response, slip and lag large. Operations that a late
// generator sends into a stall of the target do count with what they met there, and
// what comes in a burst meets warm caches and background work that had time to catch
// up, or not to.
//
// Lag is start - max(due, end of the worker's last operation with these service times
// and a generator that is never late): the share of the slip that the generator owes
// to itself, piling up included.
//
// # How own time is had
//
// (account.go ownTime.) Each worker's goroutine keeps its thread while it operates, since
// the kernel accounts for threads. An operation of at most SlowAfter (20 µs) counts with
// its service time. After a longer one the worker reads its thread's CPU clock
// (CLOCK_THREAD_CPUTIME_ID), its context switches and page faults
// (getrusage(RUSAGE_THREAD)), and, where the kernel fills it, its run delay
// (/proc/PID/task/TID/schedstat). The reading before is at most 200 µs old when the
// operation starts: it is renewed while the worker spins for a due time, or else just
// before the operation, outside of its service. It is also renewed when the worker did not
// see the clock for 20 µs, so that between reading and operation no long preemption can
// hide. Of what the two readings differ by,
//
//	no voluntary switch               own = service - (wall - CPU): the thread was never
//	                                  blocked, so it was preempted or stolen
//	voluntary switch, run delay       own = service - run delay
//	voluntary switch, no run delay    own = service: blocked time looks like
//	                                  the wait for a processor after it
//
// and own is between 0 and service. A goroutine that the Go runtime parks (a mutex, a
// channel, a group commit) blocks its thread in a futex: a voluntary switch, and the
// store's time. Its wake-up takes some microseconds longer than that of a goroutine
// without a thread of its own. The kernel does not see why it was parked: where the
// Go scheduler preempts it, as it does after 10 ms, that wait stays in as well. So a
// worker yields between two operations every 5 ms, and only one that the kernel held up
// for longer is preempted within an operation.
//
// Error: 2 µs of disagreement of the two clocks prove nothing and are left in. A
// preemption of less than 20 µs between reading and operation is taken out of the
// operation: own is then too short by as much. Where the host steals a processor and
// the guest's kernel does not take that out of a thread's CPU clock (paravirtual
// steal accounting), stolen time is left in; Load.Steal shows how much there was.
// A thread of the store that takes the worker's processor is taken out as well:
// Accounting.TakenOutNs shows how much was. Time that others spend waiting for a
// lock whose holder was preempted is not taken out. Cost: a reading takes 0.35 µs,
// with a run delay 1.3 µs; Accounting.CostNs is what that came to per operation.
//
// Without these sources own and sojourn are not recorded, and Accounting has the reason.
// Nor are they where there are more workers than processors: each would need a thread,
// and waking a thread instead of a goroutine is work that no program without it does
// (64 synchronous writers on 2 processors did a half to a fifth of the operations).
//
// # Where the tail comes from
//
// Each operation that was looked into has a class (see result.Causes): what its
// thread's accounting shows, or else what went on meanwhile: a pause of the Go runtime
// (the second of the two of a collection: the runtime keeps no date of the first), a
// destroy step, a sync or an overtaken populate window that the target reported
// (Events.Disturb), a roll that the operation noted (NoteRoll), a hiccup. What became
// known after the tick in which the operation ended is missing. An operation that was
// blocked and met a minor fault counts as blocked on a page, also if a lock blocked it:
// the kernel does not keep which. One operation in 4,096 is looked into however short it
// was: how often those met the same is the base rate that separates a cause from a
// coincidence.
//
// The lab has a cause of its own. A worker that yields may go on with another thread on another
// processor, and its next operation then takes some microseconds. At 200,000 per second that is
// one operation in a thousand, just what p99.9 reports; they have the class "cold after a yield".
//
// Interrupts, and a host that takes the processor for microseconds, leave no trace in the
// accounting of a thread. They also hit a worker that only waits for a due time, which
// sees them as stalls between two readings of the clock. As much of the time of operations
// without a cause as that rate explains is short stalls of the machine: an estimate, made apart for
// those that were looked into and those that were too short for that. The rest is unexplained.
//
// # What makes a run invalid
//
// Only facts about the generator and the machine (result.Load); no rule sees how the
// target did. See validity.go.
//
// An operation belongs to the window by its due time, wherever it ends: one due
// in the warm-up and ended in the window is not kept; one due in the window and
// ended in the drain is. A closed loop has no due times: there the start decides,
// and response, sojourn, slip and lag do not exist.
//
// What the generator has to do for an operation before there is anything to ask is
// no part of it: see Preparer.
//
// Where the schedule has stages (steps, ramps, bursts) the operations due in each are also
// kept apart; see result.Stage.
//
// What a target does in goroutines of its own it records through Events. It can
// also report there that it was doing something by which operations may have suffered;
// those that overlapped are then kept apart (see Plan.Bystanders). What
// goes on beside the load on purpose, Plan.Beside starts and ends.
//
// # Concurrency
//
// Each worker is a goroutine with a recorder of its own. The operation path reads
// the clock twice, plus once or more while it waits for a due time; it takes no
// lock and allocates nothing. Run's own goroutine collects the recorders at each
// tick (see recorder), merges them, and feeds the Sink. It also reads what the machine did
// and what the page cache holds (system.go): 1 to 2 ms of processor time per tick
// (BenchmarkTickSystem), none of it on the operation path. A further goroutine,
// sleeping in the kernel, does nothing but sleep and look at the clock: its
// lateness is the hiccup histogram, the noise of the machine and the Go
// scheduler in the same units.
//
// Memory is bounded by workers, operations and histogram kinds (112 KiB each,
// twice), not by the rate, the length of the run, or how far the target falls behind. A long run
// collects its garbage at a fixed size (garbage.go).
package measure
