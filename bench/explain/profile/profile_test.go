package profile

import (
	"bytes"
	"os"
	"runtime/pprof"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	pprofile "github.com/google/pprof/profile"
)

// take profiles a call of work. It returns the contents of each profile, and the elapsed time
// including starting and stopping the profilers.
func take(t *testing.T, work func(), kinds ...Kind) (map[Kind][]byte, time.Duration) {
	t.Helper()
	dir := t.TempDir()
	before := time.Now()
	closed, err := Start(dir, kinds)
	if err != nil {
		t.Fatal(err)
	}
	work()
	if err := closed(); err != nil {
		t.Fatal(err)
	}
	length := time.Since(before)
	files := map[Kind][]byte{}
	for _, kind := range kinds {
		path := kind.Path(dir)
		if files[kind], err = os.ReadFile(path); err != nil {
			t.Fatal(err)
		}
	}
	return files, length
}

func parse(t *testing.T, data []byte) *pprofile.Profile {
	t.Helper()
	p, err := pprofile.Parse(bytes.NewReader(data))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// total returns the sum of one sample type over all samples whose stack includes function.
func total(p *pprofile.Profile, sampleType, function string) int64 {
	column := slices.IndexFunc(p.SampleType, func(v *pprofile.ValueType) bool { return v.Type == sampleType })
	sum := int64(0)
	for _, s := range p.Sample {
		if passes(s, function) {
			sum += s.Value[column]
		}
	}
	return sum
}

func passes(s *pprofile.Sample, function string) bool {
	for _, l := range s.Location {
		for _, line := range l.Line {
			if strings.HasSuffix(line.Function.Name, function) {
				return true
			}
		}
	}
	return false
}

//go:noinline
func sleepInTarget(d time.Duration) { time.Sleep(d) }

// A wall-clock profile must state its period type, unit and duration, or tools mistake it for a CPU
// profile (felixge/fgprof#16).
func TestWallProfile_HasPeriodTypeAndDuration(t *testing.T) { synctest.Test(t, checkWallProfile) }

func checkWallProfile(t *testing.T) {
	before := time.Now()
	files, length := take(t, func() { sleepInTarget(300 * time.Millisecond) }, Wall)
	p := parse(t, files[Wall])
	if p.PeriodType == nil || p.PeriodType.Type != "wallclock" || p.PeriodType.Unit != "nanoseconds" || p.Period <= 0 {
		t.Errorf("period %d of type %+v, want some nanoseconds of wallclock", p.Period, p.PeriodType)
	}
	if got := time.Duration(p.DurationNanos); got < 300*time.Millisecond || got > length {
		t.Errorf("duration %v, want that of the window, between 300ms and %v", got, length)
	}
	if start := time.Unix(0, p.TimeNanos); start.Before(before) || start.After(before.Add(length)) {
		t.Errorf("start %v, want within %v of %v", start, length, before)
	}
	if total(p, "time", "sleepInTarget") <= 0 {
		t.Error("the sleeping goroutine is missing from the profile")
	}
}

// A stall that leaves no time for a sample must not fail the run.
func TestWallProfile_IsEmptyIfTheWindowIsTooShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files, _ := take(t, func() { time.Sleep(time.Millisecond) }, Wall)
		if p := parse(t, files[Wall]); len(p.Sample) > 0 || !strings.Contains(p.Comments[0], "too short") {
			t.Errorf("%d samples, comments %q; want none, and the reason", len(p.Sample), p.Comments)
		}
	})
}

func TestCPUProfile_HasPeriodTypeAndDuration(t *testing.T) {
	files, length := take(t, func() { time.Sleep(50 * time.Millisecond) }, CPU)
	p := parse(t, files[CPU])
	if p.PeriodType.Type != "cpu" {
		t.Errorf("period type %q, want cpu", p.PeriodType.Type)
	}
	if got := time.Duration(p.DurationNanos); got <= 0 || got > length {
		t.Errorf("duration %v, want up to %v", got, length)
	}
}

func TestStart_CleansUpAfterFailedStart(t *testing.T) {
	if err := pprof.StartCPUProfile(&bytes.Buffer{}); err != nil {
		t.Skipf("the test itself runs under the CPU profiler: %v", err)
	}
	dir := t.TempDir()
	_, err := Start(dir, []Kind{CPU, Wall})
	pprof.StopCPUProfile()
	if err == nil {
		t.Fatal("second CPU profile started, want an error")
	}
	if left, _ := os.ReadDir(dir); len(left) != 0 {
		t.Errorf("files left: %v", left)
	}
	take(t, func() {}, CPU, Wall)
}

func TestParseKinds(t *testing.T) {
	for list, want := range map[string][]Kind{
		"":              nil,
		"cpu":           {CPU},
		"wall, cpu,cpu": {Wall, CPU},
	} {
		if got, err := ParseKinds(list); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: %v, %v; want %v", list, got, err, want)
		}
	}
	if _, err := ParseKinds("cpu,gpu"); err == nil || !strings.Contains(err.Error(), `"gpu"`) {
		t.Errorf("error %v, want one that names gpu", err)
	}
}
