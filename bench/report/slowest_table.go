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

// slowestListed is how many operations of a configuration are listed.
const slowestListed = 5

// slowOperation is an outlier and the name of its run.
type slowOperation struct {
	result.Outlier
	run string
}

func (o slowOperation) serviceNs() int64 { return o.EndNs - o.StartNs }

// slowestTable lists the outliers of each configuration that have the longest service times.
//
// Note: Load does not read them, because a day can leave millions that no other table needs.
func (g *group) slowestTable() table {
	t := table{
		Title:   "Slowest recorded operations",
		Caption: "These are from " + result.OutliersFile + ", which keeps only the first slow operations of each interval. The start is counted from that of the window.",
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

// slowest returns the slowest outliers of the runs that the cell shows, and the first error
// in reading them. An archived run has no file of outliers, which is no error.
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
