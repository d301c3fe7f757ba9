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
	const titleY, figuresY, captionInset = 28.0, 44.0, 14.0
	// The figures are drawn first, on their own canvas, because the <svg> tag needs their size.
	body := new(canvas)
	y := figuresY
	panelColumns := 1
	for _, f := range figures {
		y = f.draw(body, y)
		panelColumns = max(panelColumns, min(len(f.Panels), panelsPerRow))
	}
	totalWidth, totalHeight := panelX(panelColumns), y+margin
	c := newCanvas("chart", title, totalWidth, totalHeight)
	c.writeMarkup("<style>%s</style>", CSS)
	c.rect("background", 0, 0, totalWidth, totalHeight)
	c.text("heading", margin, titleY, anchorStart, title)
	c.svg.WriteString(body.svg.String())
	c.text(plainText, margin, totalHeight-captionInset, anchorStart, caption)
	return c.close()
}

const (
	margin       = 20.0 // pixels around each panel
	panelsPerRow = 2
)

// panelX returns the pixel position of the left edge of the i-th panel in a row.
func panelX(i int) float64 { return margin + float64(i)*(chartWidth+margin) }

// draw draws the title, the legend and the panels downwards from the pixel position y. It returns
// the position below them.
func (f Figure) draw(c *canvas, y float64) float64 {
	const lineHeight, titleHeight, spacing = 22.0, 12.0, 6.0
	if f.Title != "" {
		c.text("heading", margin, y+titleHeight, anchorStart, f.Title)
		y += lineHeight + spacing
	}
	for _, key := range f.Legend {
		const sampleEndX = margin + 24 // a short sample of the curve precedes the name
		middleY := y + halfTextHeight
		c.line("curve "+key.Class, margin, middleY, sampleEndX, middleY)
		c.text("strong", sampleEndX+labelGap, middleY+halfTextHeight, anchorStart, key.Name)
		y += lineHeight
	}
	y += spacing
	for row := range slices.Chunk(f.Panels, panelsPerRow) {
		for i, p := range row {
			c.writeMarkup(`<g transform="translate(%s %s)">%s</g>`, px(panelX(i)), px(y), p.SVG())
		}
		y += plotHeight + margin
	}
	return y
}
