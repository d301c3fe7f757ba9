package hist

import (
	"bytes"
	"compress/zlib"
	"encoding/base64"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
)

func TestDecoder_ReadsHdrHistogramOutput(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var decoder Decoder
	for _, values := range []int{0, 1, 3, 2000} {
		want := new(Dist)
		for range values {
			want.Record(random.Int64N(1<<(1+random.IntN(36))), 1+random.Int64N(1<<random.IntN(40)))
		}
		encoded, err := library(want).Encode(hdrhistogram.V2CompressedEncodingCookieBase)
		if err != nil {
			t.Fatal(err)
		}
		got, _, err := decoder.Decode(encoded, 1)
		if err != nil {
			t.Fatal(err)
		}
		if !library(got).Equals(library(want)) {
			t.Errorf("got other cells with %d values, want %d", got.Count(), want.Count())
		}
		for _, p := range []float64{0, 50, 99, 100} {
			a, _ := got.Percentile(p)
			b, _ := want.Percentile(p)
			if a < b || float64(a) > 1.001*float64(b) {
				t.Errorf("p%v of %d values is %d, want %d", p, values, a, b)
			}
		}
		for size := range len(encoded) {
			if _, _, err := decoder.Decode(encoded[:size], 1); err == nil {
				t.Fatalf("Decode accepted the first %d of %d bytes", size, len(encoded))
			}
			if size > 200 {
				break
			}
		}
	}
}

func TestDecoder_ConvertsOtherLayouts(t *testing.T) {
	for digits := 1; digits <= maxDigits; digits++ {
		h := hdrhistogram.New(10, 1e7, digits)
		for us := int64(10); us < 1e7; us += 1 + us/5000 {
			if err := h.RecordValue(us); err != nil {
				t.Fatal(err)
			}
		}
		encoded, err := h.Encode(hdrhistogram.V2CompressedEncodingCookieBase)
		if err != nil {
			t.Fatal(err)
		}
		got, _, err := new(Decoder).Decode(encoded, time.Microsecond)
		if err != nil || got.Count() != h.TotalCount() {
			t.Fatalf("%d digits: got %d values and the error %v, want %d", digits, got.Count(), err, h.TotalCount())
		}
		for _, p := range []float64{50, 99, 100} {
			if ratio := float64(percentile(got, p)) / float64(1000*h.ValueAtPercentile(p)); ratio < 1 || ratio > 1.002 {
				t.Errorf("%d digits: p%v is %v times that of the library", digits, p, ratio)
			}
		}
	}
}

// The encoding of a DoubleHistogram is built here from that of an integer one, with the scale 0.25.
func TestDecoder_ScalesADoubleHistogram(t *testing.T) {
	d, encoder := new(Dist), new(Encoder)
	d.Record(2000, 3)
	encoder.Encode(d)
	be := binary.BigEndian
	be.PutUint64(encoder.plain[32:], math.Float64bits(0.25))
	header := make([]byte, doubleHeaderBytes+8)
	be.PutUint32(header, doubleCookie)
	be.PutUint32(header[doubleHeaderBytes:], compressedV2|varintCountsFlag)
	b := bytes.NewBuffer(header)
	w := zlib.NewWriter(b)
	_, _ = w.Write(encoder.plain) // writing to a bytes.Buffer cannot fail
	_ = w.Close()
	got, _, err := new(Decoder).Decode(base64.StdEncoding.AppendEncode(nil, b.Bytes()), time.Millisecond)
	if err != nil || got.Count() != 3 || percentile(got, 50) != 500*time.Millisecond {
		t.Errorf("got %d values of %v and the error %v, want 3 of 500ms", got.Count(), percentile(got, 50), err)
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
		if err != nil || !got.Equals(library(want)) {
			t.Errorf("%d values: the library reads another histogram, error %v", values, err)
		}
		if n := testing.AllocsPerRun(5, func() { encoder.Encode(want) }); n > 0 {
			t.Errorf("%d values: %v allocations, want none", values, n)
		}
	}
}
