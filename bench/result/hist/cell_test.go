package hist

import (
	"math/rand/v2"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/google/go-cmp/cmp"
)

// The cells are encoded as they are, so they must match those of the hdrhistogram package exactly.
func TestCells_MatchHdrHistogramLayout(t *testing.T) {
	want := hdrhistogram.New(lowestNs, HighestNs, significantDigits)
	if got := len(hdrhistogram.New(lowestNs, usualHighestNs, significantDigits).Export().Counts); got != usualCellCount {
		t.Fatalf("library has %d cells, want %d", got, usualCellCount)
	}
	own := new(Dist)
	record := func(v int64) {
		if v < 0 || v > HighestNs {
			return
		}
		own.Record(v, 1)
		if err := want.RecordValue(v); err != nil {
			t.Fatal(err)
		}
	}
	// Record the lowest, middle and highest value of every cell.
	for v := int64(0); v <= HighestNs; {
		next := v + cellWidth(v)
		if got := cellMaxNs(cellOf(v)); got != next-1 {
			t.Fatalf("the cell of %d ends at %d, want %d", v, got, next-1)
		}
		record(v)
		record((v + next) / 2)
		record(next - 1)
		v = next
	}
	random := rand.New(rand.NewPCG(1, 0))
	for range 100_000 {
		record(random.Int64N(HighestNs) >> random.IntN(36))
	}
	got := library(own)
	if diff := cmp.Diff(want.Export(), got.Export()); diff != "" || !got.Equals(want) {
		t.Errorf("own counts differ from the library's (-library +own):\n%s", diff)
	}
}

// cellWidth returns the width of the cell that holds v, computed independently of cellOf.
func cellWidth(v int64) int64 {
	width := int64(1)
	for v/width > subBucketMask {
		width *= 2
	}
	return width
}
