package stat

import (
	"math"

	"gonum.org/v1/gonum/mathext"
	"gonum.org/v1/gonum/stat/combin"
)

// These tests treat events as independent, which they rarely are. They can therefore show that a
// difference is within chance, but only the runs can confirm one.

// HigherShare returns the one-sided p-value of Fisher's exact test for b events in m trials, against a
// events in n trials. It is 1 unless the share of b is the higher.
func HigherShare(a, n, b, m float64) (p float64) {
	if b*n <= a*m {
		return 1
	}
	events := a + b
	term := math.Exp(combin.LogGeneralizedBinomial(m, b) + combin.LogGeneralizedBinomial(n, a) -
		combin.LogGeneralizedBinomial(n+m, events))
	for k := b; term > p*1e-9; k++ {
		p += term
		term *= (m - k) * (events - k) / ((k + 1) * (n - events + k + 1))
	}
	return min(p, 1)
}

// LowerCount returns the one-sided p-value for b events in m runs, against a events in n runs.
func LowerCount(a, n, b, m float64) float64 {
	if b*n >= a*m {
		return 1
	}
	return mathext.RegIncBeta(a, b+1, n/(n+m))
}
