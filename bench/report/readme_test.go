package report

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

var update = flag.Bool("update", false, "write the golden files, the charts and the generated parts of the READMEs")

const references = "../../results/reference-"

// A pair compares one configuration of results/reference-NAME with a baseline.
type pair struct {
	label            string // names the pair in a chart or a table
	reference        string // the NAME; for a sweep, followed by a value, as in memory@4 GiB
	baseline, config string
}

// tunedAgainst compares tuned with a baseline on the three disks.
func tunedAgainst(baseline string) []pair {
	return []pair{
		{"ext4", "stores-ext4", baseline, "tuned"},
		{"XFS, 4 MiB", "stores-xfs", baseline, "tuned"},
		{"gp3", "stores-gp3", baseline, "tuned"},
	}
}

// tunedInSweeps compares tuned with a baseline at the sizes of memory and the rates that stores-ext4 does not have.
func tunedInSweeps(baseline string) []pair {
	return []pair{
		{"ext4, 512 MiB", "memory@512 MiB", baseline, "tuned"},
		{"ext4, 1 GiB", "memory@1 GiB", baseline, "tuned"},
		{"ext4, 4 GiB", "memory@4 GiB", baseline, "tuned"},
		{"ext4, 200/s", "rate@200", baseline, "tuned"},
		{"ext4, 1,000/s", "rate@1,000", baseline, "tuned"},
		{"ext4, 20,000/s", "rate@20,000", baseline, "tuned"},
	}
}

// The panels of a chart are in rows of two.
var (
	allPanels = []string{
		"append p99.9", "client append p99",
		"dispatch p99", "client end-to-end p99",
		"lookup p99", "client lookup p99",
		"append p50", "destroy p50",
	}
	// These panels show the median append instead of dispatch. The store "file" has no dispatch.
	panelsWithoutDispatch = []string{
		"append p99.9", "client append p99",
		"lookup p99", "client lookup p99",
		"destroy p50", "client end-to-end p99",
		"append p50", "CPU per message",
	}
	deletionPanels = []string{
		"destroy p50", "client append p99 in a destroy",
		"client lookup p99", "client lookup p99 in a destroy",
		"client append p99", "client end-to-end p99",
	}
)

// charts lists the files in results/charts.
var charts = map[string]findingChart{
	"gain":     {"tuned compared with plain", allPanels, tunedAgainst("plain")},
	"file":     {"tuned compared with file", panelsWithoutDispatch, tunedAgainst("file")},
	"rocketmq": {"tuned compared with RocketMQ's store", allPanels, tunedAgainst("rocketmq")},
	"techniques": {"The effect of each technique of tuned", allPanels, []pair{
		{"prefaulting", "ablation-ext4", "no-prefaulting", "tuned"},
		{"direct I/O", "ablation-ext4", "no-direct-io", "tuned"},
		{"fallocate", "ablation-ext4", "no-fallocate", "tuned"},
		{"paced deletion", "ablation-ext4", "no-paced-deletion", "tuned"},
		{"prefaulting, XFS", "ablation-xfs", "no-prefaulting", "tuned"},
		{"direct I/O, XFS", "ablation-xfs", "no-direct-io", "tuned"},
	}},
	"mlock": {"The effect of adding a technique to plain, with files of 1 GiB", panelsWithoutDispatch, []pair{
		{"mlock", "techniques-large", "plain", "mlock"},
		{"warm-up", "techniques-large", "plain", "warm-up"},
		{"prefaulting", "techniques-large", "plain", "prefault"},
		{"MADV_WILLNEED", "techniques-large", "plain", "willneed"},
		{"MADV_SEQUENTIAL", "techniques-large", "plain", "sequential"},
		{"MADV_RANDOM", "techniques-large", "plain", "random"},
		{"MADV_HUGEPAGE", "techniques-large", "plain", "hugepage"},
	}},
	"deletion": {"tuned compared with plain, with files of 1 GiB", deletionPanels, []pair{
		{"ext4", "production", "plain", "tuned"},
		{"discard", "discard", "plain", "tuned"},
		{"discard, no journal", "own-disk", "plain", "tuned"},
	}},
}

// losses lists the pairs whose every loss is on the results page.
var losses = slices.Concat(
	charts["gain"].pairs,
	tunedInSweeps("plain"),
	[]pair{
		{"ext4, other writer", "writer", "plain", "tuned"},
		{"ext4, 2,000 queues", "queues", "plain", "tuned"},
		{"ext4, 1 GiB files", "production", "plain", "tuned"},
		{"discard, 1 GiB files", "discard", "plain", "tuned"},
		{"discard, no journal, 1 GiB files", "own-disk", "plain", "tuned"},
	},
	charts["file"].pairs,
	tunedInSweeps("file"),
	[]pair{{"ext4, 1 GiB files", "production", "file", "tuned"}},
	charts["rocketmq"].pairs,
	tunedInSweeps("rocketmq"),
)

// mainJobs are the rows of the README's table.
var mainJobs = []mainJob{
	{"write 1 KiB singly", "Write/body=1024/batch=1/queues=64"},
	{"write 100 B in batches", "Write/body=100/batch=100/queues=64"},
	{"the same without keys", "Write/body=100/batch=100/keys=none/queues=64"},
	{"read 1 KiB, cached", "Replay/body=1024/batch=1/queues=64"},
	{"read 100 B in batches, cached", "Replay/body=100/batch=100/queues=64"},
	{"look up a key, cached", "Find/body=1024/batch=1/queues=64"},
	{"restart after a kill, cached", "Restart/body=1024/batch=1/queues=64/files=cached"},
	{"the same, not cached", "Restart/body=1024/batch=1/queues=64/files=evicted"},
}

// rivals lists the logs whose every win in a benchmark of single operations is on the results page.
var rivals = []string{"plain", "pebble", "raft-wal", "bare-file"}

// To write these files, run go test ./bench/report -run Readme -update.
func TestReadme_ShowsTheReferences(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	firstAnswer := render(t, Terminal{Columns: lineWidth}.Text, analyzeReference(t, "quick", ""))
	wantPart(t, "../README.md", "quick", "```\n"+firstAnswer+"```\n")
	wantPart(t, "../../results/README.md", "losses", lossTable(t, losses))
	peers := parseBenchOutput(t, readFile(t, references+"benchmarks/peers-2gib.txt"))
	benchmarks := parseBenchOutput(t, readFile(t, references+"benchmarks/benchmarks.txt"))
	wantPart(t, "../../README.md", "main-jobs", peers.mainJobTable(t, mainJobs))
	wantFile(t, "../../results/charts/memory.svg", sweepChart(t, "memory", "Read per message, inside the store",
		"Append p99, for a client"))
	wantFile(t, "../../results/charts/memory-more.svg", sweepChart(t, "memory", "Append p99.9, inside the store",
		"End-to-end p99, for a client", "Lookup p99, inside the store", "Lookup p99, for a client"))
	wantFile(t, "../../results/charts/rate.svg", sweepChart(t, "rate", "Read per message, inside the store",
		"Append p99, for a client", "Append p99.9, inside the store", "Lookup p99, for a client"))
	for _, name := range []string{"peers-2gib", "peers-128mib", "peers-small-folios"} {
		jobs := parseBenchOutput(t, readFile(t, references+"benchmarks/"+name+".txt"))
		wantPart(t, "../../results/README.md", name, jobs.jobTable())
	}
	wantPart(t, "../../results/README.md", "benchmark-losses", benchmarks.lossTable(rivals))
	for name, c := range charts {
		wantFile(t, "../../results/charts/"+name+".svg", c.svg(t))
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
		tables := analyzeReference(t, strings.TrimPrefix(filepath.Dir(path), references), "")
		text := render(t, Terminal{Columns: lineWidth, ShowIntervals: true}.Text, tables)
		if !strings.Contains(text, statisticName(compare.Statistic{Metric: result.Append, Percentile: 99})) {
			t.Errorf("%s gives no latencies:\n%s", path, text)
		}
	}
}

// referenceCache holds the references that have been read, by name.
var referenceCache = make(map[string]*result.Result)

// analyzeReference analyzes a whole reference, so that the verdicts are those that report prints with
// the same --baseline.
func analyzeReference(t *testing.T, name, baseline string) []*compare.Table {
	t.Helper()
	if referenceCache[name] == nil {
		r, err := result.Read(references + name)
		must(t, err)
		referenceCache[name] = r
	}
	tables, err := compare.Analyze(referenceCache[name], baseline)
	must(t, err)
	return tables
}

// sweepChart returns some of the curves in the report of a sweep.
func sweepChart(t *testing.T, reference string, titles ...string) string {
	s := sweepsOf(analyzeReference(t, reference, ""))[0]
	all := s.plots(slices.Concat(s.client, s.store))
	var plots []chart.Plot
	for _, title := range titles {
		i := slices.IndexFunc(all, func(p chart.Plot) bool { return p.Title == title })
		if i < 0 {
			t.Fatalf("reference-%s has no curve %q", reference, title)
		}
		plots = append(plots, all[i])
	}
	return chart.Sheet("", "Lower is faster. A dot is the median of six runs, and its bar spans all of them.",
		chart.Figure{Panels: drawAll(plots, "")})
}

// comparison returns the comparison that holds the pair.
func (p pair) comparison(t *testing.T) *compare.Comparison {
	name, value, isSweep := strings.Cut(p.reference, "@")
	tables := analyzeReference(t, name, p.baseline)
	if !isSweep {
		return tables[0].Comparison
	}
	s := sweepsOf(tables)[0]
	i := slices.Index(s.texts, value)
	if i < 0 {
		t.Fatalf("reference-%s has the values %q, want %q", name, s.texts, value)
	}
	return s.At(i)
}

// A difference is a statistic of a pair's configuration, with its ratio to the baseline.
type difference struct {
	name string // such as "append p99.9" or "client append p99"
	compare.Cell
}

// differences returns the compared statistics of the pair.
func (p pair) differences(t *testing.T) (list []difference) {
	c := p.comparison(t)
	side := slices.IndexFunc(c.Sides, func(s compare.Side) bool { return s.Name == p.config })
	for _, row := range slices.Concat(storeAndClientRows(c)) {
		name, _, _ := strings.Cut(rowName(c, row.Statistic), " (") // the size of a file differs between pairs
		if row.IsResponseTime() {
			name = "client " + name
		}
		list = append(list, difference{name, row.Cells[side]})
	}
	return list
}

// lossTable has a row for each pair with a clear or an unconfirmed loss.
func lossTable(t *testing.T, pairs []pair) string {
	table := "| than | condition | what is slower in `tuned` |\n|---|---|---|\n"
	for _, p := range pairs {
		var slower []string
		for _, d := range p.differences(t) {
			if d.Verdict == compare.Worse || d.Verdict == compare.Unconfirmed && d.Ratio.Value > 1 {
				slower = append(slower, d.name+" "+strings.Replace(factorOf(d.name, latencyScale, d.Cell).Text, " slower", "", 1))
			}
		}
		if len(slower) > 0 {
			table += fmt.Sprintf("| `%s` | %s | %s |\n", p.baseline, p.label, strings.Join(slower, ", "))
		}
	}
	return table
}

// A findingChart has a panel for each of some statistics, and in each panel a row for each pair.
type findingChart struct {
	title  string
	panels []string // names of differences
	pairs  []pair
}

// factors returns the panels, all on one scale.
func (c findingChart) factors(t *testing.T) []chart.Factors {
	panels := make([]chart.Factors, len(c.panels))
	for i, name := range c.panels {
		panels[i] = chart.Factors{Title: name, Class: chart.Class(1)}
	}
	for _, p := range c.pairs {
		differences := p.differences(t)
		for i, name := range c.panels {
			j := slices.IndexFunc(differences, func(d difference) bool { return d.name == name })
			if j < 0 {
				t.Fatalf("reference-%s has no %s", p.reference, name)
			}
			panels[i].Rows = append(panels[i].Rows, factorOf(p.label, latencyScale, differences[j].Cell))
		}
	}
	chart.AlignFactors(panels)
	return panels
}

// svg returns the chart as a file.
func (c findingChart) svg(t *testing.T) string {
	return chart.Sheet(c.title, "", chart.Figure{Panels: drawAll(c.factors(t), "")})
}

// wantPart is like wantFile, for the lines between <!-- MARKER --> and the next <!-- end -->.
func wantPart(t *testing.T, path, marker, want string) {
	t.Helper()
	begin, end := "<!-- "+marker+" -->\n", "<!-- end -->"
	before, rest, _ := strings.Cut(readFile(t, path), begin)
	_, after, found := strings.Cut(rest, end)
	if !found {
		t.Fatalf("%s has no part %s", path, marker)
	}
	wantFile(t, path, before+begin+want+end+after)
}

// wantFile checks the contents of a file, or writes them if -update is set.
func wantFile(t *testing.T, path, want string) {
	t.Helper()
	if *update {
		must(t, os.WriteFile(path, []byte(want), 0o666))
	} else if readFile(t, path) != want {
		t.Errorf("%s is out of date; run go test ./bench/report -run 'Readme|Golden' -update", path)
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
