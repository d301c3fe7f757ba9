package stat

import (
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"
)

// The expected values in this package's tests were computed independently, by exhaustive
// enumeration in another language. The first data set is Hollander and Wolfe's depression scores
// and the second is their membrane permeability data; textbooks give the same results for both.
var (
	before = []float64{1.83, .50, 1.62, 2.48, 1.68, 1.88, 1.55, 3.06, 1.30}
	after  = []float64{.878, .647, .598, 2.05, 1.06, 1.29, 1.06, 3.14, 1.29}

	atTerm  = []float64{0.80, 0.83, 1.89, 1.04, 1.45, 1.38, 1.91, 1.64, 0.73, 1.46}
	earlier = []float64{1.15, 0.88, 0.90, 0.74, 1.21}
)

func near(t *testing.T, what string, got, want float64) {
	t.Helper()
	if !(math.Abs(got-want) <= 1e-9*math.Max(1, math.Abs(want))) {
		t.Errorf("%s = %.12g, want %.12g", what, got, want)
	}
}

func TestSign_MatchesReferenceValues(t *testing.T) {
	d := make([]float64, len(before))
	for i := range d {
		d[i] = after[i] - before[i]
	}
	e := Sign(d, 0.95)
	near(t, "center", e.Center, -0.49)
	near(t, "low", e.Low, -0.952) // the second and the eighth of nine
	near(t, "high", e.High, 0.08)
}

func TestRankSum_MatchesReferenceValues(t *testing.T) {
	e := RankSum(atTerm, earlier, 0.95)
	near(t, "center", e.Center, -0.305)
	near(t, "low", e.Low, -0.76)
	near(t, "high", e.High, 0.15)
}

func TestSign_NeedsMinRunsForAnInterval(t *testing.T) {
	for n := 1; n <= MinRuns; n++ {
		e := Sign(before[:n], 0.95)
		if open := math.IsInf(e.Low, -1) && math.IsInf(e.High, 1); open != (n < MinRuns) {
			t.Errorf("%d runs give %+v", n, e)
		}
	}
}

// The interval must contain the true center as often as its confidence level states, for any
// distribution. With 4,000 draws, the test detects a deviation of two percentage points.
func TestInterval_HasStatedCoverage(t *testing.T) {
	const centre, draws = 0.4, 4000
	rng := rand.New(rand.NewPCG(3, 3))
	const confidence = 1 - 2*1.0/256 // the lowest level above 0.95 that eight runs allow
	held := 0
	for range draws {
		d := make([]float64, 8)
		for i := range d {
			// This distribution is symmetric and has heavy tails.
			d[i] = centre + math.Tan(math.Pi*(rng.Float64()-0.5))
		}
		if e := Sign(d, 0.95); e.Low <= centre && centre <= e.High {
			held++
		}
	}
	if share := float64(held) / draws; math.Abs(share-confidence) > 0.015 {
		t.Errorf("the interval contained the center in %.3f of the draws, but its stated level is %.3f",
			share, confidence)
	}
}

func TestRankSumDistribution_MatchesDefinition(t *testing.T) {
	const n = 8
	const na = 3
	want := make([]float64, na*(n-na)+1)
	for set := range uint(1) << n {
		if bits.OnesCount(set) != na {
			continue
		}
		sum := 0
		for i := range n {
			sum += (i + 1) * int(set>>i&1)
		}
		want[sum-na*(na+1)/2] += 1.0 / 56 // C(8,3)
	}
	got := rankSumDistribution(na, n-na)
	if len(got) != len(want) {
		t.Fatalf("rank sum distribution has %d values, want %d", len(got), len(want))
	}
	for u, p := range got {
		near(t, "rank sum", p, want[u])
	}
}

func TestFunctions_DoNotModifyArguments(t *testing.T) {
	a, b := slices.Clone(atTerm), slices.Clone(atTerm)
	slices.Reverse(b)
	wantA, wantB := slices.Clone(a), slices.Clone(b)
	Sign(a, 0.95)
	RankSum(a, b, 0.95)
	if !slices.Equal(a, wantA) || !slices.Equal(b, wantB) {
		t.Error("a function sorted or changed its arguments")
	}
}

func TestMedian_AcceptsUnsortedInput(t *testing.T) {
	odd := []float64{5, 1, 3}
	near(t, "of three", Median(odd), 3)
	near(t, "of four", Median([]float64{8, 1, 3, 5}), 4)
	near(t, "of one", Median([]float64{7}), 7)
	if odd[0] != 5 || !math.IsNaN(Median(nil)) {
		t.Errorf("the argument is now %v and the median of no values is %g; want no change and NaN", odd, Median(nil))
	}
}
