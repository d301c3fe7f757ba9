package compare

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var digits = regexp.MustCompile(`[0-9.]+`)

// Warnings lists the stored conditions that may have distorted the results: first those of single
// runs, such as a failed mlock, then those of whole studies, such as a busy machine. Warnings of
// runs that differ only in their numbers appear once, with the affected configurations.
func (r *Analysis) Warnings() []string {
	type warning struct {
		text   string // as reported by the first run
		labels []string
		runs   map[*Run]bool
	}
	var order []*warning
	byText := map[string]*warning{}
	for _, g := range r.Groups {
		for _, c := range g.allCells() {
			for _, run := range c.Runs {
				if run.Summary == nil {
					continue // it is corrupt, and listed in Problems
				}
				for _, text := range run.Summary.Warnings {
					key := digits.ReplaceAllString(text, "")
					w := byText[key]
					if w == nil {
						w = &warning{text: text, runs: map[*Run]bool{}}
						byText[key], order = w, append(order, w)
					}
					if w.runs[run] = true; !slices.Contains(w.labels, c.Label) {
						w.labels = append(w.labels, c.Label)
					}
				}
			}
		}
	}
	var out []string
	for _, w := range order {
		who := strings.Join(w.labels, ", ")
		if len(w.runs) > 1 {
			who += fmt.Sprintf(" (first of %d runs)", len(w.runs))
		}
		out = append(out, who+": "+w.text)
	}
	for _, s := range r.Studies {
		for _, text := range s.Warnings {
			if !slices.Contains(out, text) {
				out = append(out, text)
			}
		}
	}
	return out
}
