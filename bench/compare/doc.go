// Package compare draws the conclusions from the runs of a study. [Analyze] returns the one [Table]
// that every report shows.
//
// Latencies are compared under one load, in the fixed rows of [Statistics]. A study with holds
// also has the highest [Rate] that each run held within the objective. Two configurations are
// compared by the ratios of their values within each block, with a t-test
// on their logarithms. A rate that is only a bound takes part as the range that it allows, so a conclusion
// holds for every value in that range.
//
// One rule gives every [Verdict]. A configuration is better or worse if it differs by more than 5 %,
// with 95 % confidence for all verdicts of an answer together. A difference that misses that level
// is unconfirmed. It is the same if its interval lies within ±10 %. Otherwise the result is
// inconclusive. Fewer than six blocks give no verdict. The reported [Ratio] is the quotient of the two
// medians. Better and worse require that it agrees.
//
// Three or more configurations can have a [Winner]. For that, all pairs of them are compared by the same rule.
//
// A latency with several humps is compared by its parts: the share of the slow operations, and the
// median of each [Part]. A percentile that lies in different humps for two sides gets no verdict.
//
// A [Sweep] arranges the comparisons along the values of a field that the study varies.
//
// [Compare] applies the same comparison to separate results, and to the latency files of other
// tools. A [Doubt] then says what the verdicts may hide.
package compare
