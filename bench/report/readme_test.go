package report

import (
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

var update = flag.Bool("update", false, "write the README's charts from the references")

const references = "../../results/reference-"

func TestReferences_CanBeOpened(t *testing.T) {
	dirs, _ := filepath.Glob(references + "*")
	opened := 0
	for _, dir := range dirs {
		must(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if filepath.Base(path) == result.StudyFile {
				render(t, Text, reference(t, strings.TrimPrefix(filepath.Dir(path), references)))
				opened++
			}
			return err
		}))
	}
	if opened == 0 {
		t.Error("found no reference")
	}
}

func TestReadme_ShowsTheChartsOfTheReference(t *testing.T) {
	main := reference(t, "main")[0]
	// Each panel is a file of its own, so that a narrow window can show one below the other.
	f := loadFigure(main)
	for i, name := range []string{"put", "end-to-end"} {
		panel := chart.Figure{Legend: f.Legend, Panels: f.Panels[i : i+1]}
		wantFile(t, references+"main/"+name+".svg", chart.Standalone(question(main), "Bands span the runs; hollow points have too few runs or values.", panel))
	}
}

// reference returns the tables of results/reference-NAME.
func reference(t *testing.T, name string) []*compare.Table {
	t.Helper()
	r, err := result.Read(references + name)
	must(t, err)
	tables, err := compare.Analyze(r, "")
	must(t, err)
	return tables
}

// wantFile checks the contents of a file, or writes them if -update is set.
func wantFile(t *testing.T, path, want string) {
	t.Helper()
	if *update {
		must(t, os.WriteFile(path, []byte(want), 0o666))
	} else if readFile(t, path) != want {
		t.Errorf("%s does not match the references; run go test ./bench/report -run Readme -update", path)
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
