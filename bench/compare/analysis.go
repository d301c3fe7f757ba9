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

// Report is everything that the renderings show, computed once: Text, HTML and
// Export only write it down. It is immutable after Load and may be read by
// several goroutines.
type Analysis struct {
	Sources  []string // the paths as given
	Studies  []result.Study
	Groups   []*Group
	Unpaired bool // made by Compare: the two sides were not run in common blocks
	// Conclusions are what the studies show of their primary metrics.
	Conclusions []Conclusion
	// Ratios are what the studies ask for beside comparisons within a group.
	Ratios []*Comparison

	// Problems are runs that could not be read, and files that end early.
	Problems []string
	// Damage is nil if all files are as they were written, else an error that names those
	// that are not. They are among Problems too.
	Corruption error
}

// Group is what can be compared: the cells of one scenario under the same pace
// and parameters, in the order of the study.
type Group struct {
	Scenario   string
	Primary    string // the operation the scenario is about
	Pace       string
	Pressure   string // put on beside the load, "" for none
	Closed     bool   // closed loop: there are no due times and so no response time
	Workers    int
	Parameters map[string]string // the scenario's, flattened; equal in all cells

	// NotCompared holds one sentence for each configuration that LoadUnpaired could not compare.
	NotCompared []string
	// PrimaryMetrics are the metrics for which conclusions are drawn.
	PrimaryMetrics []result.Metric
	Cells          []*Cell
	// Comparisons are those with the base, and the study's checks of its own method:
	// A/A pairs, which must show no difference and whose interval is the noise floor,
	// and controls, whose injected delay must be found.
	Comparisons []*Comparison
	// checks are the pairs of cells of the checks. Their Of cells are no columns: they
	// are not configurations that anybody chooses between.
	Checks []Comparison
	// Options lists the engine options that differ between the Cells.
	Options []Difference
}

// Cell is one configuration in one group: all its runs and their merged
// latencies.
type Cell struct {
	Name        string // as in the study, "" for runs that belong to none
	Label       string // as printed, distinct within the group
	Config      string
	Side        string            // "A" or "B" in Compare, else ""
	Options     map[string]string // resolved, flattened
	Runs        []*Run            // by block
	PlannedRuns int               // how many runs its studies want

	// Latency holds the merged distribution of each tag over the runs that
	// count (see Run.Dropped). If no run counts, all that hold data are merged,
	// and Tainted is set: figures to look at, not to compare.
	Latency     map[string]*hist.Dist
	NoValidRuns bool
}

// Run is one run, reduced to what a report needs: its histograms are gone once
// they are merged into the cell.
type Run struct {
	Dir      string
	Manifest result.Manifest
	Block    Block
	Excluded string // why the run does not count, "" if it does
	Latency  map[string]*RunLatency
	// Summary is the run's figures as loadgen prints them; nil where the files
	// are too damaged to compute it.
	Summary *result.Summary
	// Files reads the result files of the run, for details that Load does not keep in memory.
	Files *result.Run
	// Corrupt reports whether a result file could not be read or has changed since it was written.
	Corrupt bool
	// EndValues holds the fields of Manifest.End as text, keyed by their dotted JSON names.
	EndValues map[string]string
}

// Block identifies one block: configurations are paired within it.
type Block struct {
	Study  string
	Number int
	Repeat int // 0, or the count of runs of the same cell and block before
}

// compare orders blocks by study, number and repetition.
func (b Block) compare(o Block) int {
	return cmp.Or(strings.Compare(b.Study, o.Study), cmp.Compare(b.Number, o.Number), cmp.Compare(b.Repeat, o.Repeat))
}

// RunLatency is one run's latencies of one tag.
type RunLatency struct {
	Count    int64
	Extremes hist.Extremes
	MeanNs   float64   // NaN without operations
	Values   []float64 // of Statistics, in nanoseconds; NaN without operations
	// Samples holds per percentile ("p99.9") how many independent values it rests on;
	// nil where that is not known.
	Samples map[string]result.Samples
	Curve   []float64 // at tailAt(0), tailAt(1), …
}

// Counted returns the runs whose figures count.
func (c *Cell) ValidRuns() []*Run {
	var out []*Run
	for _, r := range c.Runs {
		if r.Excluded == "" {
			out = append(out, r)
		}
	}
	return out
}

// shown returns the runs whose figures the cell's rows are made of.
func (c *Cell) ShownRuns() []*Run {
	if c.NoValidRuns {
		return c.Runs
	}
	return c.ValidRuns()
}

// all returns the columns and the hidden cells of the checks.
func (g *Group) allCells() []*Cell {
	cells := slices.Clone(g.Cells)
	for _, c := range g.Checks {
		cells = append(cells, c.Of)
	}
	return cells
}

// peerOption is the option that only the cells of another program have.
const peerOption = "peer"

// isPeer reports whether the cell is another program than the one that measured.
func (c *Cell) IsPeer() bool { return c.Options[peerOption] != "" }

// state sums up how the runs of the cell ended.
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

// name distinguishes the run from the others of its cell.
func (r *Run) Name() string {
	if r.Block.Number == 0 {
		return "run " + filepath.Base(r.Dir)
	}
	return fmt.Sprintf("block %d", r.Block.Number)
}

// Throughput is what was asked for and what was done, summed over runs. A rate is
// operations by measured time of the runs themselves: the time between runs
// never enters.
type Throughput struct {
	OfferedPerSecond  float64 // NaN in closed loop or when no run has ended
	AchievedPerSecond float64 // NaN when no run has ended
	Due, Done         uint64
	Late, NeverSent   uint64
	Errors            uint64
}

// Throughput sums up the runs that the cell shows.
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
	l.OfferedPerSecond = offered / offeredWeight // 0/0 is NaN: nothing to show
	l.AchievedPerSecond = achieved / achievedWeight
	return l
}

// rates returns what was offered and achieved, NaN where it is not known.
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
