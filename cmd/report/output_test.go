package main

import (
	"io"
	"path/filepath"
	"strings"
	"testing"
)

func TestOutput_IsMarkdownAloneWhileChartsAreSaved(t *testing.T) {
	const log = "testdata/hlog/untagged.hlog"
	for _, args := range [][]string{{"../../results/reference-mlock"}, {"compare", log, log}} {
		var out strings.Builder
		dir := t.TempDir()
		if err := run(append(args, "--format", "markdown", "--svg", dir), &out, io.Discard); err != nil {
			t.Fatal(err)
		}
		if text := out.String(); !strings.Contains(text, "\n| :-- | --: |") || strings.Contains(text, dir) {
			t.Errorf("%s: want a table and no path:\n%s", args, text)
		}
		if files, _ := filepath.Glob(filepath.Join(dir, "*histogram*.svg")); len(files) == 0 {
			t.Errorf("%s: no histogram was saved", args)
		}
	}
}
