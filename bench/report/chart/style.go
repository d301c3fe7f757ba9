package chart

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A color has a value for the light theme and one for the dark theme.
type color struct{ light, dark string }

// palette holds the colors by name. No two may have the same light value.
var palette = map[string]color{
	"paper": {"#fafaf8", "#14171c"}, "panel": {"#ffffff", "#1a1e25"}, "rule": {"#e3e6ea", "#2e343e"},
	"ink": {"#1d2430", "#e6e9ee"}, "soft": {"#5c6675", "#a3adba"}, "gray": {"#8b94a1", "#768090"},
	"good": {"#1b7a3d", "#6fd08c"}, "bad": {"#b3261e", "#ff8a80"},
	// The first seven are from the palette of Okabe and Ito, which suits color-blind readers.
	"c0": {"#d55e00", "#f0772b"}, "c1": {"#0072b2", "#3d9bf0"}, "c2": {"#222222", "#eeeeee"},
	"c3": {"#009e73", "#12b088"}, "c4": {"#e69f00", "#f0e442"}, "c5": {"#56b4e9", "#9ad8ff"},
	"c6": {"#cc79a7", "#cc79a7"}, "c7": {"#661100", "#a07d28"}, "c8": {"#4b3fc9", "#a49cff"},
	"c9": {"#7a4b2a", "#c9a183"}, "c10": {"#e0429f", "#ff6fd8"}, "c11": {"#4f9d1a", "#8ee05a"},
}

// ColorCount is the number of classes (c0, c1 and so on) that have a color.
const ColorCount = 12

// Class returns the class for the i-th series of a chart. From the fifth on, curves are dashed,
// so that readers need not rely on the colors alone. Once all colors have been used, they repeat with
// thinner lines.
func Class(i int) string {
	switch {
	case i < 4:
		return fmt.Sprintf("c%d", i)
	case i < ColorCount:
		return fmt.Sprintf("c%d dashed", i)
	}
	return fmt.Sprintf("c%d thin", i%ColorCount)
}

// styles gives the SVG attributes of the elements that have all of some classes. A later entry
// overrides an earlier one. A color is a name in the palette, or "series" for the element's own.
var styles = []struct{ classes, attributes string }{
	{"background", "fill=panel"},
	{"heading", "fill=ink font-size=1.1em font-weight=600"},
	{"strong", "fill=ink"},
	{"name", "fill=ink font-weight=600"},
	{"small", "font-size=13"},
	{"grid", "stroke=rule"},
	{"edge", "stroke=gray"},
	{"period", "fill=gray fill-opacity=.1"},
	{"objective", "stroke=ink stroke-dasharray=7,4"},
	{"percentile", "fill=none stroke=ink"},
	{"percentile uncertain", "stroke-dasharray=3,3"},
	{"band", "fill=series fill-opacity=.1"},
	{"spread", "stroke=series stroke-width=4 stroke-opacity=.3 stroke-linecap=round"},
	{"curve", "fill=none stroke=series stroke-width=2.5 stroke-linejoin=round"},
	{"curve thin", "stroke-width=1"},
	{"curve dashed", "stroke-dasharray=10,4"},
	{"curve uncertain", "stroke-dasharray=2,4"},
	{"marker", "fill=series stroke=series stroke-width=1.5"},
	{"marker uncertain", "fill=panel"},
	{"mark", "stroke=series stroke-opacity=.55"},
	{"range", "stroke=series stroke-width=2.5"},
	{"ring", "fill=none stroke=ink stroke-width=1.5 pointer-events=all"},
	{"fill", "fill=series"},
	{"level1", "opacity=.28"}, {"level2", "opacity=.44"}, {"level3", "opacity=.6"}, {"level4", "opacity=.8"},
	{"layer0", "fill=series opacity=.35"}, {"layer1", "fill=series opacity=.45"}, {"layer2", "fill=series opacity=.9"},
	{"amount", "fill=soft opacity=.8"},
	{"rolls", "fill=ink"},
	{"deletions", "fill=c4"},
	{"behind", "opacity=.14"},
}

// seriesOf returns the name of the color among the classes, or else fallback.
func seriesOf(classes, fallback string) string {
	for class := range strings.FieldsSeq(classes) {
		if _, isColor := palette[class]; isColor {
			return class
		}
	}
	return fallback
}

// styleOf returns the attributes of an element with the given classes. series is its color unless it
// has its own.
func styleOf(classes, series string) string {
	has, values := strings.Fields(classes), map[string]string{}
	for _, style := range styles {
		if slices.ContainsFunc(strings.Fields(style.classes), func(c string) bool { return !slices.Contains(has, c) }) {
			continue
		}
		for attribute := range strings.FieldsSeq(style.attributes) {
			name, value, _ := strings.Cut(attribute, "=")
			if value == "series" {
				value = seriesOf(classes, series)
			}
			if c, isColor := palette[value]; isColor {
				value = c.light
			}
			values[name] = value
		}
	}
	text := `class="` + strings.Join(has, " ") + `"`
	for _, name := range slices.Sorted(maps.Keys(values)) {
		text += " " + name + `="` + values[name] + `"`
	}
	return text
}

// themeCSS adds what attributes cannot express: the dark theme, and a halo that keeps a text
// readable on top of a line. A chart is complete without it.
var themeCSS = func() string {
	const halo = ".chart .strong { stroke: %s; stroke-width: 3px; paint-order: stroke }\n"
	css := "@supports (paint-order: stroke) { " + fmt.Sprintf(halo, palette["panel"].light) + "}\n" +
		darkScreen + " {\n" + fmt.Sprintf(halo, palette["panel"].dark)
	for _, name := range slices.Sorted(maps.Keys(palette)) {
		css += fmt.Sprintf("[fill=%[1]q] { fill: %[2]s } [stroke=%[1]q] { stroke: %[2]s }\n", palette[name].light, palette[name].dark)
	}
	return css + "}\n"
}()

const darkScreen = "@media screen and (prefers-color-scheme: dark)"

// CSS is the style sheet with which the charts of a page follow its theme. It also defines each
// color as a custom property, such as --ink, and sets --series in the class of that name, such as c0.
var CSS = func() string {
	var light, dark, classes string
	for _, name := range slices.Sorted(maps.Keys(palette)) {
		light += fmt.Sprintf(" --%s: %s;", name, palette[name].light)
		dark += fmt.Sprintf(" --%s: %s;", name, palette[name].dark)
		classes += fmt.Sprintf(".%s { --series: var(--%[1]s) } ", name)
	}
	return fmt.Sprintf(":root {%s }\n%s { :root { color-scheme: dark;%s } }\n%s\n%s", light, darkScreen, dark, classes, themeCSS)
}()
