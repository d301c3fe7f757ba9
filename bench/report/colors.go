package report

import (
	"slices"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
)

// fixedColors lists the configurations that have the same color in every report.
var fixedColors = []string{"plain", "tuned", "locked", "rocketmq"}

// colorsOf returns the CSS color class of each name. A name without a fixed color gets the first
// free one, because the first colors are the easiest to distinguish.
func colorsOf(names []string) map[string]string {
	classes := map[string]string{}
	next := 0
	for _, name := range names {
		color := slices.Index(fixedColors, name)
		if color < 0 {
			for next < len(fixedColors) && slices.Contains(names, fixedColors[next]) {
				next++
			}
			color, next = next, next+1
		}
		classes[name] = chart.Class(color)
	}
	return classes
}

// configColors returns the class of each configuration of a study.
func configColors(t *compare.Table) map[string]string {
	var names []string
	for _, row := range t.Rows {
		names = append(names, row.Config)
	}
	if len(names) < len(t.Plan.Configs) { // keep the colors of the other conditions
		names = nil
		for _, c := range t.Plan.Configs {
			names = append(names, c.Name)
		}
	}
	return colorsOf(names)
}

// sideColors returns the class of each side of a study's comparisons.
func sideColors(tables []*compare.Table) map[string]string {
	if tables[0].AcrossDisks == nil {
		return configColors(tables[0])
	}
	var disks []string
	for _, t := range tables {
		disks = append(disks, t.Disk.String())
	}
	return colorsOf(disks)
}
