package report

import (
	"hash/crc32"
	"slices"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
)

// reservedNames lists the configurations that have the first colors to themselves.
var reservedNames = []string{"plain", "locked", "tuned", "rocketmq"}

// colorsOf returns the CSS color class of each name. The color depends on the name, so that a
// configuration looks the same in every report. If two names would get the same color, the later
// one in the alphabet gets a free color instead.
func colorsOf(names []string) map[string]string {
	classes := map[string]string{}
	usedColors := map[int]bool{}
	for _, name := range slices.Sorted(slices.Values(names)) {
		color := slices.Index(reservedNames, name)
		if color < 0 { // the name has no reserved color
			color = freeColor(name, usedColors)
		}
		classes[name] = chart.Class(color)
		usedColors[color] = true
	}
	return classes
}

// freeColor picks a color index for a name that has no reserved color. The hash of the name selects
// one of the unreserved colors. If that one is taken, the next free one is used.
func freeColor(name string, taken map[int]bool) int {
	unreservedCount := chart.ColorCount - len(reservedNames)
	hash := int(crc32.ChecksumIEEE([]byte(name)) >> 1) // the shift keeps a 32-bit int positive
	startOffset := hash % unreservedCount
	for i := range unreservedCount {
		color := len(reservedNames) + (startOffset+i)%unreservedCount
		if !taken[color] {
			return color
		}
	}
	// All colors are taken. chart.Class draws higher indexes in the same colors with thinner lines.
	color := chart.ColorCount
	for taken[color] {
		color++
	}
	return color
}

// configColors returns the class of each configuration of a study.
func configColors(t *compare.Table) map[string]string {
	var names []string
	for _, row := range t.Rows {
		names = append(names, row.Config)
	}
	return colorsOf(names)
}
