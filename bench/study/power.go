package study

import (
	"fmt"
	"math"

	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// alpha is the significance level of the comparisons in a study.
const alpha = 0.05

// CheckBlocks returns an error if the study has too few blocks for some comparison ever to be
// statistically significant, however large the difference.
func CheckBlocks(study result.Study) error {
	n, need := familySize(study), blocksNeeded(study)
	if study.Blocks >= need {
		return nil
	}
	return fmt.Errorf("%d blocks are too few to detect a difference of any size in %d simultaneous comparisons (one per primary metric and configuration other than the first); want at least %d blocks, or set exploratory: true to run without conclusions",
		study.Blocks, n, need)
}

// blocksNeeded returns the smallest number of blocks with which every comparison in the study can
// be statistically significant.
func blocksNeeded(study result.Study) int { return stat.BlocksNeeded(alpha, familySize(study)) }

// MinDetectableEffect estimates the smallest difference that a study with the given number of
// blocks can detect, as a ratio greater than 1. spread is the relative standard deviation, across
// blocks, of the ratio between two identical configurations. A difference is detected when it
// exceeds half the width of its confidence interval plus the noise floor, which is about as large
// again.
func MinDetectableEffect(blocks int, spread float64) float64 {
	d := make([]float64, blocks) // log ratios at evenly spaced normal quantiles
	for i := range d {
		p := (float64(i) + 0.5) / float64(blocks)
		d[i] = math.Log1p(spread) * math.Sqrt2 * math.Erfinv(2*p-1)
	}
	_, low, high, _ := stat.SignedRankInterval(d, 1-alpha)
	return math.Exp(high - low)
}

// familySize returns the largest number of hypotheses that are tested together: the number of
// comparisons against one baseline cell times the number of primary metrics that its scenario
// measures. Each A/A or control comparison forms a family of its own.
func familySize(study result.Study) int {
	perCell := map[string]int{} // number of comparisons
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

// checkMetric returns an error if none of the cells measures the metric.
func checkMetric(metric string, cells []result.Cell) error {
	var err error
	for _, c := range cells {
		if err = (CellMetricSpec{Cell: c.Name, Metric: metric}).check(cells); err == nil {
			return nil
		}
	}
	return err
}
