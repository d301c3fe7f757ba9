// Package hist provides the latency histograms of loadgen and report. It records and merges them,
// computes percentiles, and converts them to and from the HdrHistogram format.
//
// The type [Dist] has the buckets of hdrhistogram-go, but is not built on it. A run keeps thousands
// of histograms, so a finished one is stored compactly, and each keeps its exact maximum. The library
// prints the .hgrm files and records the Go benchmarks. Tests check that it reads our logs.
//
// # Range and resolution
//
// Every histogram covers 1 ns to 27 hours with three significant digits. All histograms have the same
// cells (HdrHistogram's buckets), so merging loses no precision. A Decoder converts the
// histograms of other tools to these cells.
//
// # Percentiles
//
// Percentile p of n values is the value with rank ⌈p/100·n⌉ in ascending order (the nearest-rank
// method). It is rounded up to the end of its cell, but never above the exact maximum. The result
// is therefore never below the true value, and at most 0.1 % above it.
//
// A value above that range is counted in the last cell. A percentile that falls into that cell is
// reported as the exact maximum. An empty distribution has no percentiles, so a report prints no
// value rather than 0.
//
// For the percentile of several intervals, merge their distributions first. A report's table gives
// the median of the runs' percentiles. Its histograms and the csv and hgrm exports merge the runs.
package hist
