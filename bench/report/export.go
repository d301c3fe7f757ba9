package report

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// Format is a way to hand the figures to other programs.
type Format string

// The formats of Export. Each marks the runs that do not count.
const (
	HGRM  Format = "hgrm"  // HdrHistogram percentile distribution, for its plotter
	CSV   Format = "csv"   // RFC 4180, a row per run and one for all of them
	JSON  Format = "json"  // commitlab.report/1, all figures and comparisons
	Bench Format = "bench" // Go benchmark format, a line per run, for benchstat
)

// Unit is the unit of latencies in the formats that leave a choice.
type Unit string

// The units.
const (
	Nanoseconds  Unit = "ns"
	Microseconds Unit = "us"
	Milliseconds Unit = "ms"
)

// nanos returns how many nanoseconds the unit is; the zero Unit is
// Microseconds.
func (u Unit) nanos() (float64, error) {
	switch u {
	case Nanoseconds:
		return 1, nil
	case Microseconds, "":
		return 1e3, nil
	case Milliseconds:
		return 1e6, nil
	}
	return 0, fmt.Errorf("unit %q: want ns, us or ms", u)
}

// name is the unit as headers write it.
func (u Unit) name() string {
	if u == "" {
		return string(Microseconds)
	}
	return string(u)
}

// ExportOptions selects and scales what is exported. The zero value exports
// everything in microseconds.
type ExportOptions struct {
	Unit   Unit   // of HGRM and CSV; JSON and Bench name their units themselves
	Config string // only the cells of this configuration or label
	Tag    string // only this distribution, for example "append.service"
}

func (o ExportOptions) wants(c *compare.Cell, tag string) bool {
	return (o.Config == "" || o.Config == c.Config || o.Config == c.Label) && (o.Tag == "" || o.Tag == tag)
}

// Export writes the figures in a format for other programs. A selection that
// nothing matches is an error.
func (r *Report) Export(w io.Writer, f Format, o ExportOptions) error {
	scale, err := o.Unit.nanos()
	if err != nil {
		return err
	}
	selected := r.distributions(o)
	switch everything := o.Config == "" && o.Tag == ""; {
	case len(selected) > 0, everything && f == JSON: // which also has the reason why there are none
	case everything:
		return errors.New("export: the result has no latencies")
	default:
		return fmt.Errorf("export: no latencies of configuration %q and tag %q; there are %s", o.Config, o.Tag, strings.Join(r.choices(), ", "))
	}
	switch f {
	case HGRM:
		return exportHGRM(w, selected, o.Unit.name(), scale)
	case CSV:
		return exportCSV(w, selected, o.Unit.name(), scale)
	case JSON:
		return r.exportJSON(w, o)
	case Bench:
		return r.exportBench(w, o)
	}
	return fmt.Errorf("format %q: want hgrm, csv, json or bench", f)
}

// distribution is the merged latencies of one tag of a cell.
type distribution struct {
	*hist.Dist
	group *group
	cell  *compare.Cell
	tag   string
}

// distributions returns what o selects, in the order of the tables, the hiccup meter's
// last.
func (r *Report) distributions(o ExportOptions) []distribution {
	var out []distribution
	for _, g := range r.groups {
		for _, c := range g.Cells {
			for _, tag := range append(slices.Concat(g.Tags(), g.StageTags()), result.HiccupTag) {
				if d := c.Latency[tag]; d != nil && o.wants(c, tag) {
					out = append(out, distribution{d, g, c, tag})
				}
			}
		}
	}
	return out
}

// Uncounted returns an error with the reasons if o selects runs and none of them counts: an
// export then has figures to look at, or none.
func (r *Report) CheckValid(o ExportOptions) error {
	var why []string
	for _, g := range r.groups {
		for _, c := range g.Cells {
			if !o.wants(c, o.Tag) {
				continue
			}
			for _, run := range c.Runs {
				if run.Excluded == "" {
					return nil
				}
				why = append(why, run.Excluded)
			}
		}
	}
	if len(why) == 0 {
		return nil
	}
	slices.Sort(why)
	return fmt.Errorf("none of %s counts: %s", plural(len(why), "run"), strings.Join(slices.Compact(why), "; "))
}

// choices lists what ExportOptions can select.
func (r *Report) choices() []string {
	var out []string
	for _, g := range r.groups {
		for _, c := range g.Cells {
			out = append(out, c.Label)
		}
		out = append(out, g.Tags()...)
	}
	return out
}
