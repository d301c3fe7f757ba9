// Package hist provides the latency histograms that all benchmarks use. It records and merges them,
// computes percentiles, and converts them to and from the HdrHistogram format.
//
//	Counts  records values on the hot path: one writer, 2.5 ns per value
//	   │ Take
//	Dist    merges Counts, other Dists, and Cells decoded from a log
//	   │ Percentile, Mean, Above
//	values in a report
//
// # Range and resolution
//
// Every histogram covers 1 ns to 100 s with three significant digits. All histograms have the same
// cells (HdrHistogram's buckets), so merging loses no precision. Decoding a histogram with a
// different range or resolution is an error; Foreign imports such histograms from other tools.
//
// # Percentiles
//
// Percentile p of n values is the value with rank ⌈p/100·n⌉ in ascending order (the nearest-rank
// method). It is rounded up to the end of its cell, but never above the exact maximum. The result
// is therefore never below the true value, and at most 0.1 % above it.
//
// A value above 100 s is counted in the last cell and in Extremes.OverRange. A percentile that
// falls among such values is reported as the exact maximum. An empty distribution has no
// percentiles, so a report prints no value rather than 0.
//
// Percentiles cannot be averaged. Merge the distributions first, and then take the percentile.
package hist
