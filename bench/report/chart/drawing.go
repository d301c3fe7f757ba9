package chart

import (
	"slices"
	"strings"

	"github.com/mitchellh/go-wordwrap"
)

// A Drawing is a chart that has been drawn.
type Drawing struct {
	Label string // says what it shows

	class, body   string
	width, height float64 // without the margin
}

// SVG returns an <svg> element, which is also a complete file.
func (d Drawing) SVG() string {
	const tag = `<svg class="%s" role="img" aria-label="%s" width="%[3]s" height="%[4]s" viewBox="0 0 %[3]s %[4]s" ` +
		`font-family="system-ui, sans-serif" font-size="%d" fill="%s" xmlns="http://www.w3.org/2000/svg">`
	fontSize := 15
	if strings.Contains(d.class, "timeline") { // has many labels
		fontSize = 13
	}
	width, height := d.width+2*margin, d.height+2*margin
	c := new(canvas)
	c.writeMarkup(tag, d.class, escape(d.Label), px(width), px(height), fontSize, palette["soft"].light)
	c.rect("background", 0, 0, width, height)
	c.writeMarkup("<g transform=\"translate(%s %[1]s)\">\n%s</g></svg>", px(margin), d.body)
	return c.svg.String()
}

// WithNote returns the drawing with a text of the class "note" below it, unless that is empty.
func (d Drawing) WithNote(note string) Drawing {
	d.addText("small note", note, smallLetterWidth)
	return d
}

// addText extends the drawing by lines of text, with the given room for each letter.
func (d *Drawing) addText(class, text string, letterWidth float64) {
	c := new(canvas)
	for line := range strings.Lines(wordwrap.WrapString(text, uint(d.width/letterWidth))) {
		d.height += lineHeight
		c.text(class, 0, d.height-halfTextHeight, anchorStart, strings.TrimSpace(line))
	}
	d.body += c.svg.String()
}

// A Figure is a set of charts.
type Figure struct {
	Title  string // may be empty
	Panels []Drawing
}

// Sheet returns an SVG file with a title, figures one below the other, and a caption. The panels are
// in rows of two. The font is large, because a page usually shrinks the picture.
func Sheet(title, caption string, figures ...Figure) string {
	const panelsPerRow, panelWidth = 2, chartWidth + 2*margin
	sheet := Drawing{Label: title, class: "chart sheet", width: panelsPerRow * panelWidth}
	sheet.body = "<style>.sheet, .sheet .chart { font-size: 17px }\n" + themeCSS + "</style>\n"
	sheet.addText("heading", title, letterWidth)
	for _, f := range figures {
		sheet.height += labelGap
		sheet.addText("heading", f.Title, letterWidth)
		for row := range slices.Chunk(f.Panels, panelsPerRow) {
			topY := sheet.height
			for i, d := range row {
				sheet.body += `<g transform="translate(` + px(float64(i)*panelWidth) + " " + px(topY) + `)">` + d.SVG() + "</g>\n"
				sheet.height = max(sheet.height, topY+d.height+2*margin)
			}
		}
	}
	sheet.addText(plainText, caption, letterWidth)
	return sheet.SVG()
}
