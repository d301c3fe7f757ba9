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
	if len(s.Names) == 1 {
		return nil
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
	case has(func(c compare.Cell) bool { return c.Verdict.Decided() }):
		return tagSummaries[2]
	}
	return tagSummaries[3]
}

func tagsTitle(s *compare.Sources) string {
	if hasManyTags(s) {
		return "Each tag in the value that differs most, the worst first. --tag shows all values of one."
	}
	return "Tags whose latencies are not compared"
}

// tagsGrid returns a row for each of many tags. Of a few, it lists those that have no table of their own and
// were not served alike. It is nil if there are none.
func tagsGrid(s *compare.Sources, withIntervals bool) *grid {
	const widestTag = 30
	tags := slices.DeleteFunc(slices.Clone(s.Tags), func(t *compare.Tag) bool {
		return t.Latency == nil && !t.HasUndoneWork() || t.Latency != nil && !hasManyTags(s)
	})
	if len(tags) == 0 {
		return nil
	}
	g := newGrid(leftAligned + "tag")
	for _, t := range tags {
		g.addRow(Shorten(oneLine(t.Name), widestTag))
	}
	addColumn := func(c column, cellOf func(*compare.Tag) cell) {
		g.Columns = append(g.Columns, c)
		for i, t := range tags {
			g.Rows[i] = append(g.Rows[i], cellOf(t))
		}
	}
	addLatencyColumn := func(c column, cellOf func(compare.LatencyRow) cell) {
		if hasManyTags(s) {
			addColumn(c, func(t *compare.Tag) cell {
				if t.Latency == nil {
					return cell{}
				}
				return cellOf(t.MainRow())
			})
		}
	}
	addLatencyColumn(column{"value", alignLeft}, func(row compare.LatencyRow) cell { return cell{Text: statisticName(row.Statistic)} })
	for side, name := range s.Names {
		addLatencyColumn(column{Name: oneLine(name)}, func(row compare.LatencyRow) cell { return latencyCell(row.Statistic, row.Cells[side]) })
		if side > 0 {
			addLatencyColumn(column{Left: alignLeft}, func(row compare.LatencyRow) cell {
				return scaleOf(row.Statistic).ratioCell(row.Cells[side].Ratio, row.Cells[side].Verdict, withIntervals)
			})
		}
	}
	addSides := func(what string, format func(compare.Outcomes) string) {
		addColumn(column{Name: what}, func(t *compare.Tag) cell {
			var values []string
			for _, o := range t.Outcomes {
				values = append(values, format(o))
			}
			if len(values) == 1 {
				return cell{Text: values[0]}
			}
			legend := fact{"→", "from " + oneLine(strings.Join(s.Names, " to ")) + ", in all runs together"}
			return cell{Text: strings.Join(values, " → "), Legend: []fact{legend}}
		})
	}
	if !hasManyTags(s) || slices.ContainsFunc(tags, (*compare.Tag).ServedLess) {
		addSides("served", func(o compare.Outcomes) string { return chart.Count(o.Served) })
	}
	for _, kind := range undoneKinds {
		hasAny := func(t *compare.Tag) bool {
			return slices.ContainsFunc(t.Outcomes, func(o compare.Outcomes) bool { return o.Share(kind) > 0 })
		}
		if slices.ContainsFunc(tags, hasAny) {
			addSides(undoneName(kind), func(o compare.Outcomes) string { return formatShare(o.Share(kind)) })
		}
	}
	return g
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
