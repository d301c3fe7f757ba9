package chart

import (
	"encoding/xml"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// canvas collects the elements of one <svg> element. Coordinates are rounded to one decimal, which
// is finer than any screen and gives the same output on every machine.
type canvas struct {
	svg     strings.Builder
	series  string  // the color of the elements that have none of their own
	drawing Drawing // without its body
}

// anchor is an SVG text-anchor value, which aligns a text relative to its position.
type anchor string

const (
	anchorStart  anchor = "start"
	anchorMiddle anchor = "middle"
	anchorEnd    anchor = "end"
)

// plainText is the CSS class of a text without emphasis.
const plainText = ""

// These are distances in pixels.
const (
	margin          = 10.0 // around a chart
	lineHeight      = 22.0
	headingY        = 17 // from the top of a chart to the baseline of its heading
	labelGap        = 8  // between a vertical axis and its labels
	halfTextHeight  = 4  // from the middle of a text to its baseline
	tickLength      = 5
	tickLabelOffset = 22 // from a horizontal axis to the baseline of its labels
)

// newCanvas starts a chart. Screen readers present the label in place of the drawing.
func newCanvas(class, label string, width, height float64) *canvas {
	return &canvas{series: seriesOf(class, "gray"), drawing: Drawing{Label: label, class: class, width: width, height: height}}
}

// escape makes any text safe for an element or an attribute. Characters that XML forbids are replaced.
func escape(text string) string {
	var b strings.Builder
	_ = xml.EscapeText(&b, []byte(text)) // a Builder never fails
	return b.String()
}

// style returns the attributes of an element with the given classes.
func (c *canvas) style(class string) string { return styleOf(class, c.series) }

// writeMarkup writes one line of markup.
func (c *canvas) writeMarkup(format string, args ...any) { fmt.Fprintf(&c.svg, format+"\n", args...) }

func (c *canvas) close() Drawing {
	c.drawing.body = c.svg.String()
	return c.drawing
}

func (c *canvas) line(class string, x1, y1, x2, y2 float64) {
	c.writeMarkup(`<line %s x1="%s" y1="%s" x2="%s" y2="%s"/>`, c.style(class), px(x1), px(y1), px(x2), px(y2))
}

func (c *canvas) text(class string, x, y float64, a anchor, s string) {
	c.writeMarkup(`<text %s x="%s" y="%s" text-anchor="%s">%s</text>`,
		c.style(class), px(x), px(y), a, escape(s))
}

func (c *canvas) rect(class string, x, y, width, height float64) {
	c.writeMarkup(`<rect %s x="%s" y="%s" width="%s" height="%s"/>`, c.style(class), px(x), px(y), px(width), px(height))
}

// dot draws a round marker with a tooltip.
func (c *canvas) dot(class string, x, y, radius float64, tip string) {
	c.writeMarkup(`<circle %s cx="%s" cy="%s" r="%s"><title>%s</title></circle>`,
		c.style(class), px(x), px(y), px(radius), escape(tip))
}

// A marker is a dot with a tooltip.
type marker struct {
	point
	class, tip string
}

// markers draws dots of one size. A dot can hide others, so its tooltip includes those of all that
// it touches.
func (c *canvas) markers(all []marker, radius float64) {
	for _, m := range all {
		var tips []string
		for _, other := range all {
			if math.Hypot(m.x-other.x, m.y-other.y) <= 2*radius+1 {
				tips = append(tips, other.tip)
			}
		}
		c.dot(m.class, m.x, m.y, radius, strings.Join(tips, "\n"))
	}
}

// triangle draws a marker that points at (x, y), with a tooltip. Its base is centered on
// (x+dx, y+dy). Either dx or dy must be 0.
func (c *canvas) triangle(class string, x, y, dx, dy float64, tip string) {
	const halfBase = 0.6 // as a share of the height
	// Because dx or dy is 0, swapping them gives the direction along the base.
	corners := []point{
		{x, y},
		{x + dx + halfBase*dy, y + dy + halfBase*dx},
		{x + dx - halfBase*dy, y + dy - halfBase*dx},
	}
	c.writeMarkup(`<path %s d="%sz"><title>%s</title></path>`, c.style(class), path(corners), escape(tip))
}

// point is a position in pixels.
type point struct{ x, y float64 }

// polyline draws an open path through the points. It draws nothing for fewer than two points.
func (c *canvas) polyline(class string, ps []point) {
	if len(ps) < 2 {
		return
	}
	c.writeMarkup(`<path %s d="%s"/>`, c.style(class), path(ps))
}

// area fills the region between an upper and a lower path that have the same x coordinates.
func (c *canvas) area(class string, upper, lower []point) {
	if len(upper) < 2 {
		return
	}
	outline := append([]point(nil), upper...)
	for i := len(lower) - 1; i >= 0; i-- {
		outline = append(outline, lower[i])
	}
	c.writeMarkup(`<path %s d="%sz"/>`, c.style(class), path(outline))
}

// path returns the SVG path through at least two points.
func path(ps []point) string {
	var pairs []string
	for _, p := range ps {
		pairs = append(pairs, px(p.x)+" "+px(p.y))
	}
	return "M" + pairs[0] + "L" + strings.Join(pairs[1:], " ")
}

// px formats a coordinate with at most one decimal.
func px(v float64) string {
	s := strconv.FormatFloat(v, 'f', 1, 64)
	s = strings.TrimSuffix(s, ".0")
	if s == "-0" {
		return "0"
	}
	return s
}
