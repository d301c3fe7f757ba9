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
	Conclusion, Notes, Conditions []string
	Process                       []causeBars // only for a watched process
	ProcessNotes, Legend          []string
	Operations                    []operationBars
	Shares                        []fact
	Traces                        []traceSection
}

type operationBars struct {
	Name   string
	Causes []causeBars
}

type causeBars struct {
	Name, Note, Class string
	Bars              []bar // one for each trace
}

type bar struct {
	Trace, Text, Tip string
	Share            float64 // of the full length
}

// A traceSection shows the longest stalls of one trace.
type traceSection struct {
	Title        string
	Time         *chart.Timeline
	Notable, All *grid
}

// StallsHTML writes one page that needs no other file. It has the conclusion, the causes as bars,
// and the longest stalls of each trace over time. traced is as for [Terminal.Stalls].
func StallsHTML(w io.Writer, title string, traced []Traced) error {
	usableTraces := withExplanation(traced)
	groups := causeGroups(usableTraces)
	p := &stallsPage{
		Conclusion: stallsConclusion(usableTraces),
		Notes:      traceNotes(traced),
		Conditions: slices.Concat([]string{title}, traceConditions(usableTraces), []string{blindSpots(usableTraces)}),
		Legend:     causesLegend(groups),
		Shares:     explainedShares(usableTraces),
	}
	var processRows []causeRow
	if t := usableTraces[0]; t.Run == nil {
		processRows = t.processRows()
		p.ProcessNotes = t.processNotes()
	}
	style := newBarStyle(processRows, groups)
	p.Process = style.bars(processRows, usableTraces)
	for _, group := range groups {
		p.Operations = append(p.Operations, operationBars{group.operation, style.bars(group.rows, usableTraces)})
	}
	var timelines []*chart.Timeline
	for _, t := range usableTraces {
		section := newTraceSection(t, style.colors)
		p.Traces = append(p.Traces, section)
		timelines = append(timelines, section.Time)
	}
	chart.AlignTimelines(timelines...)
	return pageTemplate.Execute(w, page{Name: title, Stalls: p})
}

// A barStyle has the scale and the colors that all bars of a page share.
type barStyle struct {
	fullMsPerSecond float64
	colors          map[explain.Cause]string // the CSS classes of the largest causes; the others are gray
}

func newBarStyle(processRows []causeRow, groups []causeGroup) barStyle {
	rows := slices.Clone(processRows)
	for _, group := range groups {
		rows = append(rows, group.rows...)
	}
	sortRows(rows)
	s := barStyle{colors: map[explain.Cause]string{}}
	for _, r := range rows {
		if r.cause != explain.Other && s.colors[r.cause] == "" && len(s.colors) < chart.ColorCount {
			s.colors[r.cause] = chart.Class(len(s.colors))
		}
		for _, l := range r.losses {
			s.fullMsPerSecond = max(s.fullMsPerSecond, l.msPerSecond)
		}
	}
	return s
}

// bars returns a bar for each row and each trace.
func (s barStyle) bars(rows []causeRow, traced []Traced) (all []causeBars) {
	for _, r := range rows {
		cause := causeBars{Name: r.label, Class: s.colors[r.cause]}
		if r.threads != "" {
			cause.Note = fmt.Sprintf("longest: %s; threads: %s", r.losses[0].longestText(), r.threads)
		}
		for i, l := range r.losses {
			b := bar{Text: l.perSecondText()}
			if len(traced) > 1 {
				b.Trace = traced[i].name()
			}
			if l.total > 0 {
				b.Share = l.msPerSecond / s.fullMsPerSecond
				b.Tip = fmt.Sprintf("total %s, longest %s", formatDuration(l.total), l.longestText())
			}
			cause.Bars = append(cause.Bars, b)
		}
		all = append(all, cause)
	}
	return all
}

// newTraceSection returns the timeline of a trace and the tables of its stalls. The top lane
// (horizontal strip) of the timeline shows the stalls. If the trace belongs to a run, the lanes
// below show that run's measurements.
func newTraceSection(t Traced, colors map[explain.Cause]string) traceSection {
	const maxNotable = 12
	notable := notableStalls(t.Explanation, maxNotable)
	timeline := &chart.Timeline{Length: t.Explanation.Duration}
	if t.Run != nil {
		timeline = newTimeline(t.Run)
	}
	timeline.Title = Shorten(t.name(), 40)
	timeline.Class = "gray"
	timeline.Lanes = slices.Insert(timeline.Lanes, 0, stallsLane(t, notable, colors))
	return traceSection{
		Title:   t.longestTitle(),
		Time:    timeline,
		Notable: stallsGrid(t, notable, notable),
		All:     stallsGrid(t, longestFirst(t.Explanation.Longest), notable),
	}
}

// stallsLane returns a lane with the longest stalls of a trace, and a numbered pin on each notable
// one.
func stallsLane(t Traced, notable []explain.Stall, colors map[explain.Cause]string) chart.Lane {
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
			Class: colors[s.Cause],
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
