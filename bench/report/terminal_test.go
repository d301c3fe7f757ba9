package report

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

// wide is a terminal on which nothing wraps.
var wide = Terminal{Columns: 1000}

func TestText_FitsTheTerminalAndKeepsEveryValue(t *testing.T) {
	if testing.Short() {
		t.Skip("renders a large study; run without -short")
	}
	for name, r := range map[string]*result.Result{
		"one load": firstStep(troubled()),
		"verdicts": oneLoad(6, threeStores...),
		"four":     oneLoad(6, append(slices.Clone(threeStores), model{"rocketmq", 2e4})...),
		"run":      synthetic(1, threeStores[1]),
		"troubled": troubled(),
		"disks":    withDisk(synthetic(2, threeStores...)),
	} {
		tables := analyze(t, r)
		values := regexp.MustCompile(`[\d.]+( [µm]s|×)`).FindAllString(render(t, wide.Text, tables), -1)
		for _, out := range []Terminal{{Columns: 80}, {Columns: 50}, {Columns: 50, ShowIntervals: true}} {
			text := render(t, out.Text, tables)
			for line := range strings.SplitSeq(text+render(t, out.Provisional, tables), "\n") {
				tooLong := textWidth(line) > out.Columns && len(strings.Fields(line)) > 1
				if tooLong || strings.Contains(line, "\x1b") {
					t.Errorf("%s on %+v has the line %q", name, out, line)
				}
			}
			for _, value := range values {
				if !strings.Contains(text, value) {
					t.Errorf("%s on %+v omits %s", name, out, value)
				}
			}
		}
	}
}

func TestText_ShowsThreeConfigurationsSideBySideIn80Columns(t *testing.T) {
	text := render(t, Terminal{Columns: 80}.Text, analyze(t, oneLoad(6, threeStores...)))
	if !regexp.MustCompile(`plain +locked +tuned`).MatchString(text) {
		t.Errorf("got\n%s", text)
	}
}

func TestText_KeepsATableDespiteALongNameOrInterval(t *testing.T) {
	g := newGrid(unnamedColumn, "broker.conf", "rocketmq-2+useReentrantLockWhenPutMessage=false", unnamedColumn)
	g.repeatedColumns = 2
	ratio := &compare.Ratio{Value: 2.1, Bound: compare.Exact, Low: 1 / 7.6, High: 5.9, SampleCount: compare.MinRuns}
	g.addRow("  lookup p99 in a destroy", "25.4 ms", "52.7 ms")[3] = latencyScale.ratioCell(ratio, compare.TooFewValues, showIntervals)
	text := strings.Join(Terminal{Columns: 80}.tableLines(g), "\n")
	if !regexp.MustCompile(`25.4 ms +52.7 ms +\(2.1× slower\)`).MatchString(text) || !strings.Contains(text, "5.9×") {
		t.Errorf("the values and the verdict are not on one line, or the interval is lost:\n%s", text)
	}
}

func TestText_ColorKeepsTheLayout(t *testing.T) {
	tables := analyze(t, oneLoad(6, threeStores...))
	for _, width := range []int{50, 80} {
		plain := render(t, Terminal{Columns: width}.Text, tables)
		colored := render(t, Terminal{Columns: width, Color: true}.Text, tables)
		if colored == plain || regexp.MustCompile("\x1b\\[\\d+m").ReplaceAllString(colored, "") != plain {
			t.Errorf("got\n%s\nwant this in color:\n%s", colored, plain)
		}
	}
}

func TestReport_ShowsAStallThatThePercentilesHide(t *testing.T) {
	const length = 512 * time.Millisecond
	for _, m := range compare.Operations {
		r := oneLoad(3, threeStores[2])
		run := r.Runs[1]
		late := slices.IndexFunc(run.Intervals, func(in result.Interval) bool { return in.Metric == m && in.Start > 0 })
		in := run.Intervals[late]
		in.Values.Record(int64(length), 1)
		run.Steps[0].Latency[m] = result.Summarize(run.MergedDist(0, m))

		tables := analyze(t, r)
		want := []compare.Stall{{Metric: m, Length: length, RunNumber: run.Block, At: (in.Start + in.End) / 2}}
		if got := tables[0].Comparison.Sides[0].Stalls; !slices.Equal(got, want) {
			t.Errorf("got the stalls %+v, want %+v", got, want)
		}
		if text := render(t, wide.Text, tables); !strings.Contains(text, formatDuration(length)) {
			t.Errorf("the stall of %s is missing:\n%s", m, text)
		}
	}
}

func TestText_ReportsALateGeneratorWithOrWithoutStolenTime(t *testing.T) {
	for _, c := range []struct {
		stolen float64
		late   bool
		want   string
	}{{0.02, false, ""}, {0.2, true, lateNote}, {0.2, false, stolenNote}, {0, true, lateNote}} {
		r := oneLoad(1, threeStores[0])
		step := &r.Runs[0].Steps[0]
		step.Usage.StolenCPU = time.Duration(c.stolen * float64(step.Usage.TotalCPU))
		if c.late {
			step.Latency[result.Lateness] = step.Latency[result.Append]
		}
		text := render(t, wide.Text, analyze(t, r))
		for part, want := range map[string]bool{
			stolenNote:              c.want == stolenNote,
			formatPercent(c.stolen): c.stolen > 0,
			lateNote:                c.want == lateNote,
		} {
			if strings.Contains(text, part) != want {
				t.Errorf("%+v: want %q: %v, got\n%s", c, part, want, text)
			}
		}
	}
}

func TestReport_DescribesConfigurationsAndMissedLimits(t *testing.T) {
	r := oneLoad(1, model{"slow", 4000})
	r.Study.Configs[0].Doc = "a slow store"
	r.Study.Objective.PutP99 = 43 * time.Millisecond
	tables := analyze(t, r)
	for _, got := range []string{render(t, wide.Text, tables), html(t, tables)} {
		if !strings.Contains(got, "a slow store") || !strings.Contains(got, " 43 ms") {
			t.Errorf("got\n%.2000s", got)
		}
	}
}
