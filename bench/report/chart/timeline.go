package chart

import (
	"fmt"
	"math"
	"time"
)

// A Timeline shows several quantities of one run, in lanes above one axis of time.
type Timeline struct {
	Title string
	Class string // see [Class]
	Events
	Lanes []Lane
	// Length is that of the axis. AlignTimelines extends it to cover all steps and values.
	Length time.Duration
}

// Events holds what a chart over time shows above its values, if it has steps.
type Events struct {
	Steps            []Span // whose Value is the offered rate
	Rolls, Deletions []Span // their Value is not used
}

// A Span is a value during a period, which may be an instant.
type Span struct {
	From, To time.Duration
	Value    float64
}

// AlignTimelines makes timelines comparable. They all get the length of the longest, and all lanes
// with the same name share one vertical scale. It must be called before drawing, even for a single
// timeline.
func AlignTimelines(timelines ...*Timeline) {
	length := time.Millisecond // never 0, because positions are divided by it
	rangeByName := map[string]*extent{}
	for _, t := range timelines {
		length = max(length, t.Length)
		for _, step := range t.Steps {
			length = max(length, step.To)
		}
		for i := range t.Lanes {
			lane := &t.Lanes[i]
			if rangeByName[lane.Name] == nil {
				rangeByName[lane.Name] = new(newExtent())
			}
			lane.valueRange = rangeByName[lane.Name]
			laneEnd := lane.extendValueRange() // widens the range for all lanes that share it
			length = max(length, laneEnd)
		}
	}
	for _, t := range timelines {
		t.Length = length
	}
}

// extendValueRange widens l.valueRange to cover the values of l, and returns the time at which the
// last one ends.
func (l *Lane) extendValueRange() (last time.Duration) {
	for _, layer := range l.Layers {
		for _, span := range layer {
			l.valueRange.add(span.Value)
			last = max(last, span.To)
		}
	}
	return last
}

// Draw draws the timeline. From top to bottom, it has the title, the load if
// there is one, the lanes and the axis of time. Its size does not depend on the length of the run.
func (t *Timeline) Draw() Drawing {
	hasLoad := len(t.Steps) > 0
	lanesY := belowTitleY
	if hasLoad {
		lanesY = belowLoadY
	}
	axis := timeAxis{t.Length}
	axisY := lanesY
	for _, lane := range t.Lanes {
		axisY += lane.height()
	}
	c := newCanvas("chart timeline "+t.Class, t.Title+" over time", chartWidth, axisY+axisLabelsHeight)
	c.text("heading", 0, headingY, anchorStart, t.Title)
	if hasLoad {
		t.Events.draw(c, axis, axisY)
	}
	y := lanesY
	for _, lane := range t.Lanes {
		lane.draw(c, axis, y)
		y += lane.height()
	}
	axis.drawLabels(c, axisY)
	return c.close()
}

// These are the pixel positions of the rows above the lanes.
const (
	stepsY, rollsY, deletionsY = 42.0, 61.0, 80.0
	belowTitleY, belowLoadY    = 24.0, deletionsY + 4
)

const axisLabelsHeight = 28

// draw labels each step with its rate and shades every second step. Below the labels, it draws
// a row for the log's file rolls and one for the deletions.
func (e Events) draw(c *canvas, axis timeAxis, axisY float64) {
	c.text(plainText, timeAxisX-labelGap, stepsY, anchorEnd, "load")
	var row labelRow
	for i, step := range e.Steps {
		fromX, toX := axis.toX(step.From), axis.toX(step.To)
		if i%2 == 1 {
			const shadeTopY = stepsY - 14 // above the label
			c.rect("period", fromX, shadeTopY, toX-fromX, axisY-shadeTopY)
		}
		text := ShortNumber(step.Value) + "/s"
		minStepWidth := float64(len(text)-2) * letterWidth // a label may overhang by two letters
		if toX-fromX >= minStepWidth {
			row.place(c, (fromX+toX)/2, stepsY, text)
		}
	}
	axis.drawEvents(c, "rolls", e.Rolls, rollsY, axisY)
	axis.drawEvents(c, "deletions", e.Deletions, deletionsY, axisY)
}

// The axis of time is divided into columns, each of which shows the highest value in its period.
const (
	timeAxisX   = 90.0
	columnWidth = 1.5
	timeColumns = int((plotRightX - timeAxisX) / columnWidth)
)

// A timeAxis is linear, from zero to its length.
type timeAxis struct{ length time.Duration }

// toX returns the pixel position of a time, within the axis.
func (a timeAxis) toX(t time.Duration) float64 {
	share := min(max(float64(t)/float64(a.length), 0), 1)
	return timeAxisX + share*(plotRightX-timeAxisX)
}

// columnHeights divides the axis into narrow columns, and returns the pixel height of the highest
// span in each. An extra column at the end stays 0, which closes the outline of the bars.
func (a timeAxis) columnHeights(spans []Span, baseY float64, toY func(float64) float64) [timeColumns + 1]float64 {
	columnAt := func(t time.Duration) int { return int(math.Round((a.toX(t) - timeAxisX) / columnWidth)) }
	var heights [timeColumns + 1]float64
	for _, span := range spans {
		if span.To < 0 || span.From > a.length { // outside the axis
			continue
		}
		firstColumn := min(columnAt(span.From), timeColumns-1)
		endColumn := max(columnAt(span.To), firstColumn+1) // even the shortest span gets a column
		for i := firstColumn; i < endColumn; i++ {
			heights[i] = max(heights[i], baseY-toY(span.Value))
		}
	}
	return heights
}

// drawBars draws spans as bars that rise from the pixel position baseY. toY converts a value to a
// pixel position, which is smaller for higher values.
func (a timeAxis) drawBars(c *canvas, class string, spans []Span, baseY float64, toY func(float64) float64) {
	heights := a.columnHeights(spans, baseY, toY)
	// One path outlines all bars, with a step wherever the height changes. In an SVG path, M sets
	// the start, H and V draw horizontal and vertical lines, and z closes the outline.
	fmt.Fprintf(&c.svg, `<path %s d="M%s %s`, c.style(class), px(timeAxisX), px(baseY))
	previousHeight := 0.0
	for i, h := range heights {
		if h != previousHeight {
			fmt.Fprintf(&c.svg, "H%sV%s", px(timeAxisX+float64(i)*columnWidth), px(baseY-h))
		}
		previousHeight = h
	}
	c.svg.WriteString("z\"/>\n")
}

// drawEvents draws a row at y with a short bar for each event. name is both the label of the row
// and the CSS class of the bars. If there are few events, the bars continue down to axisY in the
// background, so that the reader can match them with latency peaks.
func (a timeAxis) drawEvents(c *canvas, name string, events []Span, y, axisY float64) {
	c.text(plainText, timeAxisX-labelGap, y, anchorEnd, name)
	if len(events) == 0 {
		c.text(plainText, timeAxisX, y, anchorStart, "none recorded")
		return
	}
	const barHeight, fewEvents = 10, timeColumns / 20
	barTop := func(float64) float64 { return y - barHeight } // the same for every value
	a.drawBars(c, name, events, y, barTop)
	if len(events) <= fewEvents {
		backgroundTop := func(float64) float64 { return y }
		a.drawBars(c, name+" behind", events, axisY, backgroundTop)
	}
}

// ticks returns up to seven evenly spaced labels at round times, starting at 0. For example, an
// axis of 10 minutes gets a label every 2 minutes.
func (a timeAxis) ticks() (labels []label) {
	u := unit{float64(time.Second), "s"}
	switch {
	case a.length >= 3*time.Hour:
		u = unit{float64(time.Hour), "h"}
	case a.length >= 3*time.Minute:
		u = unit{float64(time.Minute), "min"}
	}
	lengthInUnits := float64(a.length) / u.nanos
	const maxGaps = 6.5                            // between labels
	gapInUnits := roundUp(lengthInUnits / maxGaps) // to 1, 2 or 5 times a power of ten
	for i := 0.0; i*gapInUnits <= lengthInUnits; i++ {
		timeInUnits := i * gapInUnits
		labels = append(labels, label{timeInUnits * u.nanos, ShortNumber(timeInUnits) + " " + u.name})
	}
	return labels
}

func (a timeAxis) drawLabels(c *canvas, y float64) {
	var row labelRow
	for _, l := range a.ticks() {
		x := a.toX(time.Duration(l.value))
		c.line("edge", x, y, x, y+tickLength)
		row.place(c, x, y+tickLabelOffset, l.text)
	}
}
