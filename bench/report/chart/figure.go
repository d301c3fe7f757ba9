package chart

import (
	"fmt"
	"slices"
)

// A Figure is a set of plots with their legend.
type Figure struct {
	Title  string // for [Standalone]; may be empty
	Legend []Key
	Panels []Plot
}

// A Key names the series that have a [Class].
type Key struct{ Name, Class string }

// Standalone returns a complete SVG file with a title, a caption, and figures one below the other.
// Their panels are in rows of two.
func Standalone(title, caption string, figures ...Figure) string {
	const margin, lineHeight, perRow = 20.0, 22.0, 2
	body, top, panels := new(canvas), 44.0, 1
	for _, f := range figures {
		if f.Title != "" {
			body.text("heading", margin, top+12, start, f.Title)
			top += lineHeight + 6
		}
		for _, key := range f.Legend {
			body.line("curve "+key.Class, margin, top+4, margin+24, top+4)
			body.text("strong", margin+32, top+8, start, key.Name)
			top += lineHeight
		}
		top += 6
		for row := range slices.Chunk(f.Panels, perRow) {
			for i, p := range row {
				fmt.Fprintf(&body.b, `<g transform="translate(%s %s)">%s</g>`+"\n", px(margin+float64(i)*(width+margin)), px(top), p.SVG())
			}
			top, panels = top+height+margin, max(panels, len(row))
		}
	}
	w, h := margin+float64(panels)*(width+margin), top+margin
	c := newCanvas("chart", title, w, h)
	fmt.Fprintf(&c.b, "<style>%s</style>\n", CSS)
	c.rect("background", 0, 0, w, h)
	c.text("heading", margin, 28, start, title)
	c.b.WriteString(body.b.String())
	c.text("", margin, h-14, start, caption)
	return c.close()
}
