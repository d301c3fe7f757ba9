package report

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// slowestListed is the number of slow operations listed per configuration.
const slowestListed = 5

// slowOperation is a recorded outlier together with the name of its run.
type slowOperation struct {
	result.Outlier
	run string
}

func (o slowOperation) serviceNs() int64 { return o.EndNs - o.StartNs }

// slowestTable lists the slowest recorded operations of each configuration. It reads them from the
// result files on demand, because a long run can record millions and no other table needs them.
func (g *group) slowestTable() table {
	t := table{
		Title:   "Slowest recorded operations",
		Caption: "Taken from " + result.OutliersFile + ", which keeps only the first few slow operations of each interval. Start times are relative to the start of the measurement.",
		Columns: []string{"run", "start", "service", "own", "cause"},
	}
	for _, c := range g.Cells {
		slowest, err := slowestOperations(c)
		if err != nil {
			t.Notes = append(t.Notes, fmt.Sprintf("%s: not all outliers could be read: %v.", c.Label, err))
		}
		for _, o := range slowest {
			own := chart.NoData
			if o.OwnNs != nil {
				own = chart.Duration(float64(*o.OwnNs))
			}
			t.Rows = append(t.Rows, row{Kind: value, Label: c.Label + " " + o.run, Cells: []string{
				chart.Duration(float64(o.StartNs)), chart.Duration(float64(o.serviceNs())), own, cmp.Or(o.Cause, chart.NoData),
			}})
		}
	}
	return t
}

// slowestOperations returns the slowest recorded operations of a configuration, and the first error
// in reading them. A missing outlier file is not an error, because archived runs have none.
func slowestOperations(c *compare.Cell) (slowest []slowOperation, first error) {
	for _, r := range c.ShownRuns() {
		name := r.Name()
		for o, err := range r.Files.Outliers() {
			if err != nil {
				if !errors.Is(err, fs.ErrNotExist) {
					first = cmp.Or(first, err)
				}
				break
			}
			slowest = append(slowest, slowOperation{o, name})
			slices.SortStableFunc(slowest, func(a, b slowOperation) int { return cmp.Compare(b.serviceNs(), a.serviceNs()) })
			slowest = slowest[:min(len(slowest), slowestListed)]
		}
	}
	return slowest, first
}
