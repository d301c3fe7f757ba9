package main

import (
	"io"
	"path/filepath"
	"strings"
	"testing"

	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

func TestShow_DisplaysPartialRunsButNeverComparesThem(t *testing.T) {
	dir, page := study(t, result.Interrupted), filepath.Join(t.TempDir(), "page.html")
	text := output(t, dir, "--html", page)
	if !strings.Contains(text, chart.Duration(3000)) || !strings.Contains(string(readFile(t, page)), "<svg") {
		t.Errorf("want the measured latency and a chart, got:\n%s", text)
	}
	if err := run([]string{"compare", dir, study(t, result.OK)}, io.Discard, io.Discard); err == nil {
		t.Error("partial runs were compared")
	}
}
