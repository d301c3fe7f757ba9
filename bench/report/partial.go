package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// Partial writes what each unfinished run measured in its last step, without any verdict.
func (out Terminal) Partial(w io.Writer, runs []*result.Run) error {
	if len(runs) == 0 {
		return nil
	}
	a := &answer{Terminal: out}
	for _, run := range runs {
		a.addProse(partialTitle(run), partialNote(run))
		a.addTable(partialGrid(run))
	}
	a.addDefinitions(a.legend)
	return writeSections(w, a.sections...)
}

// A partialSection shows a partial run on a page.
type partialSection struct {
	Title, Note string
	Grid        *grid
	Time        figure
}

func partialSections(runs []*result.Run) (sections []partialSection) {
	for _, run := range runs {
		overTime := figure{Caption: heatMapCaption}
		for _, m := range compare.Operations {
			if h := newHeatMap(run, m); len(h.Slices) > 0 {
				h.Title, h.Class = metricTitles[m], colorsOf([]string{run.Config})[run.Config]
				chart.AlignHeatMaps(h)
				overTime.Panels = append(overTime.Panels, h.Draw().WithNote(partialTitle(run)))
			}
		}
		sections = append(sections, partialSection{partialTitle(run), partialNote(run), partialGrid(run), overTime})
	}
	return sections
}

func partialTitle(run *result.Run) string {
	latest := slices.MaxFunc(run.Intervals, func(a, b result.Interval) int { return cmp.Compare(a.End, b.End) })
	elapsed := latest.End.Round(time.Second / 10)
	return fmt.Sprintf("Partial run: %s, block %d, the first %v",
		joinNonEmpty(run.Config, run.DiskKey()), run.Block, elapsed)
}

func partialNote(run *result.Run) string {
	last := run.Steps[len(run.Steps)-1]
	return fmt.Sprintf("It has not finished, so it enters no verdict. In step %d, it achieved %s of %s.",
		len(run.Steps), formatRate(last.Achieved), formatRate(last.Offered))
}

// partialGrid returns a row for each operation that was measured in the last step of a run.
func partialGrid(run *result.Run) *grid {
	const minCountForP99 = 100
	g := newGrid(leftAligned+"operation", "count", "p50", "p99", "max", "max at")
	lastStep := len(run.Steps) - 1
	for _, m := range compare.Operations {
		s := run.Steps[lastStep].Latency[m]
		if s.Count == 0 {
			continue
		}
		p99Text := ""
		if s.Count >= minCountForP99 {
			p99Text = formatDuration(s.P99)
		}
		maxAt := compare.TimeOfMax(run, lastStep, m)
		g.addRow(metricName(m), chart.Count(s.Count),
			formatDuration(s.P50), p99Text, formatDuration(s.Max), chart.Elapsed(maxAt))
	}
	return g
}
