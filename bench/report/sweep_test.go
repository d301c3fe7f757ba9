package report

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// overMemory returns a study of the named stores at four sizes of memory. With up to 128 MiB, the lookups of tuned
// are three times as fast as those of the others. With 1 GiB, its appends are twice as slow. Only plain
// misses its rate, with 64 MiB.
func overMemory(names ...string) *result.Result {
	r := oneLoad(compare.MinRuns, threeStores[0])
	load := r.Study.Disks[0].Steps[0]
	r.Study.Disks, r.Study.Configs, r.Runs = nil, nil, nil
	for _, name := range names {
		r.Study.Configs = append(r.Study.Configs, result.Config{Name: name})
	}
	random := rand.New(rand.NewPCG(1, 2))
	for _, bytes := range []int64{64 << 20, 128 << 20, 256 << 20, 1 << 30} {
		v := &result.Varied{Value: result.Value{Field: "memory", Text: human.Size(bytes), Number: float64(bytes)}, Workload: r.Study.Workload}
		v.Workload.Summary = "1 KiB messages, 1 GiB of log, " + v.Text + " of memory"
		d := result.Disk{Steps: []result.Load{load}, Varied: v}
		r.Study.Disks = append(r.Study.Disks, d)
		for block := 1; block <= compare.MinRuns; block++ {
			for _, name := range names {
				ms := map[result.Metric]float64{result.AppendService: 0.003, result.Append: 1, result.Lookup: 2e9 / float64(bytes)}
				if name == "tuned" && bytes <= 128<<20 {
					ms[result.Lookup] /= 3
				} else if name == "tuned" && bytes == 1<<30 {
					ms[result.Append] *= 2
				}
				step := result.Step{Load: load, Achieved: load.Offered, MetObjective: true, Latency: map[result.Metric]result.Summary{}}
				for _, m := range []result.Metric{result.AppendService, result.Append, result.Lookup} {
					p := time.Duration(1e6 * ms[m] * math.Exp(0.06*random.NormFloat64()))
					step.Latency[m] = result.Summary{Count: 1e5, P50: p / 2, P99: p, P999: p, Max: p}
				}
				if name == "plain" && bytes == 64<<20 {
					step.MetObjective, step.MissedCriteria = false, []result.Criterion{result.CatchUpRate}
				}
				r.Runs = append(r.Runs, &result.Run{Config: name, Condition: d.Key(), Block: block, Status: result.OK,
					MemoryLimitBytes: bytes, Steps: []result.Step{step}})
			}
		}
	}
	return r
}

func wantMatch(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(text) {
			t.Errorf("nothing matches %s in:\n%.4000s", pattern, text)
		}
	}
}

func TestSweep_SaysWhereAConfigurationLeadsAndTrails(t *testing.T) {
	tables := analyze(t, overMemory("plain", "tuned"))
	text := render(t, wide.Text, tables)
	wantMatch(t, text,
		`^tuned vs plain: with 1 GiB of memory, clients see [\d.]+× slower appends \(p99\)\. `+
			`With 64 MiB and 128 MiB of memory, clients see [\d.–]+× faster lookups \(p99\)\.\n`,
		`\n +64 MiB +128 MiB +256 MiB +1 GiB\n`,
		`lookup p99 +plain +[\d.]+ ms ! +[\d.]+ ms .*\n +tuned +[\d.]+× faster +[\d.]+× faster +(~|same|.*\?)\n`,
		`With 64 MiB of memory: plain .* missed the objective`,
		`Workload broker: 1 KiB messages, 1 GiB of log\n`)
	if strings.Count(text, clientHeading) != 1 {
		t.Errorf("want one table, got:\n%s", text)
	}
	first, _, _ := strings.Cut(text, "\n")
	top, _, _ := strings.Cut(html(t, tables), "<table")
	wantMatch(t, top, regexp.QuoteMeta(first), `aria-label="Lookup p99, for a client, by memory"`)
}

func TestSweep_NamesTheFasterOfTwoWinnersFirst(t *testing.T) {
	r := overMemory("file", "locked", "tuned")
	for _, run := range r.Runs {
		if run.Config == "locked" && run.MemoryLimitBytes == 1<<30 {
			p := 950*time.Microsecond - time.Duration(run.Block)*time.Microsecond
			run.Steps[0].Latency[result.Append] = result.Summary{Count: 1e5, P50: p / 2, P99: p, P999: p, Max: p}
		}
	}
	wantMatch(t, render(t, wide.Text, analyze(t, r)), `\nlocked or file is best for appends with 1 GiB of memory`)
}

func TestSweep_NamesAWinnerOnlyWhereItIsBest(t *testing.T) {
	wantMatch(t, render(t, wide.Text, analyze(t, overMemory("file", "locked", "tuned"))),
		`^tuned is best for lookups with 64 MiB and 128 MiB of memory, [\d.–]+× faster than the next\.\n`,
		`\n(file or locked|locked or file) is best for appends with 1 GiB of memory`,
		`\nNo configuration is clearly best for clients with 256 MiB of memory\.\n`)
}

func TestSweep_ExplainsATimeInPlaceOfAFactor(t *testing.T) {
	tables := analyze(t, overMemory("plain", "tuned"))
	if text := render(t, wide.Text, tables); strings.Contains(text, byPartsTerm.Value) {
		t.Errorf("the legend explains a cell that is not there:\n%s", text)
	}
	tables[0].Comparison.Row(result.Lookup).Cells[1].Verdict = compare.ByParts
	wantMatch(t, render(t, wide.Text, tables), `\n +tuned +[\d.]+ ms +[\d.]+× faster`, byPartsTerm.Value)
}

func TestSweep_DrawsTheValuesOfItsTable(t *testing.T) {
	tables := analyze(t, overMemory("plain", "tuned"))
	s := sweepsOf(tables)[0]
	for side, series := range s.plots(s.client)[1].Series {
		for i, p := range series.Points {
			want := tables[i].Comparison.Row(result.Lookup).Cells[side].Value
			if time.Duration(p.Y) != want || p.Low >= p.Y || p.High <= p.Y || p.Troubled != (side == 0 && i == 0) {
				t.Errorf("%s: got %+v, want %v", series.Name, p, want)
			}
		}
	}
	paths, err := SaveCharts(t.TempDir(), tables)
	must(t, err)
	wantMatch(t, paths[1]+readFile(t, paths[1]), `02-lookup-p99-for-a-client-by-memory\.svg`, ">128 MiB<", ">tuned<",
		troubledTerm.Value, "10,000 appends/s")
}

func TestSweep_IsInEveryExport(t *testing.T) {
	r := overMemory("plain", "tuned")
	for _, run := range r.Runs {
		values := new(hist.Dist) // the CSV needs a distribution
		values.Record(1e6, 10)
		run.Intervals = []result.Interval{{Metric: result.Append, Values: values}}
	}
	tables := analyze(t, r)
	var exported struct{ Latencies []jsonLatency }
	must(t, json.Unmarshal([]byte(export(t, "json", tables)), &exported))
	if last := exported.Latencies[len(exported.Latencies)-1]; last.Disk != result.RealDisk || *last.Varied != r.Study.Disks[3].Varied.Value {
		t.Errorf("got %+v", last)
	}
	wantMatch(t, export(t, "csv", tables), `,varied,value\n`, `\ntuned,real,.*,memory,134217728\n`)
	wantMatch(t, export(t, "bench", tables), `BenchmarkStep/config=tuned/memory=128MiB/step=1/`)
	wantMatch(t, export(t, "svg", tables), `Lookup p99, for a client, by memory`)
	paths, err := WritePercentileTables(t.TempDir(), tables)
	must(t, err)
	if distinct := slices.Compact(slices.Sorted(slices.Values(paths))); len(distinct) != len(r.Study.Disks)*2 {
		t.Errorf("got the files %q, want one for each value and configuration", paths)
	}
}

func TestSweep_DescribesASingleConfiguration(t *testing.T) {
	wantMatch(t, render(t, wide.Text, analyze(t, overMemory("tuned"))),
		`^tuned with 64 MiB to 1 GiB of memory: for a client, the append p99 goes from [\d.]+ [µm]s to [\d.]+ ms and `)
}

func TestSweep_ClaimsNothingAtAValueWithoutRuns(t *testing.T) {
	r := overMemory("plain", "tuned")
	r.Runs = slices.DeleteFunc(r.Runs, func(run *result.Run) bool { return run.Condition == "memory=128MiB" })
	tables := analyze(t, r)
	wantMatch(t, render(t, wide.Text, tables), `With 64 MiB of memory, clients see [\d.]+× faster lookups \(p99\)\. `+
		`There is no verdict with 128 MiB of memory\.`)
	html(t, tables)
}

func TestSweep_OfASettingComparesEachValueWithTheBaseline(t *testing.T) {
	r := oneLoad(6, model{"plain", 4e4}, model{"a", 4e4}, model{"b", 4e5}, model{"c", 4e5})
	for i := 1; i <= 3; i++ {
		r.Study.Configs[i].Variant = &result.Variant{Curve: "tuned", Value: result.Value{Field: "window", Text: fmt.Sprint(i), Number: float64(i)}}
	}
	tables := analyze(t, r)
	wantMatch(t, render(t, wide.Text, tables), `(?m)^tuned vs plain: with window at 2 and 3, clients see [\d.–]+× faster`)
	wantMatch(t, html(t, tables), `aria-label="Append p99, for a client, by window"`)
	wantMatch(t, export(t, "csv", tables), `\nb,real,.*,window,2\n`)
}

func TestSweep_OfASearchDrawsTheHighestRates(t *testing.T) {
	r := synthetic(1, threeStores[:2]...)
	runs, d := r.Runs, r.Study.Disks[0]
	r.Runs, r.Study.Disks = nil, nil
	for _, producers := range []float64{1, 4} {
		d.Varied = &result.Varied{Value: result.Value{Field: "producers", Text: fmt.Sprint(producers), Number: producers}, Workload: r.Study.Workload}
		r.Study.Disks = append(r.Study.Disks, d)
		for _, run := range runs {
			repeated := *run
			repeated.Condition = d.Key()
			r.Runs = append(r.Runs, &repeated)
		}
	}
	top, tables, _ := strings.Cut(html(t, analyze(t, r)), "<table")
	if strings.Contains(tables, "vs disk") {
		t.Error("two values were compared as if they were disks")
	}
	wantMatch(t, top, `aria-label="Highest rate, in appends per second, by producers"`, `<title>locked with producers at 4: [\d,]+/s`)
}
