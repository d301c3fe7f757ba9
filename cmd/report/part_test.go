package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"commitlab/bench/result"
)

func TestShow_OpensOneRunWithoutReadingTheOthers(t *testing.T) {
	runs := filepath.Join(study(t, result.OK), "runs")
	if err := os.WriteFile(filepath.Join(runs, "one/1/run.json"), []byte("corrupt"), 0o666); err != nil {
		t.Fatal(err)
	}
	for _, part := range []string{"two", "two/1", "two/1/latency.hlog"} {
		text := output(t, filepath.Join(runs, part), "--html", filepath.Join(t.TempDir(), "run.html"))
		if !strings.Contains(text, "two") {
			t.Errorf("the answer for %s lacks its configuration:\n%s", part, text)
		}
	}
}
