package report

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	pprof "github.com/google/pprof/profile"

	"commitlab/bench/explain"
	"commitlab/bench/host"
)

// addStalls records count stalls of the same length.
func addStalls(e *explain.Explanation, operation string, cause explain.Cause, function string, count, ms int) {
	length := time.Duration(ms) * time.Millisecond
	e.Totals = append(e.Totals, explain.Total{
		Operation: operation, Cause: cause, Function: function, Total: time.Duration(count) * length, Longest: length,
		Count: int64(count),
	})
	for range min(count, 10) {
		at := e.Duration * time.Duration(len(e.Longest)*37%90) / 100
		stall := explain.Stall{At: at, Duration: length, Operation: operation, Cause: cause, Detail: function}
		e.Longest = append(e.Longest, stall)
	}
}

func tracedRuns() (traced []Traced) {
	for i, run := range oneLoad(1, threeStores...).Runs {
		e := &explain.Explanation{Start: run.Started, Duration: run.Steps[0].Duration}
		addStalls(e, explain.Append, explain.Journal, "", 30/(i+1), 9)
		addStalls(e, explain.Append, explain.NotExplained, "", 4, 2)
		addStalls(e, explain.Append, explain.MmapLock, "", 1, 2)
		addStalls(e, explain.Append, explain.PageLock, "", 1, 2)
		addStalls(e, explain.Lookup, []explain.Cause{explain.FaultRead, explain.Read}[i/2], "", 200, 12)
		addStalls(e, explain.Destroy, explain.Discard, "", 10, 60)
		addStalls(e, explain.Machine, explain.Hypervisor, "", 3, 20)
		e.SlowCalls = map[string]time.Duration{explain.Append: time.Second, explain.Lookup: 3 * time.Second}
		traced = append(traced, Traced{Config: run.Config, Explanation: e, Run: run})
	}
	return traced
}

func watchedBroker() Traced {
	start := time.Date(2026, 3, 4, 5, 6, 7, 89e6, time.FixedZone("CST", 8*3600))
	e := &explain.Explanation{Start: start, Duration: 10 * time.Minute, LostEvents: 4321}
	addStalls(e, "SendMessageThre", explain.Reclaim, "", 1, 1200)
	addStalls(e, "SendMessageThre", explain.FaultRead, "", 50000, 4)
	addStalls(e, "SendMessageThre", explain.Other, "odd_wait", 5000, 3)
	for i := range 20 {
		addStalls(e, "SendMessageThre", explain.Other, fmt.Sprint("f", i), 500, 2)
	}
	for i := range 30 {
		addStalls(e, fmt.Sprint("\x1b[2J\n\u202e<script>", i), explain.NoCPU, "", 900-i, 2)
	}
	addStalls(e, "rare", explain.Journal, "", 1, 300)
	return Traced{Config: "java", Explanation: e}
}

func stallsText(t *testing.T, width int, traced ...Traced) string {
	t.Helper()
	var b strings.Builder
	must(t, Terminal{Columns: width}.Stalls(&b, traced))
	return b.String()
}

func TestConclusion_BlamesWhatDelaysRequestsMost(t *testing.T) {
	type stalls struct {
		thread    string
		cause     explain.Cause
		count, ms int // in ten seconds
	}
	healthy := []stalls{
		{"GroupCommitServ", explain.Sync, 3000, 3},
		{"FlushConsumeQue", explain.Sync, 10, 300},
		{"C2 CompilerThre", explain.NoCPU, 1000, 4},
		{"SendMessageThre", explain.NoCPU, 2500, 2},
		{"PullMessageThre", explain.NoCPU, 500, 2},
		{"NettyServerCode", explain.NoCPU, 500, 2},
		{explain.Machine, explain.GC, 10, 9},
	}
	faults := stalls{"PullMessageThre", explain.FaultRead, 5000, 5}
	starved := stalls{"ReputMessageSer", explain.NoCPU, 9000, 9}
	for name, c := range map[string]struct {
		added []stalls
		want  explain.Cause
	}{
		"a healthy broker":          {},
		"a main thread that syncs":  {[]stalls{{"redis-server", explain.Sync, 500, 3}}, explain.Sync},
		"a flush that hangs":        {[]stalls{{"FlushRealTimeSe", explain.Sync, 1, 5000}}, explain.Sync},
		"one long stall":            {[]stalls{{"SendMessageThre", explain.Journal, 1, 300}}, explain.Journal},
		"faults and a short pause":  {[]stalls{faults, {explain.Machine, explain.JVMPause, 1, 120}}, explain.FaultRead},
		"faults and one long pause": {[]stalls{faults, {explain.Machine, explain.JVMPause, 1, 700}}, explain.FaultRead},
		"faults on busy CPUs":       {[]stalls{faults, starved}, explain.FaultRead},
		"busy CPUs prolong a pause": {[]stalls{starved, {explain.Machine, explain.JVMPause, 2, 200}}, explain.NoCPU},
		"a long pause":              {[]stalls{starved, {explain.Machine, explain.Safepoint, 1, 900}}, explain.Safepoint},
		"a quota":                   {[]stalls{faults, starved, {explain.Machine, explain.Quota, 100, 60}}, explain.Quota},
		"a quota prolongs a pause": {
			[]stalls{{explain.Machine, explain.JVMPause, 1, 3000}, {explain.Machine, explain.Quota, 100, 80}}, explain.Quota,
		},
	} {
		t.Run(name, func(t *testing.T) {
			e := &explain.Explanation{Duration: 10 * time.Second, IOLimit: "rbps=1"}
			for _, s := range slices.Concat(healthy, c.added) {
				addStalls(e, s.thread, s.cause, "", s.count, s.ms)
			}
			if slices.Contains(c.added, starved) {
				e.MostCPUWait = 8 * time.Second
			}
			watched := Traced{Config: "java", Explanation: e}
			sentence, blamed := watched.Conclusion()
			if cmp.Or(blamed...) != c.want || !strings.Contains(sentence, string(c.want)) {
				t.Errorf("%q blames %q, want %q", sentence, blamed, c.want)
			}
			text := oneLine(stallsText(t, 80, watched))
			if !strings.HasPrefix(text, sentence) || !strings.Contains(text, remedyFor(c.want)) {
				t.Errorf("want the conclusion first, and its remedy: %s", text)
			}
			if strings.Contains(text, e.IOLimit) != c.want.IsDiskWait() {
				t.Errorf("want the I/O limit only if disk waits lead: %s", text)
			}
		})
	}
}

func TestStalls_AdviseALowerReadAheadOnlyIfItIsLargeAndFaultsLead(t *testing.T) {
	const file, setting = "block/sdx/queue/read_ahead_kb", "dataReadAheadEnable"
	for _, c := range []struct {
		cause                 explain.Cause
		readAheadKiB          uint64
		jvm                   bool
		wantFile, wantSetting bool
	}{
		{cause: explain.FaultRead, readAheadKiB: 4096, jvm: true, wantFile: true, wantSetting: true},
		{cause: explain.FaultRead, readAheadKiB: 4096, wantFile: true},
		{cause: explain.FaultRead, readAheadKiB: 128, jvm: true},
		{cause: explain.Journal, readAheadKiB: 4096, jvm: true},
	} {
		e := &explain.Explanation{Duration: 10 * time.Second, JVM: c.jvm,
			Volume: host.Volume{Device: "sdx", ReadAheadKiB: c.readAheadKiB, ReadAheadFile: file}}
		addStalls(e, "PullMessageThre", c.cause, "", 5000, 5)
		text := stallsText(t, 80, Traced{Config: "server", Explanation: e})
		if strings.Contains(text, file) != c.wantFile || strings.Contains(text, setting) != c.wantSetting {
			t.Errorf("%+v: got\n%s", c, text)
		}
	}
}

func TestStalls_OfAProcessFitOneScreenAndBeginWithItsStops(t *testing.T) {
	watched := watchedBroker()
	addStalls(watched.Explanation, "SendMessageThre", explain.Quota, "", 3, 50)
	addStalls(watched.Explanation, explain.Machine, explain.Quota, "", 1, 50)
	if first := watched.processRows()[0]; first.cause != explain.Quota || first.overall().total != 50*time.Millisecond {
		t.Errorf("the first row is %+v, want the wall-clock time of the quota", first)
	}
	if text := stallsText(t, 80, watched); strings.Count(text, "\n") > 24 {
		t.Errorf("the answer is longer than a screen:\n%s", text)
	}
}

func TestStalls_AreSavedWithTheirBlindSpotsEvenIfThereAreNone(t *testing.T) {
	e := &explain.Explanation{Duration: time.Second, Threshold: 7 * time.Millisecond, Unseen: []string{"a child"}}
	traced := []Traced{{Config: "idle", Explanation: e}}
	dir := t.TempDir()
	must(t, SaveStalls(dir, "title", traced))
	for _, name := range []string{"stalls.txt", PageFile} {
		text := oneLine(readFile(t, filepath.Join(dir, name)))
		for _, want := range []string{blindSpots(traced), "7 ms", "a child"} {
			if !strings.Contains(text, want) {
				t.Errorf("%q is missing from %s", want, name)
			}
		}
	}
}

func TestStalls_FoldingKeepsAllTimeAndWhatMatters(t *testing.T) {
	watched := watchedBroker()
	var got, want time.Duration
	for _, total := range watched.Explanation.Totals {
		want += total.Total
	}
	var labels []string
	for _, group := range causeGroups([]Traced{watched}) {
		for _, r := range group.rows {
			got += r.overall().total
			labels = append(labels, r.label)
		}
	}
	if got != want || len(labels) > len(watched.Explanation.Totals)/2 {
		t.Errorf("%d rows hold %v, want few rows that hold %v", len(labels), got, want)
	}
	for _, label := range []string{string(explain.Reclaim), string(explain.Journal), "odd_wait", "other: 20"} {
		if !strings.Contains(strings.Join(labels, "\n"), label) {
			t.Errorf("%q is missing from %q", label, labels)
		}
	}
}

func TestStalls_ShowARunThatEndedWithinItsStep(t *testing.T) {
	traced := tracedRuns()
	traced[0].Run.Steps = nil
	var page strings.Builder
	must(t, StallsHTML(&page, "title", traced))
	if strings.Contains(page.String(), "NaN") {
		t.Error("the page has a coordinate that is not a number")
	}
}

func TestStalls_DeletionsDoNotCrowdOutOtherOperations(t *testing.T) {
	counts := map[string]int{}
	for _, s := range notableStalls(tracedRuns()[0].Explanation, 5) {
		counts[s.Operation]++
	}
	if counts[explain.Destroy] != 1 || counts[explain.Append] == 0 || counts[explain.Lookup] == 0 {
		t.Errorf("listed %v", counts)
	}
}

func TestStalls_ShowTimesSharesAndWhatIsMissing(t *testing.T) {
	idle := Traced{Config: "idle", Explanation: new(explain.Explanation)}
	traced := append(tracedRuns(), watchedBroker(), idle, Traced{Config: "broken", Failure: "it crashed"})
	var page strings.Builder
	must(t, StallsHTML(&page, "title", traced))
	for _, text := range []string{stallsText(t, 80, traced...), page.String()} {
		for _, want := range []string{"2026-03-04 05:06:07.089", "08:00", "4,321", "80 %", "1,600 ms", "it crashed"} {
			if !strings.Contains(text, want) {
				t.Errorf("%q is missing from:\n%.3000s", want, text)
			}
		}
		if strings.ContainsAny(text, "\x1b\u202e") {
			t.Error("the control characters of a thread's name were printed")
		}
	}
	if strings.Contains(page.String(), "<script>") {
		t.Error("a thread's name was not escaped")
	}
}

func TestStalls_FitTheTerminal(t *testing.T) {
	for _, width := range []int{40, 60, 80} {
		text := stallsText(t, width, tracedRuns()...) + stallsText(t, width, watchedBroker())
		for line := range strings.SplitSeq(text, "\n") {
			if textWidth(line) > width {
				t.Errorf("wider than %d columns: %s", width, line)
			}
		}
	}
}

func TestStallsJSON_AlwaysHasTheListWithTheSameKeys(t *testing.T) {
	decode := func(traced ...Traced) []map[string]any {
		var b strings.Builder
		must(t, StallsJSON(&b, traced))
		var lists map[string][]map[string]any
		must(t, json.Unmarshal([]byte(b.String()), &lists))
		return lists["stalls"]
	}
	if decode(Traced{Failure: "crashed"}) == nil {
		t.Error("got no list, want an empty one")
	}
	got := decode(tracedRuns()...)[0]
	want := map[string]any{
		"config": "plain", "operation": "append", "cause": string(explain.Journal),
		"total_ns": 270e6, "longest_ns": 9e6, "count": 30.0,
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if got := decode(watchedBroker())[2]; got["function"] != "odd_wait" || len(got) != len(want)+1 {
		t.Errorf("got %v, want the same keys and the function", got)
	}
}

func TestSaveStalls_KeepsEveryProfileInsideTheDirectory(t *testing.T) {
	var traced []Traced
	for _, name := range []string{"../a", "a/b", "a b", ""} {
		traced = append(traced, Traced{Config: name, Explanation: &explain.Explanation{Profile: new(pprof.Profile)}})
	}
	dir := t.TempDir()
	must(t, SaveStalls(dir, "title", traced))
	files, err := filepath.Glob(filepath.Join(dir, "*"+stallsProfileSuffix))
	if err != nil || len(files) != len(traced) {
		t.Errorf("got %q, %v; want a profile for each trace", files, err)
	}
}

func TestReadme_ReferenceHasEveryCauseWithItsRemedy(t *testing.T) {
	reference := readFile(t, "../REFERENCE.md")
	causes := regexp.MustCompile(`Cause += "(.*)"`).FindAllStringSubmatch(readFile(t, "../explain/cause.go"), -1)
	if len(causes) == 0 {
		t.Fatal("found no cause")
	}
	for _, cause := range causes {
		row := regexp.MustCompile(`(?m)^(\| ` + regexp.QuoteMeta(cause[1]) + ` \|.*\| ).* \|$`)
		remedy := remedies[explain.Cause(cause[1])]
		if remedy == "" || !row.MatchString(reference) {
			t.Errorf("%q needs a remedy and a row in the reference", cause[1])
		}
		reference = row.ReplaceAllString(reference, "${1}"+remedy+" |")
	}
	wantFile(t, "../REFERENCE.md", reference)
}

func TestConclusion_AdvisesOnlySettingsThatAreMissingFromARun(t *testing.T) {
	for coldRead, wantAdvice := range map[string]bool{"fault": true, "direct": false} {
		traced := tracedRuns()[0]
		traced.Run.Store.Settings = map[string]string{"coldRead": coldRead}
		text := strings.Join(stallsConclusion([]Traced{traced}), " ")
		if strings.Contains(text, "coldRead=direct") != wantAdvice {
			t.Errorf("with coldRead=%s, got %q", coldRead, text)
		}
		for _, want := range []string{"Add memory", "in 200 stalls", "one traced run proves no difference"} {
			if !strings.Contains(text, want) {
				t.Errorf("%q is missing in %q", want, text)
			}
		}
	}
}
