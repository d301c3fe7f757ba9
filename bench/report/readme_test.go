package report

import (
	"cmp"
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

// A part makes the text between <!-- MARKER --> and the next <!-- end --> in a README.
type part func(*testing.T) string

// A pair compares one configuration of results/reference-NAME with a baseline.
type pair struct {
	label            string // names the pair in a table
	reference        string // the NAME
	baseline, config string
}

// readmes lists the generated parts of each file by their markers. To add a table, add its part here
// and its two markers to the file, and run go test ./bench/report -run Readme -update.
var readmes = map[string]map[string]part{
	"../../README.md": {"quick": terminalOutput("quick")},
	"../../results/README.md": {
		"plain": valuesTable(
			pair{"ext4", "stores-ext4", "plain", "tuned"},
			pair{"XFS, 4 MiB", "stores-xfs", "plain", "tuned"},
			pair{"`gp3`", "stores-gp3", "plain", "tuned"},
			pair{"ext4, slower machine", "stores-ext4-xeon", "plain", "tuned"},
		),
		"rivals": factorsTable(
			pair{"`file`, ext4", "stores-ext4", "file", "tuned"},
			pair{"`file`, XFS, 4 MiB", "stores-xfs", "file", "tuned"},
			pair{"`file`, `gp3`", "stores-gp3", "file", "tuned"},
			pair{"RocketMQ, ext4", "stores-ext4", "rocketmq", "tuned"},
			pair{"RocketMQ, XFS, 4 MiB", "stores-xfs", "rocketmq", "tuned"},
			pair{"RocketMQ, `gp3`", "stores-gp3", "rocketmq", "tuned"},
		),
		"techniques of tuned": factorsTable(
			pair{"prefaulting, ext4", "ablation-ext4", "no-prefaulting", "tuned"},
			pair{"direct I/O, ext4", "ablation-ext4", "no-direct-io", "tuned"},
			pair{"huge pages, ext4", "ablation-ext4", "no-huge-pages", "tuned"},
			pair{"fallocate, ext4", "ablation-ext4", "no-fallocate", "tuned"},
			pair{"paced deletion, ext4", "ablation-ext4", "no-paced-deletion", "tuned"},
			pair{"prefaulting, XFS, 4 MiB", "ablation-xfs", "no-prefaulting", "tuned"},
			pair{"direct I/O, XFS, 4 MiB", "ablation-xfs", "no-direct-io", "tuned"},
			pair{"huge pages, XFS, 4 MiB", "ablation-xfs", "no-huge-pages", "tuned"},
		),
		"mlock": factorsTable(
			pair{"mlock", "techniques", "plain", "mlock"},
			pair{"warm-up", "techniques", "plain", "warm-up"},
			pair{"`MADV_WILLNEED`", "techniques", "plain", "willneed"},
			pair{"`MADV_RANDOM`", "techniques", "plain", "random"},
		),
		"locked": factorsTable(
			pair{"4 MiB, the README's model", "quick", "plain", "locked"},
			pair{"16 MiB", "mlock-16mib", "plain", "locked"},
			pair{"128 MiB", "techniques", "plain", "locked"},
			pair{"1 GiB", "mlock", "plain", "locked"},
		),
		"deletion": valuesTable(
			pair{"ext4", "production", "plain", "tuned"},
			pair{"with `discard`", "discard", "plain", "tuned"},
			pair{"with `discard`, no journal", "own-disk", "plain", "tuned"},
		),
	},
}

func TestReadme_ShowsTheReferences(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	wantFile(t, references+"quick/latency.svg", export(t, "svg", analyzeReference(t, "quick")))
	for path, parts := range readmes {
		text := readFile(t, path)
		for marker, show := range parts {
			begin, end := "<!-- "+marker+" -->\n", "<!-- end -->"
			before, rest, _ := strings.Cut(text, begin)
			_, after, found := strings.Cut(rest, end)
			if !found {
				t.Fatalf("%s has no part %s", path, marker)
			}
			text = before + begin + show(t) + "\n" + end + after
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
		tables := analyzeReference(t, strings.TrimPrefix(filepath.Dir(path), references))
		text := render(t, Terminal{Columns: lineWidth, ShowIntervals: true}.Text, tables)
		if !strings.Contains(text, statisticName(compare.Statistic{Metric: result.Append, Percentile: 99})) {
			t.Errorf("%s gives no latencies:\n%s", path, text)
		}
	}
}

// analyzeReference compares the named configurations of a reference with the first of them. Without
// names, it compares all of them.
func analyzeReference(t *testing.T, name string, configs ...string) []*compare.Table {
	t.Helper()
	r := readReference(t, name)
	if len(configs) > 0 {
		keepConfigs(t, r, configs)
	}
	tables, err := compare.Analyze(r, "")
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
func terminalOutput(reference string) part {
	return func(t *testing.T) string {
		return "```\n" + render(t, Terminal{Columns: lineWidth}.Text, analyzeReference(t, reference)) + "```"
	}
}

// A difference is one statistic of a pair, as text.
type difference struct {
	name     string // such as "append p99.9"
	values   string // that of the baseline, an arrow, and that of the other configuration
	factor   string // bold if it is a loss
	isSubset bool   // covers only a part of each run
}

// differences returns the compared statistics of the pair.
func (p pair) differences(t *testing.T) []difference {
	c := analyzeReference(t, p.reference, p.baseline, p.config)[0].Comparison
	var list []difference
	for _, row := range slices.Concat(storeAndClientRows(c)) {
		d := difference{name: rowName(c, row.Statistic), isSubset: row.IsSubset()}
		if row.IsResponseTime() {
			d.name = "client " + d.name
		}
		before, after := row.Cells[0], row.Cells[1]
		d.values = formatLatency(row.Statistic, before) + " → " + formatLatency(row.Statistic, after)
		if after.Ratio != nil {
			d.factor = latencyScale.ratioCell(after.Ratio, after.Verdict, hideIntervals).Text
		}
		if after.Verdict == compare.Worse {
			d.factor = "**" + d.factor + "**"
		}
		list = append(list, d)
	}
	return list
}

// valuesTable has a column for each pair, with its values and factors.
func valuesTable(pairs ...pair) part {
	return func(t *testing.T) string {
		rows := [][]string{{""}}
		for _, p := range pairs {
			rows[0] = append(rows[0], p.label)
			for i, d := range p.differences(t) {
				if i+1 == len(rows) {
					rows = append(rows, []string{d.name})
				}
				rows[i+1] = append(rows[i+1], strings.TrimSuffix(d.values+", "+d.factor, ", "))
			}
		}
		return markdown(rows)
	}
}

// factorsTable has a row for each pair, with its factors for whole runs.
func factorsTable(pairs ...pair) part {
	return func(t *testing.T) string {
		rows := [][]string{nil}
		for _, p := range pairs {
			names, factors := []string{""}, []string{p.label}
			for _, d := range p.differences(t) {
				if !d.isSubset {
					name, _, _ := strings.Cut(d.name, " (") // the size of a file can differ between the rows
					names, factors = append(names, name), append(factors, cmp.Or(d.factor, "–"))
				}
			}
			rows[0] = names
			rows = append(rows, factors)
		}
		return markdown(rows)
	}
}

// markdown returns a table whose header is the first row.
func markdown(rows [][]string) string {
	var lines []string
	for _, row := range rows {
		lines = append(lines, "| "+strings.Join(row, " | ")+" |")
	}
	return strings.Join(slices.Insert(lines, 1, strings.Repeat("|---", len(rows[0]))+"|"), "\n")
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
