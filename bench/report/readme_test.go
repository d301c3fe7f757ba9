package report

import (
	"flag"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

var update = flag.Bool("update", false, "write the tables and the chart of the READMEs from the references")

const references = "../../results/reference-"

func TestReferences_CanBeOpened(t *testing.T) {
	dirs, _ := filepath.Glob(references + "*")
	opened := 0
	for _, dir := range dirs {
		must(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if filepath.Base(path) == result.StudyFile {
				text := render(t, wide.Text, reference(t, strings.TrimPrefix(filepath.Dir(path), references)))
				if !strings.Contains(text, shortName(compare.Statistics[0])) {
					t.Errorf("%s gives no latencies:\n%s", path, text)
				}
				opened++
			}
			return err
		}))
	}
	if opened == 0 {
		t.Error("found no reference")
	}
}

func TestReadme_ShowsTheReferences(t *testing.T) {
	quick, matrix := reference(t, "quick"), reference(t, "techniques/conditions")
	wantFile(t, references+"quick/latency.svg", export(t, "svg", quick))
	wantParts(t, "../../README.md", map[string]string{
		"quick": "```\n" + render(t, Terminal{Columns: lineWidth}.Text, quick) + "```",
	})
	gp3 := slices.IndexFunc(matrix, func(t *compare.Table) bool { return t.Disk.Condition.Name == "gp3" })
	wantParts(t, "../../results/README.md", map[string]string{
		"quick":      markdown(latencyGrid(quick[0].Latencies[0], true)),
		"techniques": markdown(newOverview(reference(t, "techniques/techniques"), false).Grid),
		"rocketmq":   markdown(latencyGrid(matrix[gp3].Latencies[1], false)),
		"matrix":     markdown(newOverview(matrix, false).Grid),
	})
}

// wantParts is like wantFile for the lines between each <!-- NAME --> and the next <!-- end -->.
func wantParts(t *testing.T, path string, parts map[string]string) {
	t.Helper()
	text := readFile(t, path)
	for name, part := range parts {
		begin, end := "<!-- "+name+" -->\n", "<!-- end -->"
		before, rest, _ := strings.Cut(text, begin)
		_, after, found := strings.Cut(rest, end)
		if !found {
			t.Fatalf("%s has no part %s", path, name)
		}
		text = before + begin + part + "\n" + end + after
	}
	wantFile(t, path, text)
}

// markdown returns a table in which the losses are bold.
func markdown(g *grid) string {
	var lines []string
	for _, row := range g.withHeader() {
		if len(lines) > 0 && row[0].Text == "" {
			continue
		}
		line := "|"
		for _, c := range row {
			c.Text = strings.Replace(c.Text, unclearMark, "no clear difference", 1)
			if c.Class == string(compare.Worse) {
				c.Text = "**" + c.Text + "**"
			}
			line += " " + c.Text + " |"
		}
		lines = append(lines, line)
	}
	return strings.Join(slices.Insert(lines, 1, strings.Repeat("|---", len(g.Columns))+"|"), "\n")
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
