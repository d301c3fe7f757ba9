package result

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"commitlab/bench/hist"

	"github.com/HdrHistogram/hdrhistogram-go"
)

func intervals(t testing.TB, path string) []Interval {
	t.Helper()
	var all []Interval
	for i, err := range ReadLog(path) {
		must(t, err)
		i.Cells = slices.Clone(i.Cells)
		all = append(all, i)
	}
	return all
}

// The HdrHistogram library wrote interval times in the wrong unit, and still doubles or truncates
// them if the log has a base time (HdrHistogram/hdrhistogram-go#52).
func TestWriter_KeepsMillisecondsOfIntervalTimes(t *testing.T) {
	w := create(t, Manifest{Start: time.UnixMilli(1700000000123)})
	for i := range 250 {
		// Use many different millisecond values, so that floating-point truncation would be
		// noticed.
		from := time.UnixMilli(1700000001123 + int64(i)*1003)
		must(t, w.Tick(Tick{Start: from, End: from.Add(1003 * time.Millisecond), Ops: []OpTimes{{Name: "append", Service: of(int64(i) + 1)}}}))
	}
	path := filepath.Join(w.Dir(), LatencyFile)
	all := intervals(t, path)
	if len(all) != 250 {
		t.Fatalf("%d intervals, want 250", len(all))
	}
	for i, got := range all {
		from := 1700000001123 + int64(i)*1003
		if got.Start.UnixMilli() != from || got.End.UnixMilli() != from+1003 || got.Cells.Count() != 1 {
			t.Fatalf("interval %d is %d-%d with %d values, want %d-%d with 1",
				i, got.Start.UnixMilli(), got.End.UnixMilli(), got.Cells.Count(), from, from+1003)
		}
	}

	// The library's reader may be off by one millisecond because of rounding, but not by more.
	f, err := os.Open(path)
	must(t, err)
	defer f.Close()
	h, err := hdrhistogram.NewHistogramLogReader(f).NextIntervalHistogram()
	must(t, err)
	if off := h.StartTimeMs() - 1700000001123; off < -1 || off > 0 {
		t.Errorf("the library reads start %d, want 1700000001123 or one less", h.StartTimeMs())
	}

	// The lines must match the patterns that HdrHistogram's Java reader expects.
	text, err := os.ReadFile(path)
	must(t, err)
	for _, line := range []string{
		`(?m)^#\[Histogram log format version 1\.3\]$`,
		`(?m)^#\[StartTime: 1700000000\.123 \(seconds since epoch\), 2023-11-1[45]T\d\d:\d\d:20\.123`,
		`(?m)^"StartTimestamp","Interval_Length","Interval_Max","Interval_Compressed_Histogram"$`,
		`(?m)^Tag=append\.service,1700000001\.123000,1\.003000,0\.000001,HIST[A-Za-z0-9+/=]+$`,
	} {
		if !regexp.MustCompile(line).Match(text) {
			t.Errorf("no line %s in\n%.600s", line, text)
		}
	}
	if bytes.Contains(text, []byte("BaseTime")) {
		t.Error("the log has a base time although its times are absolute")
	}
}

// A log's start time was in 1970 because a monotonic clock had been used as the date
// (HdrHistogram/HdrHistogram_c#44).
func TestWriter_RecordsStartTimeWithZone(t *testing.T) {
	for _, name := range []string{"UTC", "Asia/Shanghai"} {
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Skipf("no time zone data: %v", err)
		}
		now := time.Now().In(zone)
		w := create(t, Manifest{Start: now})
		text, err := os.ReadFile(filepath.Join(w.Dir(), LatencyFile))
		must(t, err)
		m := regexp.MustCompile(`#\[StartTime: (\d+\.\d{3}) \(seconds since epoch\), ([^\]]+)\]`).FindSubmatch(text)
		if m == nil {
			t.Fatalf("no start time in %s", text)
		}
		epoch, err := strconv.ParseFloat(string(m[1]), 64)
		must(t, err)
		date, err := time.Parse(time.RFC3339, string(m[2]))
		must(t, err)
		if d := time.Duration(epoch*1e9) - time.Duration(now.UnixNano()); d.Abs() > time.Second {
			t.Errorf("%s: epoch %s is off by %v", name, m[1], d)
		}
		if d := date.Sub(now); d.Abs() > time.Second || date.Format("-07:00") != now.Format("-07:00") {
			t.Errorf("%s: date %s, want that of %s", name, m[2], now)
		}
		if got := open(t, w).Manifest.Start; !got.Equal(now) || got.Format("-07:00") != now.Format("-07:00") {
			t.Errorf("%s: manifest start %s, want %s", name, got, now)
		}
	}
}

// Intervals that are out of chronological order must not be dropped silently
// (HdrHistogram/HdrHistogram PR 136).
func TestMerge_ReportsIntervalsOutOfOrder(t *testing.T) {
	w := create(t, Manifest{})
	for i := range 4 {
		must(t, w.Tick(second(i, OpTimes{Name: "append", Service: times(int64(10+i), 1000)})))
	}
	path := filepath.Join(w.Dir(), LatencyFile)
	b, err := os.ReadFile(path)
	must(t, err)
	lines := strings.SplitAfter(string(b), "\n")
	lines[5], lines[6] = lines[6], lines[5]
	must(t, os.WriteFile(path, []byte(strings.Join(lines, "")), 0o666))
	m := merge(t, w)
	if m.Tags["append.service"].Count() != 46 || m.OutOfOrder != 1 {
		t.Errorf("%d values, %d out of order; want 46, 1", m.Tags["append.service"].Count(), m.OutOfOrder)
	}
	if s := summary(t, w); len(s.Warnings) != 1 || !strings.Contains(s.Warnings[0], "out of time order") {
		t.Errorf("warnings are %q, want one about the order of intervals", s.Warnings)
	}
}

// A reader silently stopped at a line longer than 64 KiB (tebeka/go2xunit PR 51).
func TestReadLog_ReadsLongLines(t *testing.T) {
	want := new(hist.Dist)
	x := uint64(1)
	for range 200_000 {
		x = x*6364136223846793005 + 1442695040888963407
		want.Record(int64(x>>30>>(x%25)), int64(x>>44))
	}
	h := want.Histogram()
	h.SetTag("x")
	var log bytes.Buffer
	writer := hdrhistogram.NewHistogramLogWriter(&log)
	for range 3 {
		must(t, writer.OutputIntervalHistogram(h))
	}
	if line := log.Len() / 3; line < 80<<10 {
		t.Fatalf("a line has only %d bytes; the test needs one that exceeds the reader's buffer", line)
	}
	path := filepath.Join(t.TempDir(), "long.hlog")
	must(t, os.WriteFile(path, log.Bytes(), 0o666))
	all := intervals(t, path)
	if len(all) != 3 {
		t.Fatalf("%d intervals, want 3", len(all))
	}
	for _, i := range all {
		if i.Cells.Count() != want.Count() || i.Cells.Above(1e9) != want.Above(1e9) {
			t.Errorf("%d values, %d above 1 s; want %d, %d", i.Cells.Count(), i.Cells.Above(1e9), want.Count(), want.Above(1e9))
		}
	}
}

// Memory use must not grow with the length of the log (tsenart/vegeta#132). The 800 intervals in
// this test would take 170 MiB if they were all decoded at once.
func TestIntervals_UsesBoundedMemory(t *testing.T) {
	w := create(t, Manifest{})
	must(t, w.Tick(second(0, OpTimes{Name: "append", Service: times(10, 1000), Response: times(10, 2000)})))
	path := filepath.Join(w.Dir(), LatencyFile)
	b, err := os.ReadFile(path)
	must(t, err)
	lines := strings.SplitAfter(string(b), "\n")
	var log strings.Builder
	log.WriteString(strings.Join(lines[:4], ""))
	for range 400 {
		log.WriteString(strings.Join(lines[4:], ""))
	}
	must(t, os.WriteFile(path, []byte(log.String()), 0o666))

	runtime.GC()
	var before, peak runtime.MemStats
	runtime.ReadMemStats(&before)
	r := open(t, w)
	n := 0
	for _, err := range r.Intervals() {
		must(t, err)
		if n++; n%20 == 0 {
			var now runtime.MemStats
			runtime.ReadMemStats(&now)
			peak.HeapAlloc = max(peak.HeapAlloc, now.HeapAlloc)
		}
	}
	if n != 800 {
		t.Fatalf("%d intervals, want 800", n)
	}
	if grown := int64(peak.HeapAlloc) - int64(before.HeapAlloc); grown > 40<<20 {
		t.Errorf("the heap grew by %d MiB while reading, want less than 40", grown>>20)
	}
	s := summary(t, w).Ops["append"]
	if s.Count != 4000 || *s.Service.P999 != 1000 || *s.Response.P50 != 2000 {
		t.Errorf("count %d, service p99.9 %d, response p50 %d; want 4000, 1000, 2000", s.Count, *s.Service.P999, *s.Response.P50)
	}
}

// A step of the wall clock must not change durations or rates (gombit-dev/gombit PR 210).
func TestMerge_IgnoresWallClockSteps(t *testing.T) {
	for _, step := range []time.Duration{-7 * time.Hour, 0, 7 * time.Hour} {
		w := create(t, Manifest{})
		for i := range 10 {
			tick := second(i, OpTimes{Name: "append", Service: times(100, 1000)})
			if i >= 5 {
				tick.Start, tick.End = tick.Start.Add(step), tick.End.Add(step)
			}
			must(t, w.Tick(tick))
		}
		m := merge(t, w)
		rate, ok := m.Rate("append.service")
		if !ok || rate != 100 || m.Measured["append.service"] != 10*time.Second {
			t.Errorf("step %v: rate %g over %v, want 100 over 10s", step, rate, m.Measured["append.service"])
		}
		if flagged := m.OutOfOrder > 0; flagged != (step < 0) {
			t.Errorf("step %v: %d intervals out of order", step, m.OutOfOrder)
		}
	}
}

// Other tools write timestamps relative to the log's base time or start time.
func TestReadLog_AcceptsRelativeTimes(t *testing.T) {
	payload, err := of(5).Histogram().Encode(hdrhistogram.V2CompressedEncodingCookieBase)
	must(t, err)
	for what, c := range map[string]struct {
		header string
		start  string
		want   int64
	}{
		"base":             {"#[StartTime: 1700000000.500 (seconds since epoch), x]\n#[BaseTime: 1700000000.250 (seconds since epoch)]\n", "1.000", 1700000001250},
		"relative":         {"#[StartTime: 1700000000.500 (seconds since epoch), x]\n", "1.000", 1700000001500},
		"absolute":         {"#[StartTime: 1700000000.500 (seconds since epoch), x]\n", "1700000003.001", 1700000003001},
		"no header at all": {"", "1.000", 1000},
	} {
		path := filepath.Join(t.TempDir(), "x.hlog")
		must(t, os.WriteFile(path, fmt.Appendf(nil, "%s%s,2.000,0.000,%s", c.header, c.start, payload), 0o666))
		all := intervals(t, path)
		if len(all) != 1 || all[0].Tag != "" || all[0].Start.UnixMilli() != c.want || all[0].Length() != 2*time.Second {
			t.Errorf("%s: %+v, want start %d", what, all, c.want)
		}
	}
}

// For any input, ReadLog must return intervals or an error, and never panic or hang.
func FuzzReadLog(f *testing.F) {
	payload, err := of(1, 1000, 1e9).Histogram().Encode(hdrhistogram.V2CompressedEncodingCookieBase)
	must(f, err)
	f.Add(fmt.Appendf(nil, "#[StartTime: 1.5 (seconds\nTag=a,1.0,2.0,3.0,%s\n1,2,3,%s", payload, payload))
	f.Add([]byte("Tag=\nTag=,,,,\n,,,\n\r\n#[BaseTime: NaN \nNaN,Inf,0,HISTFAAAA"))
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, b []byte) {
		path := filepath.Join(dir, "fuzz.hlog")
		must(t, os.WriteFile(path, b, 0o666))
		for range ReadLog(path) {
		}
	})
}
