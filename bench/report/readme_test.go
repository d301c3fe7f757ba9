package report

import (
	"flag"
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

// A part is the text between <!-- MARKER --> and the next <!-- end --> in a README.
type part struct {
	marker    string
	reference string   // the NAME of results/reference-NAME
	baseline  string   // default: the first column
	columns   []string // the configurations to show; default: all
	show      func(*testing.T, []*compare.Table) string
}

// readmes lists the generated parts of each file. To add a table, add its row here and its two
// markers to the file, and run go test ./bench/report -run Readme -update.
var readmes = map[string][]part{
	"../../README.md": {
		{marker: "quick", reference: "quick", show: terminalOutput},
	},
	"../../results/README.md": {
		{marker: "file", reference: "ablation", columns: []string{"file", "tuned"}, show: detailedTable},
		{marker: "file-gp3", reference: "ablation-gp3", columns: []string{"file", "tuned"}, show: detailedTable},
		{marker: "ablation", reference: "ablation", columns: removals, show: overviewTable},
		{marker: "ablation-fast", reference: "ablation-fast", show: overviewTable},
		{marker: "ablation-gp3", reference: "ablation-gp3", columns: removals[:3], show: overviewTable},
		{marker: "production", reference: "ablation", columns: []string{"plain", "tuned"}, show: detailedTable},
		{marker: "random", reference: "production", columns: []string{"plain", "random"}, show: detailedTable},
		{marker: "rocketmq", reference: "production", columns: []string{"rocketmq", "tuned"}, show: detailedTable},
		{marker: "gp3", reference: "production-gp3", columns: []string{"plain", "tuned"}, show: detailedTable},
		{marker: "java-gp3", reference: "production-gp3", columns: []string{"rocketmq", "tuned"}, show: detailedTable},
		{marker: "mlock", reference: "mlock", show: detailedTable},
		{marker: "writer", reference: "writer", columns: []string{"plain", "tuned"}, show: detailedTable},
		{marker: "quick", reference: "quick", show: detailedTable},
		{marker: "capacity", reference: "capacity", baseline: "plain", show: briefTable},
	},
}

var removals = []string{"tuned", "no-huge-pages", "no-fallocate", "no-prefaulting", "no-direct-io", "no-paced-deletion"}

var detailedTable, briefTable = mainTable(showIntervals), mainTable(hideIntervals)

func TestReadme_ShowsTheReferences(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	wantFile(t, references+"quick/latency.svg", export(t, "svg", part{reference: "quick"}.tables(t)))
	production := part{reference: "ablation", columns: []string{"plain", "file", "tuned"}}
	wantFile(t, references+"ablation/latency.svg", export(t, "svg", production.tables(t)))
	for path, parts := range readmes {
		text := readFile(t, path)
		for _, p := range parts {
			begin, end := "<!-- "+p.marker+" -->\n", "<!-- end -->"
			before, rest, _ := strings.Cut(text, begin)
			_, after, found := strings.Cut(rest, end)
			if !found {
				t.Fatalf("%s has no part %s", path, p.marker)
			}
			text = before + begin + p.show(t, p.tables(t)) + "\n" + end + after
		}
		wantFile(t, path, text)
	}
}

func TestReferences_CanBeOpened(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	plans, _ := filepath.Glob(references + "*/" + result.StudyFile)
	if len(plans) == 0 {
		t.Error("found no reference")
	}
	for _, path := range plans {
		whole := part{reference: strings.TrimPrefix(filepath.Dir(path), references)}
		text := render(t, Terminal{Columns: lineWidth, ShowIntervals: true}.Text, whole.tables(t))
		if !strings.Contains(text, statisticName(compare.Statistic{Metric: result.Append, Percentile: 99})) {
			t.Errorf("%s gives no latencies:\n%s", path, text)
		}
	}
}

// tables analyzes the columns of the part's reference.
func (p part) tables(t *testing.T) []*compare.Table {
	t.Helper()
	r := readReference(t, p.reference)
	if len(p.columns) > 0 {
		keepConfigs(t, r, p.columns)
	}
	tables, err := compare.Analyze(r, p.baseline)
	must(t, err)
	return tables
}

// referenceCache holds the references that have been read, by name.
var referenceCache = make(map[string]*result.Result)

// readReference returns a reference. The caller may remove configurations and runs from it.
func readReference(t *testing.T, name string) *result.Result {
	t.Helper()
	if referenceCache[name] == nil {
		r, err := result.Read(references + name)
		must(t, err)
		referenceCache[name] = r
	}
	r := *referenceCache[name]
	r.Runs = slices.Clone(r.Runs)
	return &r
}

// keepConfigs reduces a result to the named configurations, in that order.
func keepConfigs(t *testing.T, r *result.Result, names []string) {
	t.Helper()
	var kept []result.Config
	for _, name := range names {
		i := r.Study.ConfigIndex(name)
		if i < 0 {
			t.Fatalf("%s has no configuration %s", r.Dirs[0], name)
		}
		kept = append(kept, r.Study.Configs[i])
	}
	r.Study.Configs = kept
	r.Runs = slices.DeleteFunc(r.Runs, func(run *result.Run) bool { return !slices.Contains(names, run.Config) })
}

// terminalOutput shows what the command report prints.
func terminalOutput(t *testing.T, tables []*compare.Table) string {
	return "```\n" + render(t, Terminal{Columns: lineWidth}.Text, tables) + "```"
}

// mainTable shows a study's first table: its highest rates or its latencies.
func mainTable(withIntervals bool) func(*testing.T, []*compare.Table) string {
	return func(_ *testing.T, tables []*compare.Table) string {
		if tables[0].HasRateSearch() {
			return markdown(highestRatesGrid(tables[0], withIntervals))
		}
		return markdown(latencyGrid(tables[0].Comparison, withIntervals))
	}
}

// overviewTable shows the factors, with a row for each configuration.
func overviewTable(_ *testing.T, tables []*compare.Table) string {
	g := overviewGrid(tables[0].Comparison)
	store, _ := storeAndClientRows(tables[0].Comparison)
	for i := 1 + len(store); i < len(g.Columns); i++ {
		g.Columns[i].Name = "a client's " + g.Columns[i].Name
	}
	return markdown(g)
}

// markdown returns a table in which the losses are bold.
func markdown(g *grid) string {
	var lines []string
	for _, row := range g.withHeader() {
		line := "|"
		for _, c := range row {
			c.Text = strings.Replace(oneLine(c.Text), unclearMark, "no clear difference", 1)
			if c.Class == headingClass {
				c.Text = "*" + c.Text + "*"
			}
			if c.Class == string(compare.Worse) {
				c.Text = "**" + c.Text + "**"
			}
			line += " " + c.Text + " |"
		}
		lines = append(lines, line)
	}
	return strings.Join(slices.Insert(lines, 1, strings.Repeat("|---", len(g.Columns))+"|"), "\n")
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
