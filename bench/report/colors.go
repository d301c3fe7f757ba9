package report

import (
	"hash/crc32"
	"slices"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
)

// reserved lists the configurations that have the first colors to themselves.
var reserved = []string{"plain", "locked", "tuned", "rocketmq"}

// colorsOf returns the class of each name. A name decides its color, so that a configuration looks
// the same in every report. Only if two names in a report get the same color does the later one in
// the alphabet move to a free one.
func colorsOf(names []string) map[string]string {
	classes := map[string]string{}
	taken := map[int]bool{}
	for _, name := range slices.Sorted(slices.Values(names)) {
		color := slices.Index(reserved, name)
		if color < 0 {
			color = freeColor(name, taken)
		}
		classes[name] = chart.Class(color)
		taken[color] = true
	}
	return classes
}

// freeColor returns the first color that is neither reserved nor taken, starting at the hash of a
// name. If there is none, it continues past chart.Colors.
func freeColor(name string, taken map[int]bool) int {
	shared := chart.Colors - len(reserved)
	hash := int(crc32.ChecksumIEEE([]byte(name)) >> 1) // positive in 32 bits too
	first := hash % shared
	for i := range shared {
		color := len(reserved) + (first+i)%shared
		if !taken[color] {
			return color
		}
	}
	color := chart.Colors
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
