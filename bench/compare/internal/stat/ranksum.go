package stat

// RankSum estimates how much the values in b are shifted relative to those in a, with the exact
// Mann–Whitney interval at a confidence level such as 0.95. Neither may be empty, and no
// difference may be NaN.
func RankSum(a, b []float64, confidence float64) Estimate {
	var differences []float64
	for _, x := range a {
		for _, y := range b {
			differences = append(differences, y-x)
		}
	}
	return medianWithInterval(differences, rankSumDistribution(len(a), len(b)), confidence)
}

// rankSumDistribution returns the probability of each value of the Mann–Whitney U statistic, for
// samples of sizes na and nb from the same distribution. U counts the pairs, of one value from each
// sample, in which the first sample's value is larger. For sizes 1 and 2, U is 0, 1 or 2, and the
// result is [1/3, 1/3, 1/3].
func rankSumDistribution(na, nb int) []float64 {
	// The samples grow by one value at a time. After round i, distributions[j] is the result for
	// the sizes i and j.
	distributions := make([][]float64, nb+1)
	for j := range distributions {
		distributions[j] = []float64{1} // if a sample is empty, U is always 0
	}
	for i := 1; i <= na; i++ {
		for j := 1; j <= nb; j++ {
			next := make([]float64, i*j+1) // U ranges from 0 to i*j
			// Either the largest value is in the first sample, and adds j to U,
			for u, probability := range distributions[j] { // sizes i-1 and j
				next[u+j] += probability * float64(i) / float64(i+j)
			}
			// or it is in the second sample, and adds nothing.
			for u, probability := range distributions[j-1] { // sizes i and j-1
				next[u] += probability * float64(j) / float64(i+j)
			}
			distributions[j] = next
		}
	}
	return distributions[nb]
}
