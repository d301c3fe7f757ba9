package report

import (
	"flag"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
	"commitlab/bench/stat"
)

var update = flag.Bool("update", false, "write the numbers and charts of the references into the documents")

const (
	root       = "../../"
	references = root + "results/reference-"
)

func TestReferences_CanBeOpened(t *testing.T) {
	dirs, _ := filepath.Glob(references + "*")
	opened := 0
	for _, dir := range dirs {
		must(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
			if filepath.Base(path) == result.StudyFile {
				render(t, Text, reference(t, strings.TrimPrefix(filepath.Dir(path), references), ""))
				opened++
			}
			return err
		}))
	}
	if opened == 0 {
		t.Error("found no reference")
	}
}

// A generated paragraph follows the line <!-- generated: NAME --> in a document.
func TestReadme_ShowsTheNumbersOfTheReferences(t *testing.T) {
	main := reference(t, "main", "")[0]
	for _, p := range []struct {
		document, name string
		lines          []string
	}{
		{"README.md", "headline", headlineSentence(main)},
		{"README.md", "techniques", techniquesTable(t)},
		{"README.md", "results", resultsTable(t)},
		{"results/README.md", "drawn", drawnTable(t)},
	} {
		marker := "<!-- generated: " + p.name + " -->\n"
		before, rest, found := strings.Cut(readFile(t, root+p.document), marker)
		_, after, ends := strings.Cut(rest, "\n\n")
		if !found || !ends {
			t.Fatalf("%s has no paragraph between %q and an empty line", p.document, marker)
		}
		wantFile(t, root+p.document, before+marker+strings.Join(p.lines, "\n")+"\n\n"+after)
	}
	// Each panel is a file of its own, so that a narrow window can show one below the other.
	f := loadFigure(main)
	for i, name := range []string{"put", "end-to-end"} {
		panel := chart.Figure{Legend: f.Legend, Panels: f.Panels[i : i+1]}
		wantFile(t, references+"main/"+name+".svg", chart.Standalone(question(main), "Bands span the runs; hollow points have too few runs or values.", panel))
	}
}

func headlineSentence(t *compare.Table) []string {
	of := func(config string) string { return highestRate(t.Axis, rowOf(t, config).Highest) }
	return []string{
		"With 1 KiB messages and little memory on an emulated cloud volume, this store (`tuned`) stays below the dashed latency limits up to",
		fmt.Sprintf("**%s**, an ordinary mapping (`plain`) up to %s, and the store of RocketMQ 5.5.1 up to %s.", of("tuned"), of("plain"), of("rocketmq")),
	}
}

func techniquesTable(t *testing.T) []string {
	g := newGrid("technique", "system call", "1 KiB messages", "8 KiB messages")
	repeated := reference(t, "techniques-repeat", "")[0].Effects
	for i, e := range reference(t, "techniques", "")[0].Effects {
		g.add(e.Name, e.Call, withVerdict(e.Rate, e.Verdict), withVerdict(repeated[i].Rate, repeated[i].Verdict))
	}
	return g.markdown()
}

var resultColumns = []string{"load", "disk", "`tuned` (range of its runs)", "of the disk's limit", "÷ RocketMQ", "÷ `plain`"}

func resultsTable(t *testing.T) []string {
	g := newGrid(resultColumns...)
	for _, r := range []struct{ load, name, disk string }{
		{"1 KiB, as in the chart", "main", "gp3"},
		{"8 KiB", "repeat", "gp3"},
		{"1 KiB, synchronous flush", "sync", "gp3"},
		{"1 KiB", "async", "real"},
		{"8 KiB", "repeat", "real"},
		{"1 KiB, synchronous flush", "sync", "real"},
		{"1 KiB, ample memory", "cached", "real"},
		{"Smallest lead: 28 KiB, synchronous", "drawn/103", "gp3"},
	} {
		addResult(t, g, r.load, r.name, r.disk)
	}
	addBenchmark(t, g, "Loss: `Append` alone", "Append/config=%s")
	addBenchmark(t, g, "Loss: `AppendSync`, 64 writers", "AppendSync/config=%s/writers=64")
	return g.markdown()
}

func drawnTable(t *testing.T) []string {
	seeds, err := os.ReadDir(references + "drawn")
	must(t, err)
	g := newGrid(resultColumns...)
	for _, seed := range seeds {
		addResult(t, g, "seed "+seed.Name(), "drawn/"+seed.Name(), "gp3")
	}
	return g.markdown()
}

// addResult adds a row that compares tuned with RocketMQ and with plain.
func addResult(t *testing.T, g *grid, load, name, disk string) {
	against := func(baseline string) *compare.Table {
		tables := reference(t, name, baseline)
		return tables[slices.IndexFunc(tables, func(t *compare.Table) bool { return t.Disk.String() == disk })]
	}
	table := against("rocketmq")
	tuned, toPlain := rowOf(table, "tuned"), rowOf(against("plain"), "tuned")
	var rates []float64
	for _, run := range tuned.Runs {
		rates = append(rates, run.Highest.Value)
	}
	share := ""
	if table.DiskLimit > 0 {
		share = shareOfLimit(table, tuned.Highest)
	}
	g.add(load, disk, fmt.Sprintf("%s (%s–%s)", highestRate(table.Axis, tuned.Highest), chart.Short(slices.Min(rates)), chart.Short(slices.Max(rates))),
		share, withVerdict(tuned.Ratio, tuned.Verdict), withVerdict(toPlain.Ratio, toPlain.Verdict))
}

// addBenchmark adds a row that compares the throughput of tuned with that of a bare file. The name
// of the Go benchmark has %s in place of the configuration.
func addBenchmark(t *testing.T, g *grid, load, name string) {
	logRates := func(config string) (logs []float64) {
		line := regexp.MustCompile("Benchmark" + fmt.Sprintf(name, config) + `-.*\s(\S+) MB/s`)
		for _, match := range line.FindAllStringSubmatch(readFile(t, references+"benchmarks/benchmarks.txt"), -1) {
			rate, err := strconv.ParseFloat(match[1], 64)
			must(t, err)
			logs = append(logs, math.Log(rate))
		}
		return logs
	}
	tuned := logRates("tuned")
	e := stat.RankSum(logRates("file"), tuned, compare.Confidence)
	r := compare.Ratio{Value: math.Exp(e.Center), Low: math.Exp(e.Low), High: math.Exp(e.High), Bound: compare.Exact}
	g.add(load, "real", fmt.Sprintf("%.0f MB/s (%.0f–%.0f)", math.Exp(stat.Median(tuned)), math.Exp(slices.Min(tuned)), math.Exp(slices.Max(tuned))),
		"", "", "÷ a bare file: "+factorWithInterval(&r))
}

func withVerdict(r *compare.Ratio, v compare.Verdict) string {
	return factorWithInterval(r) + ", " + string(v)
}

func rowOf(t *compare.Table, config string) compare.Row {
	return t.Rows[slices.IndexFunc(t.Rows, func(r compare.Row) bool { return r.Config == config })]
}

// reference returns the tables of results/reference-NAME.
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
