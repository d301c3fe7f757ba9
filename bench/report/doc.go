// Package report presents a [compare.Table]: as a short answer for the terminal ([Terminal.Text]),
// as one self-contained page ([WriteHTML]), and in the formats of other tools ([Export]).
// [Terminal.Stalls] and [SaveStalls] do the same for the traces of package explain.
//
// It only formats. Every statistic and verdict comes from package compare, so it is the same
// wherever it appears, and the same table always gives the same bytes.
package report
