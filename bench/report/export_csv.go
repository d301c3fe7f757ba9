package report

import (
	"encoding/csv"
	"io"
	"math"
	"strconv"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/hist"
)

// exportCSV writes one row per run and distribution, and one with block "all"
// for the merged runs, quoted by RFC 4180. Numbers have a point and no grouping whatever the
// locale; a figure that does not exist is an empty field.
//
// Note: lines end with LF alone. With CR LF, which the RFC has, the csv package
// would change the line ends inside of fields as well, and other values would
// be read than were written.
func exportCSV(w io.Writer, all []distribution, unit string, scale float64) error {
	header := []string{"scenario", "pace", "workers", "pressure", "parameters", "config", "operation", "kind", "block", "status", "counted", "offered_per_s", "achieved_per_s", "count", "over_range"}
	for _, s := range compare.Statistics {
		header = append(header, s.Name+"_"+unit)
	}
	records := [][]string{header}
	for _, d := range all {
		op, kind := compare.SplitTag(d.tag)
		var parameters []string
		for _, k := range d.group.keys() {
			if k.Name != "pressure" {
				parameters = append(parameters, k.Name+"="+k.Value)
			}
		}
		add := func(block, status string, valid bool, offered, achieved float64, count int64, e hist.Extremes, ns []float64) {
			record := []string{
				d.group.Scenario, d.group.Pace, strconv.Itoa(d.group.Workers), d.group.Pressure, strings.Join(parameters, " "), d.cell.Label, op, string(kind), block, status, strconv.FormatBool(valid),
				number(offered), number(achieved), strconv.FormatInt(count, 10), strconv.FormatInt(e.OverRange, 10),
			}
			for _, v := range ns {
				record = append(record, number(v/scale))
			}
			records = append(records, record)
		}
		for _, run := range d.cell.Runs {
			if l := run.Latency[d.tag]; l != nil {
				offered, achieved := run.RatesOf(op)
				add(strconv.Itoa(run.Block.Number), runStatus(run), run.Excluded == "", offered, achieved, l.Count, l.Extremes, l.Values)
			}
		}
		offered, achieved := d.cell.RatesOf(op)
		add("all", d.cell.State(), !d.cell.NoValidRuns, offered, achieved, d.Count(), d.Extremes, compare.Percentiles(d.Dist))
	}
	return csv.NewWriter(w).WriteAll(records)
}

// number writes the shortest text that parses to v again, "" for NaN.
func number(v float64) string {
	if math.IsNaN(v) {
		return ""
	}
	return strconv.FormatFloat(v, 'f', -1, 64)
}

// runStatus returns the status with which the run ended, or "corrupt" if its files are corrupt.
func runStatus(r *compare.Run) string {
	if r.Corrupt {
		return "corrupt"
	}
	return string(r.Manifest.Status())
}
