package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/perf/benchfmt"
	"golang.org/x/perf/benchmath"

	"commitlab/bench/report/chart"
)

// This file makes the tables of the READMEs from the output of the Go benchmarks.

// A benchOutput holds the runs in the output of go test -bench. A case is the name of a benchmark
// without its configuration, such as Write/body=100/batch=1/queues=64.
type benchOutput struct {
	cases, configs []string // in the order of their first runs
	runs           map[benchKey][]float64
}

type benchKey struct{ benchCase, config, unit string }

func parseBenchOutput(t *testing.T, text string) *benchOutput {
	t.Helper()
	o := &benchOutput{runs: make(map[benchKey][]float64)}
	reader := benchfmt.NewReader(strings.NewReader(text), "benchmarks")
	for reader.Scan() {
		switch record := reader.Result().(type) {
		case *benchfmt.SyntaxError:
			t.Fatal(record)
		case *benchfmt.Result:
			o.add(record)
		}
	}
	must(t, reader.Err())
	return o
}

func (o *benchOutput) add(r *benchfmt.Result) {
	base, parts := r.Name.Parts()
	benchCase, config := string(base), ""
	for _, part := range parts {
		if name, ok := strings.CutPrefix(string(part), "/config="); ok {
			config = name
		} else if part[0] == '/' { // and not the number of CPUs
			benchCase += string(part)
		}
	}
	if !slices.Contains(o.cases, benchCase) {
		o.cases = append(o.cases, benchCase)
	}
	if !slices.Contains(o.configs, config) {
		o.configs = append(o.configs, config)
	}
	for _, v := range r.Values { // only times have an original unit, which is nanoseconds
		key := benchKey{benchCase, config, v.OrigUnit}
		o.runs[key] = append(o.runs[key], v.OrigValue)
	}
}

// sample returns nil if there are no such runs.
func (o *benchOutput) sample(benchCase, config, unit string) *benchmath.Sample {
	runs := o.runs[benchKey{benchCase, config, unit}]
	if len(runs) == 0 {
		return nil
	}
	return benchmath.NewSample(slices.Clone(runs), &benchmath.DefaultThresholds)
}

func medianOfRuns(s *benchmath.Sample) float64 {
	return benchmath.AssumeNothing.Summary(s, 0.95).Center
}

// minBenchFactor is the smallest difference that the tables name.
const minBenchFactor = 1.1

// tunedRatio returns the median of tuned divided by that of another configuration. It returns 1 if one
// of them did not run, if the difference is small, or if benchstat would not show it.
func (o *benchOutput) tunedRatio(benchCase, other, unit string) float64 {
	ours, theirs := o.sample(benchCase, "tuned", unit), o.sample(benchCase, other, unit)
	if ours == nil || theirs == nil {
		return 1
	}
	ratio, test := medianOfRuns(ours)/medianOfRuns(theirs), benchmath.AssumeNothing.Compare(ours, theirs)
	if test.P > test.Alpha || max(ratio, 1/ratio) <= minBenchFactor {
		return 1
	}
	return ratio
}

// jobRatio is like tunedRatio, but counts a difference if all rounds agree on it. The stores take turns,
// so a slow minute of the machine hides nothing. Six rounds agree by chance once in 32 times.
func (o *benchOutput) jobRatio(benchCase, peer, unit string) float64 {
	ours, theirs := o.runs[benchKey{benchCase, "tuned", unit}], o.runs[benchKey{benchCase, peer, unit}]
	ratio := medianOfRuns(o.sample(benchCase, "tuned", unit)) / medianOfRuns(o.sample(benchCase, peer, unit))
	for round := range ours {
		if ours[round] > theirs[round] != (ratio > 1) {
			return 1
		}
	}
	if max(ratio, 1/ratio) <= minBenchFactor {
		return 1
	}
	return ratio
}

// jobUnits returns the units of a job's elapsed time and CPU time.
func jobUnits(benchCase string) (elapsed, cpu string) {
	if strings.HasPrefix(benchCase, "Restart") {
		return "ns/restart", "cpu-ns/restart"
	}
	return "ns/message", "cpu-ns/message"
}

// notRun is the cell of a store that cannot do a job.
const notRun = "–"

// twoDigits rounds to two significant digits. The runs of a job agree on no more.
func twoDigits(v float64) float64 {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'e', 1, 64), 64)
	return rounded
}

// jobSpeed gives the median rate of a job, or the time of a restart.
func (o *benchOutput) jobSpeed(benchCase, config string) string {
	unit, _ := jobUnits(benchCase)
	switch elapsed := o.sample(benchCase, config, unit); {
	case elapsed == nil:
		return notRun
	case unit == "ns/message":
		return chart.ShortNumber(twoDigits(1e9/medianOfRuns(elapsed))) + "/s"
	default:
		return chart.RoundDuration(twoDigits(medianOfRuns(elapsed)))
	}
}

// jobCell gives the speed of a job, and then its median CPU time.
func (o *benchOutput) jobCell(benchCase, config string) string {
	speed := o.jobSpeed(benchCase, config)
	if speed == notRun {
		return notRun
	}
	_, cpuUnit := jobUnits(benchCase)
	return fmt.Sprintf("%s (%s)", speed, chart.RoundDuration(twoDigits(medianOfRuns(o.sample(benchCase, config, cpuUnit)))))
}

// jobVerdict compares tuned with a peer. It names a loss of CPU time that the speed does not show.
func (o *benchOutput) jobVerdict(benchCase, peer string) string {
	elapsedUnit, cpuUnit := jobUnits(benchCase)
	elapsed, cpu := o.jobRatio(benchCase, peer, elapsedUnit), o.jobRatio(benchCase, peer, cpuUnit)
	verdict := "no clear difference"
	switch {
	case elapsed > 1:
		return fmt.Sprintf("**%.1f× slower**", elapsed)
	case elapsed < 1:
		verdict = fmt.Sprintf("%.1f× faster", 1/elapsed)
	}
	if cpu > 1 {
		verdict += fmt.Sprintf(", but **%.1f× the CPU time**", cpu)
	}
	return verdict
}

// A mainJob is a row of the README's table.
type mainJob struct{ label, benchCase string }

// mainJobTable has the speed of each store in some jobs, and compares tuned with the fastest peer.
func (o *benchOutput) mainJobTable(t *testing.T, jobs []mainJob) string {
	table := tableHead("", "Go store", "RocketMQ", "Kafka", "Pebble", "Go store against the fastest peer")
	for _, job := range jobs {
		if !slices.Contains(o.cases, job.benchCase) {
			t.Fatalf("there are no runs of %s", job.benchCase)
		}
		cells := []string{job.label, o.jobSpeed(job.benchCase, "tuned")}
		unit, _ := jobUnits(job.benchCase)
		fastest, least := "", math.Inf(1)
		for _, peer := range []string{"rocketmq", "kafka", "pebble"} {
			cells = append(cells, o.jobSpeed(job.benchCase, peer))
			if runs := o.sample(job.benchCase, peer, unit); runs != nil && medianOfRuns(runs) < least {
				fastest, least = peer, medianOfRuns(runs)
			}
		}
		table += tableLine(append(cells, o.jobVerdict(job.benchCase, fastest))...)
	}
	return table
}

// jobTable has a row for each case and a column for each store.
func (o *benchOutput) jobTable() string {
	head := []string{"speed (CPU time for each)"}
	for _, config := range o.configs {
		head = append(head, "`"+config+"`")
	}
	table := tableHead(head...)
	for _, benchCase := range o.cases {
		cells := []string{caseLabel(benchCase)}
		for _, config := range o.configs {
			cells = append(cells, o.jobCell(benchCase, config))
		}
		table += tableLine(cells...)
	}
	return table
}

// benchTimes lists the units in which a loss counts.
var benchTimes = []struct{ unit, label string }{
	{"ns/op", "mean"}, {"p50-ns/op", "p50"}, {"p99-ns/op", "p99"}, {"p99.9-ns/op", "p99.9"},
	{"ns/message", "time"}, {"cpu-ns/message", "CPU time"}, {"ns/restart", "time"}, {"cpu-ns/restart", "CPU time"},
}

// lossTable has a row for each case in which tuned is clearly slower than one of the rivals.
func (o *benchOutput) lossTable(rivals []string) string {
	table := tableHead("than", "benchmark", "what is slower in `tuned`")
	for _, rival := range rivals {
		for _, benchCase := range o.cases {
			if slower := o.lossesTo(rival, benchCase); slower != "" {
				table += tableLine("`"+rival+"`", caseLabel(benchCase), slower)
			}
		}
	}
	return table
}

func (o *benchOutput) lossesTo(rival, benchCase string) string {
	var slower []string
	for _, time := range benchTimes {
		if ratio := o.tunedRatio(benchCase, rival, time.unit); ratio > 1 {
			slower = append(slower, fmt.Sprintf("%s %.1f×", time.label, ratio))
		}
	}
	return strings.Join(slower, ", ")
}

// caseWords has the words for the parts of a case.
var caseWords = map[string]string{
	"body=100": "100 B", "body=1024": "1 KiB", "body=65536": "64 KiB",
	"batch=100": "batches of 100", "queues=2048": "2,048 queues",
	"keys=none": "no keys", "files=evicted": "not cached",
}

// caseLabel describes a case, and leaves out the usual values.
func caseLabel(benchCase string) string {
	parts := strings.Split(benchCase, "/")
	label := "`" + parts[0] + "`"
	for _, part := range parts[1:] {
		if !slices.Contains([]string{"batch=1", "queues=64", "files=cached"}, part) {
			label += ", " + cmp.Or(caseWords[part], part)
		}
	}
	return label
}

func tableLine(cells ...string) string { return "| " + strings.Join(cells, " | ") + " |\n" }

func tableHead(cells ...string) string {
	return tableLine(cells...) + strings.Repeat("|---", len(cells)) + "|\n"
}

func TestBenchTables_GoldenNamesOnlyClearDifferences(t *testing.T) {
	var text strings.Builder
	for i := range 6 {
		run := func(name, config string, elapsed, cpu int) {
			fmt.Fprintf(&text, "Benchmark%s/config=%s/body=100/batch=1-2 1 %d cpu-ns/message %d ns/message\n", name, config, cpu+i, elapsed+i)
		}
		run("Write", "tuned", 1000, 3000)
		run("Write", "rocketmq", 4000, 2000)
		run("Write", "kafka", 500, 2900)
		run("Replay", "tuned", 1000, 3000)
		run("Replay", "rocketmq", 2000, 2000)
		run("Find", "tuned", 1000, 1000)
		run("Find", "rocketmq", 100+i%2*1000, 1000) // lower at the median, but the runs overlap
	}
	o := parseBenchOutput(t, text.String())
	jobs := []mainJob{{"write", "Write/body=100/batch=1"}, {"read", "Replay/body=100/batch=1"}, {"find", "Find/body=100/batch=1"}}
	got := o.mainJobTable(t, jobs) + "\n" + o.jobTable() + "\n" + o.lossTable([]string{"rocketmq", "kafka"})
	wantFile(t, "testdata/benchtables.md", got)
}
