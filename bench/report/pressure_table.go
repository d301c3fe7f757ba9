package report

import "strings"

// pressureTable shows what was really done beside the load, in all runs or in the first of
// each configuration.
func (g *group) pressureTable(all bool) table {
	t := table{
		ID: "pressure", Title: "Pressure", Caption: "What was done beside the load on purpose, and what came of it.",
		Columns: []string{"run", "asked for", "done"}, Prose: true,
	}
	for _, c := range g.Cells {
		for _, r := range c.Runs {
			if r.Manifest.End == nil {
				continue
			}
			for _, p := range r.Manifest.End.Pressure {
				done := strings.Join(append([]string{p.Did}, p.Notes...), "; ")
				t.Rows = append(t.Rows, row{Kind: value, Colour: g.styles[c.Label], Label: c.Label + " " + r.Name(), Cells: []string{p.Kind + " " + p.Asked, done}})
			}
			if !all {
				break
			}
		}
	}
	return t
}
