package result

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// summarized returns the path of a result that has the given lines in place of its runs.
func summarized(t *testing.T, lines ...string) string {
	t.Helper()
	d := create(t, testStudy())
	must(t, d.Close())
	text := strings.Join(lines, "\n") + "\n"
	must(t, os.WriteFile(filepath.Join(d.Path(), summariesFile), []byte(text), 0o666))
	return d.Path()
}

func summaryOf(t *testing.T, r *Run) string {
	t.Helper()
	line, err := json.Marshal(storedRun{Run: *r})
	must(t, err)
	return string(line)
}

func TestRead_ReturnsSummariesAsRunsWithoutLogs(t *testing.T) {
	want := []*Run{testRun("b", 2), testRun("a", 2), testRun("b", 10)}
	got, err := Read(summarized(t, summaryOf(t, want[2]), summaryOf(t, want[1]), summaryOf(t, want[0])))
	must(t, err)
	for _, run := range want {
		run.DropLog()
	}
	if diff := cmp.Diff(want, got.Runs); diff != "" {
		t.Errorf("-saved +read:\n%s", diff)
	}
}

func TestSummaries_KeepTheDistributionOfEachStepAndMetric(t *testing.T) {
	run := testRun("a", 1)
	var line strings.Builder
	must(t, WriteSummaries(&line, []*Run{run}))
	r, err := Read(summarized(t, strings.TrimSpace(line.String())))
	must(t, err)
	if r.Runs[0].LogMissing {
		t.Error("the histograms count as missing")
	}
	for step := range run.Steps {
		if diff := cmp.Diff(run.summarize(step), r.Runs[0].summarize(step)); diff != "" {
			t.Errorf("step %d: -saved +read:\n%s", step, diff)
		}
	}
}

func TestRead_ReportsTheLineOfABadSummary(t *testing.T) {
	good := summaryOf(t, testRun("a", 1))
	for name, bad := range map[string]string{
		"truncated":             good[:len(good)/2],
		"repeated":              good,
		"corrupt histogram":     `{"config": "b", "block": 1, "histograms": "Tag=step1.append,0,0,0,x"}`,
		"null":                  "null",
		"unknown configuration": summaryOf(t, testRun("c", 1)),
		"unknown disk":          summaryOf(t, &Run{Config: "a", Disk: "gp3", Block: 1}),
	} {
		_, err := Read(summarized(t, good, bad))
		if err == nil || !strings.Contains(err.Error(), summariesFile+": line 2") {
			t.Errorf("%s: got the error %v, want one about the second line", name, err)
		}
	}
}

func TestSummaries_CannotBeMixedWithOtherRuns(t *testing.T) {
	dir := summarized(t, summaryOf(t, testRun("a", 1)))
	if _, _, err := Resume(dir); err == nil {
		t.Error("resumed a result that has only summaries")
	}
	must(t, os.Mkdir(filepath.Join(dir, runsDir), 0o777))
	if _, err := Read(dir); err == nil {
		t.Error("read a result that has both summaries and runs")
	}
}
