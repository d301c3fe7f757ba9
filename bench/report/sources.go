package report

import (
	"io"
	"slices"

	"commitlab/bench/compare"
)

// SourcesText writes a comparison of results or logs: the sources, their differences, and a table
// for each configuration or tag.
func (out Terminal) SourcesText(w io.Writer, s *compare.Sources) error {
	a := &answer{Terminal: out}
	a.addProse(sentence(latencyClauses(s.Comparisons)))
	a.addProse(sourceList(s)...)
	a.addProse(prefixed("differs: ", s.Differences)...)
	for _, c := range s.Comparisons {
		a.addLatencies(c)
		a.addProse(latencyNotes(c)...)
	}
	a.addProse(prefixed("note: ", s.Notes)...)
	a.addDefinitions(a.legend)
	a.addProse(howCompared(s.Comparisons[0]))
	return writeSections(w, a.sections...)
}

// SourcesJSON writes a comparison of results or logs as JSON. Its latencies have the same form as
// in [Export].
func SourcesJSON(w io.Writer, s *compare.Sources) error {
	var latencies []jsonLatency
	notes := []string{} // encodes as [] rather than null
	for _, c := range s.Comparisons {
		for _, l := range jsonLatencies(c) {
			l.Disk = "" // the sources may have used different disks
			latencies = append(latencies, l)
		}
		notes = append(notes, latencyNotes(c)...)
	}
	return writeJSON(w, map[string]any{
		"names":       s.Names,
		"paths":       s.Paths,
		"differences": append([]string{}, s.Differences...), // never null either
		"latencies":   latencies,
		"notes":       append(notes, s.Notes...),
	})
}

// WriteSourcesHTML writes a comparison of results or logs as a page, with plots of the
// distributions. After an error, an existing file is unchanged.
func WriteSourcesHTML(path string, s *compare.Sources) error {
	p := page{
		Name:       "Comparison",
		Before:     slices.Concat(sourceList(s), prefixed("Differs: ", s.Differences)),
		Warnings:   s.Notes,
		Conclusion: sentence(latencyClauses(s.Comparisons)),
	}
	for _, c := range s.Comparisons {
		p.addLatencies(c, colorsOf(s.Names))
	}
	return p.write(path)
}

func sourceList(s *compare.Sources) (lines []string) {
	for i, name := range s.Names {
		lines = append(lines, oneLine(name+": "+s.Paths[i]))
	}
	return lines
}

func prefixed(prefix string, sentences []string) (all []string) {
	for _, s := range sentences {
		all = append(all, prefix+s)
	}
	return all
}
