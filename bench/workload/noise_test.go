package workload

import (
	"bytes"
	"compress/flate"
	"testing"
)

// Bodies must be only as compressible as requested. Otherwise a disk that compresses or
// deduplicates would show rates that real data cannot reach (axboe/fio#463).
func TestBodies_HaveTheRequestedCompressionRatio(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	for _, c := range []struct {
		ratio     string
		low, high float64
	}{{"1:1", 0.98, 1.02}, {"2:1", 1.7, 2.1}, {"8:1", 5, 8.1}} {
		for _, size := range []string{"1KiB", "128x6,4KiBx3,200KiB"} {
			spec := Spec{BodySizes: sizes(t, size)}
			if err := spec.Compressible.UnmarshalText([]byte(c.ratio)); err != nil {
				t.Fatal(err)
			}
			buffer := make([]byte, spec.BodySizes.Max())
			var packed bytes.Buffer
			z, _ := flate.NewWriter(&packed, flate.BestSpeed)
			blocks, whole := map[[512]byte]bool{}, 0
			for _, m := range []*Messages{spec.Messages(1), spec.Messages(2)} {
				for i := range uint64(500) {
					body := m.Body(buffer, i, 0)
					whole += len(body)
					if _, err := z.Write(body); err != nil {
						t.Fatal(err)
					}
					for ; len(body) >= 512; body = body[512:] {
						if block := [512]byte(body); blocks[block] {
							t.Fatalf("%s, bodies of %s: a block occurs twice", c.ratio, size)
						} else {
							blocks[block] = true
						}
					}
				}
			}
			if err := z.Close(); err != nil {
				t.Fatal(err)
			}
			if got := float64(whole) / float64(packed.Len()); got < c.low || got > c.high {
				t.Errorf("bodies of %s shrink %.2f:1, want %s", size, got, c.ratio)
			}
		}
	}
	for _, text := range []string{"", "2", "0:1", "1:2", "NaN:1", "65:1"} {
		if err := new(Ratio).UnmarshalText([]byte(text)); err == nil {
			t.Errorf("the invalid ratio %q was accepted", text)
		}
	}
}
