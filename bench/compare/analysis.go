package compare

import (
	"cmp"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

// Analysis holds the loaded results and everything that is computed from them. It does not change
// after loading and is safe for concurrent use.
type Analysis struct {
	Sources  []string // result paths, as given by the caller
	Studies  []result.Study
	Groups   []*Group
	Unpaired bool // set by LoadUnpaired: the two results share no blocks
	// Conclusions holds a verdict for each compared configuration and primary metric.
	Conclusions []Conclusion
	// Ratios holds the ratios that the study files request, which may span groups.
	Ratios []*Comparison

	// Problems holds a message for each run or file that is missing or could not be read.
	Problems []string
	// Corruption lists the result files that are unreadable or have changed since they were
	// written, or is nil if there are none. These errors also appear in Problems.
	Corruption error
}

// Group is a set of comparable cells: they ran the same scenario with the same load and parameters.
// The cells are in the order of the study file.
type Group struct {
	Scenario   string
	Primary    string // name of the scenario's main operation
	Pace       string
	Pressure   string // background pressure applied during the runs, or ""
	Closed     bool   // closed loop: no schedule, and therefore no response time
	Workers    int
	Parameters map[string]string // scenario parameters by dotted name; equal in all cells

	// NotCompared holds one sentence for each configuration that LoadUnpaired could not compare.
	NotCompared []string
	// PrimaryMetrics are the metrics for which conclusions are drawn.
	PrimaryMetrics []result.Metric
	Cells          []*Cell
	// Comparisons holds the comparisons of each cell with the base configuration, followed by those
	// of the A/A pairs and controls.
	Comparisons []*Comparison
	// Checks holds one entry for each A/A pair and control, which identifies the two cells
	// involved. The Of cell of a check is not in Cells, because it is not a configuration that a
	// user would choose.
	Checks []Comparison
	// Options lists the engine options that differ between the cells.
	Options []Difference
}

// Cell is one configuration within a group, with all its runs and their merged latencies.
type Cell struct {
	Name        string // cell name in the study, or "" for a standalone run
	Label       string // display name, unique within the group
	Config      string
	Side        string            // "A" or "B" in an unpaired analysis, otherwise ""
	Options     map[string]string // resolved options by dotted name
	Runs        []*Run            // in block order
	PlannedRuns int               // number of runs that the studies planned

	// Latency holds the distribution of each tag, merged over the valid runs. If there is no valid
	// run, the excluded runs are merged instead and NoValidRuns is set; such values may be shown
	// but must not be compared.
	Latency     map[string]*hist.Dist
	NoValidRuns bool
}

// Run summarizes one benchmark run. Its histograms are discarded after they are merged into the
// cell.
type Run struct {
	Dir      string
	Manifest result.Manifest
	Block    Block
	Excluded string // why the run is excluded, or "" if it is valid
	Latency  map[string]*RunLatency
	// Summary is the run summary that loadgen prints. It is nil if corrupt files prevented
	// computing it.
	Summary *result.Summary
	// Files reads the result files of the run, for details that Load does not keep in memory.
	Files *result.Run
	// Corrupt reports whether a result file could not be read or has changed since it was written.
	Corrupt bool
	// EndValues holds the fields of Manifest.End as text, keyed by their dotted JSON names.
	EndValues map[string]string
}

// Block identifies one round of a study. Runs of different configurations are paired by block.
type Block struct {
	Study  string
	Number int
	Repeat int // number of earlier runs of the same cell in this block
}

// compare orders blocks by study, then by number, then by repetition.
func (b Block) compare(o Block) int {
	return cmp.Or(strings.Compare(b.Study, o.Study), cmp.Compare(b.Number, o.Number), cmp.Compare(b.Repeat, o.Repeat))
}

// RunLatency summarizes one latency distribution of one run.
type RunLatency struct {
	Count    int64
	Extremes hist.Extremes
	MeanNs   float64   // NaN if Count is 0
	Values   []float64 // nanoseconds, one per entry of Statistics; NaN if Count is 0
	// Samples holds the number of independent samples that support each percentile, keyed by a name
	// such as "p99.9". It is nil if the numbers are unknown.
	Samples map[string]result.Samples
	Curve   []float64 // nanoseconds at TailAt(0), TailAt(1) and so on
}

// ValidRuns returns the runs of the cell that are not excluded.
func (c *Cell) ValidRuns() []*Run {
	var out []*Run
	for _, r := range c.Runs {
		if r.Excluded == "" {
			out = append(out, r)
		}
	}
	return out
}

// ShownRuns returns the runs that Latency was merged from: the valid runs, or all runs if none is
// valid.
func (c *Cell) ShownRuns() []*Run {
	if c.NoValidRuns {
		return c.Runs
	}
	return c.ValidRuns()
}

// allCells returns the cells of the group, including those of A/A pairs and controls.
func (g *Group) allCells() []*Cell {
	cells := slices.Clone(g.Cells)
	for _, c := range g.Checks {
		cells = append(cells, c.Of)
	}
	return cells
}

// peerOption is the option that marks a configuration as an external program.
const peerOption = "peer"

// IsPeer reports whether the cell measured an external program instead of this engine.
func (c *Cell) IsPeer() bool { return c.Options[peerOption] != "" }

// State summarizes the states of the cell's runs, such as "ok" or "5 ok, 1 INVALID".
func (c *Cell) State() string {
	count := map[string]int{}
	var order []string
	for _, r := range c.Runs {
		s := r.State()
		if count[s]++; count[s] == 1 {
			order = append(order, s)
		}
	}
	if len(order) == 1 {
		return order[0]
	}
	for i, s := range order {
		order[i] = fmt.Sprintf("%d %s", count[s], s)
	}
	return strings.Join(order, ", ")
}

// Name returns a name that identifies the run within its cell, such as "block 3".
func (r *Run) Name() string {
	if r.Block.Number == 0 {
		return "run " + filepath.Base(r.Dir)
	}
	return fmt.Sprintf("block %d", r.Block.Number)
}

// Throughput holds the offered and achieved load of several runs. Rates are computed over the
// measurement windows only, so pauses between runs do not affect them.
type Throughput struct {
	OfferedPerSecond  float64 // NaN in a closed loop or if no run finished
	AchievedPerSecond float64 // NaN if no run finished
	Due, Done         uint64
	Late, NeverSent   uint64
	Errors            uint64
}

// Throughput returns the combined throughput of the runs that ShownRuns returns.
func (c *Cell) Throughput() Throughput {
	var l Throughput
	var offered, achieved, offeredWeight, achievedWeight float64
	for _, r := range c.ShownRuns() {
		end := r.Manifest.End
		if end == nil {
			continue
		}
		seconds := time.Duration(end.WindowNs).Seconds()
		if end.OfferedPerSecond != nil {
			offered += *end.OfferedPerSecond * seconds
			offeredWeight += seconds
		}
		if end.AchievedPerSecond != nil {
			achieved += *end.AchievedPerSecond * seconds
			achievedWeight += seconds
		}
		l.Due += end.Due
		l.Done += end.Done
		l.Late += end.Late
		l.NeverSent += end.NeverSent
		l.Errors += end.Errors
	}
	l.OfferedPerSecond = offered / offeredWeight // 0/0 gives NaN, which means no value
	l.AchievedPerSecond = achieved / achievedWeight
	return l
}

// Rates returns the offered and achieved operations per second. An unknown rate is NaN.
func (r *Run) Rates() (offered, achieved float64) {
	offered, achieved = math.NaN(), math.NaN()
	if end := r.Manifest.End; end != nil {
		if end.OfferedPerSecond != nil {
			offered = *end.OfferedPerSecond
		}
		if end.AchievedPerSecond != nil {
			achieved = *end.AchievedPerSecond
		}
	}
	return offered, achieved
}

// State returns "ok" for a valid run, and otherwise a short name for the reason why the run is
// excluded, such as "INVALID" or "profiled".
func (r *Run) State() string {
	if r.Manifest.Status() == result.Invalid {
		return "INVALID"
	}
	state, _, _ := strings.Cut(r.Excluded, ":")
	return cmp.Or(state, "ok")
}
