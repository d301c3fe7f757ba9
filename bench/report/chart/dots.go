package chart

// Dots shows a few latencies as one dot each, in a row for each configuration.
type Dots struct {
	Title string
	Rows  []DotRow
}

// A DotRow is a row of [Dots].
type DotRow struct {
	Name   string
	Class  string    // see [Class]
	Values []float64 // in nanoseconds
}

// Draw spreads the dots of a row over its height, so that equal values do not hide each other.
func (d Dots) Draw() Drawing {
	const topY, rowHeight, nameHeight, dotsHeight = 26.0, 52.0, 24.0, 22.0
	values := newExtent()
	for _, row := range d.Rows {
		for _, ns := range row.Values {
			values.add(max(ns, 1))
		}
	}
	scale := values.scale(histogramLeftX, histogramRightX)
	axisY := topY + rowHeight*float64(len(d.Rows))
	c := newCanvas("chart", "Single values: "+d.Title, chartWidth, axisY+plotHeight-plotBottomY)
	c.text("heading", 0, headingY, anchorStart, d.Title)
	var labels labelRow
	for _, ns := range scale.ticks() {
		c.line("grid", scale.toPixel(ns), topY, scale.toPixel(ns), axisY+tickLength)
		labels.place(c, scale.toPixel(ns), axisY+tickLabelOffset, RoundDuration(ns))
	}
	c.text(plainText, chartWidth/2, axisY+2*tickLabelOffset, anchorMiddle, "one dot for each operation")
	for i, row := range d.Rows {
		y := topY + rowHeight*float64(i) + nameHeight
		c.text("strong name", 0, y-labelGap, anchorStart, row.Name)
		baseY := y - nameHeight + rowHeight
		c.line("edge", histogramLeftX, baseY, histogramRightX, baseY)
		var markers []marker
		for j, ns := range row.Values {
			at := point{scale.toPixel(ns), y + dotsHeight*(float64(j)+0.5)/float64(len(row.Values))}
			markers = append(markers, marker{at, "marker " + row.Class, row.Name + ": " + Duration(ns)})
		}
		c.markers(markers, 2.5)
	}
	return c.close()
}
