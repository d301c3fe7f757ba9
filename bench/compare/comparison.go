package compare

import (
	"slices"
	"time"

	"commitlab/bench/result"
)

// A Comparison holds the latencies of one or more sides under one load. It is read-only.
type Comparison struct {
	// Subject is what the comparison is about, such as a tag of the logs, if its sides do not say that.
	Subject string
	// OfDisks says that the sides are disks. Subject is then their configuration, and Disk is zero.
	OfDisks bool
	// Load is zero for logs that are compared by their tags.
	Load result.Load
	// Workload, Disk and MemoryLimitBytes describe the runs of a study. MemoryLimitBytes is their
	// lowest memory limit, or 0 if any had none. All three are zero if the sides come from several
	// sources.
	Workload         result.Workload
	Disk             result.Disk
	MemoryLimitBytes int64
	// Paired says that the ratios compare runs of the same block. Otherwise they include the drift
	// of the machine between the sides.
	Paired bool

	Sides []Side // the first is the baseline
	Rows  []LatencyRow

	doubts  []Doubt  // only in a comparison of Sources
	ranking *ranking // only for three or more configurations of a study
}

// ByTag reports whether c compares logs by their tags. It then has no load and no counters.
func (c *Comparison) ByTag() bool { return c.Load == (result.Load{}) }

// Row returns the row with the highest percentile of a metric, or an empty row if there is none.
func (c *Comparison) Row(m result.Metric) LatencyRow {
	for _, row := range slices.Backward(c.Rows) {
		if row.Metric == m && !row.IsPart() {
			return row
		}
	}
	return LatencyRow{}
}

// A LatencyRow has one cell for each side.
type LatencyRow struct {
	Statistic
	Cells []Cell

	replaced bool
}

// A Cell is the value of a statistic on one side.
type Cell struct {
	// Count is the number of values in all runs together. If it is 0, only the two reasons may be
	// set.
	Count       int64
	Unmeasured  bool          // the metric cannot be observed from outside this store
	Unsupported bool          // the store does not have the operation
	Value       time.Duration // median of the runs, or the largest value for a maximum; see also Share
	// Lateness is that of the side, if it is more than half of a response time, and otherwise 0.
	Lateness time.Duration
	// Ratio divides the value by that of the baseline, so below 1 is faster. Ratio and Verdict are
	// nil and empty for the baseline, for a maximum, and if no runs can be compared.
	Ratio   *Ratio
	Verdict Verdict
}

// unavailable reports whether the store has declared that it cannot provide the value.
func (c Cell) unavailable() bool { return c.Unmeasured || c.Unsupported }

// evaluate computes the comparison of the sides, the first of which is the baseline. It fills in
// c.Sides and a row for each statistic that applies. The caller must have set c.Load and c.Paired.
func (c *Comparison) evaluate(sides []Side, statistics []Statistic) {
	for _, s := range sides {
		c.Sides = append(c.Sides, s.summarizeAt(c.Load))
	}
	for _, statistic := range statistics {
		if c.applies(statistic) {
			c.Rows = append(c.Rows, c.newRow(statistic))
		}
	}
	c.compareParts()
	c.compareCosts()
	c.weighWork()
}

// applies reports whether c has a row for a statistic. It has none for an operation that its workload
// does not have, or that a result of an earlier version did not record.
func (c *Comparison) applies(statistic Statistic) bool {
	switch {
	case statistic == lookupMedian && slices.ContainsFunc(c.Sides, Side.lacksLog):
		return false
	case statistic == lookupTail || statistic == readTail:
		counts := c.countsPerRun(statistic.Metric)
		return len(counts) > 0 && slices.Min(counts) >= statistic.MinValues() && c.allRecorded(statistic)
	case statistic.Metric == ClientReadTime: // stands in for the service time of a whole broker
		untimed := func(s Side) bool { return s.unmeasured(result.ReadService) }
		return slices.ContainsFunc(c.Sides, untimed) && c.allRecorded(statistic)
	case statistic.Metric == CatchUp: // a rate that all sides reached says nothing about them
		missed := func(s Side) bool {
			return s.RunCount > 0 && s.catchUpRate(c.Load) < result.MinAchievedShare*c.Load.CatchUpOffered
		}
		return slices.ContainsFunc(c.Sides, missed) && c.allRecorded(statistic)
	case statistic.Metric.Operation() == result.ReadResponse || statistic.Metric == CPU:
		return c.allRecorded(statistic)
	}
	operation := statistic.Metric.Operation()
	if operation != result.Lookup && operation != result.EndToEnd {
		return true
	}
	declined := func(s Side) bool { return !s.Supports(operation) }
	return len(c.countsPerRun(operation)) > 0 || slices.ContainsFunc(c.Sides, declined)
}

// allRecorded reports whether a side has values for a statistic, and all others that could have any do.
func (c *Comparison) allRecorded(statistic Statistic) (recorded bool) {
	for _, side := range c.Sides {
		cell := side.newCell(c.Load, statistic)
		if cell.Count == 0 && !cell.unavailable() && side.RunCount > 0 {
			return false
		}
		recorded = recorded || cell.Count > 0
	}
	return recorded
}

// countsPerRun returns the number of values of a metric in each run that has any.
func (c *Comparison) countsPerRun(m result.Metric) (counts []int64) {
	for _, side := range c.Sides {
		for _, run := range side.runs {
			if n := run.Steps[stepIndex(run, c.Load)].Latency[m].Count; n > 0 {
				counts = append(counts, n)
			}
		}
	}
	return counts
}

func logMissing(run *result.Run) bool { return run.LogMissing }

func (s Side) lacksLog() bool { return slices.ContainsFunc(s.runs, logMissing) }

// newRow returns a cell for each side. All but the first, the baseline, get a ratio and a verdict.
func (c *Comparison) newRow(statistic Statistic) LatencyRow {
	row := LatencyRow{Statistic: statistic}
	for i, side := range c.Sides {
		cell := side.newCell(c.Load, statistic)
		switch {
		case i == 0 || statistic.IsMax():
		case statistic.IsReadTime() && (side.timedByReply() || c.Sides[0].timedByReply()):
			cell.Verdict = NotCompared
		default:
			cell.Ratio, cell.Verdict = c.compareLatency(side, statistic)
		}
		if statistic.Share && cell.Ratio != nil {
			cell.Ratio.OfZero = (cell.Value == 0) != (row.Cells[0].Value == 0)
		}
		row.Cells = append(row.Cells, cell)
	}
	return row
}

// newCell returns the table cell for a statistic, such as append p99, under a load. Its value is
// the median over the runs of s. The caller adds the ratio and the verdict.
func (s Side) newCell(load result.Load, statistic Statistic) Cell {
	samples, count := s.samples(load, statistic)
	if count == 0 { // the cell can only say why it has no value
		unmeasured := s.unmeasured(statistic.Metric) || !statistic.IsPart() && s.Lacks(statistic.Percentile)
		return Cell{Unmeasured: unmeasured, Unsupported: !s.Supports(statistic.Metric)}
	}
	cell := Cell{Count: count, Value: median(samples)}
	if statistic.IsMax() {
		cell.Value = s.longestAt(load, statistic.Metric).Length
	}
	// A response time includes the generator's delay in sending the request. Report that delay if
	// it is more than half of the value.
	if statistic.IsResponseTime() && !statistic.IsCost() && !statistic.IsPart() && 2*s.Lateness > cell.Value {
		cell.Lateness = s.Lateness
	}
	return cell
}
