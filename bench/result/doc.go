// Package result defines the record of a run and of a study, and stores them in a directory:
//
//	20260102T150405Z-quick/
//		study.json                   the Study, written before the first run
//		runs/CONFIG/BLOCK/run.json   one Run
//		runs/CONFIG/BLOCK/latency.hlog
//		runs/CONFIG@DISK/BLOCK/      the same for each other disk or condition; see Disk.Key
//
// latency.hlog holds the run's Intervals as a standard HdrHistogram interval log, in nanoseconds.
// The tag step3.append is the Metric "append" of the third step, and a comment gives the load of
// each step. Further comments hold the rest of each Period. The log grows while the run goes on.
// run.json is written last and holds the checksum of the log, so a corrupt log is detected. A log
// without run.json is read as a partial run.
//
// After ten minutes, comments also hold sums of successive intervals. Read decodes only those.
//
// A large published result has the file runs.jsonl in place of the directory runs. Each line is one
// run.json, with one merged histogram for each step and metric; see [WriteSummaries]. Such a result
// can be read, but not resumed.
//
// The package draws no conclusion from several runs; package compare does.
package result
