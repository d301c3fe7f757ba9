package hist

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

// library returns a copy of d as a histogram of the hdrhistogram package.
func library(d *Dist) *hdrhistogram.Histogram {
	highest := int64(usualHighestNs)
	if d.max > usualHighestNs {
		highest = HighestNs
	}
	h := hdrhistogram.New(lowestNs, highest, significantDigits).Export()
	for c := d.cursor(); c.next(); {
		h.Counts[c.cell] = c.count
	}
	return hdrhistogram.Import(h)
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
				t.Fatalf("p%v of %d values is %d, want %d or 0.1 %% more, at most the maximum %d",
					percent, len(values), got, truth, values[len(values)-1])
			}
		}
	}
}

// A value above the histogram's range must be counted and must not cause a panic
// (RediSearch/RediSearchBenchmark#18).
func TestRecord_CountsOutOfRangeValues(t *testing.T) {
	const huge = 500 * time.Second
	d := new(Dist)
	d.Record(int64(time.Millisecond), 95)
	d.Record(int64(huge), 5)
	if d.Count() != 100 {
		t.Errorf("count %d, want 100", d.Count())
	}
	for _, percent := range []float64{99, 100} {
		if got := percentile(d, percent); got != huge {
			t.Errorf("p%v %v, want %v: never below the truth", percent, got, huge)
		}
	}
}

// An empty distribution must have no percentiles (HdrHistogram/hdrhistogram-go#60).
func TestDist_EmptyHasNoPercentile(t *testing.T) {
	for _, d := range []*Dist{nil, new(Dist)} {
		_, hasPercentile := d.Percentile(99)
		if hasPercentile || d.Count() != 0 || d.Clone() != nil {
			t.Errorf("empty distribution: has percentile %v, count %d; want none", hasPercentile, d.Count())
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
	random := rand.New(rand.NewPCG(1, 0))
	for range 10 {
		for range 100 {
			sum.Record(random.Int64N(2*HighestNs), 1)
		}
		total.Add(&sum)
		sum.Reset()
	}
	if inCells := library(&total).TotalCount(); total.Count() != 1000 || inCells != 1000 {
		t.Errorf("count %d, %d in the cells: want 1000 values", total.Count(), inCells)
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
		at := d.AscendingPercentiles()
		return fmt.Sprint(at(0), at(50), at(50), at(90), at(100), library(d).Mean())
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
