package hist

// What a distribution shows must follow from the values that went in, whatever
// their number, range and origin.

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

// Goal: a percentile is never below the value of its rank, never more than 0.1 %
// above it, and never above the exact maximum. Method: random sizes and values,
// compared with the sorted values.
func TestPercentileIsNeverBelowTheTruth(t *testing.T) {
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

// B-112 (tsenart/vegeta PR 41): a p95 below the mean was reported as a bug; it is real
// where a few values are very large.
func TestB112_MeanMayExceedPercentiles(t *testing.T) {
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

// B-114 (RediSearch/RediSearchBenchmark#18): a value above the histogram's range ended
// the benchmark in a panic.
func TestB114_ValuesOutOfRangeAreCounted(t *testing.T) {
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

// B-117 (HdrHistogram/hdrhistogram-go#60): an empty histogram gave percentiles other
// than zero.
func TestB117_NoDataIsNotZero(t *testing.T) {
	for _, d := range []*Dist{nil, new(Dist)} {
		_, hasPercentile := d.Percentile(99)
		_, hasMean := d.Mean()
		if hasPercentile || hasMean || d.Count() != 0 || d.Clone() != nil {
			t.Errorf("nothing has a percentile or mean: %v %v, count %d", hasPercentile, hasMean, d.Count())
		}
	}
}

// B-118 (tsliwowicz/go-wrk PR 34): 0.99 was passed where 99 is meant.
func TestB118_PercentilesAreInPerCent(t *testing.T) {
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

// B-120 (HdrHistogram/hdr_histogram_erl PR 11): merging unlike histograms dropped
// values, and only a return value reported it.
func TestB120_SumsLoseNothing(t *testing.T) {
	var sum, total Dist
	part := NewCounts()
	for range 10 {
		for range 100 {
			part.Record(rand.Int64N(2 * HighestNs))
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

// Goal: a part whose file has no sum of what exceeds the range takes none from the others.
func TestMeanOfPartsWithAndWithoutExcess(t *testing.T) {
	old, sum := of(500*time.Second, 500*time.Second), of(400*time.Second)
	old.Extremes.ExcessNs = 0
	sum.Add(old)
	if mean, _ := sum.Mean(); math.Abs(mean/1e9-200) > 0.1 {
		t.Errorf("mean %.1f s, want 200: 400, and twice the end of the range", mean/1e9)
	}
}

func TestCellsAndAboveAgree(t *testing.T) {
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

func TestDistributionIsTheSameInAnotherProcess(t *testing.T) {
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

// Goal: a clone, which has only its filled cells, answers as its original does, also once it grows.
func TestCloneAnswersAsItsOriginal(t *testing.T) {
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
