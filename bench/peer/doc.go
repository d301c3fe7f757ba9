// Package peer measures a store that is not of this module, in a process of its own, as
// bench/measure measures one in this process. A peer is any program that speaks the protocol
// below; registry.go lists those of this repository: Apache RocketMQ's own store on a Java virtual
// machine (bench/peer/rocketmq) and other logs (bench/peer).
// Whether a program speaks it, "loadgen peer check COMMAND…" finds out.
//
//	this process                              the peer's process
//	Job ──► DIR/plan.json ──────────────────► reads it, opens a store in DIR/store,
//	                                          compiles itself warm in DIR/warm-up
//	standard input stays open ──────────────► warm-up, window, drain
//	  (closing it ends the run early)           │
//	                                            ▼
//	result.Tick ◄─── intake ◄──────────────── DIR/ticks.jsonl   limits, maxima and counters of each interval;
//	                   ▲                                        the facts of the operations that were looked into
//	                   ▲ ◄─────────────────── DIR/latency.hlog  its histograms, by any HdrHistogram
//	result.Outlier ◄───┘ ◄─────────────────── DIR/outliers.jsonl
//	measure.Outcome ◄── measure.Tally ◄────── DIR/outcome.json  counts; how it ended; what the peer is;
//	                                                            what it used; pauses of its collector
//
// What a peer recorded is checked and then treated like everything measured: the sums, the
// steadiness and the validity are computed by bench/measure, the files written by
// bench/result. Only its options and its End.Target show that a result is a peer's.
//
// # The commands of a peer
//
//	COMMAND check      prints a line: "built", or what has to be done before it can run; does nothing of it
//	COMMAND info       prints what it is, such as {"store": "RocketMQ 4.9.8"}: a JSON object of texts;
//	                   builds itself first if need be
//	COMMAND bench DIR  runs DIR/plan.json and leaves its results in DIR
//	COMMAND dump DIR   prints the bodies of all messages in the store that bench left in DIR, one
//	                   directly after the other, each worker's in the order in which it put them
//
// The exit code is 0 when the command did what it should: a run that failed or was ended early
// and left an outcome did. It is 3 when something is missing on this machine, which standard
// error names, and any other number for all other errors, with the reason at the end of
// standard error.
//
// # The plan
//
// DIR/plan.json is a JSON object. A peer refuses a schema that it does not know, ignores
// fields that it does not know, and fails where it cannot do what a field demands. Times are
// in nanoseconds; those that end in Ns are whole numbers.
//
//	schema         "commitlab.peer/1"
//	scenario, ops  what to do, and the names by which operations are timed, the primary one first
//	workers        how many threads do operations, each one at a time
//	ratePerSecond  of the schedule; 0 is a closed loop
//	warmupNs, durationNs, drainNs, tickNs   see below
//	outlierOverNs  which operations are listed one by one; 0 for none
//	outlierLimit   how many of them, per worker and interval
//	seed           of the choices that workers make at random
//	workerCpus, serviceCpus   processors for the workers and for all else, as taskset takes them; may be absent
//	workload       what is put; see Messages
//	maxBytes       a run ends early when its log has this size
//	flush          sync: a message is durable when its put returns; async: soon after
//	dispatch       on: messages can also be found by queue and by key; off
//	store          settings of the peer's own, texts by name
//
// The scenarios, and what an operation is. A peer fails with those that it does not know.
//
//	append, append_sync  puts the worker's next message; with flush async, and with sync
//	dispatch             follow: puts one; append, the put alone; readable, from the start of the put until it is found
//	dispatch_rebuild     rebuild: starts a store that has lost all but its log; dispatch_message, per message
//	get                  reads up to 32 neighbouring messages of a queue, from a random one on
//	lookup               finds a random message by its unique key, and copies it
//	destroy              round: fills files and deletes all but the last; expire, the deletion alone
//	retention, retention_sync   as append and append_sync; whenever the log exceeds 256 MiB, its oldest quarter is deleted
//	recover_killed       restart: opens, checks and closes a store of maxBytes whose process was killed;
//	                     recover.open, the opening alone; recover.mib, per MiB
//
// # A run
//
//	clock  0          opened                       end         drained
//	       |  warm-up  |  window                    |   drain   |
//	       0         warmupNs             + durationNs     at most + drainNs
//
// Before the clock runs the store is set up, and whatever the runtime compiles or fills is
// warm: the operation was done often enough, if it writes on another store, which is deleted.
//
// Operation n, from 0, is due n / ratePerSecond seconds after the clock's zero. A free worker
// takes the next number, waits for its due time, never starts before it, and starts at once if
// it has passed. None is left out and no due time moves, however late the store or the machine
// is. The last one is due before the end of the window; those that are late then are done in
// the drain, which ends with them. In a closed loop a worker starts its next operation when
// the last one returns, and an operation is due when it starts.
//
// An operation that is due in the window is recorded, wherever it ends. It is done if it ended
// by the end of the window, or else late. Its times are histograms with the tag OP.KIND:
//
//	service   end - start
//	response  end - due              these only with a schedule
//	slip      start - due
//	lag       start - the later of its due time and the end of the worker's last operation, had none started late
//	own, sojourn                     optional; see Four times
//
// Operations of ops after the first have service alone. The histogram with the tag hiccup is
// optional: how late a thread wakes that only sleeps from one millisecond to the next.
//
// When the window opens, the peer prints the line {"event":"open"} on standard output. Other
// lines there mean nothing. When standard input ends, which also happens when its reader dies,
// the run ends: no operation is started, those under way are waited for, and the results are
// those of the time until then, with cancelled set. No signal asks for that: a process that
// has not ended a minute later is killed. After a run the peer reads a sample of what it put
// and compares it; a difference is a failure. It leaves no process behind, and nothing outside
// of DIR.
//
// # The results
//
// latency.hlog is an HdrHistogram log, version 1.3, of histograms for 1 to 100,000,000,000 ns
// with 3 digits. A longer time counts as the longest one. ticks.jsonl has a JSON object on a
// line for each interval of the window, tickNs long. What ended in the drain is in one more.
// These are the fields, zero or absent where there is nothing to report unless they are marked
// with *.
//
//	fromNs*, toNs*  limits of the interval on the run's clock
//	tags*           of its histograms: these are the next lines of latency.hlog, in this order
//	extremes*       by tag: {"max_ns": the exact largest time, "over_range": how many were longer than the histogram's range}
//	failed          operations that returned an error
//	counters        anything that the store counts, an object
//	facts           see Four times
//
// outliers.jsonl has a line for each operation with a response, in a closed loop a service, of
// outlierOverNs or more:
//
//	tick*, worker*, n*         number of its interval, from 0; of its worker, from 0; of the operation
//	dueNs*, startNs*, endNs*   on the run's clock
//	offset                     where in the log its message is
//	facts                      index of its facts in the interval
//
// outcome.json is written last, and makes the results complete:
//
//	schema*                        as in the plan
//	dateMs*                        when the clock was zero, since the epoch
//	openedNs*, endNs*, drainedNs*  as in the picture; openedNs is -1 if the window never opened
//	done*, late*, failed, unfinished   primary operations of the window; unfinished ones had not returned when the drain was over
//	ended*                         those that ended in the window, also if they were due before it
//	busyNs*                        time in the window that workers spent in operations, all together
//	acknowledged*                  messages that were put and acknowledged, from the creation of the store on
//	outliersDropped                operations beyond outlierLimit
//	cancelled, failure, endedEarly   ended by standard input; what failed; why there was nothing left to do
//	started                        operations of the window that were started
//	held                           of those, how many began workers / ratePerSecond or more after they were due and their worker free
//	delayedNs                      part of the window with such a delay of over 20 µs; where several overlap it counts once
//	target*                        what info prints, and flags
//	accounting*                    {"own": false, "why": "not read"}, or see Four times
//	factsLost, pauses, used        see Four times
//
// # Messages
//
// Message number s of worker w, both from 0, follows from the seed of the workload, so that
// what is read can be checked. Numbers have 64 bits without a sign, and wrap. Worker w
// puts its messages in the order of s and leaves none out, but for those that the store did
// not accept before its first one. Worker 0 may have put some when the clock begins.
//
//	mix(x):   x ^= x>>30; x *= 0xbf58476d1ce4e5b9; x ^= x>>27; x *= 0x94d049bb133111eb; return x ^ x>>31
//	below(x, n) = (x>>32) * n >> 32
//	h         mix(mix(seed ^ w*0x9e3779b97f4a7c15) + s)
//	size      body is a list LOW-HIGHxWEIGHT,…; without HIGH it is LOW, without WEIGHT 1. The part is
//	          that in which below(h, sum of weights) lies; the size is LOW + ((h mod 2^32) * (HIGH-LOW+1) >> 32)
//	queue     p = below(mix(h^1), topics*queues): queue p mod queues of topic-(p / queues)
//	tag       tag-N, N = below(mix(h^2), tags); none if tags is 0
//	keys      for i below keysPerMessage: key-N, N the upper 64 of the 128 bits of mix(h^(i+3)) * keys; none if keys is 0
//	unique    with uniqueKeys: h and mix(h^0xff), 16 upper-case hexadecimal digits each
//
// Absent are 1 topic, 1 queue, 1 key per message, and 0 of all else. The body, with big-endian
// numbers:
//
//	0..8 seed   8..12 w   12..16 size   16..24 s   24..size-8 noise   size-8..size h
//
// A body below 32 bytes has noise up to its end, one below 24 only the start of the head.
// Noise is table A from place a on, XOR table B from place b on; a is mix(h^0xfe) mod 2^16 and
// b the 16 bits from bit 32 of the same number. Both tables have 2^16 bytes: x is the seed,
// and again and again mix(x+1) becomes x and yields 8 bytes, the lowest first, until A and
// then B are full. Behind the end of A a is 0 again and b one further than it would be; b
// wraps. With compressible R:1, of each 256 bytes of noise only the first 256/R, rounded down,
// are that, and the others are 0 and move neither place.
//
// # Versions
//
// What a reader may ignore is added within a version: a field, a line on standard output.
// Anything else makes a new one, which this package and the peers in this repository take up
// together.
//
// # Four times, tail and cost
//
// A peer derives own time and sojourn itself, by the rules of bench/measure, from the
// accounting of its worker's thread: the thread's CPU clock and getrusage (which Java reaches
// by JNA, which RocketMQ brings along), and the run delay in schedstat. They are among its
// histograms. Where it lacks a source, accounting.own in outcome.json is false with the reason
// in accounting.why, and the histograms are not there. bench/measure/testdata/own.txt has
// operations by which the arithmetic of both sides is tested.
//
// Of each operation longer than 20 µs, and of one in 4,096, it leaves facts: 8 numbers in the
// line of its tick, in the order start, end, own time (nanoseconds on its clock), voluntary
// and involuntary switches, minor and major faults, 1 for a sample. With the pauses of its
// collector in outcome.json (start and end, off by a millisecond, which is added to both ends)
// this side classifies them. What a peer cannot see of its store (syncs, destroy steps, rolls)
// is no class of its tail.
//
// What it used between the opening of the window and the end of the drain is used in
// outcome.json, an object: cpuNs by role (workers, gc for the collector, rest for compilers
// and what ended meanwhile, others by the names of their threads); minorFaults, majorFaults;
// written, bytes that went to a device; stored, bytes that were added to the log, and held,
// those that the store has at the end; gcs and gcPauseNs, collections and their pauses. What
// the files take on the disk is measured here.
//
// A peer that measures with bench/measure has derived all this already. In the place of facts and
// used it leaves tail and cost in outcome.json, as bench/result/schema describes them, and ownNs
// and cause with each outlier.
//
// # When there is no peer
//
// A missing runtime is no failure of what is measured: Run returns an error that wraps
// ErrUnavailable and names what is missing.
package peer
