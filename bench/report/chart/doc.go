// Package chart draws latency as SVG: as a histogram, against offered load, against percentiles, over
// time, or as factors. It also formats durations and rates.
//
// Every function is deterministic. Charts contain no colors. Their elements have classes, to which
// [CSS] assigns colors for light and dark themes, so a [Plot] must be embedded in a page that
// includes CSS. [Standalone] makes a file that carries its own copy of the style sheet.
//
// Each chart has role="img" and a label. Markers have tooltips, which work without JavaScript.
//
// The package does not use gonum.org/v1/plot, because that library writes fixed colors and font
// metrics into its SVG, which then cannot adapt to a dark theme or to the reader's font.
package chart
