// Package hist provides the latency histograms of loadgen and report. It records and merges them,
// computes percentiles, and converts them to and from the HdrHistogram format.
//
// # Range and resolution
//
// Every histogram covers 1 ns to 100 s with three significant digits. All histograms have the same
// cells (HdrHistogram's buckets), so merging loses no precision. A Decoder converts the
// histograms of other tools to these cells.
//
// # Percentiles
//
// Percentile p of n values is the value with rank ⌈p/100·n⌉ in ascending order (the nearest-rank
// method). It is rounded up to the end of its cell, but never above the exact maximum. The result
// is therefore never below the true value, and at most 0.1 % above it.
//
// A value above 100 s is counted in the last cell. A percentile that falls into that cell is
// reported as the exact maximum. An empty distribution has no percentiles, so a report prints no
// value rather than 0.
//
// Percentiles cannot be averaged. Merge the distributions first, and then take the percentile.
package hist
