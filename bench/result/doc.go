// Package result is the files of a measured run: their format, a writer that
// streams them while the run goes on, and a reader.
//
//	results/
//	  20260102T150405Z-quick/        one study
//	    study.json                   Study: cells, the order drawn, comparisons
//	    study.lock                   locked while the study runs
//	    runs/                        or, in a curated reference, runs.zip
//	      append.tuned/              one cell
//	        001/                     one block: a run
//	          manifest.json          Manifest: what was run, on what; and, once it is over, End
//	          latency.hlog           one line per interval and tag: HdrHistogram interval log 1.3
//	          counters.jsonl         one line per interval: CountersLine
//	          outliers.jsonl         one line per slow operation: Outlier
//	        001~1/                   an earlier attempt at it
//	  20260102T150405Z-append-tuned/ a run on its own: the same files
//	    profiled/                    the run once more, with profilers on: the same files, and
//	      append-tuned.cpu.pprof     one file per kind of profile
//
// A tag is "<operation>.<kind>", such as "append.service", or "hiccup". The
// operations "append.inside" and "append.outside" are those of append once more,
// by whether they overlapped a disturbance (see Bystander). Raw
// distributions are kept, percentiles are computed from them when they are
// asked for, and only from merged histograms: percentiles of parts are never
// averaged, and a rate is a count divided by measured time, never by the time
// between the first line and the last.
//
// # What holds after a crash
//
// The line files grow by whole intervals; a process that is killed leaves at
// most one torn line, which readers leave out and report. The manifest is
// written without an End first and is replaced atomically after all other files
// are on disk, with their sums, so the files of a manifest with an End are complete, and a run
// without one is Interrupted and can be read as far as it got.
//
// # What a figure means
//
// Distributions and percentiles are those of bench/hist: one geometry (1 ns to
// 100 s, 3 digits), the exact maximum and the count of longer values beside the log,
// percentiles by nearest rank and never below the truth. A tool that reads the log
// may show a percentile 0.1 % higher (the end of a cell above the exact maximum) or
// one rank lower. No values is null, never 0.
//
// Programs read the figures of a run from its Summary (loadgen run --format json):
//
//	ops.OPERATION   count; service_ns, own_ns, sojourn_ns, response_ns, slip_ns and
//	                lag_ns, each with p50 to p99.99 and max
//	load            started_late, held_back, steal, throttled, hiccup_p99_ns   (see Load)
//	load.limits     periods, throttled_periods, throttled_ns, memory_wait_ns   (see Limits)
//	tail            threshold_ns, count, time_ns; classes with cause, count, share and
//	                base_rate                                                  (see Tail)
//	around          by event and phase, service times of the primary operation (see Phase)
//	cost            cpu_ns by role, minor_faults, major_faults, device_bytes, stored_bytes,
//	                device_bytes_per_stored_byte, disk_bytes_per_stored_byte   (see Cost)
//
// JSON Schemas of this summary, of study.json, of manifest.json, and of a line of the two other
// files are in the directory schema.
//
// Readers stream and hold no file open between calls. Writer may be shared by
// goroutines; Run, Merged and Distribution may not while one of them changes.
package result
