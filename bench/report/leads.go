package report

import (
	"slices"

	"commitlab/bench/compare"
)

// A lead is a paragraph of a page's conclusion, with the notes that limit it.
type lead struct {
	Text  string
	Notes []string
}

// addConclusion adds paragraphs to the conclusion of p. Each note on a comparison follows the paragraph of its
// side. Any other note follows the comparison's last paragraph.
func (p *page) addConclusion(paragraphs []string, comparisons []*compare.Comparison, withRate bool) {
	notes := map[string][]string{}
	var remaining []string
	all := latencyParagraphs(comparisons, withRate)
	for i, paragraph := range all {
		c := paragraph.comparison
		if i == 0 || all[i-1].comparison != c {
			remaining = sideNotes(c)
		}
		var own []string
		if paragraph.side > 0 {
			own = slices.Concat(unequalWorkNotes(c, c.Sides[paragraph.side]), stallAndMissNotes(c.Sides[paragraph.side]))
		}
		remaining = slices.DeleteFunc(remaining, func(note string) bool { return slices.Contains(own, note) })
		if i == len(all)-1 || all[i+1].comparison != c {
			own = append(own, remaining...)
		}
		notes[paragraph.text] = own
	}
	for _, text := range paragraphs {
		p.Conclusion = append(p.Conclusion, lead{text, notes[text]})
	}
}

// sectionNotes returns the notes on a comparison that no paragraph of the conclusion has.
func (p *page) sectionNotes(c *compare.Comparison) []string {
	return slices.DeleteFunc(latencyNotes(c), func(note string) bool {
		return len(c.Sides) > 1 && slices.ContainsFunc(p.Conclusion, func(l lead) bool { return slices.Contains(l.Notes, note) })
	})
}
