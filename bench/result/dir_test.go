package result

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"github.com/google/go-cmp/cmp"

	"commitlab/bench/result/hist"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func testStudy() Study {
	return Study{
		Name:    "test",
		Blocks:  2,
		Configs: []Config{{Name: "b"}, {Name: "a"}},
		Disks:   []Disk{{Steps: []Load{{Offered: 1}, {Offered: 2}}}},
	}
}

// testRun has values of every magnitude, also beyond the range of a histogram.
func testRun(config string, block int) *Run {
	random := rand.New(rand.NewPCG(1, uint64(block)))
	r := &Run{Config: config, Block: block, Status: OK, Started: time.Unix(1.7e9, 0).UTC(), Steps: make([]Step, 2)}
	for i := range 40 {
		d := new(hist.Dist)
		for range 20 {
			d.Record(random.Int64N(2<<i), 1)
		}
		start := time.Duration(i) * 100_000_007
		in := Interval{i / 20, Metrics[i%len(Metrics)], start, start + 99_999_999, d.Clone(), 0}
		r.Intervals = append(r.Intervals, in)
	}
	return r
}

func encodeLog(r *Run) []byte {
	return append(encodeHeader(r), new(intervalEncoder).encode(r.Intervals)...)
}

func create(t *testing.T, s Study, runs ...*Run) *Dir {
	t.Helper()
	d, err := Create(t.TempDir(), s)
	must(t, err)
	t.Cleanup(func() { _ = d.Close() }) // the test may have closed it
	for _, r := range runs {
		must(t, d.Save(r))
	}
	return d
}

func TestRead_ReturnsTheSavedStatistics(t *testing.T) {
	want := []*Run{testRun("b", 2), testRun("a", 2), testRun("b", 10)}
	got, err := Read(create(t, testStudy(), want[2], want[1], want[0]).Path())
	must(t, err)
	if diff := cmp.Diff(want, got.Runs, cmp.Transformer("Summarize", Summarize)); diff != "" {
		t.Errorf("-saved +read:\n%s", diff)
	}
}

func TestSave_WritesALogThatHdrHistogramReads(t *testing.T) {
	run := testRun("a", 1)
	f, err := os.Open(filepath.Join(create(t, testStudy(), run).RunDir("a", "", 1), LogFile))
	must(t, err)
	defer f.Close()
	reader := hdrhistogram.NewHistogramLogReader(f)
	for _, i := range run.Intervals {
		h, err := reader.NextIntervalHistogram()
		must(t, err)
		if h == nil || h.TotalCount() != i.Values.Count() || !strings.HasSuffix(h.Tag(), "."+string(i.Metric)) {
			t.Fatalf("the library read another histogram than that of %+v", i)
		}
	}
}

func TestRead_NamesACorruptFile(t *testing.T) {
	d := create(t, testStudy(), testRun("a", 1))
	for _, path := range []string{
		filepath.Join(d.Path(), StudyFile),
		filepath.Join(d.RunDir("a", "", 1), runFile),
		filepath.Join(d.RunDir("a", "", 1), LogFile),
	} {
		good, err := os.ReadFile(path)
		must(t, err)
		text := string(good)
		withoutLastLine := text[:strings.LastIndexByte(text[:len(text)-1], '\n')+1]
		for _, bad := range []string{"", "{}", "null", text[:len(text)/2], withoutLastLine} {
			must(t, os.WriteFile(path, []byte(bad), 0o666))
			if _, err := Read(d.Path()); err == nil || !strings.Contains(err.Error(), path) {
				t.Errorf("%d of %d bytes: got the error %v, want one about %s", len(bad), len(good), err, path)
			}
		}
		must(t, os.WriteFile(path, good, 0o666))
	}
}

func TestResume_ContinuesOnlyAClosedStudy(t *testing.T) {
	interrupted := testRun("a", 1)
	interrupted.Status = Interrupted
	d := create(t, testStudy(), testRun("b", 1), interrupted, testRun("b", 2))
	must(t, os.Remove(filepath.Join(d.RunDir("b", "", 2), runFile))) // as after a crash in Save
	if _, _, err := Resume(d.Path()); err == nil {
		t.Fatal("resumed a study that is open")
	}
	must(t, d.Close())
	d, r, err := Resume(d.Path())
	must(t, err)
	defer d.Close()
	if len(r.Runs) != 1 || r.Runs[0].Config != "b" {
		t.Errorf("got %d runs, want only the finished one", len(r.Runs))
	}
	must(t, d.Save(testRun("a", 1)))
	if r, err = Read(d.Path()); err != nil || len(r.Runs) != 2 || r.Runs[1].Status != OK {
		t.Errorf("the repeated run did not replace the interrupted one; error %v", err)
	}
}

func TestRead_MergesOnlyShardsOfOneStudy(t *testing.T) {
	other := testStudy()
	other.Disks[0].Steps[1].Offered = 3
	first, second := create(t, testStudy(), testRun("a", 1)).Path(), create(t, testStudy(), testRun("a", 2)).Path()
	if r, err := Read(second, first); err != nil || len(r.Runs) != 2 || r.Runs[0].Block != 1 {
		t.Errorf("got %+v and the error %v, want both blocks in order", r, err)
	}
	for _, path := range []string{first, create(t, other, testRun("a", 2)).Path()} {
		if _, err := Read(first, path); err == nil {
			t.Errorf("merged %s with %s", first, path)
		}
	}
}

func TestCreate_RejectsNamesThatLeaveTheDirectory(t *testing.T) {
	for _, name := range []string{"", ".", "..", "../a", "a/b", "b"} {
		s := testStudy()
		s.Configs[1].Name = name
		if _, err := Create(t.TempDir(), s); err == nil {
			t.Errorf("accepted the configurations %v", s.Configs)
		}
	}
}

// Whatever a log holds, each line that is accepted must survive being encoded again.
func FuzzScanLog(f *testing.F) {
	f.Add(encodeLog(testRun("a", 1)))
	f.Add([]byte("Tag=a,0.1,1,2,HISTFAAAAEV42pNpmSzMwMCgyAABTBDKT4GB"))
	f.Fuzz(func(t *testing.T, text []byte) {
		_, err := ScanLog(bytes.NewReader(text), time.Microsecond, func(l LogLine) error {
			again, err := decodeLog(encodeLog(&Run{Intervals: []Interval{{Metric: Append, Values: l.Values}}}))
			if must(t, err); l.Values.Count() > 0 && Summarize(again[0].Values).Count != l.Values.Count() {
				t.Errorf("got %d values, want %d", again[0].Values.Count(), l.Values.Count())
			}
			return nil
		})
		if errors.Is(err, ErrTornLog) && text[len(text)-1] == '\n' {
			t.Errorf("a complete line is reported as torn: %v", err)
		}
	})
}

func TestRead_MarksARunWithoutItsLog(t *testing.T) {
	d := create(t, testStudy(), testRun("a", 1))
	must(t, os.Remove(filepath.Join(d.RunDir("a", "", 1), LogFile)))
	r, err := Read(d.Path())
	must(t, err)
	if run := r.Runs[0]; !run.LogMissing || len(run.Steps) == 0 {
		t.Errorf("got %+v, want the steps and LogMissing", run)
	}
}
