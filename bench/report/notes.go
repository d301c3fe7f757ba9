package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// latencyNotes returns the caveats of a comparison, one sentence each.
func latencyNotes(c *compare.Comparison) (notes []string) {
	for _, row := range shownRows(c) {
		if note := tooFewValuesNote(c, row); note != "" {
			notes = result.AppendNew(notes, note) // both parts have a lookup p99
		}
	}
	return append(notes, sideNotes(c)...)
}

// sideNotes is like latencyNotes, without the footnotes of single values.
func sideNotes(c *compare.Comparison) []string {
	notes := durabilityNotes(c)
	for _, side := range c.Sides {
		notes = slices.Concat(notes, unequalWorkNotes(c, side), stallAndMissNotes(side))
	}
	if len(disturbedSides(c, compare.StolenTime)) > 0 {
		notes = append(notes, stolenNote)
	}
	if lateSides := disturbedSides(c, compare.LateGenerator); len(lateSides) > 0 {
		notes = append(notes, strings.Join(lateSides, ", ")+": "+lateNote)
	}
	return notes
}

const (
	stolenNote = "The host took CPU time from this virtual machine, which delays every operation."
	lateNote   = "The generator's own delay is more than half of a client's p99, which can hide differences."
)

// durabilityNotes returns a sentence with what each store says about its durability, if they differ.
// A store that promises less has less to do.
func durabilityNotes(c *compare.Comparison) []string {
	var promises []string
	names := map[string][]string{}
	for _, side := range c.Sides {
		if promise := Shorten(oneLine(side.Durability), 100); side.RunCount > 0 {
			promises = result.AppendNew(promises, promise)
			names[promise] = append(names[promise], sideName(side))
		}
	}
	if len(promises) < 2 {
		return nil
	}
	for i, promise := range promises {
		promises[i] = fmt.Sprintf("%s (%s)", strings.Join(names[promise], ", "), cmp.Or(promise, "not stated"))
	}
	return []string{"The stores differ in durability: " + strings.Join(promises, " and ") + "."}
}

// unequalWorkNotes warns that a comparison is unfair if one store has an optional operation and
// another does not. It returns a sentence if the side is missing such operations.
func unequalWorkNotes(c *compare.Comparison, side compare.Side) (notes []string) {
	var missingOperations []string
	for _, m := range result.OptionalOperations {
		supportsOperation := func(other compare.Side) bool { return other.RunCount > 0 && other.Supports(m) }
		if !side.Supports(m) && slices.ContainsFunc(c.Sides, supportsOperation) {
			missingOperations = append(missingOperations, metricName(m))
		}
	}
	if len(missingOperations) > 0 {
		notes = append(notes, fmt.Sprintf("The stores did unequal work: %s has no %s.",
			sideName(side), strings.Join(missingOperations, " and no ")))
	}
	return notes
}

// disturbedSides returns the names of the sides that suffered a disturbance.
func disturbedSides(c *compare.Comparison, d compare.Disturbance) (names []string) {
	for i, s := range c.Sides {
		if c.Disturbance(i) == d {
			names = append(names, sideName(s))
		}
	}
	return names
}

// stallAndMissNotes returns a sentence for each stall of a side, and one if it missed the objective
// in at least half of its runs.
func stallAndMissNotes(s compare.Side) (notes []string) {
	for _, stall := range s.Stalls {
		when := fmt.Sprintf("in run %d", stall.RunNumber)
		if stall.At > 0 { // 0 means that the time is unknown
			when = fmt.Sprintf("about %s into run %d", chart.Elapsed(stall.At), stall.RunNumber)
		}
		notes = append(notes, fmt.Sprintf("%s: one %s took %s, %s.",
			sideName(s), metricName(stall.Metric), formatDuration(stall.Length), when))
	}
	missedRuns := s.RunCount - s.RunsMet
	if s.RunCount > 0 && missedRuns >= s.RunsMet {
		limits := describeMissed(s.Objective, s.MissedCriteria)
		notes = append(notes, fmt.Sprintf("%s achieved %s, and missed the objective in %d of %s%s.",
			sideName(s), formatRate(s.Achieved), missedRuns, human.Count(s.RunCount, "run"), limits))
	}
	return notes
}

// describeMissed returns text such as " (append p99 above 50 ms)", or "" if no criterion is known.
func describeMissed(o result.Objective, missed []result.Criterion) string {
	if len(missed) == 0 {
		return ""
	}
	var limits []string
	for _, c := range missed {
		limit := c.String()
		switch c {
		case result.PutLatency:
			limit += " above " + chart.RoundDuration(float64(o.PutP99))
		case result.EndToEndLatency:
			limit += " above " + chart.RoundDuration(float64(o.EndToEndP99))
		case result.PutRate, result.CatchUpRate:
			limit += " below " + formatPercent(result.MinAchievedShare) + " of that offered"
		}
		limits = append(limits, limit)
	}
	return " (" + strings.Join(limits, ", ") + ")"
}

// tooFewValuesNote returns a footnote if a side has too few values for the percentile of a row,
// with advice on how to get more. Otherwise it returns "".
func tooFewValuesNote(c *compare.Comparison, row compare.LatencyRow) string {
	if row.IsPart() { // a side may well have no slow operations
		return ""
	}
	neededCount := row.MinValues()
	lowestCount := neededCount
	for i, cell := range row.Cells {
		unavailable := cell.Unmeasured || cell.Unsupported
		if !unavailable && c.Sides[i].RunCount > 0 {
			lowestCount = min(lowestCount, cell.Count)
		}
	}
	if lowestCount == neededCount { // no side has fewer than it needs
		return ""
	}
	if slices.ContainsFunc(c.Sides, func(s compare.Side) bool { return s.CountUnknown }) {
		return tooFewNote
	}
	return fmt.Sprintf("%s %s has %s of the %s values that it needs; %s.", tooFewMark, rowName(c, row.Statistic),
		chart.Count(lowestCount), chart.Count(neededCount), moreValuesAdvice(c, row.Statistic, lowestCount))
}

// moreValuesAdvice tells the user how to collect enough values for a percentile that has only count
// of them. If count is positive, a longer run is enough. If it is 0, the operation never happened,
// and the advice says how to trigger it.
func moreValuesAdvice(c *compare.Comparison, s compare.Statistic, count int64) string {
	const generalAdvice = "longer or more runs would provide them"
	const margin = 1.1 // aims at 10 % more values than needed
	stepSeconds := c.Load.Duration.Seconds()
	switch {
	case stepSeconds == 0: // unknown when latency logs are compared
		return generalAdvice
	case count > 0:
		neededSeconds := margin * stepSeconds * float64(s.MinValues()) / float64(count)
		return fmt.Sprintf("use --duration %.0fs", math.Ceil(neededSeconds))
	case s.Metric.Operation() == result.Lookup:
		return "raise --lookups or --duration"
	case s.Metric != result.EndToEnd && c.Workload.FileBytes > 0 && c.Workload.RecordBytes > 0:
		// Any other metric presumably has no values because no file was deleted. Files are deleted
		// as fast as appends fill them.
		secondsPerFile := float64(c.Workload.FileBytes) / c.Workload.RecordBytes / c.Load.Offered
		return fmt.Sprintf("a file is deleted every %.1f s, so raise --duration or --rate", secondsPerFile)
	}
	return generalAdvice
}
