package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"commitlab/bench/report"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
	"commitlab/bench/study"
	"commitlab/bench/target/targettest"
)

func TestStudy_ContinuesAfterAStoreCrashes(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	out := t.TempDir()
	file := writeStudy(t, "blocks: 2", targettest.Store{}, targettest.Store{Fault: targettest.Crash, FaultAt: 5})
	stdout, stderr, code := call(t, time.Hour, "study", file, "--out", out)
	if code != exitFailed || strings.Count(stderr, "b in block") != 1 {
		t.Errorf("exit code %d, want %d and one line about the crashes:\n%s", code, exitFailed, stderr)
	}
	r := readResult(t, out)
	var statuses []result.Status
	for _, run := range r.Runs {
		statuses = append(statuses, run.Status)
	}
	if want := []result.Status{result.OK, result.Crashed, result.OK, result.Crashed}; !slices.Equal(statuses, want) {
		t.Errorf("the runs are %v, want %v", statuses, want)
	}
	logs, _ := filepath.Glob(filepath.Join(r.Dirs[0], "runs", "b", "*", "store.log"))
	if len(logs) != 2 {
		t.Fatalf("the logs of b are %v, want 2", logs)
	}
	if log, err := os.ReadFile(logs[0]); !strings.Contains(string(log), "planned crash") {
		t.Errorf("the store's log holds %q, error %v", log, err)
	}

	page := filepath.Join(r.Dirs[0], "report.html")
	if _, err := os.Stat(page); err != nil || !strings.Contains(stdout, page+"\n") {
		t.Errorf("the answer does not have the path of a report (%v):\n%s", err, stdout)
	}
	if !strings.HasSuffix(stdout, "loadgen explain "+r.Dirs[0]+"\n") {
		t.Errorf("the answer does not end with the command that explains it:\n%s", stdout)
	}
	if strings.ContainsAny(stdout+stderr, "\r\x1b") {
		t.Errorf("control characters without a terminal: %q", stdout+stderr)
	}
}

func TestStudy_FlagsOverrideTheFile(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	out := t.TempDir()
	crashes := targettest.Store{Fault: targettest.Crash, FaultAt: 1}
	file := writeStudy(t, "seed: 3\nrate: 7k\nobjective: append=1s,end-to-end=2s", crashes, targettest.Store{})
	stdout, stderr, code := call(t, time.Hour, "study", file, "--out", out, "--quiet", "--format", "json",
		"--config", "b,b", "--blocks", "1", "--seed", "9", "--rate", "500,1k", "--duration", "60ms",
		"--objective", "append=30s", "--pressure", "held-readers=1/10ms")
	if code != exitOK || stderr != "" || !json.Valid([]byte(stdout)) {
		t.Errorf("exit code %d; stdout:\n%s\nstderr:\n%s", code, stdout, stderr)
	}
	r := readResult(t, out)
	s, step := r.Study, 60*time.Millisecond
	steps := []result.Load{{Duration: step, Offered: 500}, {Duration: step, Offered: 1000}}
	if len(r.Runs) != 2 || s.Configs[1].Name != "b-2" || s.Seed != 9 ||
		!strings.HasPrefix(s.Pressure, "held-readers=1") ||
		s.Objective != (result.Objective{PutP99: 30 * time.Second, EndToEndP99: 2 * time.Second}) ||
		!slices.Equal(s.Disks[0].Steps, steps) {
		t.Errorf("%d runs of the plan %+v", len(r.Runs), s)
	}
}

func TestStudy_ComparesPressuresUnderItsName(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	out := t.TempDir()
	stdout, stderr, code := call(t, time.Hour, "study", writeStudy(t, "blocks: 1", targettest.Store{}), "--out", out,
		"--name", "mine", "--pressure", "none", "--pressure", "held-readers=1/10ms")
	r := readResult(t, out)
	if code != exitOK || r.Study.Name != "mine" || len(r.Runs) != 2 {
		t.Fatalf("exit code %d with %d runs of %s:\n%s%s", code, len(r.Runs), r.Study.Name, stdout, stderr)
	}
	for i, run := range r.Runs { // a run notes what its pressure did
		if got := strings.Contains(strings.Join(run.Notes, " "), "reader"); got != (i == 1) {
			t.Errorf("%s has the notes %q", run.Config, run.Notes)
		}
	}
}

func TestStudy_GivesEachPressureATable(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	out := t.TempDir()
	args := []string{"study", writeStudy(t, "blocks: 1", targettest.Store{}), "--config", "a,a", "--out", out,
		"--pressure", "none", "--pressure", "held-readers=1/10ms"}
	stdout, stderr, code := call(t, time.Hour, args...)
	r := readResult(t, out)
	if code != exitOK || len(r.Runs) != 4 {
		t.Fatalf("exit code %d with %d runs:\n%s%s", code, len(r.Runs), stdout, stderr)
	}
	for i, run := range r.Runs { // a run notes what its pressure did
		if got := strings.Contains(strings.Join(run.Notes, " "), "reader"); got != (i >= 2) {
			t.Errorf("%s in %s has the notes %q", run.Config, run.Condition, run.Notes)
		}
	}
	for _, condition := range []string{" without pressure", " under held-readers=1/10ms"} {
		if !strings.Contains(stdout, "a-2 vs a"+condition) || !strings.Contains(stdout, "appends/s"+condition) {
			t.Errorf("no conclusion or no table%s:\n%s", condition, stdout)
		}
	}
	_, stderr, code = call(t, time.Hour, append(args, "--resume")...)
	if resumed := readResult(t, out); code != exitOK || !resumed.Runs[3].Started.Equal(r.Runs[3].Started) {
		t.Errorf("exit code %d, want the finished study to be resumed without a run:\n%s", code, stderr)
	}
}

func TestStudy_MeasuresTheOthersIfAStoreIsUnavailable(t *testing.T) {
	skipIfShort(t)
	hideJava(t)
	out := t.TempDir()
	file := writeStudy(t, "blocks: 1", targettest.Store{})
	_, stderr, code := call(t, time.Hour, "study", file, "--config", "rocketmq,a", "--out", out)
	r := readResult(t, out)
	if code != exitUnavailable || strings.Count(stderr, "rocketmq") != 1 || len(r.Runs) != 2 ||
		r.Runs[0].Status != result.Unavailable || r.Runs[1].Status != result.OK {
		t.Errorf("exit code %d with %d runs; stderr:\n%s", code, len(r.Runs), stderr)
	}
}

func TestRun_PrintsItsStepsAsJSON(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	root := t.TempDir()
	out, dir := filepath.Join(root, "résultats [1] 結果"), filepath.Join(root, "disk * ü")
	must(t, os.Mkdir(dir, 0o777), os.Symlink(dir, dir+" link"))
	stdout, stderr, code := call(t, time.Hour, slices.Concat([]string{"run", "--workload", tinyFile, "--rate", "500,1k",
		"--duration", "200ms", "--format", "json", "--profile", "cpu,wall", "--out", out, "--dir", dir + " link"}, smallEngine)...)
	var got struct {
		HighestRate *float64 `json:"highest_rate"`
		Steps       []struct {
			Offered, Achieved *float64
			Met               *bool
		}
	}
	if err := json.Unmarshal([]byte(stdout), &got); err != nil || code != exitOK {
		t.Fatalf("exit code %d, %v; stdout:\n%s\nstderr:\n%s", code, err, stdout, stderr)
	}
	measured := len(got.Steps) > 0 && got.Steps[0].Achieved != nil && got.Steps[0].Met != nil
	if got.HighestRate != nil || !measured || *got.Steps[0].Offered != 500 {
		t.Errorf("want the steps, and no highest rate without a hold:\n%s", stdout)
	}
	r := readResult(t, out)
	profiles := 0
	must(t, filepath.WalkDir(r.Dirs[0], func(path string, _ os.DirEntry, err error) error {
		profiles += strings.Count(path, ".pprof")
		return err
	}))
	if left, _ := os.ReadDir(dir); len(r.Runs) != 1 || profiles != 2 || len(left) > 0 {
		t.Errorf("got %d runs, %d profiles and the stores %v; want 1, 2 and none", len(r.Runs), profiles, left)
	}
}

// The test store freezes once, for half a second. The percentiles alone once hid that.
func TestStudy_ShowsAFreezeOfTheStore(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	out := t.TempDir()
	file := writeStudy(t, "blocks: 1", targettest.Store{Fault: targettest.Pause, FaultAt: 600})
	stdout, _, _ := call(t, time.Hour, "study", file, "--out", out, "--rate", "500", "--duration", "1.5s")
	longest := readResult(t, out).Runs[0].Steps[0].Latency[result.Append].Max
	if longest < 500*time.Millisecond || !strings.Contains(stdout, chart.Duration(float64(longest))) {
		t.Errorf("the longest append took %v, want the whole freeze, and in the answer:\n%s", longest, stdout)
	}
}

func TestStudy_PrintsOneProvisionalTableOnlyIfItIsLong(t *testing.T) {
	r, err := result.ReadPart("../../results/reference-quick/runs/plain/1")
	must(t, err)
	for timeLeft, want := range map[time.Duration]int{2 * time.Minute: 0, time.Hour: 1} {
		tables := 0
		onSaved := provisionalTablePrinter(report.Terminal{Columns: 80}, func(string) { tables++ })
		for done := range 3 {
			onSaved(r, study.Progress{DoneRuns: done + 1, TotalRuns: 9, TimeLeft: timeLeft})
		}
		if tables != want {
			t.Errorf("with %v left: got %d tables, want %d", timeLeft, tables, want)
		}
	}
}

func TestStudy_VariesAFieldAcrossShardsAndResumes(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	out := t.TempDir()
	args := []string{"study", writeStudy(t, "blocks: 2", targettest.Store{}), "--out", out, "--vary", "rate=2k,500"}
	for _, more := range [][]string{{"--shard", "1/2"}, {"--shard", "2/2"}, {"--shard", "1/2", "--resume"}} {
		stdout, stderr, code := call(t, time.Hour, append(args, more...)...)
		if code != exitOK || !strings.Contains(stdout, "Latency by appends per second") {
			t.Fatalf("%v: exit code %d:\n%s%s", more, code, stdout, stderr)
		}
	}
	shards, _ := filepath.Glob(filepath.Join(out, "*"))
	r, err := result.Read(shards...)
	must(t, err)
	var rates []float64
	for _, run := range r.Runs {
		rates = append(rates, run.Steps[0].Offered)
	}
	if want := []float64{500, 2000, 500, 2000}; len(shards) != 2 || !slices.Equal(rates, want) {
		t.Errorf("%d results have the rates %v, want 2 with %v", len(shards), rates, want)
	}
	for _, more := range [][]string{{"--rate", "1k"}, {"--vary", "size=1k,2k"}, {"--profile", "cpu"}} {
		if _, _, code := call(t, time.Hour, append(args, more...)...); code != exitUsage {
			t.Errorf("%v: got the exit code %d", more, code)
		}
	}
}
