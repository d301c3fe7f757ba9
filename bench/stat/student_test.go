package stat

import (
	"math"
	"testing"
)

func TestMeanAbove_MatchesTablesOfTheTDistribution(t *testing.T) {
	for _, c := range []struct {
		n    int
		t, p float64
	}{{2, 6.314, 0.05}, {3, 2.920, 0.05}, {6, 2.571, 0.025}, {6, 6.869, 0.0005}, {7, 3.143, 0.01}, {6, 0, 0.5}, {11, -1.812, 0.95}} {
		d := make([]float64, c.n)
		d[0], d[1] = 1, -1
		standardError := math.Sqrt(2 / float64(c.n-1) / float64(c.n))
		for i := range d {
			d[i] += c.t * standardError
		}
		if got := MeanAbove(d); math.Abs(got/c.p-1) > 0.002 {
			t.Errorf("%d values with t = %g: p = %g, want %g", c.n, c.t, got, c.p)
		}
	}
}
