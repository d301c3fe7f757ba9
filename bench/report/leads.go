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
// side. A note on the baseline or on all sides follows the comparison's last paragraph.
func (p *page) addConclusion(paragraphs []string, comparisons []*compare.Comparison, withRate bool) {
	notes := map[string][]string{}
	ofSides := latencyConclusion(comparisons, withRate)
	for _, c := range comparisons {
		remaining := sideNotes(c)
		for i, side := range c.SidesToConclude() {
			own := slices.Concat(unequalWorkNotes(c, c.Sides[side]), stallAndMissNotes(c.Sides[side]))
			remaining = slices.DeleteFunc(remaining, func(note string) bool { return slices.Contains(own, note) })
			if i == len(c.Sides)-2 { // the last paragraph
				own = append(own, remaining...)
			}
			notes[ofSides[0]], ofSides = own, ofSides[1:]
		}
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
