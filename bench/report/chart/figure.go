package chart

import (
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
	body := new(canvas)
	y := 44.0 // below the title
	panelColumns := 1
	for _, f := range figures {
		y = f.draw(body, y)
		panelColumns = max(panelColumns, min(len(f.Panels), panelsPerRow))
	}
	totalWidth, totalHeight := panelX(panelColumns), y+margin
	c := newCanvas("chart", title, totalWidth, totalHeight)
	c.add("<style>%s</style>", CSS)
	c.rect("background", 0, 0, totalWidth, totalHeight)
	c.text("heading", margin, 28, start, title)
	c.b.WriteString(body.b.String())
	c.text("", margin, totalHeight-14, start, caption)
	return c.close()
}

const (
	margin       = 20.0 // pixels around each panel
	panelsPerRow = 2
)

// panelX returns the pixel position of the left edge of the i-th panel in a row.
func panelX(i int) float64 { return margin + float64(i)*(width+margin) }

// draw draws the figure downwards from the pixel position y, and returns the position below it.
func (f Figure) draw(c *canvas, y float64) float64 {
	const lineHeight, spacing = 22.0, 6.0
	if f.Title != "" {
		c.text("heading", margin, y+12, start, f.Title)
		y += lineHeight + spacing
	}
	for _, key := range f.Legend {
		c.line("curve "+key.Class, margin, y+4, margin+24, y+4)
		c.text("strong", margin+32, y+8, start, key.Name)
		y += lineHeight
	}
	y += spacing
	for row := range slices.Chunk(f.Panels, panelsPerRow) {
		for i, p := range row {
			c.add(`<g transform="translate(%s %s)">%s</g>`, px(panelX(i)), px(y), p.SVG())
		}
		y += height + margin
	}
	return y
}
