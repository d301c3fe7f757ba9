// Package capacity finds the highest constant rate at which a configuration keeps a latency
// below a bound.
//
// Near that rate some runs meet the bound and others miss it, so capacity is defined as the
// rate at which half of the runs meet it. A search has three phases:
//
//	bracket   double or halve the rate until one run has met the bound and one has missed it
//	bisect    narrow the bracket to the resolution, with one run for each rate
//	confirm   repeat runs at both ends in turn; an end that they contradict moves outwards,
//	          further each time, up to a factor of 2
//
// The first two phases only propose: one unlucky run misleads them. The interval rests on the
// fresh runs of the third, so noise widens it. A rate on the wrong side of the capacity is
// confirmed less than once in 20 attempts, whatever the distribution of the noise. That assumes
// that runs are independent and that a higher rate is never easier to sustain.
//
// The answer holds for runs of the given length on a fresh store. A window of a second measures
// what the page cache absorbs, and not what the disk sustains.
//
// A Study has a search for each configuration and advances them together. Each round is a study
// of one block (package study), so drift of the machine reaches all that are still searched.
//
// Nothing here is safe for concurrent use.
package capacity
