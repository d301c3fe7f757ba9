package report

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// addOperations adds n operations of one length to the first interval of a run.
func addOperations(run *result.Run, m result.Metric, length time.Duration, n int64) {
	first := slices.IndexFunc(run.Intervals, func(in result.Interval) bool { return in.Metric == m })
	run.Intervals[first].Values.Record(int64(length), n)
	run.Steps[0].Latency[m] = result.Summarize(run.MergedDist(0, m))
}

// drawnOverTime returns the page in a file from its first heat map to its last.
func drawnOverTime(t *testing.T, path string) string {
	page := readFile(t, path)
	_, drawn, _ := strings.Cut(page[:strings.LastIndex(page, "</svg>")], `class="chart timeline`)
	return drawn
}

func TestHTML_DrawsOnlyTheRunWithTheLongestStall(t *testing.T) {
	const short, long = 511 * time.Millisecond, 733 * time.Millisecond
	for _, m := range []result.Metric{result.Append, result.Lookup, result.EndToEnd} {
		r := oneLoad(3, threeStores[2])
		addOperations(r.Runs[0], m, short, 1)
		addOperations(r.Runs[1], m, long, 1)
		path := filepath.Join(t.TempDir(), PageFile)
		must(t, WriteHTML(path, analyze(t, r)))
		drawn := drawnOverTime(t, path)
		if !strings.Contains(drawn, formatDuration(long)) || strings.Contains(drawn, formatDuration(short)) {
			t.Errorf("%s: want the stall of %v to be drawn, and not that of %v", m, long, short)
		}
	}
}

func TestTimeline_TakesNoRateFromTheInstantAfterAStep(t *testing.T) {
	const instant = 2 * time.Millisecond
	run := &result.Run{Samples: []result.Sample{
		{End: time.Second, ReadBytes: 40e6, WrittenBytes: 40e6, TotalCPU: time.Second},
		{
			Start: time.Second, End: time.Second + instant,
			ReadBytes: 1e6, WrittenBytes: 1e6, StolenCPU: instant, TotalCPU: instant,
		},
	}}
	for _, lane := range machineLanes(run) {
		if lane.Peak > 41 {
			t.Errorf("%s has a peak of %.0f %s", lane.Name, lane.Peak, lane.Unit)
		}
	}
}

func TestTimeline_SaysWhyAnOperationHasNoValues(t *testing.T) {
	timeline := newTimeline(&result.Run{Store: result.Store{
		Unsupported: []result.Metric{result.Lookup},
		Unmeasured:  []result.Metric{result.Dispatch},
	}})
	chart.AlignTimelines(timeline)
	for _, reason := range []string{notSupported, notMeasured} {
		if !strings.Contains(timeline.Draw().SVG(), reason) {
			t.Errorf("no lane says %q", reason)
		}
	}
}
