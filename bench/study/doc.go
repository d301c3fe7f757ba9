// Package study runs several configurations of a store under one workload, so that they can be
// compared.
//
//	Spec ─► validate, build ─► pilot ─► study.json ─► block 1 ─► block 2 ─► …
//
// A block runs every configuration once on every disk, under every pressure and at every value of
// a varied field, in balanced random order.
//
// Each run has a new process and a new store directory, and all runs of a table get the same
// steps. A pilot fits the steps to the disk, unless the workload gives its rates. After a fitted
// ladder, each run searches for the highest rate that it can hold. A run that fails is recorded,
// and the study continues.
//
// The file study.json holds the whole plan, and each run is saved when it ends. An interrupted
// study can therefore be resumed, and its blocks can be divided among machines (see [Shard]).
//
// [Trace] runs a single block under the tracer of package explain, and writes no study.json.
//
// A study file looks like this. Only configs is required.
//
//	name: example
//	doc: what the study is for
//	seed: 1
//	blocks: 9
//	configs:                                 # the first is the baseline
//	  - {name: tuned}
//	  - {name: no-window, base: tuned, set: {populate: none}, doc: for the legend}
//	  - {name: mine, command: [python3, ./store.py]}
//	  - {name: ours, conf: broker.conf}      # a whole RocketMQ broker
//	  - {name: staging, target: "host:10911"}  # one that is already running
//	disks: [real, gp3, "gp3,iops=6000"]      # see package disk
//	workload: small                          # a name, a path, or the fields of a workload file
//	rate: 5k,10k,20k                         # replaces the rates of the workload
//	vary: {size: [100B, 1KiB, 16KiB]}        # one field of the workload; needs a single rate
//	latencies: [append.deleting]             # compared in addition to the usual ones
//	objective: append=20ms,end-to-end=100ms
//	pressure: page-writer=200MB/s
//	smallModelNotes: [a caveat]              # shown if the log files are smaller than 1 GiB
//
// Relative paths start at the directory of the study file.
package study
