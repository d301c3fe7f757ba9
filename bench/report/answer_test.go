package report

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/host"
	"commitlab/bench/result"
)

// setVerdict gives the second side a factor, and the verdict Better or Worse.
func setVerdict(c *compare.Comparison, m result.Metric, percentile, ratio float64) *compare.Cell {
	i := slices.IndexFunc(c.Rows, func(row compare.LatencyRow) bool {
		return row.Statistic == compare.Statistic{Metric: m, Percentile: percentile}
	})
	cell := &c.Rows[i].Cells[1]
	cell.Ratio.Value, cell.Verdict = ratio, compare.Better
	if ratio > 1 {
		cell.Verdict = compare.Worse
	}
	return cell
}

func TestAnswer_OpensWithTheLargestClearGainsAndLosses(t *testing.T) {
	const want = "5.0× 3.0× 1.2× 1.6× 1.5×"
	for _, count := range []int{2, 8} {
		tables := analyze(t, oneLoad(6, eightStores()[:count]...))
		c := tables[0].Comparison
		for _, row := range c.Rows {
			row.Cells[1].Verdict = compare.Same
		}
		setVerdict(c, result.AppendService, 50, 1/2.0)
		setVerdict(c, result.AppendService, 99.9, 1/3.0)
		setVerdict(c, result.Dispatch, 99, 1/9.0).Verdict = compare.Inconclusive
		setVerdict(c, result.LookupService, 50, 4)
		setVerdict(c, result.LookupService, 99, 5)
		setVerdict(c, result.Destroy, 50, 8).Verdict = compare.TooFewValues
		setVerdict(c, compare.CPU, 0, 1/1.2)
		setVerdict(c, result.Append, 99, 1/1.5)
		setVerdict(c, result.Lookup, 99, 1.6)
		first, _, _ := strings.Cut(render(t, wide.Text, tables), "\n")
		if got := strings.Join(factorPattern.FindAllString(first, -1), " "); got != want {
			t.Errorf("got the factors %s in %q, want %s", got, first, want)
		}
		if top, _, _ := strings.Cut(html(t, tables), "<svg"); !strings.Contains(top, first) {
			t.Errorf("the page does not open with %q", first)
		}
	}
}

func TestAnswer_OpensWithTheDefaultsAndHasOneUnconfirmedSentence(t *testing.T) {
	r, err := result.Read(references + "quick")
	must(t, err)
	tables := analyze(t, r)
	for _, row := range tables[0].Comparison.Rows {
		if row.IsResponseTime() {
			row.Cells[1].Verdict, row.Cells[1].Ratio.Value = compare.Unconfirmed, 2
			row.Cells[2].Verdict, row.Cells[2].Ratio.Value = compare.Unconfirmed, 3
		}
	}
	text := render(t, wide.Text, tables)
	if !strings.HasPrefix(text, "tuned vs plain: ") || strings.Count(text, "Not confirmed") != 1 ||
		!strings.Contains(text, "Not confirmed: clients see 3.0× slower") {
		t.Errorf("got:\n%s", text)
	}
}

func TestAnswer_OpensWithStallsInSomeRuns(t *testing.T) {
	for stalled, want := range map[string]string{
		"plain": "tuned vs plain: appends stalled in 4 of 9 runs of plain (up to 90.0 ms), and in none of tuned. ",
		"tuned": "tuned vs plain: appends stalled in 4 of 9 runs of tuned (up to 90.0 ms), and in none of plain. ",
	} {
		r, err := result.Read(references + "quick")
		must(t, err)
		for _, run := range r.Runs {
			summary := run.Steps[0].Latency[result.Append]
			summary.P99 = time.Millisecond // a winner would come first
			if run.Config == stalled && run.Block <= 4 {
				summary.Max = 90 * time.Millisecond
			}
			run.Steps[0].Latency[result.Append] = summary
		}
		if text := render(t, wide.Text, analyze(t, r)); !strings.HasPrefix(text, want) || strings.Count(text, "stalled") != 1 {
			t.Errorf("want one sentence %q, got:\n%s", want, text)
		}
	}
}

func TestHTML_HasOneCPUTimeAndADirectionForEachInterval(t *testing.T) {
	table := analyzeReference(t, "quick", "")[0]
	for i, row := range table.Rows {
		if got, want := row.Steps[0].Cost.StoreCPU, table.Comparison.Row(compare.CPU).Cells[i].Value; got != want {
			t.Errorf("%s: the resources have %v, and the comparison %v", row.Config, got, want)
		}
	}
	ratio := &compare.Ratio{Value: 1.07, Bound: compare.Exact, Low: 1.05, High: 1.1, SampleCount: compare.MinRuns}
	if got := latencyScale.ratioCell(ratio, compare.Same, showIntervals).String(); !strings.HasSuffix(got, "× slower]") {
		t.Errorf("got %q", got)
	}
}

var factorPattern = regexp.MustCompile(`[\d.]+×`)

func TestAnswer_OpensWithEstimatesIfThereAreTooFewRuns(t *testing.T) {
	first, _, _ := strings.Cut(render(t, wide.Text, analyze(t, oneLoad(1, threeStores...))), "\n")
	if !factorPattern.MatchString(first) || !strings.Contains(first, "estimate") {
		t.Errorf("got %q", first)
	}
}

func TestHTML_PutsANoteBelowTheSentenceThatItLimits(t *testing.T) {
	r, err := result.Read(references + "techniques-large")
	must(t, err)
	page := html(t, analyze(t, r))
	_, rest, _ := strings.Cut(page, `<p class="lead">warm-up vs plain`)
	below, _, _ := strings.Cut(rest, `<p class="lead">`)
	if note := "missed the objective in 6 of 6 runs"; !strings.Contains(below, note) || strings.Count(page, note) != 1 {
		t.Errorf("want %q only in %s", note, below)
	}
}

func TestAnswer_HasOneLineOfFactorsForEachOfManyConfigurations(t *testing.T) {
	tables := analyze(t, oneLoad(6, eightStores()...))
	text := render(t, Terminal{Columns: lineWidth}.Text, tables)
	for _, m := range eightStores()[1:] {
		if !regexp.MustCompile(`(?m)^` + m.name + `( +([\d.]+(×[↓↑]|[↓↑]\?)|~|same)){9}$`).MatchString(text) {
			t.Fatalf("%s has no such line:\n%s", m.name, text)
		}
	}
	value := formatDuration(tables[0].Comparison.Rows[0].Cells[7].Value)
	for _, full := range []string{render(t, Terminal{Columns: lineWidth, ShowIntervals: true}.Text, tables), html(t, tables)} {
		if !strings.Contains(full, value) {
			t.Errorf("%s is missing in:\n%.2000s", value, full)
		}
	}
}

func TestAnswer_GivesTheLimitsAndTheDisksSettings(t *testing.T) {
	r := oneLoad(1, threeStores[0])
	r.Study.Machine.Cgroup = host.CgroupLimits{CPUs: 1.75, MemoryBytes: 3 << 30}
	r.Study.Machine.Dir = host.Volume{FileSystem: "ext4", Device: "vda", MountOptions: "discard", Journal: "no", ReadAheadKiB: 512}
	text := render(t, wide.Text, analyze(t, r))
	for _, want := range []string{"1.75", "3 GiB", "discard", "journal", "512 KiB"} {
		if !strings.Contains(text, want) {
			t.Errorf("%s is missing:\n%s", want, text)
		}
	}
}

func TestAnswer_NotesALargeReadAheadOnlyIfItWastedReads(t *testing.T) {
	for _, c := range []struct {
		readAheadKiB uint64
		readBytes    int64
		wantNotes    int
	}{{4096, 1 << 30, 1}, {4096, 1 << 20, 0}, {128, 1 << 30, 0}} {
		r := oneLoad(1, threeStores[0])
		r.Study.Machine.Dir.ReadAheadKiB, r.Runs[0].Steps[0].Usage.StoreReadBytes = c.readAheadKiB, c.readBytes
		if notes := analyze(t, r)[0].Notes; len(notes) != c.wantNotes {
			t.Errorf("%+v: got the notes %q", c, notes)
		}
	}
}

func TestAnswer_SeparatesTheStoreFromTheClient(t *testing.T) {
	tables := analyze(t, synthetic(1, threeStores[0]))
	for _, text := range []string{render(t, wide.Text, tables), html(t, tables)} {
		_, text, _ = strings.Cut(text, storeHeading)
		store, client, _ := strings.Cut(text, clientHeading)
		for m, part := range map[result.Metric]string{
			result.AppendService: store, result.LookupService: store, result.Append: client, result.Lookup: client,
		} {
			if want := formatDuration(tables[0].Comparison.Row(m).Cells[0].Value); !strings.Contains(part, want) {
				t.Errorf("%s of %s is missing from its part:\n%.2000s", m, want, part)
			}
		}
	}
}

func TestAnswer_HasATableThatIsLongerThanItsFooter(t *testing.T) {
	r := oneLoad(6, threeStores...)
	for i := range r.Study.Configs {
		r.Study.Configs[i].Doc = "a store"
	}
	tables, out := analyze(t, r), Terminal{Columns: lineWidth}
	table := out.tableLines(latencyGrid(tables[0].Comparison, hideIntervals))
	_, footer, found := strings.Cut(render(t, out.Text, tables), strings.Join(table, "\n")+"\n")
	if !found || strings.Count(footer, "\n") >= len(table) {
		t.Errorf("a table of %d lines has the footer:\n%s", len(table), footer)
	}
}

func TestAnswer_SaysIfMemoryWasLimitedByEviction(t *testing.T) {
	for _, want := range []bool{false, true} {
		r := oneLoad(1, threeStores[0])
		r.Runs[0].LimitedByEviction = want
		tables := analyze(t, r)
		for _, text := range []string{render(t, wide.Text, tables), html(t, tables)} {
			if strings.Contains(text, evictionNote) != want {
				t.Errorf("with eviction %t, got:\n%.2000s", want, text)
			}
		}
	}
}

func TestAnswer_OmitsWhatTheWorkloadOrABrokerDoesNotHave(t *testing.T) {
	r := oneLoad(1, threeStores[0])
	r.Study.ExtraMetrics = []result.Metric{result.LookupDeleting}
	run := r.Runs[0]
	run.Store.Unmeasured = []result.Metric{result.AppendService, result.LookupService}
	for _, m := range append(run.Store.Unmeasured, result.Lookup, result.LookupDeleting) {
		delete(run.Steps[0].Latency, m)
	}
	text := render(t, wide.Text, analyze(t, r))
	if strings.Contains(text, "lookup") || strings.Contains(text, notMeasured) || strings.Contains(text, storeHeading+"\n") {
		t.Errorf("want no lookups, and a reason instead of the service times:\n%s", text)
	}
}

func TestAnswer_ComparesTheDisksOfOneConfiguration(t *testing.T) {
	r := withDisk(oneLoad(6, model{"plain", 4e5}))
	for i, slow := range oneLoad(6, model{"plain", 2e4}).Runs {
		slow.Disk = "gp3"
		r.Runs[6+i] = slow
	}
	tables := analyze(t, r)
	if text := render(t, wide.Text, tables); strings.Count(text, clientHeading) != 1 {
		t.Errorf("want one table, got:\n%s", text)
	}
	for i, l := range jsonLatencies(compare.Comparisons(tables)[0]) {
		if l.Config != "plain" || l.Disk != r.Study.Disks[i%2].String() || (l.Verdict == compare.Worse) != (i%2 == 1) {
			t.Errorf("got %+v, want plain, and slower on the second disk", l)
		}
	}
}

func TestAnswer_MatchesItsGoldenFile(t *testing.T) {
	for name, r := range map[string]*result.Result{
		"two":   oneLoad(6, threeStores[:2]...),
		"eight": oneLoad(6, eightStores()...),
		"rates": synthetic(2, threeStores[:2]...),
		"sweep": overMemory("plain", "locked", "tuned"),
	} {
		tables := analyze(t, r)
		wantFile(t, "testdata/answers/"+name+".txt", render(t, Terminal{Columns: lineWidth}.Text, tables))
		wantFile(t, "testdata/answers/"+name+".md", render(t, markdown.Text, tables))
	}
}
