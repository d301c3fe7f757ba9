package chart

import (
	"fmt"
	"math"

	"commitlab/bench/result/hist"
)

// Decades is a logarithmic axis of latencies from 10^Low to 10^High ns.
type Decades struct{ Low, High int }

// DecadesOf returns the shortest axis that covers the distributions. If one of them has the value 0,
// the axis starts a decade earlier, and its first bin stands for that value.
func DecadesOf(dists ...*hist.Dist) Decades {
	d, hasZero := Decades{Low: math.MaxInt}, false
	for _, dist := range dists {
		for _, b := range dist.Bins(1) {
			if b.Index == hist.ZeroBin {
				hasZero = true
			} else {
				d = Decades{min(d.Low, b.Index), max(d.High, b.Index+1)}
			}
		}
	}
	switch {
	case d.High == 0: // no value above 0
		return Decades{0, 1}
	case hasZero:
		d.Low = max(d.Low-1, 0)
	}
	return d
}

// Len returns the number of decades.
func (d Decades) Len() int { return d.High - d.Low }

// Label returns the latency at the start of the axis's i-th decade.
func (d Decades) Label(i int) string { return RoundDuration(math.Pow10(d.Low + i)) }

// Counts returns the number of values in each bin of the axis, which must cover the values.
func (d Decades) Counts(values *hist.Dist, perDecade int) []float64 {
	counts := make([]float64, d.Len()*perDecade)
	for _, b := range values.Bins(perDecade) {
		counts[max(b.Index-d.Low*perDecade, 0)] += float64(b.Count)
	}
	return counts
}

// A Histogram shows distributions of one latency, one below the other, over a shared axis.
type Histogram struct {
	Title string
	Rows  []Distribution
}

// A Distribution is a row of a [Histogram].
type Distribution struct {
	Name   string
	Class  string     // see [Class]
	Values *hist.Dist // not empty
}

// These are the dimensions of a histogram, in pixels.
const (
	histogramLeftX, histogramRightX = 34.0, chartWidth - 34
	histogramRowHeight              = 104.0
	barsHeight                      = 58.0
	lowestBar                       = 2.0 // keeps the rarest values visible
)

// SVG returns the histogram as an <svg> element. The height of a bar is the square root of its share of
// the values, on one scale for all rows, so that small humps keep their shape. Below the bars, each
// decade is labeled with its share.
func (h Histogram) SVG() string {
	const topY, barsPerDecade = 26.0, 10
	var dists []*hist.Dist
	for _, row := range h.Rows {
		dists = append(dists, row.Values)
	}
	axis := DecadesOf(dists...)
	decadeWidth := (histogramRightX - histogramLeftX) / float64(axis.Len())
	toX := func(decades float64) float64 { return histogramLeftX + decades*decadeWidth }
	highestShare := 0.0
	for _, values := range dists {
		for _, count := range axis.Counts(values, barsPerDecade) {
			highestShare = max(highestShare, count/float64(values.Count()))
		}
	}

	axisY := topY + histogramRowHeight*float64(len(h.Rows))
	c := newCanvas("chart histogram", "Histogram: "+h.Title, chartWidth, axisY+tickLabelOffset+labelGap)
	c.text("heading", 0, headingY, anchorStart, h.Title)
	var labels labelRow
	for i := range axis.Len() + 1 {
		c.line("grid", toX(float64(i)), topY, toX(float64(i)), axisY+tickLength)
		labels.place(c, toX(float64(i)), axisY+tickLabelOffset, axis.Label(i))
	}
	for i, row := range h.Rows {
		nameY := topY + histogramRowHeight*float64(i) + 16
		baseY, total := nameY+6+barsHeight, float64(row.Values.Count())
		c.text("strong name", 0, nameY, anchorStart, row.Name)
		c.line("edge", histogramLeftX, baseY, histogramRightX, baseY)
		for bar, count := range axis.Counts(row.Values, barsPerDecade) {
			if count > 0 {
				height := max(math.Sqrt(count/total/highestShare)*barsHeight, lowestBar)
				c.rect("fill "+row.Class, toX(float64(bar)/barsPerDecade), baseY-height, 0.9*decadeWidth/barsPerDecade, height)
			}
		}
		for decade, count := range axis.Counts(row.Values, 1) {
			if count > 0 {
				c.text("share", toX(float64(decade)+0.5), baseY+15, anchorMiddle, formatShare(count/total))
			}
		}
	}
	return c.close()
}

// formatShare formats a share above 0 as a short percentage, such as "52%" or "0.1%".
func formatShare(share float64) string {
	switch percent := 100 * share; {
	case percent < 0.01:
		return "<.01%"
	case percent < 0.95:
		return Significant(percent, 1) + "%"
	case percent > 99 && percent < 100: // rounding would hide the rest
		return fmt.Sprintf("%.1f%%", math.Floor(10*percent)/10)
	default:
		return fmt.Sprintf("%.0f%%", percent)
	}
}
