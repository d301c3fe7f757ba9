package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"

	"commitlab/bench/result/hist"
	"commitlab/cmd/internal/commandline"
)

// benchmarkLogs returns a directory like that of go test -bench -hlog.
func benchmarkLogs(t *testing.T, runs int, ns int64, configs ...string) string {
	var values hist.Dist
	values.Record(ns, 1000)
	text := fmt.Appendf(nil, "#Values are in nanoseconds.\nTag=Append,0,1,1,%s\n", new(hist.Encoder).Encode(&values))
	dir := t.TempDir()
	for _, config := range configs {
		if err := os.Mkdir(filepath.Join(dir, config), 0o777); err != nil {
			t.Fatal(err)
		}
		for i := range runs {
			writeFile(t, filepath.Join(dir, config, fmt.Sprint(i, ".hlog")), text)
		}
	}
	return dir
}

func TestCompare_GatesDirectoriesOfBenchmarks(t *testing.T) {
	old := benchmarkLogs(t, 6, 1000, "plain", "tuned")
	for name, c := range map[string]struct {
		dir         string
		code, notes int
	}{
		"equal":          {old, 0, 0},
		"slower":         {benchmarkLogs(t, 6, 3000, "plain", "tuned"), commandline.ExitWorse, 0},
		"few runs":       {benchmarkLogs(t, 5, 1000, "plain", "tuned"), 1, 0},
		"one is missing": {benchmarkLogs(t, 6, 1000, "plain"), 1, 1},
	} {
		var stdout bytes.Buffer
		err := run([]string{"compare", old, c.dir, "--fail-if-worse=50", "--format=json"}, &stdout, io.Discard)
		if exitCode(err) != c.code {
			t.Errorf("%s: got %v, want exit code %d", name, err, c.code)
		}
		var answer struct{ Latencies, Notes []any }
		err = json.Unmarshal(stdout.Bytes(), &answer)
		if err != nil || len(answer.Latencies) == 0 || len(answer.Notes) != 1+c.notes { // the first says that they are separate
			t.Errorf("%s: got %+v, %v", name, answer, err)
		}
	}
}
