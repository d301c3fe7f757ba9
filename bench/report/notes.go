package report

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// latencyNotes returns what qualifies the values of a comparison, one sentence each.
func latencyNotes(c *compare.Comparison) (notes []string) {
	for _, row := range c.Rows {
		if note := fewValues(c, row); note != "" {
			notes = append(notes, note)
		}
	}
	notes = append(notes, unequalWork(c)...)
	notes = append(notes, stallsAndMisses(c)...)
	if len(disturbed(c, compare.StolenTime)) > 0 {
		notes = append(notes, stolenNote)
	}
	if late := disturbed(c, compare.LateGenerator); len(late) > 0 {
		notes = append(notes, strings.Join(late, ", ")+": "+lateNote)
	}
	return notes
}

const (
	stolenNote = "The host took CPU time from this virtual machine. The results are valid here, " +
		"but the latencies and their differences may be smaller on dedicated hardware."
	lateNote = "The load generator's own delay is over half of a p99, so the store may be faster than shown."
)

// unequalWork returns a sentence for each side that was spared an operation which another has.
func unequalWork(c *compare.Comparison) (notes []string) {
	for _, side := range c.Sides {
		var spared []string
		for _, m := range result.OptionalOperations {
			has := func(other compare.Side) bool { return other.Runs > 0 && other.Supports(m) }
			if !side.Supports(m) && slices.ContainsFunc(c.Sides, has) {
				spared = append(spared, metricName(m))
			}
		}
		if len(spared) > 0 {
			notes = append(notes, fmt.Sprintf("The stores did unequal work: %s has no %s.",
				sideName(side), strings.Join(spared, " and no ")))
		}
	}
	return notes
}

// disturbed returns the names of the sides that suffered a disturbance.
func disturbed(c *compare.Comparison, d compare.Disturbance) (names []string) {
	for i, s := range c.Sides {
		if c.Disturbance(i) == d {
			names = append(names, sideName(s))
		}
	}
	return names
}

// stallsAndMisses returns a sentence for each stall, and for each side that missed the objective in
// at least half of its runs.
func stallsAndMisses(c *compare.Comparison) (notes []string) {
	for _, s := range c.Sides {
		for _, stall := range s.Stalls {
			when := "in"
			if stall.At > 0 {
				when = "about " + chart.Elapsed(stall.At) + " into"
			}
			notes = append(notes, fmt.Sprintf("%s: one %s took %s, %s run %d.",
				sideName(s), metricName(stall.Metric), duration(stall.Length), when, stall.Run))
		}
		if s.Runs > 0 && 2*s.Met <= s.Runs {
			limits := missedLimits(s.Objective, s.Missed)
			notes = append(notes, fmt.Sprintf("%s achieved %s, and missed the objective in %d of %s%s.",
				sideName(s), rate(s.Achieved), s.Runs-s.Met, human.Count(s.Runs, "run"), limits))
		}
	}
	return notes
}

// missedLimits returns text such as " (append p99 above 50 ms)", or "" if no criterion is known.
func missedLimits(o result.Objective, missed []result.Criterion) string {
	if len(missed) == 0 {
		return ""
	}
	var limits []string
	for _, c := range missed {
		limit := c.String()
		switch c {
		case result.PutLatency:
			limit += " above " + chart.RoundDuration(float64(o.Put))
		case result.EndToEndLatency:
			limit += " above " + chart.RoundDuration(float64(o.EndToEnd))
		case result.PutRate, result.CatchUpRate:
			limit += " below " + percent(result.RateShare) + " of that offered"
		}
		limits = append(limits, limit)
	}
	return " (" + strings.Join(limits, ", ") + ")"
}

// fewValues says what would give a row enough values, or returns "" if it has them.
func fewValues(c *compare.Comparison, row compare.LatencyRow) string {
	fewest := row.MinValues()
	for i, cell := range row.Cells {
		if !cell.Unmeasured && !cell.Unsupported && c.Sides[i].Runs > 0 {
			fewest = min(fewest, cell.Count)
		}
	}
	if fewest == row.MinValues() {
		return ""
	}
	return fmt.Sprintf("%s %s has %s of the %s values that it needs; %s.", fewMark, rowName(c, row.Statistic),
		chart.Count(fewest), chart.Count(row.MinValues()), howToGetMore(c, row.Statistic, fewest))
}

// howToGetMore returns the remedy for a statistic that has only count values.
func howToGetMore(c *compare.Comparison, s compare.Statistic, count int64) string {
	const general = "longer or more runs would provide them"
	const margin = 1.1
	seconds := c.Load.Duration.Seconds()
	switch {
	case seconds == 0:
		return general
	case count > 0:
		return fmt.Sprintf("use --duration %.0fs", math.Ceil(margin*seconds*float64(s.MinValues())/float64(count)))
	case s.Metric == result.Lookup || s.Metric == result.LookupService:
		return "use --lookups"
	case s.Metric == result.LookupDeleting:
		return "raise --lookups or --duration"
	case s.Metric == result.EndToEnd:
		return "add a group without lag to the workload"
	case c.Workload.FileBytes > 0 && c.Workload.RecordBytes > 0:
		secondsPerFile := float64(c.Workload.FileBytes) / c.Workload.RecordBytes / c.Load.Offered
		return fmt.Sprintf("a file is deleted every %.1f s, so raise --duration or --rate", secondsPerFile)
	}
	return general
}
