package chart

import (
	"slices"
	"strings"

	"github.com/mitchellh/go-wordwrap"
)

// A Figure is a set of plots with their legend.
type Figure struct {
	Title  string // may be empty
	Legend []Key
	Panels []Plot
}

// AlignPanels gives all plots of f the same scales.
func (f Figure) AlignPanels() {
	for i := range f.Panels {
		f.Panels[i].alignedWith = f.Panels
	}
}

// A Key names the series that have a [Class].
type Key struct{ Name, Class string }

// Standalone returns a complete SVG file with a title, figures one below the other, and a caption.
// The panels are in rows of two. The font is large, because a page usually shrinks the picture.
func Standalone(title, caption string, figures ...Figure) string {
	const titleY, figuresY = 28.0, 44.0
	// The figures are drawn first, on their own canvas, because the <svg> tag needs their size.
	body := new(canvas)
	y := figuresY
	for _, f := range figures {
		y = f.draw(body, y)
	}
	totalWidth := panelX(panelsPerRow)
	lines := strings.Split(wordwrap.WrapString(caption, uint(totalWidth/letterWidth)), "\n")
	totalHeight := y + lineHeight*float64(len(lines))
	c := newCanvas("chart standalone", title, totalWidth, totalHeight)
	c.writeMarkup("<style>%s</style>", CSS)
	c.rect("background", 0, 0, totalWidth, totalHeight)
	c.text("heading", margin, titleY, anchorStart, title)
	c.svg.WriteString(body.svg.String())
	for i, line := range lines {
		c.text(plainText, margin, y+lineHeight*float64(i), anchorStart, line)
	}
	return c.close()
}

const (
	margin       = 20.0 // pixels around each panel
	lineHeight   = 22.0
	panelsPerRow = 2
)

// panelX returns the pixel position of the left edge of the i-th panel in a row.
func panelX(i int) float64 { return margin + float64(i)*(chartWidth+margin) }

// draw draws the title, the legend and the panels downwards from the pixel position y. It returns
// the position below them.
func (f Figure) draw(c *canvas, y float64) float64 {
	const titleHeight, spacing = 12.0, 6.0
	if f.Title != "" {
		c.text("heading", margin, y+titleHeight, anchorStart, f.Title)
		y += lineHeight + spacing
	}
	x := margin
	for _, key := range f.Legend {
		const sampleWidth = 24 // a short sample of the curve precedes the name
		width := sampleWidth + labelGap + float64(len(key.Name))*letterWidth + margin
		if x > margin && x+width > panelX(panelsPerRow) {
			x, y = margin, y+lineHeight
		}
		middleY := y + halfTextHeight
		c.line("curve "+key.Class, x, middleY, x+sampleWidth, middleY)
		c.text("strong", x+sampleWidth+labelGap, middleY+halfTextHeight, anchorStart, key.Name)
		x += width
	}
	y += lineHeight
	for row := range slices.Chunk(f.Panels, panelsPerRow) {
		for i, p := range row {
			c.writeMarkup(`<g transform="translate(%s %s)">%s</g>`, px(panelX(i)), px(y), p.SVG())
		}
		y += plotHeight + margin
	}
	return y
}
