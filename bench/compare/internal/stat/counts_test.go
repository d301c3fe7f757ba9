package stat

import (
	"math"
	"testing"
)

func TestCounts_HaveTheExactPValues(t *testing.T) {
	for name, c := range map[string]struct{ got, want float64 }{
		"3 of 4 against 1 of 4":   {HigherShare(1, 4, 3, 4), 17.0 / 70},
		"all six against none":    {HigherShare(0, 6, 6, 6), 1.0 / 924},
		"4 against 0 of a lot":    {HigherShare(0, 1e9, 4, 1e9), 1.0 / 16},
		"a lower share":           {HigherShare(3, 4, 1, 4), 1},
		"1 against 4":             {LowerCount(4, 1, 1, 1), 6.0 / 32},
		"0 in two runs, 3 in one": {LowerCount(3, 1, 0, 2), 1.0 / 27},
		"a higher count":          {LowerCount(1, 1, 4, 1), 1},
	} {
		if math.Abs(c.got/c.want-1) > 1e-3 {
			t.Errorf("%s: got %g, want %g", name, c.got, c.want)
		}
	}
}
