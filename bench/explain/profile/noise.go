package profile

import (
	"math"
	"math/rand/v2"
	"slices"
)

// MinRuns is the number of runs of each side from which their noise is known. With fewer, there are
// too few ways to shuffle them.
const MinRuns = 5

const (
	// falseAlarmRate is the share of comparisons of equal stores in which any call stands out.
	falseAlarmRate = 0.02
	shuffles       = 2000
	// No score below minScore stands out, even if only a few calls are tested.
	minScore = 3.5
	// A call must also grow or shrink by this factor, so that a slight drift of the machine between
	// two studies does not show.
	minFactor = 1.2
	// These two stand in for the shuffles if there are fewer than MinRuns.
	minScoreOfFewRuns, minFactorOfFewRuns = 5, 2

	// samplingVariance is the variance of the square root of a Poisson count, whatever its mean.
	samplingVariance = 0.25
)

// A test decides which of many series differ between two sides. The run is the sample.
//
// The score of a series is Student's t of the square roots of its ticks. The threshold comes from
// shuffling the runs between the sides: it is the highest score of all series that only
// falseAlarmRate of the shuffles exceed (the max-T method of Westfall and Young). So it allows for
// the number of series, for their correlation, and for any distribution of their noise.
type test struct {
	baseRuns, otherRuns int
	threshold, factor   float64
}

// newTest returns the test for series, each of which has the roots of the baseline's runs first.
func newTest(roots [][]float64, baseRuns, otherRuns int) test {
	t := test{baseRuns, otherRuns, minScoreOfFewRuns, minFactorOfFewRuns}
	if !t.knowsNoise() {
		return t
	}
	rng := rand.New(rand.NewPCG(1, 0)) // the same profiles always give the same answer
	shuffled := make([]float64, baseRuns+otherRuns)
	highest := make([]float64, shuffles)
	for i := range highest {
		order := rng.Perm(len(shuffled))
		for _, y := range roots {
			for to, from := range order {
				shuffled[to] = y[from]
			}
			highest[i] = max(highest[i], t.score(shuffled))
		}
	}
	slices.Sort(highest)
	t.threshold, t.factor = max(highest[int(shuffles*(1-falseAlarmRate))], minScore), minFactor
	return t
}

func (t test) knowsNoise() bool { return min(t.baseRuns, t.otherRuns) >= MinRuns }

// rootsOf returns the square root of the ticks in each run. The few highest values are lowered to
// the next, so that a stall in one run cannot hide a change in all the others.
func rootsOf(byRun []float64, quantum float64) []float64 {
	outliers := len(byRun) / 8
	ceiling := slices.Sorted(slices.Values(byRun))[len(byRun)-1-outliers]
	roots := make([]float64, len(byRun))
	for i, time := range byRun {
		roots[i] = math.Sqrt(min(time, ceiling) / quantum)
	}
	return roots
}

// standsOut reports whether a series differs between the sides.
func (t test) standsOut(byRun, roots []float64) bool {
	base, other := mean(byRun[:t.baseRuns]), mean(byRun[t.baseRuns:])
	// The means of the times and of their roots disagree if one run dominates.
	agree := other > base == (mean(roots[t.baseRuns:]) > mean(roots[:t.baseRuns]))
	return t.score(roots) > t.threshold && agree && max(base, other) >= t.factor*min(base, other)
}

func (t test) score(roots []float64) float64 {
	return math.Abs(mean(roots[t.baseRuns:])-mean(roots[:t.baseRuns])) / t.standardError(roots)
}

// standardError returns that of the difference of the sides' means. It is never below the noise of
// sampling, even if a few runs happen to agree.
func (t test) standardError(roots []float64) float64 {
	squares := sumOfSquares(roots[:t.baseRuns]) + sumOfSquares(roots[t.baseRuns:])
	variance := max(squares/float64(max(len(roots)-2, 1)), samplingVariance)
	return math.Sqrt(variance * (1/float64(t.baseRuns) + 1/float64(t.otherRuns)))
}

// smallestGain returns the ticks per run that a series must gain to stand out in about four of five
// comparisons.
func (t test) smallestGain(roots []float64) float64 {
	const (
		margin = 1   // in standard errors
		bias   = 0.5 // the mean of a few ticks is about this far above the square of their mean root
	)
	before := mean(roots[:t.baseRuns])
	gain := (t.threshold + margin) * t.standardError(roots)
	if before > 1 { // the noise between runs grows with the time
		gain *= math.Sqrt(1 + gain/before)
	}
	after := before + gain
	return max(after*after+bias, t.factor*before*before) - before*before
}

func mean(x []float64) (sum float64) {
	for _, v := range x {
		sum += v
	}
	return sum / float64(len(x))
}

func sumOfSquares(x []float64) (sum float64) {
	center := mean(x)
	for _, v := range x {
		sum += (v - center) * (v - center)
	}
	return sum
}
