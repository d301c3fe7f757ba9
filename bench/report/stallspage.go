package report

import (
	"fmt"
	"io"
	"slices"
	"strconv"

	"commitlab/bench/explain"
	"commitlab/bench/report/chart"
)

// A stallsPage holds what page.html shows of traces.
type stallsPage struct {
	Title         string
	Before, Notes []string
	Legend        []chart.Key
	Operations    []operationBars
	Shares        []fact
	Traces        []traceSection
}

type operationBars struct {
	Name   string
	Causes []causeBars
}

type causeBars struct {
	Name string
	Bars []bar // one for each trace
}

type bar struct {
	Class, Text, Tip string
	Share            float64 // of the full length
}

// A traceSection shows the longest stalls of one trace.
type traceSection struct {
	Title        string
	Time         *chart.Timeline
	Notable, All *grid
}

// StallsHTML writes one page that needs no other file. It has the causes as bars, and the longest
// stalls of each trace over time.
func StallsHTML(w io.Writer, title string, traced []Traced) error {
	usableTraces := withExplanation(traced)
	groups := causeGroups(usableTraces)
	p := &stallsPage{
		Title:  causesTitle,
		Before: slices.Concat([]string{title}, traceConditions(usableTraces), causesLegend(groups)),
		Notes:  traceNotes(traced),
		Shares: explainedShares(usableTraces),
	}
	var names []string
	for _, t := range usableTraces {
		names = append(names, t.name())
	}
	colors := colorsOf(names)
	var timelines []*chart.Timeline
	for _, t := range usableTraces {
		p.Legend = append(p.Legend, chart.Key{Name: t.name(), Class: colors[t.name()]})
		section := newTraceSection(t, colors[t.name()])
		p.Traces = append(p.Traces, section)
		timelines = append(timelines, section.Time)
	}
	chart.AlignTimelines(timelines...)
	for _, group := range groups {
		p.Operations = append(p.Operations, newOperationBars(group, lossOfFullBar(group, groups), p.Legend))
	}
	return pageTemplate.Execute(w, page{Name: title, Stalls: p})
}

// lossOfFullBar returns the loss that a full-length bar stands for in a group's chart. Normally
// that is the highest loss in all groups. Each operation of the store is instead scaled to its own
// highest loss, because many concurrent lookups would dwarf the appends.
func lossOfFullBar(group causeGroup, all []causeGroup) (highestMsPerSecond float64) {
	sameScale := all
	if slices.Contains(storeOperations, group.operation) {
		sameScale = []causeGroup{group}
	}
	for _, g := range sameScale {
		for _, r := range g.rows {
			for _, l := range r.losses {
				highestMsPerSecond = max(highestMsPerSecond, l.msPerSecond)
			}
		}
	}
	return highestMsPerSecond
}

// newOperationBars returns a bar for each cause in a group and each trace. fullBarLoss is the loss
// per second that a bar of full length stands for.
func newOperationBars(group causeGroup, fullBarLoss float64, traces []chart.Key) operationBars {
	o := operationBars{Name: group.operation}
	for _, r := range group.rows {
		cause := causeBars{Name: r.label}
		for i, l := range r.losses {
			b := bar{Class: traces[i].Class, Text: l.perSecondText(), Tip: traces[i].Name}
			if l.total > 0 {
				b.Share = l.msPerSecond / fullBarLoss
				b.Tip += fmt.Sprintf(": total %s, longest %s", formatDuration(l.total), l.longestText())
			}
			cause.Bars = append(cause.Bars, b)
		}
		o.Causes = append(o.Causes, cause)
	}
	return o
}

// newTraceSection returns the timeline of a trace and the tables of its stalls. The top lane
// (horizontal strip) of the timeline shows the stalls. If the trace belongs to a run, the lanes
// below show that run's measurements.
func newTraceSection(t Traced, colorClass string) traceSection {
	const maxNotable = 12
	notable := notableStalls(t.Explanation, maxNotable)
	timeline := &chart.Timeline{Length: t.Explanation.Duration}
	if t.Run != nil {
		timeline = newTimeline(t.Run)
	}
	timeline.Title = Shorten(t.name(), 40)
	timeline.Class = colorClass
	timeline.Lanes = slices.Insert(timeline.Lanes, 0, stallsLane(t, notable))
	return traceSection{
		Title:   t.longestTitle(),
		Time:    timeline,
		Notable: stallsGrid(t, notable, notable),
		All:     stallsGrid(t, longestFirst(t.Explanation.Longest), notable),
	}
}

// stallsLane returns a lane with the longest stalls of a trace, and a numbered pin on each notable
// one.
func stallsLane(t Traced, notable []explain.Stall) chart.Lane {
	lane := chart.Lane{Name: "Longest stalls", WhyEmpty: "none", Layers: make([][]chart.Span, 1)}
	for _, s := range longestFirst(t.Explanation.Longest) {
		start := t.startOffset(s)
		span := chart.Span{From: start, To: start + s.Duration, Value: float64(s.Duration)}
		lane.Layers[0] = append(lane.Layers[0], span)
		if span.Value > lane.Peak {
			lane.Peak, lane.PeakAt = span.Value, span.From
		}
	}
	for _, s := range notable {
		lane.Pins = append(lane.Pins, chart.Pin{
			At:    t.startOffset(s),
			Value: float64(s.Duration),
			Label: stallNumber(s, notable),
			Tip: fmt.Sprintf("%s, %s, %s: %s",
				t.formatStart(s), printable(s.Operation), formatDuration(s.Duration), causeOf(s)),
		})
	}
	return lane
}

// stallsGrid has a row for each of the stalls. Only the notable ones get a number.
func stallsGrid(t Traced, stalls, notable []explain.Stall) *grid {
	g := newGrid("#", "start", leftAligned+"where", "length", leftAligned+"cause")
	for _, s := range stalls {
		g.addRow(stallNumber(s, notable), t.formatStart(s), printable(s.Operation),
			formatDuration(s.Duration), causeOf(s))
	}
	return g
}

// stallNumber returns the position of s in notable, from 1, or "" if s is not notable. The chart
// and the table show the same number.
func stallNumber(s explain.Stall, notable []explain.Stall) string {
	i := slices.Index(notable, s)
	if i < 0 {
		return ""
	}
	return strconv.Itoa(i + 1)
}
