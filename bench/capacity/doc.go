// Package capacity finds the highest constant rate at which a configuration keeps a latency metric
// below a bound.
//
// Near that rate some runs meet the bound and others miss it, so capacity is defined as the rate at
// which half of the runs meet it. The result is an interval with a lower and an upper limit. A
// search has three phases:
//
//	bracket   double or halve the rate until one run has met the bound and one has missed it
//	bisect    narrow the bracket to the requested resolution, with one run per rate
//	confirm   repeat runs at both limits in turn; if the runs contradict a limit, move it
//	          outward, by a larger step each time, up to a factor of 2
//
// The first two phases only propose candidates, because one unlucky run can mislead them. The
// reported interval depends on the new runs of the third phase, so noise makes it wider. A rate on
// the wrong side of the true capacity is confirmed in fewer than 1 in 20 attempts, whatever the
// distribution of the noise. This assumes that runs are independent and that a higher rate is never
// easier to sustain.
//
// The result applies to runs of the given duration on an empty store. A one-second run measures the
// rate that the page cache can absorb, not the rate that the disk can sustain.
//
// A Study holds one search per configuration and advances them together. Each round is a study of
// one block (see package study), so drift in machine performance affects all unfinished searches
// alike.
//
// The types in this package are not safe for concurrent use.
package capacity
