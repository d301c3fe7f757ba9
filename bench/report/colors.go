package report

import (
	"hash/crc32"
	"slices"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
)

// reserved lists the configurations that have the first colors to themselves.
var reserved = []string{"plain", "locked", "tuned", "rocketmq"}

// colorsOf returns the class of each name. A name decides its color, so that a configuration looks the
// same in every report. Only if two names in a report get the same color does the later one in the
// alphabet move to a free one.
func colorsOf(names []string) map[string]string {
	classes, taken := map[string]string{}, map[int]bool{}
	for _, name := range slices.Sorted(slices.Values(names)) {
		color := slices.Index(reserved, name)
		if color < 0 {
			shared, start := chart.Colors-len(reserved), int(crc32.ChecksumIEEE([]byte(name))>>1)
			for try := 0; color < 0 || taken[color]; try++ {
				if color = len(reserved) + (start%shared+try)%shared; try >= shared {
					color = len(reserved) + try
				}
			}
		}
		classes[name], taken[color] = chart.Class(color), true
	}
	return classes
}

// configColors returns the class of each configuration of a study.
func configColors(t *compare.Table) map[string]string {
	var names []string
	for _, row := range t.Rows {
		names = append(names, row.Config)
	}
	return colorsOf(names)
}
