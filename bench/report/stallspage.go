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
	measured := explained(traced)
	groups := causeGroups(measured)
	p := &stallsPage{
		Title:  causesTitle,
		Before: slices.Concat([]string{title}, traceConditions(measured), causesLegend(groups)),
		Notes:  traceNotes(traced),
		Shares: namedShares(measured),
	}
	var names []string
	for _, t := range measured {
		names = append(names, t.name())
	}
	colors := colorsOf(names)
	var timelines []*chart.Timeline
	for _, t := range measured {
		p.Legend = append(p.Legend, chart.Key{Name: t.name(), Class: colors[t.name()]})
		section := newTraceSection(t, colors[t.name()])
		p.Traces = append(p.Traces, section)
		timelines = append(timelines, section.Time)
	}
	chart.AlignTimelines(timelines...)
	for _, group := range groups {
		p.Operations = append(p.Operations, newOperationBars(group, barScale(group, groups), p.Legend))
	}
	return pageTemplate.Execute(w, page{Name: title, Stalls: p})
}

// barScale returns the loss per second that fills a bar. An operation has its own scale, because
// many concurrent lookups would dwarf the appends. The other groups share the scale of the whole
// page.
func barScale(group causeGroup, all []causeGroup) (highest float64) {
	if slices.Contains(storeOperations, group.operation) {
		all = []causeGroup{group}
	}
	for _, g := range all {
		for _, r := range g.rows {
			for _, l := range r.losses {
				highest = max(highest, l.perSecond)
			}
		}
	}
	return highest
}

func newOperationBars(group causeGroup, highest float64, traces []chart.Key) operationBars {
	o := operationBars{Name: group.operation}
	for _, r := range group.rows {
		cause := causeBars{Name: r.label}
		for i, l := range r.losses {
			b := bar{Class: traces[i].Class, Text: l.rate(), Tip: traces[i].Name}
			if l.total > 0 {
				b.Share = l.perSecond / highest
				b.Tip += fmt.Sprintf(": total %s, longest %s", duration(l.total), l.longestText())
			}
			cause.Bars = append(cause.Bars, b)
		}
		o.Causes = append(o.Causes, cause)
	}
	return o
}

func newTraceSection(t Traced, class string) traceSection {
	const numbered = 12
	notable := notableStalls(t.Explanation, numbered)
	timeline := &chart.Timeline{Length: t.Explanation.Duration}
	if t.Run != nil {
		timeline = newTimeline(t.Run)
	}
	timeline.Title = Shorten(t.name(), 40)
	timeline.Class = class
	timeline.Lanes = slices.Insert(timeline.Lanes, 0, stallsLane(t, notable))
	return traceSection{
		Title:   t.longestTitle(),
		Time:    timeline,
		Notable: stallsGrid(t, notable, notable),
		All:     stallsGrid(t, longestFirst(t.Explanation.Longest), notable),
	}
}

func stallsLane(t Traced, notable []explain.Stall) chart.Lane {
	lane := chart.Lane{Name: "Longest stalls", WhyEmpty: "none", Layers: make([][]chart.Span, 1)}
	for _, s := range longestFirst(t.Explanation.Longest) {
		span := chart.Span{From: t.elapsed(s), To: t.elapsed(s) + s.Duration, Value: float64(s.Duration)}
		lane.Layers[0] = append(lane.Layers[0], span)
		if span.Value > lane.Peak {
			lane.Peak, lane.PeakAt = span.Value, span.From
		}
	}
	for _, s := range notable {
		lane.Pins = append(lane.Pins, chart.Pin{
			At:    t.elapsed(s),
			Value: float64(s.Duration),
			Label: numberOf(s, notable),
			Tip:   fmt.Sprintf("%s, %s, %s: %s", t.when(s), printable(s.Operation), duration(s.Duration), causeOf(s)),
		})
	}
	return lane
}

func stallsGrid(t Traced, stalls, notable []explain.Stall) *grid {
	g := newGrid("#", "start", "<where", "length", "<cause")
	for _, s := range stalls {
		g.add(numberOf(s, notable), t.when(s), printable(s.Operation), duration(s.Duration), causeOf(s))
	}
	return g
}

// numberOf returns the number that links a notable stall in the chart to the table, and otherwise
// "".
func numberOf(s explain.Stall, notable []explain.Stall) string {
	i := slices.Index(notable, s)
	if i < 0 {
		return ""
	}
	return strconv.Itoa(i + 1)
}
