// Package chart draws latency as SVG: as a histogram, against offered load or another value, against percentiles, over
// time, or as factors. It also formats durations and rates.
//
// Every function is deterministic. Each chart is a complete SVG document with a title, a legend and
// a background, which can be saved as a file or embedded in a page. Its colors are attributes of
// its elements, because programs other than browsers support little CSS. In a page that includes
// [CSS], it also follows a dark theme. [Sheet] combines several charts in one file.
//
// Each chart has role="img" and a label. Markers have tooltips, which work without JavaScript.
//
// The package does not use gonum.org/v1/plot, because that library writes fixed font metrics into
// its SVG, which then cannot adapt to the reader's font.
package chart
