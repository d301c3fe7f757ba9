package report

import (
	"bufio"
	"fmt"
	"io"

	"commitlab/bench/hist"
	"commitlab/bench/report/chart"
)

// ticksPerHalfDistance is how many lines a percentile distribution has for
// each halving of the distance to 100 %, as other HdrHistogram tools print it.
const ticksPerHalfDistance = 5

// exportHGRM writes percentile distributions in the text form of the
// HdrHistogram tools. Several follow one another, each behind a comment line;
// for a plotter, select one.
func exportHGRM(w io.Writer, all []distribution, unit string, scale float64) error {
	b := bufio.NewWriter(w)
	for _, d := range all {
		comment := func(format string, args ...any) { fmt.Fprintf(b, "#[%s]\n", oneLine(fmt.Sprintf(format, args...))) }
		comment("%s, %s, config = %s, runs = %d, unit = %s", d.group.heading(), d.tag, d.cell.Label, len(d.cell.ShownRuns()), unit)
		if d.cell.NoValidRuns {
			comment("no run counts: these figures are of those that do not")
		}
		for _, r := range d.cell.Runs {
			if r.Excluded != "" {
				comment("not counted: %s: %s", r.Name(), r.Excluded)
			}
		}
		if over := d.Extremes.OverRange; over > 0 {
			comment("%d of the values are above the %s of a histogram and are shown as that; the largest is %s",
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
