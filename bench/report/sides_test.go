package report

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"commitlab/bench/result"
)

// one is a study of one configuration.
func one(config string, took time.Duration) synthetic {
	s := two(1, always(took), nil)
	s.cells = s.cells[:1]
	s.cells[0].label = config
	return s
}

func compared(t *testing.T, a, b synthetic) string {
	t.Helper()
	r, err := Compare(a.write(t), b.write(t))
	if err != nil {
		t.Fatal(err)
	}
	return text(t, r, false)
}

// Two results of one configuration each were shown side by side, without ratio and reason.
func TestCompareOfTwoConfigurationsHasARatioOrAReason(t *testing.T) {
	rocketmq, tuned := one("rocketmq", 2*time.Millisecond), one("tuned", time.Millisecond)
	wantText(t, compared(t, rocketmq, tuned), "ratio to A: rocketmq   ×0.500")

	tuned.perTick = 200
	wantText(t, compared(t, rocketmq, tuned),
		"Not compared: result B has no run under the same load: rate is 1000 here and 2000 there.",
		"Not compared: result A has no run under the same load: rate is 2000 here and 1000 there.")

	several := two(1, always(time.Millisecond), always(time.Millisecond))
	wantText(t, compared(t, several, rocketmq), "B: rocketmq is not compared: the other result has no configuration of this name")
}

// Most committed references have no runs, and the error was that they have none yet. Each of
// the others opens.
func TestReferencesOpenOrSayWhyNot(t *testing.T) {
	dirs, err := filepath.Glob("../../results/reference-*")
	if err != nil || len(dirs) == 0 {
		t.Fatalf("references %v, error %v", dirs, err)
	}
	for _, dir := range dirs {
		if _, err := os.Stat(filepath.Join(dir, "runs")); err == nil {
			if d, err := result.Open(dir); err != nil || d.Study == nil {
				t.Errorf("%s: study %v, error %v", dir, d.Study, err)
			} else if runs, err := d.Runs(); err != nil || len(runs) == 0 {
				t.Errorf("%s: %d runs, error %v", dir, len(runs), err)
			}
			continue
		}
		want := "were not kept, only its report: " + filepath.Join(dir, "report.txt")
		if has(dir, packedRuns) {
			want = "tar xf " + packedRuns
		}
		if _, err := Load(dir); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", dir, err, want)
		}
	}
}
