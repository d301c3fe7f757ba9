// Package bench is the lab: how the store in engine is loaded, measured and
// compared. The package itself holds only Go benchmarks over the scenarios;
// read its parts in this order.
//
//	workload   what data: a message as a function of seed, worker and sequence
//	pace       when: schedules as functions of the operation number
//	scenario   what is done: the registry, the baselines, the named configurations
//	pressure   what is done beside it on purpose: held readers, other writers, scarce memory
//	measure    how it is timed: warm-up, window, drain; own, service, sojourn, response, slip
//	hist       distributions: buckets, sums, the percentile rule
//	peer       the same done to another program's store, in a process of its own
//	result     what is kept of a run: manifest, latency log, counters, outliers
//	study      what is compared: cells, blocks and their order, a process each
//	capacity   the highest rate that keeps a latency below a bound: a search, round by round
//	stat       what the numbers of a comparison are: ratio, interval, p
//	report     what a study concludes, and how results are shown: comparisons, figures (chart), profiles for pprof
//	live       runs while they are on: a page, Prometheus metrics, profiles
//	profile    profiles of exactly the measured window
//	host       what the machine is, and what about it spoils a result
//	commandline what both commands share: help, version, man page, completion
//
// Two packages prove and do not measure:
//
//	proof/torture   nothing that a store acknowledged is lost: kills stores and checks them
//	proof/interop   either of this store and RocketMQ's opens and continues the other's
//	                directory; scripts/interop.sh runs it beside bench/peer/rocketmq
//
// # Where to look
//
//	an operation's own time is computed  measure/account.go ownTime
//	a block is dropped and run again     study/runner.go spoiled decides, Run repeats
//	stores of killed runs are removed    study/store.go RemoveLeftStores
//	a block counts for no configuration  report/build.go spoil
//	better, worse, not told is decided   report/conclusion.go decide
//	a change is held against its budget  report/gate.go judge
//	shards are joined or refused         report/shards.go joinShards
//	a study may go on                    study/goon.go MayGoOn
//	a series is divided into levels      stat/changepoint.go ChangePoints
//	the order of a study is drawn        study/plan.go slots, by study/order.go order
//	a step of a schedule is kept apart   measure/stage.go stage, by pace/stage.go Stages
//	a warm-up that was too short is seen measure/steadiness.go beginning
//	an exported benchmark gets its name  report/export_bench.go benchName, report/keys.go keys
//	counters stand below the latencies   measure/system.go sample, pageCache; report/timeline.go
//	puts are compared around a roll      measure/bystander.go recordAround; report/around_table.go
//
// # Benchmarks
//
// The same operations that loadgen times run under go test, with the names and units of
// report export --format bench. The four quantities with three configurations each take
// about a minute, here ten times, and benchstat compares the configurations:
//
//	go test ./bench -run '^$' -bench 'Append$|Dispatch$|Lookup$|Destroy$' -count 10 > all.txt
//	go tool benchstat -col /config all.txt
//
// Scenarios of which one operation is a whole restart (recover, dispatch_rebuild)
// are left to loadgen; baseline_scan counts MiB. -dir chooses the disk.
//
// With -benchtime as a count all runs write the same bytes, and a baseline prepares
// exactly as many. The benchmark counts operations; one in sixteen is timed by itself, and
// ns/op is the mean of those: making a message is no part of it, but of ops/s. Setting up,
// verifying and replacing a store whose byte budget is used are not part of any figure.
//
// # Glossary
//
// One word for one thing. The source of a word stands in brackets; [here] marks the few
// that this lab had to coin.
//
//	operation         what is measured: one call of a scenario's Op [benchmarking]
//	scenario          a target and the operation done to it [here]
//	configuration     named options of the target; a level of the factor under study [experimental design]
//	baseline          a scenario that does only the unavoidable part of another one [benchmarking]
//	workload          the messages: sizes, topics, keys [benchmarking]
//	pressure          what competes with the target on purpose [here]
//	open loop         operations have due times, whatever the target does [Schroeder et al. 2006]
//	closed loop       the next operation starts when the last one ended [Schroeder et al. 2006]
//	due time          when an operation of an open loop should start [wrk2, Tene]
//	coordinated omission  a stalled target keeps the generator from asking, and hides the stall [Tene]
//	response time     end − due [queueing theory]
//	service time      end − start [queueing theory]
//	own time          service time without the time in which the thread could run and did not [here]
//	sojourn time      completion − due of a first-in-first-out server with these own times and a
//	                  generator that is never late [queueing theory; Lindley 1952]
//	slip              start − due [here]
//	lag               the part of the slip that the generator owes to itself [here]
//	hiccup            how late a thread that only sleeps wakes up [jHiccup]
//	steal             time in which the host ran something else on our processor [Linux /proc/stat]
//	throttling        time in which a control group had used up its quota [Linux cpu.stat]
//	run delay         time runnable but not running [Linux schedstat]
//	warm-up, window, drain  before, in and after the time that counts [benchmarking]
//	steady state      rate and latency show no trend within the window [simulation output analysis]
//	tick              an interval of the window with histograms of its own [HdrHistogram interval log]
//	stage             a step, a stretch of a ramp, or some bursts of a schedule [k6]
//	percentile        the smallest value that so many percent of the values do not exceed [statistics]
//	over-range        values above the range of a histogram, counted and never clipped away [HdrHistogram]
//	outlier           an operation that took long enough to be looked into [statistics]
//	cause class       what the time of an outlier was spent on [here]
//	base rate         how often ordinary operations meet the same cause [statistics]
//	run               one process, one directory, one configuration: one sample [experimental design]
//	cell              a configuration in a scenario, as a study runs it [experimental design]
//	block             one run of each cell, side by side in time [randomised complete block design, Fisher]
//	study             cells × blocks, and what shall be compared [experimental design]
//	metric            one figure of a run, such as append.own.p99 [benchmarking]
//	primary metric    a metric that conclusions speak of, chosen before the study [clinical trials]
//	paired ratio      B/A of the same metric within one block [experimental design]
//	A/A pair          the same configuration twice under two names [controlled experiments, Kohavi]
//	noise floor       the interval of the A/A pair [here]
//	positive control  a cell with an injected delay of known size that must be found [experimental design]
//	Hodges–Lehmann    the median of all pairwise means: the estimate of a paired difference [1963]
//	signed-rank interval  exact confidence interval by inverting Wilcoxon's test [1945]
//	sign-flip test    exact permutation test of a paired difference [Fisher 1935]
//	Holm, Benjamini–Hochberg  adjustments for several metrics [1979, 1995]
//	smallest difference  the least effect that a study of this size and noise could tell
//	                  [minimum detectable effect, Bloom 1995]
//	shard             every n-th block of a study, run on a machine of its own [databases]
//	dropped block     one that the machine spoiled: put aside whole and run again [here]
//	verdict           better, worse, no difference or not told, for one metric of one pair [here]
//	conclusion        a verdict with the figures that it rests on [here]
//	budget            how much worse a metric may become by a change [performance budget]
//	change point      the first result of a new level in the history of a study [Matteson and James 2014]
//	gate              what lets a change pass if all budgets are kept [quality gate, CI]
//	effective sample size  samples left when their correlation is allowed for [batch means]
//	proof             not how fast but whether: nothing acknowledged is lost; either store opens the
//	                  directory of the other [here]
package bench
