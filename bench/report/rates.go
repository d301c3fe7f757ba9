package report

import (
	"fmt"
	"slices"
	"strconv"

	"commitlab/bench/compare"
	"commitlab/bench/internal/human"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// addConfigRow appends a row that starts with the name of the i-th configuration, in its color.
func (g *grid) addConfigRow(t *compare.Table, i int, texts ...string) []cell {
	row := g.addRow(append([]string{t.Rows[i].Config}, texts...)...)
	// The CSS class "key" puts a colored square before the name.
	row[0].Class = "key " + configColors(t)[t.Rows[i].Config]
	return row
}

// highestRatesGrid has the highest rate of each configuration, and the resource that limited it.
// Where they apply, further columns compare the rate with the baseline, with the disk's limit, and
// with the study's first disk.
func highestRatesGrid(t *compare.Table, withIntervals bool) *grid {
	comparesConfigs := len(t.Rows) > 1
	hasDiskLimit := t.DiskRateLimit > 0
	comparesDisks := slices.ContainsFunc(t.Rows, func(row compare.Row) bool { return row.DiskVerdict != "" })
	names := []string{leftAligned + "configuration", "highest rate"}
	if comparesConfigs {
		names = append(names, unnamedColumn) // for the verdict
	}
	if hasDiskLimit {
		names = append(names, "of limit")
	}
	if comparesDisks {
		names = append(names, leftAligned+"vs disk "+t.Study.Disks[0].Unvaried().Label())
	}
	g := newGrid(append(names, leftAligned+"limited by")...)
	for i, row := range t.Rows {
		if len(row.Runs) == 0 {
			g.addConfigRow(t, i, "no valid run")
			continue
		}
		cells := []cell{{Text: formatHighestRate(row.HighestRate)}}
		if comparesConfigs {
			cells = append(cells, rateScale.ratioCell(row.Ratio, row.Verdict, withIntervals))
		}
		if hasDiskLimit {
			cells = append(cells, cell{Text: formatShareOf(row.HighestRate, row.DiskRateLimit)})
		}
		if comparesDisks {
			cells = append(cells, rateScale.ratioCell(row.DiskRatio, row.DiskVerdict, withIntervals))
		}
		cells = append(cells, cell{Text: string(row.Bottleneck.Resource)})
		gridRow := g.addConfigRow(t, i)
		copy(gridRow[1:], cells) // after the name of the configuration
	}
	return g
}

// formatShareOf formats a rate as a percentage of another.
func formatShareOf(r compare.Rate, whole float64) string {
	if whole == 0 {
		return chart.NoData
	}
	share := r.Value / whole
	switch r.Bound {
	case compare.AtLeast:
		return "≥ " + formatPercent(share)
	case compare.Below:
		return "< " + formatPercent(max(share, 0.01)) // avoids "< 0 %"
	}
	return formatPercent(share)
}

// conditionTitle names the condition above a table of steps or rates. It is empty if there is no
// condition, or no such table.
func conditionTitle(t *compare.Table) string {
	if !t.Disk.HasCondition() && t.Disk.Varied == nil || !t.HasSeveralSteps() {
		return ""
	}
	return "Runs" + t.Disk.LabelSuffix()
}

// diskTitle describes the disk of a table. It is empty if the study has only the real disk.
func diskTitle(t *compare.Table) string {
	model := t.Disk.Model
	isRealDisk := model == nil
	if isRealDisk && !slices.ContainsFunc(t.Study.Disks, func(d result.Disk) bool { return d.Model != nil }) {
		return ""
	}
	if isRealDisk {
		return "On the real disk (" + joinNonEmpty(t.Study.Machine.Dir.Device, t.Study.Machine.Dir.FileSystem) + ")"
	}
	readAhead := "read-ahead " + human.Size(model.ReadAhead())
	if !model.Emulated() {
		return fmt.Sprintf("On %s (a new %s on a loop device, %s)", t.Disk, model.FileSystem, readAhead)
	}
	var iops, seek string
	if model.IOPS > 0 { // 0 means unlimited
		iops = chart.PerSecond(model.IOPS) + " IOPS"
	}
	if model.Seek > 0 {
		seek = "seek " + model.Seek.String()
	}
	limit := "; the workload exceeds the disk at any append rate"
	if t.DiskRateLimit > 0 {
		limit = "; the disk's limit is " + formatHighestRate(compare.Rate{Value: t.DiskRateLimit, Bound: compare.Exact})
	}
	mibPerSecond := model.BytesPerSecond / (1 << 20)
	throughput := strconv.FormatFloat(mibPerSecond, 'g', 4, 64) + " MiB/s"
	specs := joinNonEmpty(iops, throughput, model.Latency.String(), seek, model.FileSystem, readAhead)
	return fmt.Sprintf("On emulated %s (%s)%s", t.Disk, specs, limit)
}
