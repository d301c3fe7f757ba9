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
	// After round i, distributions[j] is that for samples of sizes i and j.
	distributions := make([][]float64, nb+1)
	for j := range distributions {
		distributions[j] = []float64{1} // if a sample is empty, U is always 0
	}
	for i := 1; i <= na; i++ {
		for j := 1; j <= nb; j++ {
			next := make([]float64, i*j+1) // U ranges from 0 to i*j
			// Either the largest value is in the first sample, and adds j to U,
			for u, probability := range distributions[j] {
				next[u+j] += probability * float64(i) / float64(i+j)
			}
			// or it is in the second sample, and adds nothing.
			for u, probability := range distributions[j-1] {
				next[u] += probability * float64(j) / float64(i+j)
			}
			distributions[j] = next
		}
	}
	return distributions[nb]
}
