package compare

import (
	"commitlab/bench/compare/internal/stat"
	"commitlab/bench/result"
)

// weighReads removes the gains and losses of reads that the size of the replies may explain. A store
// may return fewer messages than it was asked for, as RocketMQ does for those on the disk. Its reads are
// then shorter, but more of them are needed. A difference that also holds for each byte stays.
func (c *Comparison) weighReads() {
	baseline := c.Sides[0].bytesPerRead(c.Load)
	for i, side := range c.Sides {
		own := side.bytesPerRead(c.Load)
		if baseline == 0 || own == 0 {
			continue
		}
		sizeRatio := own / baseline
		for _, row := range c.Rows {
			switch cell := &row.Cells[i]; {
			case row.Metric.Operation() != result.ReadResponse || cell.Ratio == nil:
			case sizeRatio > 1+sameTolerance && cell.appears(Worse) && cell.Ratio.Low <= sizeRatio:
				cell.Verdict = LargerReads
			case sizeRatio < 1/(1+sameTolerance) && cell.appears(Better) && cell.Ratio.High >= sizeRatio:
				cell.Verdict = SmallerReads
			}
		}
	}
}

// bytesPerRead returns the median over the runs of a value that is proportional to the mean size of the
// lagging groups' replies. It is 0 if they read nothing.
func (s Side) bytesPerRead(load result.Load) float64 {
	var sizes []float64
	for _, run := range s.runs {
		step := &run.Steps[stepIndex(run, load)]
		if reads := step.Latency[result.ReadResponse].Count; reads > 0 {
			sizes = append(sizes, step.CatchUpAchieved*step.Duration.Seconds()/float64(reads))
		}
	}
	if len(sizes) == 0 {
		return 0
	}
	return stat.Median(sizes)
}
