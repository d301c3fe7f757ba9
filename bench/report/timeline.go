package report

import (
	"fmt"
	"slices"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// timelineGroups returns the timelines of a table's notable runs, on the same scales, in one group
// for each configuration. If every configuration has just one timeline, they form a single group.
func timelineGroups(t *compare.Table) (groups [][]*chart.Timeline) {
	for _, row := range t.Rows {
		if len(row.Runs) > 0 {
			groups = append(groups, notableTimelines(t, &row))
		}
	}
	all := slices.Concat(groups...)
	chart.AlignTimelines(all...)
	oneEach := len(all) == len(groups)
	if oneEach && len(all) > 1 {
		return [][]*chart.Timeline{all}
	}
	return groups
}

// notableTimelines returns the timelines of a configuration's median run, of its worst run, and of
// any other run with a reported stall.
func notableTimelines(t *compare.Table, row *compare.Row) (group []*chart.Timeline) {
	add := func(run *result.Run, titleSuffix string) {
		timeline := newTimeline(run)
		timeline.Title = fmt.Sprintf("%s, run %d%s", Shorten(row.Config, 24), run.Block, titleSuffix)
		timeline.Class = configColors(t)[row.Config]
		group = append(group, timeline)
	}
	median, worst := row.MedianRun(), row.WorstRun()
	switch {
	case len(row.Runs) == 1:
		add(median, "")
	case median == worst:
		add(median, ": median and worst")
	default:
		add(median, ": median")
		add(worst, ": worst")
	}
	for _, r := range row.Runs {
		if r.Run != median && r.Run != worst && t.Stalled(r.Run) {
			add(r.Run, ": another stall")
		}
	}
	return group
}

// newTimeline returns the steps, deletions and rolls of a run, with lanes for its latencies, the
// machine's counters and the backlog.
func newTimeline(run *result.Run) *chart.Timeline {
	t := &chart.Timeline{Steps: stepSpans(run), Deletions: deletionSpans(run)}
	for _, at := range run.Rolls {
		t.Rolls = append(t.Rolls, chart.Span{From: at, To: at})
	}
	for _, m := range compare.Operations {
		t.Lanes = append(t.Lanes, latencyLane(run, m))
	}
	t.Lanes = append(t.Lanes, latencyLane(run, result.EndToEnd))
	t.Lanes = append(t.Lanes, machineLanes(run)...)
	t.Lanes = append(t.Lanes, backlogLane(run))
	return t
}

// stepSpans returns the period that each step of a run covered, with its offered rate. Steps
// without intervals are left out.
func stepSpans(run *result.Run) []chart.Span {
	spans := make([]chart.Span, len(run.Steps))
	for _, interval := range run.Intervals {
		if interval.Step >= len(spans) { // the run ended within this step
			continue
		}
		span := &spans[interval.Step]
		if span.To == 0 { // the step's first interval
			span.From = interval.Start
			span.Value = run.Steps[interval.Step].Offered
		}
		span.To = max(span.To, interval.End)
	}
	return slices.DeleteFunc(spans, func(s chart.Span) bool { return s.To == 0 })
}

// deletionSpans returns the period of each deletion. A run records only the end, so the length is
// that of the longest deletion that ended in the same interval.
func deletionSpans(run *result.Run) (spans []chart.Span) {
	const maximaLayer = 0
	intervalMaxima := latencyLane(run, result.Destroy).Layers[maximaLayer]
	for _, endedAt := range run.Deletions {
		// Both lists are in order of time. Skip the intervals before this deletion's end.
		for len(intervalMaxima) > 0 && intervalMaxima[0].To < endedAt {
			intervalMaxima = intervalMaxima[1:]
		}
		span := chart.Span{From: endedAt, To: endedAt}
		if len(intervalMaxima) > 0 && intervalMaxima[0].From <= endedAt {
			span.From -= time.Duration(intervalMaxima[0].Value)
		}
		spans = append(spans, span)
	}
	return spans
}

// latencyLane returns the maximum, the p99 and the median of each interval. These are its three
// layers. The lane also has the overall maximum, or the reason why the store provides no values.
func latencyLane(run *result.Run, m result.Metric) chart.Lane {
	lane := chart.Lane{Name: metricTitles[m], Layers: make([][]chart.Span, 3)}
	switch {
	case !run.Store.Supports(m):
		lane.WhyEmpty = notSupported
	case slices.Contains(run.Store.Unmeasured, m):
		lane.WhyEmpty = notMeasured
	}
	for _, in := range run.Intervals {
		if in.Metric != m || in.Values.Count() == 0 {
			continue
		}
		s := result.Summarize(in.Values)
		for i, value := range []time.Duration{s.Max, s.P99, s.P50} {
			lane.Layers[i] = append(lane.Layers[i], chart.Span{From: in.Start, To: in.End, Value: float64(value)})
		}
		if float64(s.Max) > lane.Peak {
			lane.Peak, lane.PeakAt = float64(s.Max), in.MaxAt()
		}
	}
	return lane
}

// machineLanes returns the disk traffic and the stolen time. Unknown counters get no values.
func machineLanes(run *result.Run) []chart.Lane {
	diskKnown := !run.Store.Remote // the lab does not see a remote broker's disk
	for _, step := range run.Steps {
		if step.Usage.Unknown.Disk {
			diskKnown = false
		}
	}
	var reads, writes, stolen []chart.Span
	for _, s := range mergeShortSamples(run.Samples) {
		span := func(value float64) chart.Span { return chart.Span{From: s.Start, To: s.End, Value: value} }
		seconds := (s.End - s.Start).Seconds()
		if diskKnown && seconds > 0 {
			reads = append(reads, span(float64(s.ReadBytes)/1e6/seconds))
			writes = append(writes, span(float64(s.WrittenBytes)/1e6/seconds))
		}
		if s.TotalCPU > 0 { // 0 if the CPU times are unknown
			stolen = append(stolen, span(100*float64(s.StolenCPU)/float64(s.TotalCPU)))
		}
	}
	return []chart.Lane{
		linearLane("Disk reads", "MB/s", reads),
		linearLane("Disk writes", "MB/s", writes),
		linearLane("Stolen CPU", "%", stolen),
	}
}

// mergeShortSamples merges each very short sample, as at the end of a step, into the previous
// sample. The kernel counts whole requests and ticks, so a single request or tick would give a
// short sample an absurd rate.
func mergeShortSamples(samples []result.Sample) (merged []result.Sample) {
	const minLength = 50 * time.Millisecond
	for _, s := range samples {
		if len(merged) == 0 || s.End-s.Start >= minLength {
			merged = append(merged, s)
			continue
		}
		last := &merged[len(merged)-1]
		last.End = s.End
		last.ReadBytes += s.ReadBytes
		last.WrittenBytes += s.WrittenBytes
		last.StolenCPU += s.StolenCPU
		last.TotalCPU += s.TotalCPU
	}
	return merged
}

// backlogLane shows the store's total backlog. Each value covers the time since the previous sample
// of its step.
func backlogLane(run *result.Run) chart.Lane {
	var spans []chart.Span
	for _, step := range run.Steps {
		for i, b := range step.Backlog {
			bytes := b.Unanswered + b.Unflushed + b.Undispatched + b.Undeleted
			previous := step.Backlog[max(i-1, 0)] // the first sample covers only an instant
			spans = append(spans, chart.Span{From: previous.At, To: b.At, Value: float64(bytes) / 1e6})
		}
	}
	return linearLane("Backlog", "MB", spans)
}

// linearLane returns a lane with one layer, whose peak is in the middle of the highest span.
func linearLane(name, unit string, spans []chart.Span) chart.Lane {
	lane := chart.Lane{Name: name, Unit: unit, Layers: [][]chart.Span{spans}}
	for _, s := range spans {
		if s.Value > lane.Peak {
			lane.Peak, lane.PeakAt = s.Value, (s.From+s.To)/2
		}
	}
	return lane
}
