package stat

// RankSum estimates how much the values in b are shifted relative to those in a, with the exact
// Mann–Whitney interval at a confidence level such as 0.95. Neither may be empty, and the values
// must be finite.
func RankSum(a, b []float64, confidence float64) Estimate {
	var differences []float64
	for _, x := range a {
		for _, y := range b {
			differences = append(differences, y-x)
		}
	}
	return estimate(differences, rankSumDistribution(len(a), len(b)), confidence)
}

// rankSumDistribution returns the probability of each value of the Mann–Whitney U statistic, for
// samples of sizes na and nb from the same distribution.
func rankSumDistribution(na, nb int) []float64 {
	// After round i, p[j] is the distribution for the sizes i and j. The largest value belongs
	// either to the first sample, where it adds j to U, or to the second.
	p := make([][]float64, nb+1)
	for j := range p {
		p[j] = []float64{1}
	}
	for i := 1; i <= na; i++ {
		for j := 1; j <= nb; j++ {
			next := make([]float64, i*j+1)
			for u, w := range p[j] {
				next[u+j] += w * float64(i) / float64(i+j)
			}
			for u, w := range p[j-1] {
				next[u] += w * float64(j) / float64(i+j)
			}
			p[j] = next
		}
	}
	return p[nb]
}
