package chart

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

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
	Class  string           // see [Class]
	Values *hist.Dist       // not empty
	Marks  []PercentileMark // up to three, in ascending order
	Splits []Split
}

// A Split is the latency in nanoseconds above which a part of a distribution begins, and the share of the
// values above it as text.
type Split struct {
	Value float64
	Share string
}

// A PercentileMark is a percentile, such as 99.9, with its latency in nanoseconds.
type PercentileMark struct {
	Percent, Value float64
	OfAllRuns      bool // it is not a median of the runs, and so is dashed and has the AllRunsMark
}

// AllRunsMark follows a percentile of all runs together.
const AllRunsMark = "†"

// These are the dimensions of a histogram, in pixels.
const (
	histogramLeftX, histogramRightX = 34.0, chartWidth - 34
	histogramRowHeight              = 128.0
	barsHeight                      = 58.0
	marksHeight                     = 30.0 // between the name and the bars
	lowestBar                       = 2.0  // keeps the rarest values visible
)

const barsPerDecade = 10

// Draw draws the histogram. The height of a bar is the square root of its share of
// the values, on one scale for all rows, so that small humps keep their shape. Below the bars, each
// decade is labeled with its share.
func (h Histogram) Draw() Drawing {
	const topY = 26.0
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
		baseY, total := nameY+marksHeight+barsHeight, float64(row.Values.Count())
		latencyX := func(ns float64) float64 {
			return toX(min(max(math.Log10(ns)-float64(axis.Low), 0), float64(axis.Len())))
		}
		c.text("strong name", 0, nameY, anchorStart, row.Name)
		drawSplits(c, row, latencyX, nameY, baseY)
		c.line("edge", histogramLeftX, baseY, histogramRightX, baseY)
		drawMinorTicks(c, axis, toX, baseY)
		for bar, count := range axis.Counts(row.Values, barsPerDecade) {
			if count > 0 {
				height := max(math.Sqrt(count/total/highestShare)*barsHeight, lowestBar)
				c.rect("fill "+row.Class, toX(float64(bar)/barsPerDecade), baseY-height, 0.9*decadeWidth/barsPerDecade, height)
			}
		}
		for decade, count := range axis.Counts(row.Values, 1) {
			if count > 0 {
				c.text("small", toX(float64(decade)+0.5), baseY+18, anchorMiddle, formatShare(count/total))
			}
		}
		drawMarks(c, row.Marks, latencyX, baseY)
		drawSharesBelow(c, axis, axis.Counts(row.Values, barsPerDecade), total, baseY)
	}
	return c.close()
}

// drawSplits shades the area above each split, and gives the shares on the line of the name if there is room.
func drawSplits(c *canvas, row Distribution, toX func(ns float64) float64, nameY, baseY float64) {
	var shares []string
	for _, split := range row.Splits {
		x := toX(split.Value)
		c.rect("period", x, baseY-barsHeight, histogramRightX-x, barsHeight)
		c.line("objective", x, baseY-barsHeight, x, baseY)
		shares = append(shares, split.Share+" over "+RoundDuration(split.Value))
	}
	text := strings.Join(shares, ", ")
	nameWidth := letterWidth * float64(utf8.RuneCountInString(row.Name))
	if text != "" && nameWidth+smallTextWidth(text) < histogramRightX {
		c.text("strong small", histogramRightX, nameY, anchorEnd, text)
	}
}

// drawSharesBelow lays an invisible column over each bar. Its tooltip gives the share of the values up
// to the bar's right edge.
func drawSharesBelow(c *canvas, axis Decades, counts []float64, total, baseY float64) {
	width := (histogramRightX - histogramLeftX) / float64(len(counts))
	below := 0.0
	for bar, count := range counts {
		if below += count; below == 0 || below-count == total {
			continue
		}
		edge := math.Pow(10, float64(axis.Low)+float64(bar+1)/barsPerDecade)
		c.writeMarkup(`<path fill="#000000" opacity="0" d="M%s %sh%sv-%sh-%[3]sz"><title>%[5]v%% below %s</title></path>`,
			px(histogramLeftX+float64(bar)*width), px(baseY), px(width), px(barsHeight), math.Floor(1e5*below/total)/1e3, Duration(edge))
	}
}

// drawMinorTicks marks 2 to 9 times each power of ten below a line. The tick for 5 is longer.
func drawMinorTicks(c *canvas, axis Decades, toX func(decades float64) float64, y float64) {
	var ticks string
	for decade := range axis.Len() {
		for multiple := 2.0; multiple < 10; multiple++ {
			length := 3
			if multiple == 5 {
				length = 6
			}
			ticks += fmt.Sprintf("M%s %sv%d", px(toX(float64(decade)+math.Log10(multiple))), px(y), length)
		}
	}
	c.writeMarkup(`<path %s d="%s"/>`, c.style("edge"), ticks)
}

// drawMarks draws a line through the bars at each percentile. The line leads to a label, which moves
// aside if its neighbors need the room.
func drawMarks(c *canvas, marks []PercentileMark, toX func(ns float64) float64, baseY float64) {
	texts, centers := make([]string, len(marks)), make([]float64, len(marks))
	leftX, rightX := 0.0, chartWidth
	for i, m := range marks {
		texts[i] = fmt.Sprintf("p%v: %s", m.Percent, Duration(m.Value))
		if m.OfAllRuns {
			texts[i] += AllRunsMark
		}
		halfWidth := smallTextWidth(texts[i]) / 2
		centers[i] = max(toX(m.Value), leftX+halfWidth)
		leftX = centers[i] + halfWidth
	}
	topY := baseY - barsHeight
	for i, m := range slices.Backward(marks) {
		halfWidth := smallTextWidth(texts[i]) / 2
		x, center := toX(m.Value), min(centers[i], rightX-halfWidth)
		rightX = center - halfWidth
		class := "percentile"
		if m.OfAllRuns {
			class += " uncertain"
		}
		c.polyline(class, []point{{x, baseY}, {x, topY}, {center, topY - labelGap}})
		c.text("strong small", center, topY-labelGap-halfTextHeight, anchorMiddle, texts[i])
	}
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
