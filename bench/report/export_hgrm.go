package report

import (
	"bufio"
	"fmt"
	"io"

	"commitlab/bench/hist"
	"commitlab/bench/report/chart"
)

// ticksPerHalfDistance sets the resolution of HdrHistogram percentile output. This many lines cover
// p0 to p50, as many again cover p50 to p75, and so on. Other HdrHistogram tools use the same
// value.
const ticksPerHalfDistance = 5

// exportHGRM writes percentile distributions in the text format of the HdrHistogram tools, each
// preceded by a comment line. To plot the output, select a single distribution.
func exportHGRM(w io.Writer, all []distribution, unit string, scale float64) error {
	b := bufio.NewWriter(w)
	for _, d := range all {
		comment := func(format string, args ...any) { fmt.Fprintf(b, "#[%s]\n", oneLine(fmt.Sprintf(format, args...))) }
		comment("%s, %s, config = %s, runs = %d, unit = %s", d.group.heading(), d.tag, d.cell.Label, len(d.cell.ShownRuns()), unit)
		if d.cell.NoValidRuns {
			comment("there is no valid run; these values come from excluded runs")
		}
		for _, r := range d.cell.Runs {
			if r.Excluded != "" {
				comment("excluded: %s: %s", r.Name(), r.Excluded)
			}
		}
		if over := d.Extremes.OverRange; over > 0 {
			comment("%d values exceed the histogram limit of %s and are shown as that limit; the maximum is %s",
				over, chart.Duration(hist.HighestNs), chart.Duration(float64(d.Extremes.MaxNs)))
		}
		if d.Count() == 0 {
			comment("no values")
			fmt.Fprintln(b)
			continue
		}
		if _, err := d.Histogram().PercentilesPrint(b, ticksPerHalfDistance, scale); err != nil {
			return err
		}
		fmt.Fprintln(b)
	}
	return b.Flush()
}
