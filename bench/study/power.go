package study

import (
	"fmt"
	"math"

	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// alpha is the level at which a claim counts.
const alpha = 0.05

// EnoughBlocks reports a study that has too few blocks to show a difference, however
// large, in some scenario.
func CheckBlocks(study result.Study) error {
	n, need := familySize(study), blocksNeeded(study)
	if study.Blocks >= need {
		return nil
	}
	return fmt.Errorf("%d blocks cannot show a difference at any size in %d claims that are judged together (other configurations than the first, by primary metrics), want at least %d blocks (or exploratory: true, and no conclusions)",
		study.Blocks, n, need)
}

// blocksNeeded is the fewest blocks from which all claims of a study can be shown.
func blocksNeeded(study result.Study) int { return stat.BlocksNeeded(alpha, familySize(study)) }

// Shows returns about the smallest difference, as a ratio above 1, that a study of so many
// blocks can tell from none, if the ratio of two equal configurations varies from block to
// block by spread, its standard deviation as a share. A difference shows when it exceeds half
// of its interval and the noise floor, which is as wide.
func MinDetectableEffect(blocks int, spread float64) float64 {
	d := make([]float64, blocks) // log ratios as a normal distribution has them
	for i := range d {
		p := (float64(i) + 0.5) / float64(blocks)
		d[i] = math.Log1p(spread) * math.Sqrt2 * math.Erfinv(2*p-1)
	}
	_, low, high, _ := stat.SignedRankInterval(d, 1-alpha)
	return math.Exp(high - low)
}

// claims is how many claims are judged together, at most: those against one cell, by
// each primary metric that its scenario times. A cell that repeats another is judged
// by itself.
func familySize(study result.Study) int {
	perCell := map[string]int{} // by cell
	for _, c := range study.Comparisons {
		if c.Kind == result.Claim {
			perCell[c.A]++
		} else {
			perCell[c.B]++
		}
	}
	most := 1
	for cell, n := range perCell {
		metrics := 0
		for _, metric := range study.Primary {
			if err := (CellMetricSpec{Cell: cell, Metric: metric}).check(study.Cells); err == nil {
				metrics++
			}
		}
		most = max(most, n*metrics)
	}
	return most
}

// metricExists reports a metric that none of the cells has.
func checkMetric(metric string, cells []result.Cell) error {
	var err error
	for _, c := range cells {
		if err = (CellMetricSpec{Cell: c.Name, Metric: metric}).check(cells); err == nil {
			return nil
		}
	}
	return err
}
