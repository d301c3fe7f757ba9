package workload

import (
	"encoding/json"
	"strings"
	"testing"
)

func sizes(t testing.TB, text string) Sizes {
	t.Helper()
	s, err := ParseSizes(text)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestParseSizes(t *testing.T) {
	for _, c := range []struct {
		text, canonical string
		max             int
		mean            float64
	}{
		{"1024", "1024", 1024, 1024},
		{"1KiB", "1024", 1024, 1024},
		{"256-4KiB", "256-4096", 4096, 2176},
		{"128x6, 1KiBx3, 16KiB", "128x6,1024x3,16384", 16384, 2022.4},
	} {
		s := sizes(t, c.text)
		if s.String() != c.canonical || s.Max() != c.max || s.Mean() != c.mean {
			t.Errorf("ParseSizes(%q) = %s, max %d, mean %v; want %s, %d, %v",
				c.text, s, s.Max(), s.Mean(), c.canonical, c.max, c.mean)
		}
		var back Sizes
		if b, err := json.Marshal(s); err != nil || json.Unmarshal(b, &back) != nil || back.String() != c.canonical {
			t.Errorf("%q does not survive JSON: %s, %v", c.text, b, err)
		}
	}
	var zero Sizes
	if zero.String() != "1024" || zero.Max() != 1024 || zero.Mean() != 1024 {
		t.Errorf("zero Sizes is %s, max %d; want 1024", zero, zero.Max())
	}
	for _, text := range []string{
		"", "0", "-5", "x3", "10x0", "20-10", "10,,20", "1Mb", "65MiB", "1x4294967295,1x4294967295",
	} {
		if s, err := ParseSizes(text); err == nil {
			t.Errorf("ParseSizes(%q) = %s, want an error", text, s)
		}
	}
}

func TestParseBytes(t *testing.T) {
	for text, want := range map[string]int64{
		"0": 0, "4096": 4096, "1B": 1, "64KiB": 65536, "3 MiB": 3 << 20,
		"1GiB": 1 << 30, "2TiB": 2 << 40, "5kB": 5000, "1GB": 1e9,
		"100KB": 1e5, "64mb": 64e6, "64kib": 65536, "4k": 4096, "4K": 4096, "2Gi": 2 << 30,
		" 1.5 GiB ": 3 << 29, "4.35MB": 4_350_000, "010 bytes": 10,
	} {
		if got, err := ParseBytes(text); err != nil || got != want {
			t.Errorf("ParseBytes(%q) = %d, %v; want %d", text, got, err, want)
		}
	}
	for _, text := range []string{
		"", "KiB", "1.5", "1,5GiB", "1iB", "8Mb", "8Gib", "8 kbit", "1MB/s", "-1", "9223372036854775807KiB", "1 0",
	} {
		if got, err := ParseBytes(text); err == nil {
			t.Errorf("ParseBytes(%q) = %d, want an error", text, got)
		}
	}
}

func TestRates_AcceptUsualSpellingsButNotBits(t *testing.T) {
	for text, want := range map[string]Rate{
		"100KB/s": {1e5, true}, "1.5 MiB / s": {3 << 19, true}, "2mib/sec": {2 << 20, true},
		"10MBps": {1e7, true}, "5K": {5000, false}, "2 M/s": {2e6, false},
	} {
		if got, err := ParseRates(text); err != nil || got[0] != want {
			t.Errorf("ParseRates(%q) = %v, %v; want %v", text, got, err, want)
		}
	}
	if got, err := ParseRates("5m"); err == nil {
		t.Errorf("5m was read as %v, want an error", got)
	}
	for _, text := range []string{"10Mb/s", "10kb/s", "10Mbps", "1 Gbit/s"} {
		_, flagErr := ParseRates(text)
		_, fileErr := parse([]byte("catchUp: " + text))
		for _, err := range []error{flagErr, fileErr} {
			if err == nil || !strings.Contains(err.Error(), "bits") {
				t.Errorf("%s: got %v, want an error about bits", text, err)
			}
		}
	}
}
