package report

import (
	"cmp"
	"flag"
	"fmt"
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
				text := render(t, Text, reference(t, strings.TrimPrefix(filepath.Dir(path), references), ""))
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
	quick, matrix := reference(t, "quick", ""), reference(t, "techniques/conditions", "")
	wantFile(t, references+"quick/latency.svg", export(t, "svg", quick))
	wantParts(t, "../../README.md", map[string]string{
		"quick":      "```\n" + strings.Join(latencyLines(quick[0].Latencies[0]), "\n") + "\n```",
		"techniques": markdown(newOverview(reference(t, "techniques/techniques", "")).Grid),
		"comparison": markdown(comparisonGrid(t, matrix)) + "\n\n" + gainsAndLosses(matrix),
	})
	o := newOverview(matrix)
	wantParts(t, "../../results/README.md", map[string]string{
		"matrix": markdown(o.Grid) + "\n\n" + o.Legend + "\n\n" + strings.Join(prefixed("- ", o.Notes), "\n"),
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
	rows, _, _ := g.layout()
	var lines []string
	for _, row := range rows {
		line := "|"
		for _, c := range row {
			if c.Class == verdictClass(compare.Worse) {
				c.Text = "**" + c.Text + "**"
			}
			line += " " + c.Text + " |"
		}
		lines = append(lines, line)
	}
	return strings.Join(slices.Insert(lines, 1, strings.Repeat("|---", len(g.Columns))+"|"), "\n")
}

// comparisonGrid compares tuned with both baselines on gp3, in the five rows and the highest rate.
func comparisonGrid(t *testing.T, matrix []*compare.Table) *grid {
	gp3 := matrix[slices.IndexFunc(matrix, func(t *compare.Table) bool { return t.Disk.Condition.Name == "gp3" })]
	a, b := gp3.Latencies[0].Sides[0].Name, gp3.Latencies[1].Sides[0].Name
	g := newGrid("latencies at "+rate(gp3.Latencies[0].Load.Offered), a, b, "tuned", "÷ "+a, "÷ "+b)
	for i, s := range compare.Statistics {
		cells := g.add(rowName(gp3.Latencies[0], s))
		for j, c := range gp3.Latencies {
			baseline, tuned := c.Rows[i].Cells[0], c.Rows[i].Cells[1]
			cells[1+j].Text, cells[3].Text = cellValue(s, baseline), cellValue(s, tuned)
			cells[4+j] = cell{cellRatio(tuned, false), verdictClass(tuned.Verdict)}
		}
	}
	cells, best := g.add("highest rate that lasts"), g.add("best hold, ignoring the end-to-end limit")
	for j, name := range []string{a, b} {
		rows := reference(t, "capacity", name)[0].Rows
		baseline, tuned := rows[0], rows[len(rows)-1]
		cells[1+j].Text, cells[3].Text = highestRate(baseline.Highest), highestRate(tuned.Highest)
		best[1+j].Text, best[3].Text = bestHold(baseline), bestHold(tuned)
		if tuned.Ratio != nil {
			cells[4+j] = cell{ratio(tuned.Ratio) + " " + string(tuned.Verdict), verdictClass(tuned.Verdict)}
		}
	}
	return g
}

// bestHold returns the highest rate of any hold that missed nothing, or only the end-to-end limit.
func bestHold(row compare.Row) string {
	var best float64
	for _, r := range row.Runs {
		for _, s := range r.Run.Steps {
			if s.Hold && (s.Met || len(s.Missed) == 1 && s.Missed[0] == result.EndToEndLatency) {
				best = max(best, s.Offered)
			}
		}
	}
	return rate(best)
}

// gainsAndLosses names the rows in which tuned is better than plain also at another load, another
// size and on gp3, and every row of the matrix in which it is worse or has a median 10 % higher.
func gainsAndLosses(matrix []*compare.Table) string {
	needed := []string{"default", "faster", "8KiB", "gp3"}
	var gains, losses []string
	for i, s := range compare.Statistics {
		var better []float64
		for _, t := range matrix {
			for j, c := range t.Latencies {
				switch cell, in := c.Rows[i].Cells[1], t.Disk.Condition.Name; {
				case cell.Verdict == compare.Worse || cell.Ratio.Value > 1.1:
					losses = append(losses, fmt.Sprintf("%s in `%s` (×%s of `%s`, %s)", shortName(s), in, factor(cell.Ratio.Value), c.Sides[0].Name, cell.Verdict))
				case cell.Verdict == compare.Better && j == 0 && slices.Contains(needed, in):
					better = append(better, cell.Ratio.Value)
				}
			}
		}
		if len(better) == len(needed) {
			gains = append(gains, fmt.Sprintf("%s (×%s–%s)", shortName(s), factor(slices.Min(better)), factor(slices.Max(better))))
		}
	}
	return fmt.Sprintf("Gains over `plain` that survive another load, another message size and `gp3`: %s.\nPossible losses in [all conditions](results/README.md#tuned-in-each-condition): %s.",
		cmp.Or(strings.Join(gains, "; "), "none"), cmp.Or(strings.Join(losses, "; "), "none"))
}

// reference returns the tables of results/reference-NAME. baseline may be empty.
func reference(t *testing.T, name, baseline string) []*compare.Table {
	t.Helper()
	r, err := result.Read(references + name)
	must(t, err)
	tables, err := compare.Analyze(r, baseline)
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
