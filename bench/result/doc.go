// Package result defines the record of a run and of a study, and stores them in a directory:
//
//	20260102T150405Z-quick/
//		study.json                   the Study, written before the first run
//		runs/CONFIG/BLOCK/run.json   one Run
//		runs/CONFIG/BLOCK/latency.hlog
//		runs/CONFIG@DISK/BLOCK/      the same for each emulated disk or condition
//
// latency.hlog holds the run's Intervals as a standard HdrHistogram interval log, in nanoseconds.
// The tag step3.append is the Metric "append" of the third step, and a comment gives the load of
// each step. run.json is written last and holds the checksum of the log, so a run is either
// complete or absent, and a corrupt log is detected.
//
// The package draws no conclusion from several runs; package compare does.
package result
