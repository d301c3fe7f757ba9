package latencyfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	hdr "github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/text/encoding/unicode"

	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

const ms = time.Millisecond

func parse(text string, o Options) (*File, error) {
	return readFile(strings.NewReader(text), "file", o)
}

func mustParse(t *testing.T, text string, o Options) *File {
	t.Helper()
	f, err := parse(text, o)
	if err != nil {
		t.Fatalf("%.200q: %v", text, err)
	}
	return f
}

func summary(f *File, tag string) result.Summary {
	var all hist.Dist
	for _, in := range f.Intervals[tag] {
		all.Add(in.Values)
	}
	return result.Summarize(&all)
}

// describe returns the count and the maximum of each tag.
func describe(f *File) string {
	var parts []string
	for _, tag := range slices.Sorted(maps.Keys(f.Intervals)) {
		parts = append(parts, fmt.Sprint(tag, " ", summary(f, tag).Count, " ", summary(f, tag).Max))
	}
	return strings.Join(parts, ", ")
}

func TestTable_GivesTheSameValuesHoweverItIsSaved(t *testing.T) {
	const clean = "op,latency_ms\nread,1.5\nwrite,1250.5\nread,3\n"
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(clean)
	for _, text := range []string{
		clean,
		utf16,
		"\ufeff" + strings.ReplaceAll(clean, "\n", "\r\n"),
		strings.ReplaceAll(clean, "\n", "\r"),
		strings.ReplaceAll(clean, ",", "\t"),
		strings.ReplaceAll(clean, ",", ", "),
		strings.ReplaceAll(clean, "\n", ",\n") + ",,\n",
		"Latency report,\n,\n" + clean,
		"sep=,\n" + clean,
		"Latency report,\nRows,3\nHost,a\n,\n" + clean,
		"Latency (ms)\n" + strings.Replace(clean, "op", "Endpoint name", 1),
		"# a \"comment\"\n" + clean,
		`"op","latency_ms"` + "\n\"read\",\"1.5\"\n\n\"write\",\"1,250.5\"\n\"read\",\"3\"",
		"Operation;Latency (ms)\nread;1,5\nwrite;1.250,5\nread;3\n",
		"op;latency [ms]\nread;1,5\nwrite;1\u00a0250,5\nread;3\n",
		"op,latency\n,ms\nread,1.5\nwrite,1250.5\nread,3\n",
		"op,latency\nread,1500 µs\nwrite,1.2505s\nread,3ms\n",
		"op,latency (\xb5s)\nread,1500\nwrite,1.2505e6\nread,3000\n",
		"op,value,unit\nread,1.5,ms\nwrite,1.2505,s\nread,3000,us\n",
		"op     latency (ms)\nread      1.5\nwrite  1250.5\nread      3\n",
		"# op latency_ms\nread 1,5\nwrite 1250,5\nread 3\n",
		"read 1.5 ms\nwrite 1250.5 ms\nread 3 ms\n",
		",timestamp,op,bytes,latencyMs\n0,1700000000,read,10,1.5\n1,1700000001,write,10,1250.5\n2,1700000002,read,10,3\n",
		"op,latency_ms\nread,1.5\nop,latency_ms\nwrite,1250.5\nread,3\n",
	} {
		f := mustParse(t, text, Options{})
		if got, want := describe(f), "read 2 3ms, write 1 1.2505s"; got != want || f.Gaps != nil {
			t.Errorf("%q: got %s with the gaps %q, want %s", text, got, f.Gaps, want)
		}
	}
}

func TestTable_NamesTheFlagThatSettlesAnAmbiguity(t *testing.T) {
	for _, c := range []struct {
		text, flag string
		settled    Options
		want       string
	}{
		{"before, after\n1, 6\n2, 7\n", "--column", Options{Column: "After", Unit: 1}, "untagged 2 7ns"},
		{"elapsed_s,value_ms\n1,6\n2,7\n", "--column", Options{Column: "value"}, "untagged 2 7ms"},
		{"latency_ms,count\n1,600\n2,7\n", "--column", Options{Column: "1"}, "untagged 2 2ms"},
		{"50%,1\n99%,3\n", "--column", Options{Column: "2", By: "none", Unit: 1}, "untagged 2 3ns"},
		{"64 bytes from a: time=5\n", "--column", Options{Column: "1", Unit: 1}, "untagged 1 64ns"},
		{"BenchmarkA\t9\t5 ns/op\n", "--column", Options{Column: "2", By: "none", Unit: 1}, "untagged 1 9ns"},
		{"timestamp\n5\n", "--column", Options{Column: "timestamp", Unit: 1}, "untagged 1 5ns"},
		{"1,20\n0,95\n", "--decimal", Options{Decimal: ',', Unit: ms}, "untagged 2 1.2ms"},
		{"1,20\n2,95\n", "--column", Options{Column: "2", Unit: 1}, "untagged 2 95ns"},
		{"latency, ms\n1,20\n0,95\n", "--decimal", Options{Decimal: ','}, "untagged 2 1.2ms"},
		{"us\n\"1,234\"\n987\n", "--decimal", Options{Decimal: '.'}, "untagged 2 1.234ms"},
		{"id;us\n1;1.234\n2;987\n", "--decimal", Options{Decimal: ','}, "untagged 2 1.234ms"},
		{"1.2\n1.4\n", "--unit", Options{Unit: ms}, "untagged 2 1.4ms"},
		{"id,latency\n0,20\n", "--unit", Options{Unit: ms}, "untagged 1 20ms"},
		{coarseTable, "--unit", Options{Unit: ms}, "untagged 10000 95ms"},
		{intervalLog(everySecond), "--unit", Options{Unit: 1}, "untagged 5 1µs"},
		{"ms,status\n1,hit\n9,miss\n3,500\n", "--by", Options{By: "status"}, "hit 1 1ms, miss 1 9ms"},
		{"10:00:01,read,5ms\n", "--column", Options{Column: "3", By: "2"}, "read 1 5ms"},
		{"1ms\n2\n", "--unit", Options{Unit: time.Second}, "untagged 2 2s"},
	} {
		if _, err := parse(c.text, Options{}); err == nil || !strings.Contains(err.Error(), c.flag) {
			t.Errorf("%.50q: got %v, want an error that names %s", c.text, err, c.flag)
		}
		if got := describe(mustParse(t, c.text, c.settled)); got != c.want {
			t.Errorf("%.50q: got %s, want %s", c.text, got, c.want)
		}
	}
}

func TestRead_RefusesWhatItWouldMisread(t *testing.T) {
	const header = "Value Percentile TotalCount 1/(1-Percentile)\n"
	for text, want := range map[string]string{
		"#N/A\n1\n2\n":       `line 1: got "#N/A"`,
		"ms\n1\n\n#DIV/0!\n": `line 4: got "#DIV/0!"`,
		"# A workload\nname: a\ntopics: 1\nmessageSize: 1024\n": "--column",
		"ms,success\n1,true\n2,\n":                              "may or may not be a failure",
		"p50,1\np99,3\n":                                        "summary",
		"before_ms\n1\n\nafter_ms\n2\n":                         "line 4",
		"timeout\n1\n2\n":                                       "line 1",
		"latency_ms\nabout 5\n1\n":                              "line 2",
		"op,ms\nread,slow\nread,1\nread,2\n":                    "line 2",
		"op,ms\nread,1\nread,2\nread,1,250.5\n":                 "line 4: got 3 cells",
		"op,ms\nread,1\n\"read,2\nread,3\n":                     "line 3",
		"op;ms\nread;1,5\nread;2.5\n":                           "decimal mark",
		"op,ms\nread,1\nread,2\nAverage,1.5\n":                  "summary",
		"id,ms\n1,1\n2,2\nTotal,3\n":                            "summary",
		"500, 90675978, 1, 0\n1000, 80675978, 1, 0\n":           "log_avg_msec",
		"Thread Stats Avg Max\nLatency 1ms 2ms 68.5\n":          "--latency",
		header + "1.0 0.5 5 2.0\n":                              "incomplete",
		header + "2.0 0.5 5 2.0\n1.0 1.0 10\n":                  "line 3",
		header + "1 1.0 5\n" + header + "1 1.0 5\n":             "second table",
		`{"aggregatedPublishLatencyQuantiles": {"50`:            "JSON",
	} {
		if _, err := parse(text, Options{Unit: ms}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want an error with %q", text, err, want)
		}
	}
}

func TestTable_ReportsEmptyCells(t *testing.T) {
	const text = "before_ms,after_ms\n1,5\n2,\n3,6\n,7\n"
	for column, want := range map[string][]string{"before": nil, "after": {"1 row without a latency"}} {
		if f := mustParse(t, text, Options{Column: column}); !slices.Equal(f.Gaps, want) {
			t.Errorf("%s: got the gaps %q, want %q", column, f.Gaps, want)
		}
	}
}

func TestPercentiles_AgreeWithTheHistogramThatWasPrinted(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	h := hdr.New(1, 1e9, 3) // in µs
	for range 100_000 {
		_ = h.RecordValue(int64(2000 * math.Exp(random.NormFloat64())))
	}
	var table bytes.Buffer
	if _, err := h.PercentilesPrint(&table, 5, 1000); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{table.String(), strings.ReplaceAll(table.String(), ".", ",")} {
		got := summary(mustParse(t, text, Options{Unit: ms}), Untagged)
		for _, p := range []float64{50, 99, 99.9, 100} {
			want := time.Duration(h.ValueAtQuantile(p)) * time.Microsecond
			if (got.Percentile(p)-want).Abs() > want/100 || got.Count != h.TotalCount() {
				t.Errorf("p%v: got %v of %d values, want %v", p, got.Percentile(p), got.Count, want)
			}
		}
	}
}

// coarseTable does not determine the p99, which lies between 2 and 90.
const coarseTable = "Value Percentile TotalCount 1/(1-Percentile)\n\n1.0 0.5 5000 2.00\n2.0 0.98 9800 50.00\n" +
	"90.0 0.999 9990 1000.00\n95.0 1.0 10000 inf\n#[Max = 95.0, Total count = 10000]\n"

func TestPercentiles_OmitWhatTheFileDoesNotDetermine(t *testing.T) {
	if f := mustParse(t, coarseTable, Options{Unit: ms}); !slices.Equal(f.Missing[Untagged], []float64{99}) {
		t.Errorf("got %+v, want a missing p99", f)
	}
	wrk2 := "Latency Distribution (HdrHistogram - Recorded Latency)\n 99.000%   40.00ms\n" + coarseTable + "-----\n" +
		"Latency Distribution (HdrHistogram - Uncorrected Latency)\n 99.000%   3.00ms\n" + coarseTable +
		"-----\n  Socket errors: connect 0, read 0, write 0, timeout 7\n"
	f := mustParse(t, wrk2, Options{})
	recorded, uncorrected := summary(f, Untagged).P99.Round(ms), summary(f, "uncorrected").P99.Round(ms)
	if recorded != 40*ms || uncorrected != 3*ms || len(f.Missing) > 0 {
		t.Errorf("got p99s of %v and %v in %+v, want those of the summaries", recorded, uncorrected, f)
	}
}

func everySecond(second float64) (start, length float64) { return second, 1 }

// intervalLog returns five intervals of one value each. times gives the first two fields of each line.
func intervalLog(times func(second float64) (start, length float64)) (text string) {
	var values hist.Dist
	values.Record(1000, 1)
	for second := range 5 {
		start, length := times(float64(second))
		text += fmt.Sprintf("%f,%f,0,%s\n", start, length, new(hist.Encoder).Encode(&values))
	}
	return text
}

func TestIntervals_HaveTrueTimesOrNone(t *testing.T) {
	const epoch = 1_767_225_600
	for name, c := range map[string]struct {
		times func(float64) (float64, float64)
		known bool
	}{
		"standard":           {everySecond, true},
		"since the epoch":    {func(s float64) (float64, float64) { return epoch + s, 1 }, true},
		"end times":          {func(s float64) (float64, float64) { return epoch + s, epoch + s + 1 }, true},
		"end times in ms":    {func(s float64) (float64, float64) { return (epoch + s) * 1e3, (epoch + s + 1) * 1e3 }, true},
		"ends without epoch": {func(s float64) (float64, float64) { return s * 1e3, (s + 1) * 1e3 }, false},
		"only an end":        {func(s float64) (float64, float64) { return 0, epoch + s }, false},
		"zeros":              {func(float64) (float64, float64) { return 0, 0 }, false},
	} {
		text, wantEnd := intervalLog(c.times), time.Duration(0)
		if c.known {
			wantEnd = 5 * time.Second
		}
		if end := mustParse(t, text, Options{Unit: 1}).Intervals[Untagged][4].End; end != wantEnd {
			t.Errorf("%s: the log ends at %v, want %v", name, end, wantEnd)
		}
		f, err := parse(text, Options{Unit: 1, To: 3 * time.Second})
		if (err == nil) != c.known || c.known && summary(f, Untagged).Count != 3 {
			t.Errorf("%s: up to 3 s, got %+v, %v", name, f, err)
		}
	}
}

func TestIntervals_TakeTheirOperationFromYCSBsComment(t *testing.T) {
	text := "#[Logging for: UPDATE]\n" + intervalLog(everySecond)
	for tag, want := range map[string]string{"": "UPDATE 5 1µs", Untagged: "untagged 5 1µs"} {
		if got := describe(mustParse(t, text, Options{Tag: tag, Unit: 1})); got != want {
			t.Errorf("with the tag %q, got %s, want %s", tag, got, want)
		}
	}
}

// A repeater provides its text over and over. It records the largest heap that it sees.
type repeater struct {
	text     []byte
	read     int
	peakHeap uint64
}

func (r *repeater) Read(p []byte) (int, error) {
	n := copy(p, r.text[r.read%len(r.text):])
	if r.read>>22 != (r.read+n)>>22 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		r.peakHeap = max(r.peakHeap, stats.HeapAlloc)
	}
	r.read += n
	return n, nil
}

func TestRead_KeepsNeitherRowsNorText(t *testing.T) {
	const size = 24 << 20
	rows := &repeater{text: []byte(strings.Repeat("operation-with-a-long-name,1234\n", 1024))}
	f, err := readFile(io.LimitReader(rows, size), "file", Options{Unit: 1})
	if err != nil || summary(f, "operation-with-a-long-name").Count != size/32 || rows.peakHeap > size/2 {
		t.Errorf("got %v, with a heap of %d bytes for a text of %d", err, rows.peakHeap, size)
	}
}

func TestRead_RefusesAnEndlessLineAtOnce(t *testing.T) {
	for _, c := range [][2]string{
		{"", "1"}, {"", "\x00"}, {"1\n2\n", "3"}, {"op,ms\na,1\n\"", "a,1\n"}, {`{"a": "`, "a"},
		{"#[Histogram log format version 1.3]\n", "A"}, {coarseTable, "a"},
	} {
		endless := &repeater{text: []byte(strings.Repeat(c[1], 4096))}
		_, err := readFile(io.MultiReader(strings.NewReader(c[0]), endless), "file", Options{Unit: 1})
		if err == nil || endless.read > 20<<20 {
			t.Errorf("%q: got %v after %d bytes", c, err, endless.read)
		}
	}
}

func TestRead_PassesOnAFailedRead(t *testing.T) {
	r, w := io.Pipe()
	go func() {
		_, _ = io.WriteString(w, "1\n2\n")
		w.CloseWithError(io.ErrNoProgress)
	}()
	if _, err := readFile(r, "file", Options{}); !errors.Is(err, io.ErrNoProgress) {
		t.Errorf("got %v", err)
	}
}

// Whatever a file holds, the result is an error or has only intervals with values.
func FuzzRead(f *testing.F) {
	for _, text := range []string{
		"Title\n\nop;latency\n;ms\nread;1,5\nwrite;2\n", "1, 84211, 0, 4096, 0\n", "a 1 ms\nb 2 ms\n", coarseTable,
		`{"aggregatedPublishLatencyQuantiles": {"0.1": 1, "50.0": 2, "100.0": 3}}`,
		intervalLog(everySecond),
	} {
		f.Add(text, "")
	}
	for _, text := range []string{k6Sample, jmeterSample, vegetaSample, ycsbSample, wrkSample} {
		f.Add(text, "")
	}
	f.Add("a,b\n1,2\n", "b")
	f.Fuzz(func(t *testing.T, text, column string) {
		file, err := parse(text, Options{Column: column, Unit: ms})
		if err != nil {
			return
		}
		for tag := range file.Intervals {
			if s := summary(file, tag); s.Count <= 0 || s.P50 < 0 || s.P50 > s.Max {
				t.Errorf("%s: got %+v", tag, s)
			}
		}
	})
}
