package profile

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	pprofile "github.com/google/pprof/profile"
)

var label = Label{Run: "b3", Scenario: "append", Config: "tuned"}

// take profiles a call of work. It returns the contents of each profile, and the elapsed time
// including starting and stopping the profilers.
func take(t *testing.T, work func(), kinds ...Kind) (map[Kind][]byte, time.Duration) {
	t.Helper()
	dir := t.TempDir()
	before := time.Now()
	s, err := startSession(dir, label, kinds)
	if err != nil {
		t.Fatal(err)
	}
	work()
	paths, err := s.Stop()
	if err != nil {
		t.Fatal(err)
	}
	length := time.Since(before)
	files := map[Kind][]byte{}
	for _, kind := range kinds {
		path := filepath.Join(dir, label.fileName(kind))
		if !slices.Contains(paths, path) {
			t.Errorf("the returned paths %q do not include %s", paths, path)
		}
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
	for _, want := range []string{"run=b3", "scenario=append", "config=tuned", "kind=wall"} {
		if !slices.Contains(p.Comments, want) {
			t.Errorf("the comments %q do not include %q", p.Comments, want)
		}
	}
	if got, want := label.fileName(Wall), "b3-append-tuned.wall.pprof"; got != want {
		t.Errorf("file name %q, want %q", got, want)
	}
}

// Regression test: a run failed if its byte budget or a stall left no time for a sample.
func TestWallProfile_IsEmptyIfTheWindowIsTooShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files, _ := take(t, func() { time.Sleep(time.Millisecond) }, Wall)
		if p := parse(t, files[Wall]); len(p.Sample) > 0 || !strings.Contains(p.Comments[0], "too short") {
			t.Errorf("%d samples, comments %q; want none, and the reason", len(p.Sample), p.Comments)
		}
	})
}

func TestCPUProfile_CoversTheWindow(t *testing.T) {
	files, length := take(t, func() { time.Sleep(50 * time.Millisecond) }, CPU)
	p := parse(t, files[CPU])
	if p.PeriodType.Type != "cpu" {
		t.Errorf("period type %q, want cpu", p.PeriodType.Type)
	}
	if got := time.Duration(p.DurationNanos); got < 50*time.Millisecond || got > length {
		t.Errorf("duration %v, want between 50ms and %v", got, length)
	}
}

var sink []byte

//go:noinline
func allocateBefore() {
	for range 64 {
		sink = make([]byte, 1<<20)
	}
}

//go:noinline
func allocateWithin() {
	for range 64 {
		sink = make([]byte, 1<<20)
	}
}

func TestHeapProfile_CoversOnlyTheWindow(t *testing.T) {
	allocateBefore()
	files, _ := take(t, allocateWithin, Heap)
	p := parse(t, files[Heap])
	if got := total(p, "alloc_space", "allocateWithin"); got < 32<<20 || got > 128<<20 {
		t.Errorf("%d bytes allocated within the window, want about %d", got, 64<<20)
	}
	if got := total(p, "alloc_space", "allocateBefore"); got != 0 {
		t.Errorf("%d bytes of before the window, want none", got)
	}
}

//go:noinline
func contend() {
	var mu sync.Mutex
	var done sync.WaitGroup
	mu.Lock()
	for range 4 {
		done.Go(func() { mu.Lock(); defer mu.Unlock() })
	}
	for stacks := make([]byte, 1<<16); bytes.Count(stacks[:runtime.Stack(stacks, true)], []byte("[sync.Mutex.Lock")) < 4; {
		time.Sleep(time.Millisecond)
	}
	mu.Unlock()
	done.Wait()
}

func TestMutexAndBlockProfiles_CoverOnlyTheWindow(t *testing.T) {
	take(t, contend, Mutex, Block)
	files, _ := take(t, func() {}, Mutex, Block)
	for _, kind := range []Kind{Mutex, Block} {
		if got := total(parse(t, files[kind]), "delay", "contend.func1"); got != 0 {
			t.Errorf("%s profile: %d ns of an earlier window, want none", kind, got)
		}
	}
	files, _ = take(t, contend, Mutex, Block)
	for _, kind := range []Kind{Mutex, Block} {
		if got := total(parse(t, files[kind]), "delay", "contend.func1"); got <= 0 {
			t.Errorf("%s profile does not show the contention", kind)
		}
	}
}

func TestTrace_IsWritten(t *testing.T) {
	files, _ := take(t, func() {}, Trace)
	if !bytes.HasPrefix(files[Trace], []byte("go 1.")) {
		t.Errorf("trace starts %.16q, want the header of an execution trace", files[Trace])
	}
}

func TestSession_CleansUpAfterFailedStart(t *testing.T) {
	if err := pprof.StartCPUProfile(&bytes.Buffer{}); err != nil {
		t.Skipf("the test itself runs under the CPU profiler: %v", err)
	}
	dir := t.TempDir()
	_, err := startSession(dir, label, []Kind{CPU, Mutex, Trace})
	pprof.StopCPUProfile()
	if err == nil {
		t.Fatal("second CPU profile started, want an error")
	}
	if left, _ := os.ReadDir(dir); len(left) != 0 {
		t.Errorf("files left: %v", left)
	}
	// The failed session must have stopped its profilers, so the same kinds can be started again.
	take(t, func() {}, CPU, Mutex, Trace)
}

func TestWindow_WritesProfilesOnClose(t *testing.T) {
	dir := t.TempDir()
	closed, err := Window(dir, label, []Kind{Heap})()
	if err != nil {
		t.Fatal(err)
	}
	if err := closed(); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(filepath.Join(dir, "b3-append-tuned.heap.pprof")); err != nil || info.Size() == 0 {
		t.Errorf("profile %v, %v: want a file that is not empty", info, err)
	}
}

func TestParseKinds(t *testing.T) {
	for list, want := range map[string][]Kind{
		"":              nil,
		"cpu":           {CPU},
		"wall, cpu,cpu": {Wall, CPU},
		"all":           allKinds,
	} {
		if got, err := ParseKinds(list); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: %v, %v; want %v", list, got, err, want)
		}
	}
	if _, err := ParseKinds("cpu,gpu"); err == nil || !strings.Contains(err.Error(), `"gpu"`) {
		t.Errorf("error %v, want one that names gpu", err)
	}
}

func TestFileName_ReplacesUnsafeCharacters(t *testing.T) {
	l := Label{Run: "append/4", Config: "lock=none flush"}
	if got, want := l.fileName(Trace), "append_4-lock_none_flush.trace"; got != want {
		t.Errorf("file name %q, want %q", got, want)
	}
	if got, want := (Label{}).fileName(CPU), "run.cpu.pprof"; got != want {
		t.Errorf("file name without label %q, want %q", got, want)
	}
}
