package stat

import (
	"math"
	"math/rand/v2"
	"testing"
)

// levels generates a series with log-normal noise. Each level is a factor that applies to a given
// number of values.
func levels(random *rand.Rand, noise float64, counts []int, factors ...float64) []float64 {
	var x []float64
	for i, n := range counts {
		for range n {
			x = append(x, 1000*factors[i]*math.Exp(noise*random.NormFloat64()))
		}
	}
	return x
}

func TestChangePoints_FindsLevelShifts(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for name, c := range map[string]struct {
		x    []float64
		want []int
	}{
		"nothing":                  {nil, nil},
		"one value":                {[]float64{5}, nil},
		"equal values":             {levels(random, 0, []int{20}, 1), nil},
		"one change":               {levels(random, 0.01, []int{6, 6}, 1, 1.1), []int{6}},
		"there and back":           {levels(random, 0.01, []int{12, 12, 12}, 1, 1.2, 1), []int{12, 24}},
		"three steps":              {levels(random, 0.01, []int{10, 10, 10, 10}, 1, 0.9, 0.8, 0.5), []int{10, 20, 30}},
		"one outlier":              {levels(random, 0.01, []int{10, 1, 10}, 1, 3, 1), nil},
		"below the minimum change": {levels(random, 0.001, []int{10, 10}, 1, 1.03), nil},
	} {
		got := ChangePoints(c.x, 0.01, 0.05)
		if len(got) != len(c.want) {
			t.Errorf("%s: change points %v, want them at %v", name, got, c.want)
			continue
		}
		for i, p := range got {
			if p.At != c.want[i] || p.P > 0.01 {
				t.Errorf("%s: change points %v, want them at %v", name, got, c.want)
			}
		}
	}
}

// About 1 % of unchanged series should show a change point, and a change of the size that
// SmallestChange returns should be found. The test uses 200 short series, each with and without the
// change. A run with 1,000 series of each kind gave 9 false and 972 true detections, and 6 false
// detections when the noise contained outliers.
func TestChangePoints_HasFewFalseAlarms(t *testing.T) {
	random := rand.New(rand.NewPCG(2, 2))
	const all = 200
	found, shown := 0, 0
	for range all {
		x := levels(random, 0.1, []int{12}, 1)
		found += len(ChangePoints(x, 0.01, 0))
		change := SmallestChange(x)
		for i := range x[6:] {
			x[6+i] *= change
		}
		if len(ChangePoints(x, 0.01, 0)) > 0 {
			shown++
		}
	}
	t.Logf("%d false change points in %d unchanged series; the minimum detectable effect was found %d times", found, all, shown)
	if found > all*3/100 || shown < all*90/100 {
		t.Errorf("%d false and %d true changes in %d series, want at most 3 %% and at least 90 %%", found, shown, all)
	}
}
