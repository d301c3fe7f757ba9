package report

// This file generates the parts of the documents that show measurements, from the references that
// scripts/references.sh saves. To rewrite them: go test ./bench/report -run References -update

import (
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
	"commitlab/bench/stat"
)

const (
	repository   = "../.."
	realRocketMQ = "rocketmq-5.5.1"
)

func referenceDir(name string) string { return filepath.Join(repository, "results", "reference-"+name) }

// committedFile returns the content of a file in the repository.
func committedFile(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatalf("%v; scripts/references.sh makes the references", err)
	}
	return string(content)
}

func TestReferences_ComeFromOneCommit(t *testing.T) {
	dirs, _ := filepath.Glob(referenceDir("*")) // the pattern is valid
	want := committedFile(t, referenceDir("reference"), "commit")
	for _, dir := range append(dirs, filepath.Join(repository, "profiles")) {
		if got := committedFile(t, dir, "commit"); got != want {
			t.Errorf("%s was measured at %.12s, want %.12s; run scripts/references.sh with COMMIT=%.12[3]s", dir, got, want)
		}
	}
}

func TestReferences_StayBelowTenMegabytes(t *testing.T) {
	var size int64
	paths, _ := filepath.Glob(referenceDir("*"))
	pages, _ := filepath.Glob(filepath.Join(repository, "results", "*.*"))
	for _, path := range append(paths, pages...) {
		err := filepath.Walk(path, func(_ string, info fs.FileInfo, err error) error {
			if err == nil && !info.IsDir() {
				size += info.Size()
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if size > 10e6 {
		t.Errorf("the references take %d bytes, want at most 10 MB", size)
	}
}

func TestReferences_MatchTheDocuments(t *testing.T) {
	loaded := references{}
	for _, block := range []struct {
		document, name string
		generate       func(*testing.T) string
	}{
		{"README.md", "quick", printedAnswer("quick")},
		{"README.md", "results", loaded.resultsTable},
		{"bench/README.md", "targets", printedAnswer("reference", "limit")},
		{"bench/README.md", "landscape", loaded.landscapeTable},
		{"bench/BROKER-BUSY.md", "tune", printedAnswer("tune")},
	} {
		t.Run(block.name, func(t *testing.T) {
			text := committedFile(t, repository, block.document)
			marker := "<!-- generated: " + block.name + " -->"
			at := regexp.MustCompile(`(?s)` + marker + `\n(.*?)<!-- end -->`).FindStringSubmatchIndex(text)
			if at == nil {
				t.Fatalf("%s has no line %s that is followed by <!-- end -->", block.document, marker)
			}
			wantGenerated(t, block.document, text[:at[2]]+"\n"+block.generate(t)+"\n"+text[at[3]:])
		})
	}
	t.Run("chart", func(t *testing.T) { wantGenerated(t, "results/catch-up.svg", catchUpChart(t)) })
}

// wantGenerated checks the content of a file in the repository, or writes it with -update.
func wantGenerated(t *testing.T, name, want string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(filepath.Join(repository, name), []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if diff := cmp.Diff(committedFile(t, repository, name), want); diff != "" {
		t.Errorf("%s differs from the references; run this test with -update (-document +references):\n%s", name, diff)
	}
}

// printedAnswer returns a generator that quotes what loadgen printed for the named references.
func printedAnswer(names ...string) func(*testing.T) string {
	return func(t *testing.T) string {
		var blocks []string
		for _, name := range names {
			blocks = append(blocks, "```text\n"+committedFile(t, referenceDir(name), "answer.txt")+"```\n")
		}
		return strings.Join(blocks, "\n")
	}
}

// catchUpChart draws the put latency of the real RocketMQ and of tuned.
func catchUpChart(t *testing.T) string {
	var story chart.Story
	if err := json.Unmarshal([]byte(committedFile(t, referenceDir("reference"), "series.json")), &story); err != nil {
		t.Fatal(err)
	}
	all := story.Tracks
	story.Tracks, story.Panels, story.Wide = nil, story.Panels[:1], false
	for _, shown := range [][2]string{{realRocketMQ, "RocketMQ 5.5.1"}, {"tuned", "commitlab (tuned)"}} {
		i := slices.IndexFunc(all, func(track chart.Track) bool { return track.Name == shown[0] })
		if i < 0 {
			t.Fatalf("series.json has no valid runs of %s", shown[0])
		}
		story.Tracks = append(story.Tracks, chart.Track{Name: shown[1], Class: all[i].Class, Lines: all[i].Lines[:1]})
	}
	// Without a width of its own, an image would be stretched over the whole page.
	return strings.Replace(story.SVG(), "<svg ", `<svg width="640" `, 1)
}

// references holds the summaries of the valid runs of the studies that have been read, by name.
type references map[string][]*result.Summary

func (refs references) runs(t *testing.T, study string) []*result.Summary {
	t.Helper()
	if refs[study] != nil {
		return refs[study]
	}
	var export struct {
		Groups []struct {
			Cells []struct {
				Runs []struct {
					Excluded string
					Summary  *result.Summary
				}
			}
		}
	}
	unzipped, err := gzip.NewReader(strings.NewReader(committedFile(t, referenceDir(study), "report.json.gz")))
	if err == nil {
		err = json.NewDecoder(unzipped).Decode(&export)
	}
	if err != nil {
		t.Fatalf("report.json.gz of study %s: %v", study, err)
	}
	for _, g := range export.Groups {
		for _, c := range g.Cells {
			for _, r := range c.Runs {
				if r.Excluded == "" {
					refs[study] = append(refs[study], r.Summary)
				}
			}
		}
	}
	return refs[study]
}

// values returns a metric of the valid runs of a cell, by block.
func (refs references) values(t *testing.T, study, cell string, m result.Metric) map[int]float64 {
	t.Helper()
	values := map[int]float64{}
	for _, s := range refs.runs(t, study) {
		if v, ok := s.Value(m); ok && s.Cell == cell {
			values[s.Block] = v
		}
	}
	if len(values) == 0 {
		t.Fatalf("study %s has no valid run of %s with the metric %s", study, cell, m)
	}
	return values
}

// referencePlan returns the settings and the machine of a reference study.
func referencePlan(t *testing.T, study string) *result.Study {
	t.Helper()
	dir, err := result.Open(referenceDir(study))
	if err != nil {
		t.Fatalf("%v; scripts/references.sh makes the references", err)
	}
	return dir.Study
}

// A resultRow compares one configuration of this engine with the best of some other stores.
type resultRow struct {
	what            string
	study, scenario string
	metric          string
	ours            string
	others          []string
}

// resultRows are the rows of the README's table. They were chosen before the measurement. Do not
// add or remove a row because of its result. A microbenchmark row lists every store that the study
// measures doing the same work.
var resultRows = []resultRow{
	{"**Broker**¹: put p99, steady", "reference", "broker", "append/steady.response.p99", "tuned", []string{realRocketMQ}},
	{"put p99, catch-up", "reference", "broker", "append/catchup.response.p99", "tuned", []string{realRocketMQ}},
	{"the same, against the less durable transient pool", "reference", "broker", "append/catchup.response.p99", "tuned", []string{realRocketMQ + "-transient"}},
	{"the same, against RocketMQ 4", "reference", "broker", "append/catchup.response.p99", "tuned", []string{"rocketmq-4.9.8"}},
	{"end-to-end p99, catch-up", "reference", "broker", "end_to_end/catchup.response.p99", "tuned", []string{realRocketMQ}},
	{"lookup p99, steady", "reference", "broker", "lookup/steady.response.p99", "tuned", []string{realRocketMQ}},
	{"device bytes written per stored byte, steady", "reference", "broker", "steady.written_per_stored", "tuned", []string{realRocketMQ}},
	{"**Highest rates**²: catch-up, in a burst of at most 1.5 s", "limit", "catch-up", "catchup.catchup_bytes_per_s", "tuned", []string{realRocketMQ}},
	{"puts for 20 s; no consumers, log of 512 MiB", "limit", "sustained", "append.rate", "tuned", []string{realRocketMQ}},
	{"**Microbenchmarks**³: put rate into memory, one writer, log only", "landscape", "append", "append.rate", "tuned", []string{"file", "etcd-wal"}},
	{"the same, indexed by position (`tuned`: in the background)", "landscape", "append", "append.rate", "tuned-dispatch", []string{"tidwall-wal", "nats", "pebble"}},
	{"durable put rate, 64 writers (`tuned`: files of 64 MiB)", "landscape", "durable", "append.rate", "tuned-64MiB", []string{realRocketMQ, "file", "raft-wal", "etcd-wal", "tidwall-wal", "pebble"}},
	{"get of 32 messages, p50", "landscape", "get", "get.service.p50", "tuned", []string{realRocketMQ, "raft-wal", "tidwall-wal", "nats", "pebble", "bbolt"}},
	{"lookup by key, p50", "landscape", "lookup", "lookup.service.p50", "tuned", []string{realRocketMQ, "nats", "pebble", "bbolt"}},
}

const resultsNotes = `Values are medians of the runs. Ratios compare runs of the same repetition, without a correction for
multiple comparisons. With 6 runs, an interval spans the lowest to the highest of the six ratios. Repeating
a study has changed a ratio by up to a third, so ratios between 0.75 and 1.33 are called inconclusive.
Bodies have 1 KiB. Measured at commit %.8s on %d CPUs (%s, %s, Linux %s, read-ahead %d KiB).

¹ The store alone, with asynchronous flush; RocketMQ has its default settings and a warm JVM. One
producer offers 50,000 puts/s to 64 queues, and the slowest store achieved %s. The log has 2 GiB in
files of 256 MiB, and the memory limit is 1 GiB plus the JVM's heap and pool. Each phase lasts 10 s and
has 1,000 lookups. The lagging group reads a quarter of the topics at 100 MB/s, and catches up in about 6 s.
Latencies are measured from the scheduled start, so they include delays caused by the machine. In the
catch-up phase, the p99 of those delays was %s. In that phase, some
puts took over 200 ms ("busy") in %s.
[Report](results/reference-reference/report.txt), %d runs per store.

² As in note 1, but the group or the producer never pauses. The burst is not a sustained rate from
the disk: in most runs, this store reached the cached end of the backlog, and RocketMQ did not. In its
slowest burst, RocketMQ fell behind the offered put rate, to %s. In the runs of 20 s, puts do not wait
for dispatch, and the p99 latency of dispatch was %s.
[Report](results/reference-limit/report.txt), %d runs per store.

³ One operation alone for at most 1 s, against the store with the best median. Reads use 64 MiB of
cached data. The stores [differ in work and guarantees](bench/peer/README.md#limits-of-the-comparison).
[Report](results/reference-landscape/report.txt), %d runs per store.
`

func (refs references) resultsTable(t *testing.T) string {
	var b strings.Builder
	b.WriteString("| what is measured | `tuned` | the other store | `tuned` ÷ other (95 % interval) | `tuned` is |\n|---|---|---|---|---|\n")
	runs := map[string]int{} // the fewest pairs of runs in any row, by study
	for _, row := range resultRows {
		other, p := refs.compareWithBest(t, row)
		if n, ok := runs[row.study]; !ok || len(p.OfValues) < n {
			runs[row.study] = len(p.OfValues)
		}
		fmt.Fprintf(&b, "| %s | %s | `%s` %s | %s | %s |\n", row.what, valueText(p.OfMetric, stat.Median(p.OfValues)),
			other, valueText(p.OfMetric, stat.Median(p.ToValues)), shortRatio(p), tableVerdict(p))
	}
	host := referencePlan(t, "reference").Host
	kernel, _, _ := strings.Cut(host.Kernel, "-")
	fmt.Fprintf(&b, "\n"+resultsNotes, committedFile(t, referenceDir("reference"), "commit"),
		host.CPUs, host.CPUModel, host.Dir.FileSystem, kernel, host.Dir.ReadAheadKiB,
		refs.slowestRate(t), refs.ofBoth(t, "reference", "broker", "catchup.hiccup_p99"), refs.busyRuns(t), runs["reference"],
		refs.slowestBurst(t), refs.ofBoth(t, "limit", "sustained", "dispatch.response.p99"), runs["limit"],
		runs["landscape"])
	return b.String()
}

// tableVerdict returns the verdict for a row of the table. The studies have no A/A pair to measure
// a noise floor, so the observed difference between two studies of the same thing is used instead.
func tableVerdict(p *compare.Comparison) compare.Verdict {
	const betweenStudies = 4.0 / 3
	if p.Ratio > 1/betweenStudies && p.Ratio < betweenStudies {
		return compare.Inconclusive
	}
	return compare.PairedVerdict(p.OfMetric, p.OfValues, p.ToValues)
}

func parsedMetric(t *testing.T, text string) result.Metric {
	t.Helper()
	m, err := result.ParseMetric(text)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// median returns the median of a metric over the valid runs of a cell.
func (refs references) median(t *testing.T, study, cell, metric string) float64 {
	t.Helper()
	return stat.Median(slices.Collect(maps.Values(refs.values(t, study, cell, parsedMetric(t, metric)))))
}

// slowestRate returns the lowest put rate of any store in the study reference. The latency of a
// store that stays below the offered rate only reflects the length of the run.
func (refs references) slowestRate(t *testing.T) string {
	var rates []float64
	for _, c := range referencePlan(t, "reference").Cells {
		rates = append(rates, refs.median(t, "reference", c.Name, "append.rate"))
	}
	return valueText(parsedMetric(t, "append.rate"), slices.Min(rates))
}

// slowestBurst returns the lowest put rate of any run of RocketMQ at the highest catch-up rate.
func (refs references) slowestBurst(t *testing.T) string {
	rate := parsedMetric(t, "append.rate")
	return valueText(rate, slices.Min(slices.Collect(maps.Values(refs.values(t, "limit", "catch-up."+realRocketMQ, rate)))))
}

// ofBoth returns the medians of a metric for tuned and for RocketMQ, as text.
func (refs references) ofBoth(t *testing.T, study, scenario, metric string) string {
	of := func(config string) string {
		return valueText(parsedMetric(t, metric), refs.median(t, study, scenario+"."+config, metric))
	}
	return fmt.Sprintf("%s (`tuned`) and %s (RocketMQ)", of("tuned"), of(realRocketMQ))
}

// busyRuns says in how many runs puts were busy during the catch-up.
func (refs references) busyRuns(t *testing.T) string {
	of := func(config string) string {
		shares := slices.Collect(maps.Values(refs.values(t, "reference", "broker."+config, parsedMetric(t, "catchup.busy_share"))))
		return fmt.Sprintf("%d of %d runs of `%s`", compare.Nonzero(shares), len(shares), config)
	}
	return of("tuned") + " and in " + of(realRocketMQ)
}

// compareWithBest compares this engine with the row's other store that has the best median.
func (refs references) compareWithBest(t *testing.T, row resultRow) (other string, best *compare.Comparison) {
	m := parsedMetric(t, row.metric)
	ours := refs.values(t, row.study, row.scenario+"."+row.ours, m)
	for _, name := range row.others {
		p := &compare.Comparison{OfMetric: m}
		theirs := refs.values(t, row.study, row.scenario+"."+name, m)
		for _, block := range slices.Sorted(maps.Keys(ours)) {
			if v, ok := theirs[block]; ok {
				p.OfValues, p.ToValues = append(p.OfValues, ours[block]), append(p.ToValues, v)
			}
		}
		p.Comparison = stat.Paired(p.ToValues, p.OfValues, compare.Confidence)
		if best == nil || stat.Median(p.ToValues) > stat.Median(best.ToValues) == m.HigherIsBetter() {
			other, best = name, p
		}
	}
	return other, best
}

// landscapeTable gives the median of each store's primary metric in each scenario.
func (refs references) landscapeTable(t *testing.T) string {
	scenarios := []string{"append", "durable", "get", "lookup"}
	var stores []string
	rows := map[string][]string{}
	for _, c := range referencePlan(t, "landscape").Cells {
		if rows[c.Config] == nil {
			stores, rows[c.Config] = append(stores, c.Config), slices.Repeat([]string{chart.NoData}, len(scenarios))
		}
		column := slices.Index(scenarios, strings.TrimSuffix(c.Name, "."+c.Config))
		rows[c.Config][column] = valueText(parsedMetric(t, c.Primary[0]), refs.median(t, "landscape", c.Name, c.Primary[0]))
	}
	slices.Sort(stores)
	table := "| store | puts, one writer | durable puts, 64 writers | get of 32, p50 | lookup, p50 |\n|---|---|---|---|---|\n"
	for _, store := range stores {
		table += fmt.Sprintf("| `%s` | %s |\n", store, strings.Join(rows[store], " | "))
	}
	return table
}
