package report

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
)

const (
	effectsTitle   = "What each technique buys"
	effectsUnit    = "with the technique ÷ without it"
	effectsCaption = "Lines are 95 % intervals, and arrows open ends. A hollow point is a bound or has too few values."
	effectsNote    = "Each value is " + effectsUnit + ", with its 95 % interval. " +
		"The p99 is that of the latency which the technique should help. " +
		"It and the costs are compared at the highest step that both configurations sustained, and are missing if there is none. " +
		"Memory is the part that the kernel cannot reclaim at once: anonymous, locked and dirty pages. " +
		"CPU time and bytes written are per message."
)

// hasEffects reports whether a ladder compares techniques. Their effects are then its answer. All
// tables of a study list the same techniques.
func hasEffects(tables []*compare.Table) bool { return len(tables[0].Effects) > 0 }

// effectsText writes the short answer in 80 columns, which have room only for the interval of the
// highest rate.
func effectsText(w io.Writer, tables []*compare.Table) error {
	sections := [][]string{{effectsTitle + ": " + effectsUnit}}
	for _, t := range tables {
		g := newGrid("<disk "+t.Disk.String(), "<highest rate", "<verdict", "p99", "mem", "CPU", "bytes")
		for _, e := range t.Effects {
			g.add(e.Name, factorWithInterval(e.Rate), string(e.Verdict),
				markedFactor(e.Latency)+fewMarkOf(e), markedFactor(e.Memory), markedFactor(e.StoreCPU), markedFactor(e.WrittenBytes))
		}
		sections = append(sections, g.lines())
	}
	sections = append(sections, wrapAll(shortfallLines(tables)...))
	prose := []string{
		"p99 (of the latency to be helped), unreclaimable memory, CPU time and bytes written are compared at the highest step that both sustained. " +
			"~ the 95 % interval includes 1; " + fewMark + " too few values",
		workload(tables[0]), method(tables),
	}
	for _, warning := range warnings(tables) {
		prose = append(prose, "note: "+oneLine(warning))
	}
	return writeSections(w, append(sections, []string{Wrap(strings.Join(prose, "\n"))})...)
}

// effectsGrid has all effects with their intervals, in one row for each technique and disk.
func effectsGrid(tables []*compare.Table) *grid {
	g := newGrid("<technique", "<disk", "<highest rate", "<verdict", "<p99", "<of", "<memory", "<CPU time", "<bytes written", "<system call")
	for i := range tables[0].Effects {
		for _, t := range tables {
			e, where := t.Effects[i], "no common step"
			if e.Load != nil {
				where = metricName(e.Helps) + " at " + rate(t.Axis, t.Axis.Of(*e.Load))
			}
			cells := g.add(e.Name, t.Disk.String(), factorWithInterval(e.Rate), string(e.Verdict), factorWithInterval(e.Latency)+fewMarkOf(e), where,
				factorWithInterval(e.Memory), factorWithInterval(e.StoreCPU), factorWithInterval(e.WrittenBytes), e.Call)
			cells[3].Class = verdictClass(e.Verdict)
		}
	}
	return g
}

// effectsFigure returns the chart of the effects, which has a series for each disk.
func effectsFigure(tables []*compare.Table) chart.Figure {
	rates := chart.Forest{Title: "Highest rate (higher is better)", XLabel: effectsUnit}
	p99s := chart.Forest{Title: "p99 that it should help (lower is better)", XLabel: effectsUnit}
	for i, first := range tables[0].Effects {
		rateRow := chart.ForestRow{Label: shorten(first.Name, chart.ForestLetters)}
		p99Row := rateRow
		for _, t := range tables {
			e := t.Effects[i]
			rateRow.Estimates = append(rateRow.Estimates, estimate(t.Disk.String(), e.Rate, false))
			p99Row.Estimates = append(p99Row.Estimates, estimate(t.Disk.String()+", "+metricName(e.Helps), e.Latency, e.LatencyVerdict == compare.TooFewValues))
		}
		rates.Rows, p99s.Rows = append(rates.Rows, rateRow), append(p99s.Rows, p99Row)
	}
	f := chart.Figure{Panels: []chart.Panel{rates, p99s}}
	for i, t := range tables {
		f.Legend = append(f.Legend, chart.Key{Name: "disk " + t.Disk.String(), Class: chart.Class(i)})
	}
	return f
}

func estimate(name string, r *compare.Ratio, few bool) chart.Estimate {
	if r == nil || r.Bound == compare.Unknown {
		return chart.Estimate{}
	}
	return chart.Estimate{Value: r.Value, Low: r.Low, High: r.High, Uncertain: few || r.Bound != compare.Exact, Tip: name + ": " + factorWithInterval(r)}
}

// exportMarkdown writes the table of effects together with its conditions.
func exportMarkdown(w io.Writer, tables []*compare.Table) error {
	if !hasEffects(tables) {
		return errors.New("export: the format markdown is the table of techniques, which needs a study with techniques and several steps")
	}
	conditions := []string{question(tables[0]), workload(tables[0]), method(tables)}
	for _, t := range tables {
		conditions = append(conditions, diskTitle(t))
	}
	for _, f := range studyFacts(tables[0].Study) {
		conditions = append(conditions, f.Name+": "+f.Value)
	}
	var list []string
	for _, line := range slices.Concat(conditions, shortfallLines(tables), warnings(tables)) {
		if line != "" {
			list = append(list, "- "+escapeMarkdown(line))
		}
	}
	return writeSections(w, []string{"# " + effectsTitle}, []string{effectsNote}, effectsGrid(tables).markdown(),
		[]string{escapeMarkdown(fewNote)}, []string{"## Conditions"}, list)
}

func fewMarkOf(e compare.Effect) string {
	if e.LatencyVerdict == compare.TooFewValues && e.Latency != nil {
		return fewMark
	}
	return ""
}

// factor formats a ratio with two decimals, or with fewer or more if it is far from 1.
func factor(v float64) string {
	switch {
	case math.IsInf(v, 1):
		return "∞"
	case v < 0.01:
		return chart.Significant(v, 1)
	case v >= 10:
		return chart.Significant(v, 2)
	}
	return strconv.FormatFloat(v, 'f', 2, 64)
}

// factorWithInterval is a narrower form of ratio.
func factorWithInterval(r *compare.Ratio) string {
	if r == nil || r.Bound == compare.Unknown {
		return ratio(r)
	}
	text := map[compare.Bound]string{compare.AtLeast: "≥", compare.Below: "≤"}[r.Bound] + factor(r.Value)
	if r.Low == 0 && math.IsInf(r.High, 1) {
		return text
	}
	return fmt.Sprintf("%s (%s–%s)", text, factor(r.Low), factor(r.High))
}

// markedFactor formats a ratio without its interval, and marks it if that includes 1.
func markedFactor(r *compare.Ratio) string {
	switch {
	case r == nil || r.Bound == compare.Unknown:
		return chart.NoData
	case r.Low <= 1 && 1 <= r.High:
		return "~" + factor(r.Value)
	}
	return factor(r.Value)
}
