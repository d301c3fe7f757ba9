package report

import (
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// This file names the parts of a latency that has several humps.

// partName returns the name of a row, such as "lookups over 60 µs" or "slow lookup p50".
func partName(s compare.Statistic) string {
	switch {
	case s.Share && s.Metric == "" && s.Over > 0:
		return "over " + chart.RoundDuration(float64(s.Over))
	case s.Share:
		return partOperations(s)
	case s.Tail && s.Over > 0:
		return strings.TrimSpace(metricName(s.Metric) + " p50 over " + chart.RoundDuration(float64(s.Over)))
	case s.Metric == "":
		return s.Name + " p50"
	}
	name := s.Name
	s.Part = compare.Part{}
	return name + " " + statisticName(s)
}

// partOperations names the operations of a part, such as "slow lookups" or "lookups over 60 µs".
func partOperations(s compare.Statistic) string {
	if s.Over == 0 || !s.Share && !s.Tail {
		return s.Name + " " + plural(s.Metric)
	}
	return plural(s.Metric) + " over " + chart.RoundDuration(float64(s.Over))
}

// splitLegend says where each side is split for a share, if the row's name cannot.
func splitLegend(c *compare.Comparison, s compare.Statistic) []fact {
	if !s.Share || s.Over > 0 {
		return nil
	}
	var limits []string
	for i, side := range c.Sides {
		limits = append(limits, chart.RoundDuration(float64(c.SplitOf(i, s)))+" for "+sideName(side))
	}
	return []fact{{partOperations(s), "over " + strings.Join(limits, ", ")}}
}

// formatShare formats a share from 0 to 1 with two digits, or with more if it would look like all.
func formatShare(share float64) string {
	switch percent := 100 * share; {
	case percent == 0:
		return "0 %"
	case 99 < percent && percent < 100:
		return chart.Significant(min(percent, 99.9), 3) + " %"
	default:
		return chart.Significant(percent, 2) + " %"
	}
}

// isDetail reports whether a study's short answer leaves out a row: a p50 that parts replace, or a minor
// part that does not differ clearly. The share of a tail stays, since it stands in for a percentile.
func isDetail(row compare.LatencyRow) bool {
	differs := slices.ContainsFunc(row.Cells, func(v compare.Cell) bool { return v.Verdict.Clear() })
	return row.IsReplacedByParts() || row.IsMinor() && !(row.Tail && row.Share) && !differs
}

// splitMarks returns the splits of a side for its histogram, with the shares of the table.
func splitMarks(c *compare.Comparison, side int, m result.Metric) (marks []chart.Split) {
	for _, row := range c.Rows {
		if row.Metric == m && row.Share {
			share := strings.ReplaceAll(formatShare(row.Cells[side].Share()), " ", "")
			marks = append(marks, chart.Split{Value: float64(c.SplitOf(side, row.Statistic)), Share: share})
		}
	}
	return marks
}
