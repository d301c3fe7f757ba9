package report

import (
	"fmt"
	"strconv"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
)

// addConfig appends a row that starts with the name of the i-th configuration, in its color.
func (g *grid) addConfig(t *compare.Table, i int, texts ...string) []cell {
	row := g.add(append([]string{t.Rows[i].Config}, texts...)...)
	row[0].Class = "key " + configColors(t)[t.Rows[i].Config]
	return row
}

// answerGrid has the highest rate and the limit of each configuration. If there are several, it
// also compares them with the baseline.
func answerGrid(t *compare.Table) *grid {
	compared := len(t.Rows) > 1
	names := []string{"<configuration", "highest rate"}
	if t.DiskLimit > 0 {
		names = append(names, "of limit")
	}
	if compared {
		names = append(names, "<ratio (95 % CI)", "<verdict")
	}
	g := newGrid(append(names, "<limited by")...)
	for i, row := range t.Rows {
		if len(row.Runs) == 0 {
			g.addConfig(t, i, "no valid run")
			continue
		}
		texts := []string{highestRate(row.Highest)}
		if t.DiskLimit > 0 {
			texts = append(texts, shareOf(row.Highest, t.DiskLimit))
		}
		if i > 0 {
			texts = append(texts, ratio(row.Ratio), string(row.Verdict))
		} else if compared {
			texts = append(texts, "baseline", "")
		}
		cells := g.addConfig(t, i, append(texts, string(row.Limit.Resource))...)
		cells[len(texts)].Class = verdictClass(row.Verdict)
	}
	return g
}

// metGrid says which steps each configuration met.
func metGrid(t *compare.Table) *grid {
	return perStep(t, []string{"achieved", "<met", "<missed"}, func(s compare.Step) []string {
		return []string{rate(s.Achieved), met(s), criteriaList(s.Missed[:min(len(s.Missed), 2)])}
	})
}

// shareOf formats a rate as a percentage of another.
func shareOf(r compare.Rate, whole float64) string {
	share := r.Value / whole
	switch r.Bound {
	case compare.AtLeast:
		return "≥ " + percent(share)
	case compare.Below:
		return "< " + percent(max(share, 0.01))
	}
	return percent(share)
}

// verdictClass returns the class that highlights a difference, or "".
func verdictClass(v compare.Verdict) string {
	if v == compare.Better || v == compare.Worse {
		return string(v)
	}
	return ""
}

// diskTitle describes the disk of a table. It is empty if the study has only the real disk.
func diskTitle(t *compare.Table) string {
	m := t.Disk.Model
	if m == nil && len(t.Study.Disks) == 1 {
		return ""
	} else if m == nil {
		return "On the real disk (" + joinKnown(t.Study.Machine.Dir.Device, t.Study.Machine.Dir.FileSystem) + ")"
	}
	var iops, seek string
	if m.IOPS > 0 {
		iops = chart.PerSecond(m.IOPS) + " IOPS"
	}
	if m.Seek > 0 {
		seek = "seek " + m.Seek.String()
	}
	limit := "; the workload exceeds the disk at any put rate"
	if t.DiskLimit > 0 {
		limit = "; the disk's limit is " + highestRate(compare.Rate{Value: t.DiskLimit, Bound: compare.Exact})
	}
	throughput := strconv.FormatFloat(m.BytesPerSecond/(1<<20), 'g', 4, 64) + " MiB/s"
	return fmt.Sprintf("On emulated %s (%s)%s", t.Disk, joinKnown(iops, throughput, m.Latency.String(), seek, m.FileSystem), limit)
}

// diskComparison compares the highest rates with those on the first disk. It is empty for that disk.
func diskComparison(t *compare.Table) string {
	var parts []string
	for _, row := range t.Rows {
		if row.DiskVerdict != "" {
			parts = append(parts, fmt.Sprintf("%s %s, %s", row.Config, ratio(row.DiskRatio), row.DiskVerdict))
		}
	}
	if len(parts) == 0 {
		return ""
	}
	return fmt.Sprintf("Ratio to the disk %s: %s", t.Study.Disks[0], strings.Join(parts, "; "))
}
