package report

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"commitlab/bench/compare"
)

// SourcesText writes a comparison of results or logs: the sources, their differences, and a table
// for each configuration or tag.
func (out Terminal) SourcesText(w io.Writer, s *compare.Sources) error {
	a := &answer{Terminal: out}
	a.addProse(workConclusion(s.WorkComparisons(), withoutRate)...)
	a.addProse(append(separationNotes(s), differences(s)...)...)
	a.addProse(sourcesLatencyConclusion(s)...)
	a.addProse(sourceList(s)...)
	if g := tagsGrid(s, a.ShowIntervals); g != nil {
		a.addTitle(tagsTitle(s))
		a.addTable(g)
	}
	if !hasManyTags(s) {
		for _, c := range s.Comparisons {
			notes := a.addLatencies(c)
			a.addProse(notes...)
		}
	}
	a.addProse(prefixed("note: ", s.Notes)...)
	a.addProse(prefixed("also differs: ", s.MinorDifferences)...)
	a.addDefinitions(a.legend)
	a.addProse(howCompared(s.Comparisons[0]))
	for _, dir := range slices.Sorted(maps.Keys(s.Studies)) {
		if origin := out.studyOrigin(s.Studies[dir]); origin != nil {
			a.sections = append(a.sections, slices.Concat(out.wrapSentences(dir+" was measured by"), origin))
		}
	}
	return writeSections(w, a.sections...)
}

// SourcesJSON writes a comparison of results or logs as JSON. Its latencies have the same form as
// in [Export].
func SourcesJSON(w io.Writer, s *compare.Sources) error {
	var latencies []jsonLatency
	notes := append([]string{}, separationNotes(s)...) // encodes as [] rather than null
	for _, c := range s.Comparisons {
		for _, l := range jsonLatencies(c) {
			l.Disk = "" // the sources may have used different disks
			latencies = append(latencies, l)
		}
		notes = append(notes, latencyNotes(c)...)
	}
	return writeJSON(w, map[string]any{
		"conclusion":  append([]string{}, sourcesConclusion(s)...),
		"names":       s.Names,
		"paths":       s.Paths,
		"differences": prefixed("", slices.Concat(s.Differences, s.MinorDifferences)),
		"latencies":   latencies,
		"outcomes":    jsonOutcomes(s),
		"notes":       append(notes, s.Notes...),
	})
}

// WriteSourcesHTML writes a comparison of results or logs as a page, with plots of the
// distributions. After an error, an existing file is unchanged.
func WriteSourcesHTML(path string, s *compare.Sources) error { return sourcesPage(s).write(path) }

func sourcesPage(s *compare.Sources) page {
	p := page{
		Name:     "Comparison of " + strings.Join(s.Names, ", "),
		Warnings: slices.Concat(separationNotes(s), differences(s), s.Notes),
		Before:   sourceList(s),
		OverTime: heatMapAdvice(s.Comparisons),
	}
	p.addConclusion(sourcesConclusion(s), s.Comparisons, withoutRate)
	for _, d := range s.MinorDifferences {
		p.Facts = append(p.Facts, fact{d.Condition, d.Values()})
	}
	if g := tagsGrid(s, showIntervals); g != nil {
		p.Latencies = append(p.Latencies, latencySection{Title: tagsTitle(s), Grid: g.stacked(), Legend: g.Legend()})
	}
	for _, c := range detailed(s) {
		p.addLatencies(c, colorsOf(s.Names))
	}
	return p
}

// separationNotes says that the sources were measured separately, and whether the machine's speed
// differed. It returns nothing for the parts of one study.
func separationNotes(s *compare.Sources) (sentences []string) {
	if c := s.Comparisons[0]; c.Paired || len(c.Sides) == 1 {
		return nil
	}
	sentences = []string{"These are separate measurements, so a factor includes any drift of the machine."}
	for _, change := range s.SpeedChanges {
		sentences = append(sentences, fmt.Sprintf("The machine's speed differed, so the factors of %[4]s are only estimates. "+
			"The generator's own CPU time per message was %[1]s in %s, and %s in %s.",
			formatDuration(change.Baseline), s.Names[0], formatDuration(change.Other), s.Names[change.Source]))
	}
	return sentences
}

// differences returns a sentence for each condition that differs and can affect a latency.
func differences(s *compare.Sources) (sentences []string) {
	for _, d := range s.Differences {
		sentences = append(sentences, "The "+d.Condition+" differs: "+d.Values()+".")
	}
	return sentences
}

func sourceList(s *compare.Sources) (lines []string) {
	for i, name := range s.Names {
		if name != s.Paths[i] {
			lines = append(lines, oneLine(name+": "+s.Paths[i]))
		}
	}
	return lines
}

// prefixed prints each item after a prefix. The result is never nil, so it does not encode as null.
func prefixed[T any](prefix string, items []T) []string {
	all := []string{}
	for _, item := range items {
		all = append(all, prefix+fmt.Sprint(item))
	}
	return all
}
