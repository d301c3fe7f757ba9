package chart

import (
	"fmt"
	"math"
	"strings"
)

// Levels is a coarse latency histogram with five logarithmic buckets per power of ten, starting at
// 10 ns.
type Levels [levelsPerDecade * 10]uint32

const levelsPerDecade = 5

// Add records n operations that each took ns nanoseconds.
func (l *Levels) Add(ns, n int64) {
	i := int(levelsPerDecade * math.Log10(math.Max(float64(ns)/10, 1)))
	l[min(i, len(l)-1)] += uint32(n)
}

// Heat is a heat map of latency over time, in which stronger color means more operations. Events
// and counters are drawn below it on the same time axis.
type Heat struct {
	Title   string
	Class   string
	Seconds float64 // total duration of all columns
	Columns []Levels
	// Shared holds the columns of adjacent heat maps, which the latency axis covers too.
	Shared []Levels
	Strips []Strip
	Lanes  []Lane
	Wide   bool // see [Width]
}

// Strip is a row of individual events on the time axis. The height of each mark shows the event's
// duration.
type Strip struct {
	Name   string
	Events []Event
}

// Event holds the start time and duration of an event, in seconds.
type Event struct{ At, Length float64 }

// Lane is a small bar chart below the heat map, with one value for each time column. It is not
// drawn if all its values are zero.
type Lane struct {
	Name     string
	Values   []float64
	Write    func(float64) string
	Part     []float64 // optional portion of each value, drawn darker
	PartName string    // name of that portion
}

const (
	heatRow     = 8.0
	laneHeight  = 24.0
	stripHeight = 12.0
	laneGap     = 24.0 // space for the name of a lane or strip
	shades      = 5    // CSS classes h0 to h4
)

// SVG returns the chart as SVG markup, or "" if it has no operations.
func (f Heat) SVG() string {
	first, last, most := len(Levels{}), -1, uint32(0)
	for _, column := range f.Columns {
		for i, n := range column {
			if n > 0 {
				first, last, most = min(first, i), max(last, i), max(most, n)
			}
		}
	}
	if last < 0 {
		return ""
	}
	for _, column := range f.Shared {
		for i, n := range column {
			if n > 0 {
				first, last = min(first, i), max(last, i)
			}
		}
	}
	var lanes []Lane
	for _, l := range f.Lanes {
		if l.most() > 0 {
			lanes = append(lanes, l)
		}
	}
	first, last = first/levelsPerDecade*levelsPerDecade, last+1
	const top, left = 46.0, 64.0
	right := Width(f.Wide) - 6
	bottom := top + heatRow*float64(last-first)
	lanesFrom := bottom + float64(len(f.Strips))*(stripHeight+laneGap)
	floor := lanesFrom + float64(len(lanes))*(laneHeight+laneGap)
	width := (right - left) / float64(len(f.Columns))

	c := newCanvas("heat "+f.Class, f.Title, f.describe(), Width(f.Wide), floor+44)
	c.text("heading "+f.Class, 0, 14, start, f.Title)
	c.text("axis", 0, 33, start, "latency (log scale); stronger color means more operations")
	for level := first; level <= last; level += levelsPerDecade {
		at := bottom - heatRow*float64(level-first)
		c.line("grid", left, at, right, at)
		c.text("tick", left-8, at+4, end, axisLabel(10*math.Pow(10, float64(level/levelsPerDecade))))
	}
	for step, at := roundUp(f.Seconds/6), 0.0; at < f.Seconds; at += step {
		x := left + at/f.Seconds*(right-left)
		c.line("grid", x, top, x, floor)
		c.text("tick", x, floor+16, middle, Significant(at, 2))
	}
	f.cells(c, first, most, left, bottom, width)
	for i, s := range f.Strips {
		s.draw(c, left, right, bottom+float64(i+1)*(stripHeight+laneGap), f.Seconds)
	}
	for i, l := range lanes {
		l.draw(c, left, right, lanesFrom+float64(i+1)*(laneHeight+laneGap), width)
	}
	c.text("axis", (left+right)/2, floor+36, middle, "seconds since the start")
	return c.close()
}

// cells draws the colored cells of the heat map, using one SVG path per shade. Each horizontal
// sequence of equally shaded cells is one thick stroke. Coordinates are column and row indexes,
// because pixel coordinates would double the size of a large page.
func (f Heat) cells(c *canvas, first int, most uint32, left, bottom, width float64) {
	shade := func(column, level int) int {
		n := f.Columns[column][level]
		if n == 0 {
			return -1
		}
		return min(shades-1, int(shades*math.Log1p(float64(n))/math.Log1p(float64(most))))
	}
	var paths [shades]strings.Builder
	for level := first; level < len(Levels{}); level++ {
		for from := 0; from < len(f.Columns); {
			s, to := shade(from, level), from+1
			for to < len(f.Columns) && shade(to, level) == s {
				to++
			}
			if s >= 0 {
				fmt.Fprintf(&paths[s], "M%d %dh%d", from, level-first, to-from)
			}
			from = to
		}
	}
	for s := range paths {
		if paths[s].Len() > 0 {
			fmt.Fprintf(&c.b, `<path class="cells h%d" transform="translate(%s %s) scale(%.4g %.4g)" d="%s"/>`+"\n",
				s, px(left), px(bottom-heatRow/2), width, -heatRow, paths[s].String())
		}
	}
}

// title returns the label of a row of events: its name and the duration of its longest event, if
// any.
func (s Strip) title() string {
	if longest := s.longest(); longest > 0 {
		return s.Name + ", up to " + Duration(1e9*longest)
	}
	return s.Name
}

func (s Strip) longest() float64 {
	longest := 0.0
	for _, e := range s.Events {
		longest = math.Max(longest, e.Length)
	}
	return longest
}

func (s Strip) draw(c *canvas, left, right, bottom, seconds float64) {
	c.line("grid", left, bottom, right, bottom)
	c.text("axis", left, bottom-stripHeight-6, start, s.title())
	var events strings.Builder
	longest := s.longest()
	const half = 0.5 // horizontal unit of the path, in pixels
	most := (right - left) / half
	for _, e := range s.Events {
		height := stripHeight
		if longest > 0 {
			height = math.Max(2, stripHeight*e.Length/longest)
		}
		width := math.Min(most, math.Max(3, most*e.Length/seconds))
		fmt.Fprintf(&events, "M%.0f 0h%.0fv%.0fh-%.0fz", math.Min(most*e.At/seconds, most-width), width, height, width)
	}
	fmt.Fprintf(&c.b, `<path class="events" transform="translate(%s %s) scale(%v -1)" d="%s"/>`+"\n", px(left), px(bottom), half, events.String())
}

func (l Lane) most() float64 { return most(l.Values) }

func most(values []float64) float64 {
	most := 0.0
	for _, v := range values {
		most = math.Max(most, v)
	}
	return most
}

// title returns the label of a bar chart: its name, its largest value and the largest value of its
// highlighted portion.
func (l Lane) title() string {
	s := l.Name + ", up to " + l.Write(l.most())
	if part := most(l.Part); part > 0 {
		s += "; " + l.PartName + " " + l.Write(part)
	}
	return s
}

func (l Lane) draw(c *canvas, left, right, bottom, width float64) {
	c.line("grid", left, bottom, right, bottom)
	c.text("axis", left, bottom-laneHeight-6, start, l.title())
	// All bars form a single outline, whose units are one column horizontally and one pixel
	// vertically.
	bars := func(class string, values []float64) {
		var path strings.Builder
		height, same := 0, 0
		for _, v := range values {
			h := 0
			if v > 0 {
				h = max(1, int(math.Round(laneHeight*v/l.most())))
			}
			if h != height {
				fmt.Fprintf(&path, "h%dv%d", same, h-height)
				height, same = h, 0
			}
			same++
		}
		if path.Len() > 0 {
			fmt.Fprintf(&c.b, `<path class="%s" transform="translate(%s %s) scale(%.4g -1)" d="M0 0%sh%dV0z"/>`+"\n",
				class, px(left), px(bottom), width, path.String(), same)
		}
	}
	if l.Part == nil {
		bars("bars", l.Values)
		return
	}
	bars("bars whole", l.Values)
	bars("bars", l.Part)
}

func (f Heat) describe() string {
	s := fmt.Sprintf("Latency over time, for %s seconds.", Significant(f.Seconds, 2))
	for _, strip := range f.Strips {
		s += fmt.Sprintf(" %s.", strip.title())
	}
	for _, l := range f.Lanes {
		if l.most() > 0 {
			s += fmt.Sprintf(" %s.", l.title())
		}
	}
	return s
}
