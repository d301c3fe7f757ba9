package hist

import (
	"math/rand/v2"
	"testing"

	"github.com/HdrHistogram/hdrhistogram-go"
)

func TestDecoder_ReadsHdrHistogramOutput(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var decoder Decoder
	for _, values := range []int{0, 1, 3, 2000} {
		want, got := new(Dist), new(Dist)
		for range values {
			want.Record(random.Int64N(1<<(1+random.IntN(36))), 1+random.Int64N(1<<random.IntN(40)))
		}
		encoded, err := want.Histogram().Encode(hdrhistogram.V2CompressedEncodingCookieBase)
		if err != nil {
			t.Fatal(err)
		}
		cells, err := decoder.Decode(encoded)
		if err != nil {
			t.Fatal(err)
		}
		got.AddCells(cells)
		if cells.Count() != want.Count() || cells.Above(5000) != want.Above(5000) || cells.Above(HighestNs) != 0 {
			t.Errorf("%d values, %d above 5 µs; want %d, %d", cells.Count(), cells.Above(5000), want.Count(), want.Above(5000))
		}
		for _, p := range []float64{0, 50, 99, 100} {
			a, _ := got.Percentile(p)
			b, _ := want.Percentile(p)
			if a < b || float64(a) > 1.001*float64(b) {
				t.Errorf("p%v of %d values is %d, want %d", p, values, a, b)
			}
		}
		for size := range len(encoded) {
			if _, err := decoder.Decode(encoded[:size]); err == nil {
				t.Fatalf("Decode accepted the first %d of %d bytes", size, len(encoded))
			}
			if size > 200 {
				break
			}
		}
	}
	other, err := hdrhistogram.New(1, 1e6, 3).Encode(hdrhistogram.V2CompressedEncodingCookieBase)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := decoder.Decode(other); err == nil {
		t.Error("Decode accepted a histogram with a different range")
	}
}

func TestEncoder_OutputIsReadByHdrHistogram(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	var encoder Encoder
	for _, values := range []int{2000, 0, 1, 3} {
		want := new(Dist)
		for range values {
			want.Record(random.Int64N(1<<(1+random.IntN(40))), 1+random.Int64N(1<<random.IntN(40)))
		}
		got, err := hdrhistogram.Decode(encoder.Encode(want))
		if err != nil || !got.Equals(want.Histogram()) {
			t.Errorf("%d values: the library reads another histogram, error %v", values, err)
		}
		if n := testing.AllocsPerRun(5, func() { encoder.Encode(want) }); n > 0 {
			t.Errorf("%d values: %v allocations, want none", values, n)
		}
	}
}
