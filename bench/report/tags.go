package report

import (
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
)

// An answer has a paragraph and a table for each of a few tags. With more, it has one row for each.
const (
	fewTags       = 4
	mostConcluded = 3
	mostOnPage    = 12
)

func hasManyTags(s *compare.Sources) bool { return s.Tags != nil && len(s.Comparisons) > fewTags }

// detailed returns the comparisons that get a section with charts on the page.
func detailed(s *compare.Sources) []*compare.Comparison {
	if s.Tags == nil {
		return s.Comparisons
	}
	return s.Comparisons[:min(len(s.Comparisons), mostOnPage)]
}

// tagsConclusion keeps the paragraphs of the worst tags, and counts the other tags. paragraphs has one for
// each side of each comparison, except for the baseline.
func tagsConclusion(s *compare.Sources, paragraphs []string) []string {
	if len(s.Names) == 1 {
		return nil
	}
	shown := 0
	counts := map[string]int{}
	for _, t := range s.Tags {
		if t.StandsOut() && shown < mostConcluded {
			shown++
		} else if t.Latency != nil {
			counts[summarizeTag(t)]++
		}
	}
	var parts []string
	for _, summary := range tagSummaries {
		if counts[summary] > 0 {
			parts = append(parts, fmt.Sprint(counts[summary], " ", summary))
		}
	}
	subject := "The other tags: "
	if shown == 0 {
		subject = strings.Join(s.Names[1:], ", ") + " vs " + s.Names[0] + ", by tag: "
	}
	return append(slices.Clip(paragraphs[:shown*(len(s.Names)-1)]), subject+strings.Join(parts, ", ")+".")
}

var tagSummaries = []string{"slower", "faster", "with no clear difference", "without a verdict"}

func summarizeTag(t *compare.Tag) string {
	has := func(wanted func(compare.Cell) bool) bool { return slices.ContainsFunc(t.MainRow().Cells, wanted) }
	switch {
	case has(func(c compare.Cell) bool { return c.Verdict == compare.Worse }):
		return tagSummaries[0]
	case has(func(c compare.Cell) bool { return c.Verdict == compare.Better }):
		return tagSummaries[1]
	case has(isDecided):
		return tagSummaries[2]
	}
	return tagSummaries[3]
}

func tagsTitle(s *compare.Sources) string {
	if hasManyTags(s) && len(s.Names) == 1 {
		return "Latency of each tag"
	} else if hasManyTags(s) {
		return "The value of each tag that differs most, the worst first (--tag shows more)"
	}
	return "Tags whose latencies are not compared"
}

// A tagTable is a grid with a row for each tag.
type tagTable struct {
	*grid
	tags  []*compare.Tag
	sides []string
}

// tagsGrid returns a row for each of many tags. Of a few, it lists those that have no table of their own and
// were not served alike. It is nil if there are none.
func tagsGrid(s *compare.Sources, withIntervals bool) *grid {
	const widestTag = 36
	tags := slices.DeleteFunc(slices.Clone(s.Tags), func(t *compare.Tag) bool {
		return t.Latency == nil && !t.HasUndoneWork() || t.Latency != nil && !hasManyTags(s)
	})
	if len(tags) == 0 {
		return nil
	}
	table := tagTable{newGrid(leftAligned + "tag"), tags, s.Names}
	for _, t := range tags {
		table.addRow(Shorten(oneLine(t.Name), widestTag))
	}
	if hasManyTags(s) && len(s.Names) == 1 {
		table.addPercentiles()
	} else if hasManyTags(s) {
		table.addMainRows(withIntervals)
	}
	if !hasManyTags(s) || len(s.Names) == 1 || slices.ContainsFunc(tags, (*compare.Tag).ServedLess) {
		table.addOutcome("served", func(o compare.Outcomes) string { return chart.Count(o.Served) })
	}
	for _, kind := range undoneKinds {
		hasAny := func(t *compare.Tag) bool {
			return slices.ContainsFunc(t.Outcomes, func(o compare.Outcomes) bool { return o.Share(kind) > 0 })
		}
		if slices.ContainsFunc(tags, hasAny) {
			table.addOutcome(undoneName(kind), func(o compare.Outcomes) string { return formatShare(o.Share(kind)) })
		}
	}
	return table.grid
}

func (table tagTable) addColumn(c column, cellOf func(*compare.Tag) cell) {
	table.Columns = append(table.Columns, c)
	for i, t := range table.tags {
		table.Rows[i] = append(table.Rows[i], cellOf(t))
	}
}

// addLatencyColumn adds a column that is empty for the tags whose latencies are not compared.
func (table tagTable) addLatencyColumn(c column, cellOf func(*compare.Tag) cell) {
	table.addColumn(c, func(t *compare.Tag) cell {
		if t.Latency == nil {
			return cell{}
		}
		shown := cellOf(t)
		if shown.hasTooFewValues() {
			shown.Legend = append(shown.Legend, fact{tooFewMark, "too few values for this percentile"})
		}
		return shown
	})
}

// addPercentiles adds the latencies of the only side.
func (table tagTable) addPercentiles() {
	for _, percentile := range []float64{50, 99, 100} {
		s := compare.Statistic{Percentile: percentile}
		table.addLatencyColumn(column{Name: statisticName(s)}, func(t *compare.Tag) cell {
			i := slices.IndexFunc(t.Latency.Rows, func(row compare.LatencyRow) bool { return row.Statistic == s })
			return latencyCell(s, t.Latency.Rows[i].Cells[0])
		})
	}
}

// addMainRows adds the name, the values and the verdicts of the row that says most about each tag.
func (table tagTable) addMainRows(withIntervals bool) {
	table.addLatencyColumn(column{"value", alignLeft}, func(t *compare.Tag) cell {
		return cell{Text: statisticName(t.MainRow().Statistic)}
	})
	for side, name := range table.sides {
		table.addLatencyColumn(column{Name: oneLine(name)}, func(t *compare.Tag) cell {
			row := t.MainRow()
			return latencyCell(row.Statistic, row.Cells[side])
		})
		if side > 0 {
			table.addLatencyColumn(column{Left: alignLeft}, func(t *compare.Tag) cell {
				row := t.MainRow()
				return scaleOf(row.Statistic).ratioCell(row.Cells[side].Ratio, row.Cells[side].Verdict, withIntervals)
			})
		}
	}
}

// addOutcome adds a column with a value for each side.
func (table tagTable) addOutcome(name string, format func(compare.Outcomes) string) {
	var legend []fact
	if len(table.sides) > 1 {
		legend = []fact{{"→", "from " + oneLine(strings.Join(table.sides, " to ")) + ", in all runs together"}}
	}
	table.addColumn(column{Name: name}, func(t *compare.Tag) cell {
		var values []string
		for _, o := range t.Outcomes {
			values = append(values, format(o))
		}
		if !slices.ContainsFunc(values, func(value string) bool { return value != formatShare(0) }) {
			return cell{}
		}
		return cell{Text: strings.Join(values, " → "), Legend: legend}
	})
}

// jsonOutcome has the counts of one tag on one side.
type jsonOutcome struct {
	Subject string `json:"subject"`
	Config  string `json:"config"`
	compare.Outcomes
}

func jsonOutcomes(s *compare.Sources) []jsonOutcome {
	all := []jsonOutcome{} // encodes as [] rather than null
	for _, t := range s.Tags {
		for side, o := range t.Outcomes {
			all = append(all, jsonOutcome{t.Name, s.Names[side], o})
		}
	}
	return all
}
