package report

import (
	"fmt"
	"slices"

	"commitlab/bench/compare"
	"commitlab/bench/hist"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// latencyTable shows one operation and kind for all configurations.
func (g *group) latencyTable(tag string) table {
	op, kind := compare.SplitTag(tag)
	t := table{
		ID: "latency-" + op + "-" + string(kind), Title: op + " " + string(kind) + " time", Caption: "Time " + explain(kind) + ".",
		Columns: latencyColumns(), op: op,
	}
	for i, s := range compare.Statistics {
		if g.isPrimary(compare.MetricOf(tag, s.Name)) {
			t.Columns[i+1] += primaryMark
			t.Notes = append(t.Notes, primaryNote)
		}
	}
	t.Notes = slices.Compact(t.Notes)
	fewSamples := map[string]bool{}
	late := false
	for _, c := range g.Cells {
		r := latencyRow(c, tag, fewSamples)
		r.Colour = g.styles[c.Label]
		if kind == result.Response && slices.ContainsFunc(c.ShownRuns(), func(r *compare.Run) bool { return r.LateReason() != "" }) {
			r.Label += lateMark
			late = true
		}
		t.Rows = append(t.Rows, r)
		if c.NoValidRuns {
			t.Notes = append(t.Notes, fmt.Sprintf("%s has no run that counts (%s): its figures are shown and not compared.", c.Label, c.State()))
		}
		if s, ok := spreadRow(c, tag); ok {
			t.Rows = append(t.Rows, s)
		}
		t.Rows = append(t.Rows, stageLatencyRows(c, tag, fewSamples)...)
		t.Rows = append(t.Rows, g.ratioRows(c, tag)...)
		if d := c.Latency[tag]; d != nil && d.Extremes.OverRange > 0 {
			t.Notes = append(t.Notes, fmt.Sprintf("%s: %s operations took longer than the %s that a histogram holds; their exact maximum is shown.",
				c.Label, chart.Count(d.Extremes.OverRange), chart.Duration(hist.HighestNs)))
		}
	}
	t.Rows = append(t.Rows, g.noiseRows(tag)...)
	t.Notes = append(t.Notes, markNotes(t.Rows)...)
	if late {
		t.Notes = append(t.Notes, lateNote+g.LateReason(compare.MetricOf(tag, ""))+".")
	}
	if len(fewSamples) > 0 {
		t.Notes = append(t.Notes, fewSamplesNote)
	}
	return t
}

func latencyColumns() []string {
	columns := []string{"configuration"}
	for _, s := range compare.Statistics {
		columns = append(columns, s.Name)
	}
	return columns
}

// unjudgedMark marks response times with runs in which the generator was late.
const (
	lateMark = " ‡"
	lateNote = "‡ Not judged in all runs, and compared only in blocks where it is: "
)

// primaryMark marks what the conclusions are about.
const (
	primaryMark = "*"
	primaryNote = "* Primary metric of the study: the conclusions are about it."
)

func (g *group) isPrimary(m result.Metric) bool { return slices.Contains(g.PrimaryMetrics, m) }

const (
	fewSamplesMark = "†"
	fewSamplesNote = "† Too few independent samples: slow operations came in clusters, or there were few. What is shown did happen; the next study may find another value."
)

// latencyRow is the merged percentiles of a cell. A percentile that stands on
// too few independent samples is marked.
func latencyRow(c *compare.Cell, tag string, fewSamples map[string]bool) row {
	r := row{Kind: value, Label: c.Label}
	for i, v := range compare.Percentiles(c.Latency[tag]) {
		text := chart.Duration(v)
		if name := compare.Statistics[i].Name; c.TooFewSamples(tag, name) {
			text += fewSamplesMark
			fewSamples[name] = true
		}
		r.Cells = append(r.Cells, text)
	}
	return r
}

func spreadRow(c *compare.Cell, tag string) (row, bool) {
	r := row{Kind: spread}
	for i := range compare.Statistics {
		low, high, n := c.Range(tag, i)
		if n < 2 {
			return row{}, false
		}
		r.Label = fmt.Sprintf("%d blocks, min–max", n)
		r.Cells = append(r.Cells, chart.DurationRange(low, high))
	}
	return r, true
}

// ratioRows are the comparison with the first configuration.
func (g *group) ratioRows(c *compare.Cell, tag string) []row {
	first, enough := (*compare.Comparison)(nil), false
	ratios := g.ratioCells(c, tag, func(p *compare.Comparison) string {
		first, enough = p, enough || p.Enough
		return chart.Ratio(p.Ratio) + ratioMark(p)
	})
	if first == nil {
		return nil
	}
	rows := []row{{Kind: ratio, Label: "ratio to " + first.To.Label, Cells: ratios}}
	if enough {
		rows = append(rows,
			row{Kind: interval, Label: "95 % interval", Cells: g.ratioCells(c, tag, func(p *compare.Comparison) string { return ratioRange(p.Interval()) })},
			row{Kind: interval, Label: "p (adjusted)", Cells: g.ratioCells(c, tag, pValueText)})
	}
	return rows
}

// ratioCells writes the comparison of a cell with its base by each statistic of a tag.
func (g *group) ratioCells(of *compare.Cell, tag string, write func(*compare.Comparison) string) []string {
	var cells []string
	for _, s := range compare.Statistics {
		text := chart.NoData
		if p := g.Comparison(of, compare.MetricOf(tag, s.Name)); p != nil {
			text = write(p)
		}
		cells = append(cells, text)
	}
	return cells
}

// chance writes p and, in brackets, p corrected for the number of comparisons, which counts.
func pValueText(p *compare.Comparison) string {
	if !p.Enough {
		return chart.NoData
	}
	return fmt.Sprintf("%s (%s)", chart.Significant(p.P, 2), chart.Significant(p.Adjusted, 2))
}

// noiseRows show the study's checks: the noise floor and the controls.
func (g *group) noiseRows(tag string) []row {
	var rows []row
	for i := range g.Checks {
		found := false
		cells := g.ratioCells(g.Checks[i].Of, tag, func(p *compare.Comparison) string {
			found = true
			if p.Enough {
				return ratioRange(p.Interval())
			}
			return chart.Ratio(p.Ratio)
		})
		if found {
			rows = append(rows, row{Kind: noise, Label: checkLabel(&g.Checks[i]), Cells: cells})
		}
	}
	return rows
}

// comparisonNotes state what the ratios of the group may be taken for.
func (g *group) comparisonNotes() []string {
	notes := slices.Clone(g.NotCompared)
	var few *compare.Comparison
	unpaired := false
	for _, p := range g.Comparisons {
		if p.Kind != result.Claim {
			continue
		}
		unpaired = unpaired || !p.Paired
		if !p.Enough && (few == nil || p.SampleSize() < few.SampleSize()) {
			few = p
		}
	}
	if few != nil {
		what := "blocks"
		if unpaired {
			what = "runs"
		}
		notes = append(notes, fmt.Sprintf("Ratios: not enough %s (%d of %d) to tell a difference from chance; they are shown without interval and are no finding.", what, few.SampleSize(), few.Needed))
	}
	if unpaired {
		notes = append(notes, "Unpaired: the runs have no blocks in common, so that whatever changed on the machine between them is part of the ratio.")
	}
	return notes
}
