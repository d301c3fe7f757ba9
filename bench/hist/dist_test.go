package hist

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"
)

func of(values ...time.Duration) *Dist {
	d := new(Dist)
	for _, v := range values {
		d.Record(int64(v), 1)
	}
	return d
}

func percentile(d *Dist, percent float64) time.Duration {
	ns, ok := d.Percentile(percent)
	if !ok {
		return -1
	}
	return time.Duration(ns)
}

// A percentile must never be below the true value, more than 0.1 % above it, or above the exact
// maximum. The test compares it with a sorted list of random values.
func TestPercentile_IsNeverBelowTheTrueValue(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 7))
	for range 300 {
		values := make([]int64, 1+random.IntN(2000))
		d := new(Dist)
		for i := range values {
			values[i] = random.Int64N(3*HighestNs) >> random.IntN(38)
			d.Record(values[i], 1)
		}
		slices.Sort(values)
		for _, percent := range []float64{0, 1, 50, 90, 99, 99.9, 99.99, 100} {
			rank := max(int(math.Ceil(percent*float64(len(values))/100-1e-9)), 1)
			truth := values[rank-1]
			got, ok := d.Percentile(percent)
			highest := float64(truth)*1.001 + 1
			if truth > HighestNs {
				highest = float64(values[len(values)-1])
			}
			if !ok || got < truth || float64(got) > highest || got > values[len(values)-1] {
				t.Fatalf("p%v of %d values is %d, want %d or 0.1 %% more, at most the maximum %d", percent, len(values), got, truth, values[len(values)-1])
			}
		}
	}
}

// A p95 below the mean looks like a bug, but is correct when a few values are very large
// (tsenart/vegeta PR 41).
func TestMean_MayExceedPercentiles(t *testing.T) {
	d := new(Dist)
	d.Record(int64(2*time.Millisecond), 14950)
	d.Record(int64(3*time.Second), 50)
	if mean, ok := d.Mean(); !ok || math.Abs(mean/1e6-11.99) > 0.02 {
		t.Errorf("mean %.3f ms, want 11.99", mean/1e6)
	}
	if got := percentile(d, 95); got < 2*time.Millisecond || got > 2002*time.Microsecond {
		t.Errorf("p95 %v, want 2ms", got)
	}
	if got := percentile(d, 99.7); got != 3*time.Second {
		t.Errorf("p99.7 %v, want 3s", got)
	}
}

// A value above the histogram's range must be counted and must not cause a panic
// (RediSearch/RediSearchBenchmark#18).
func TestRecord_CountsOutOfRangeValues(t *testing.T) {
	const huge = 500 * time.Second
	d := new(Dist)
	d.Record(int64(time.Millisecond), 95)
	d.Record(int64(huge), 5)
	if d.Count() != 100 || d.Extremes != (Extremes{int64(huge), 5, 5 * (int64(huge) - HighestNs)}) {
		t.Errorf("count %d, extremes %+v: want 100, 5 over range, %v exactly", d.Count(), d.Extremes, huge)
	}
	for _, percent := range []float64{99, 100} {
		if got := percentile(d, percent); got != huge {
			t.Errorf("p%v %v, want %v: never below the truth", percent, got, huge)
		}
	}
}

// An empty distribution must have no percentiles and no mean (HdrHistogram/hdrhistogram-go#60).
func TestDist_EmptyHasNoPercentileOrMean(t *testing.T) {
	for _, d := range []*Dist{nil, new(Dist)} {
		_, hasPercentile := d.Percentile(99)
		_, hasMean := d.Mean()
		if hasPercentile || hasMean || d.Count() != 0 || d.Clone() != nil {
			t.Errorf("empty distribution: has percentile %v, has mean %v, count %d; want none", hasPercentile, hasMean, d.Count())
		}
	}
}

// Percentile takes a percentage such as 99, not a fraction such as 0.99 (tsliwowicz/go-wrk PR 34).
func TestPercentile_TakesAPercentage(t *testing.T) {
	d := new(Dist)
	for i := range 1000 {
		d.Record(int64(i+1), 1)
	}
	for percent, want := range map[float64]time.Duration{50: 500, 90: 900, 99: 990, 99.9: 999, 100: 1000} {
		if got := percentile(d, percent); got != want {
			t.Errorf("p%v = %d, want %d", percent, got, want)
		}
	}
}

// Merging histograms must never drop values (HdrHistogram/hdr_histogram_erl PR 11).
func TestAdd_LosesNoValues(t *testing.T) {
	var sum, total Dist
	part := NewCounts()
	random := rand.New(rand.NewPCG(1, 0))
	for range 10 {
		for range 100 {
			part.Record(random.Int64N(2 * HighestNs))
		}
		sum.Take(part)
		if *part != (Counts{}) {
			t.Fatal("part is not empty after it was taken")
		}
		total.Add(&sum)
		sum.Reset()
	}
	if over := total.Extremes.OverRange; total.Count() != 1000 || total.Histogram().TotalCount() != 1000 || over == 0 || over == 1000 {
		t.Errorf("count %d, histogram %d, over range %d: want 1000 values, some of them over", total.Count(), total.Histogram().TotalCount(), over)
	}
}

// Merging a distribution that has no ExcessNs must not discard the ExcessNs of the others.
func TestMean_MergesPartsWithAndWithoutExcess(t *testing.T) {
	old, sum := of(500*time.Second, 500*time.Second), of(400*time.Second)
	old.Extremes.ExcessNs = 0
	sum.Add(old)
	if mean, _ := sum.Mean(); math.Abs(mean/1e9-200) > 0.1 {
		t.Errorf("mean %.1f s, want 200: 400, and twice the end of the range", mean/1e9)
	}
}

func TestAbove_AgreesWithCells(t *testing.T) {
	d := of(1, 5, 5, 3000, time.Second, 200*time.Second)
	sum, above := int64(0), d.Above(5)
	for upper, n := range d.Cells() {
		if upper > 5 {
			sum += n
		}
	}
	if sum != 3 || above != 3 || d.Above(HighestNs) != 0 {
		t.Errorf("%d values in cells above 5 ns, Above says %d and %d above the range: want 3, 3, 0", sum, above, d.Above(HighestNs))
	}
}

func TestMarshalBinary_RoundTrips(t *testing.T) {
	var want, got Dist
	for ns := int64(0); ns < 3*HighestNs; ns = 3*ns + 1 {
		want.Record(ns, 1+ns%5)
	}
	b, err := want.MarshalBinary()
	if err != nil {
		t.Fatal(err)
	}
	if err := got.UnmarshalBinary(b); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v: %d values up to %d, want %d up to %d", err, got.Count(), got.Extremes.MaxNs, want.Count(), want.Extremes.MaxNs)
	}
	for size := range b {
		_ = got.UnmarshalBinary(b[:size]) // must not panic
	}
}

// A packed clone must give the same results as its original, both before and after values are added
// to it.
func TestClone_BehavesLikeTheOriginal(t *testing.T) {
	d := new(Dist)
	for ns := int64(0); ns < 3*HighestNs; ns += ns/7 + 1 {
		d.Record(ns, 1+ns%5)
	}
	answers := func(d *Dist) string {
		mean, _ := d.Mean()
		sent, _ := d.MarshalBinary()
		at := d.Ascend()
		return fmt.Sprint(at(0), at(50), at(50), at(90), at(100), mean, d.Above(5000), d.Histogram().Mean(), sent)
	}
	clone := d.Clone().Clone()
	for range 2 {
		if got, want := answers(clone), answers(d); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
		clone.Record(77, 300)
		d.Record(77, 300)
	}
}
