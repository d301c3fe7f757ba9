package compare

import (
	"math"
	"slices"

	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// Comparison is one figure divided by another of the same block. The unit is the run:
// each block gives one ratio. Claims, A/A pairs, controls and the ratios that a study
// asks for are all comparisons and are evaluated in the same way.
type Comparison struct {
	Kind     result.ComparisonKind
	Of, To   *Cell         // To is the base, which Of is divided by
	OfMetric result.Metric // of a Claim, AA or Control the same as ToMetric
	ToMetric result.Metric
	// Primary: the metric is one that the study declared to draw conclusions from.
	Primary    bool
	InjectedNs int64         // what a control adds to each operation of Of
	Asked      *result.Ratio // what the study wants of it; nil unless Kind is Asked

	// OfValues and ToValues are the figures of the blocks that have both, in order, in the
	// unit of their metric.
	OfValues, ToValues []float64
	// Comparison is Of/To over the common blocks or, if there are none and Kind is not
	// Asked, over all runs of each side (Paired is false).
	stat.Comparison
	// Adjusted is P corrected for the other comparisons of the group: Holm among the
	// study's primary metrics, Benjamini–Hochberg among the rest.
	Adjusted   float64
	Detectable float64 // difference that would have been shown, as a ratio above 1; see smallest
	// Uncounted names the cells of an Asked comparison that have no run that counts.
	// Their figures are in the values all the same, and prove nothing.
	WithoutValidRuns []string
}

// Asked is the kind of the ratios that a study asks for, of any two of its cells.
const Asked result.ComparisonKind = "ratio"

// confidence of all intervals, and the level that goes with it.
const (
	Confidence = 0.95
	level      = 1 - Confidence
)

// evaluate pairs the runs by block. Only a study has blocks.
func (p *Comparison) evaluate(of, to []*Run) {
	base := map[Block]float64{}
	var allOf, allTo []float64
	for _, r := range to {
		v := p.divisor(r)
		allTo = append(allTo, v)
		if v > 0 && r.Block.Study != "" {
			base[r.Block] = v
		}
	}
	for _, r := range of {
		v := r.value(p.OfMetric)
		allOf = append(allOf, v)
		if u := base[r.Block]; u > 0 && v > 0 {
			p.OfValues, p.ToValues = append(p.OfValues, v), append(p.ToValues, u)
		}
	}
	if len(p.OfValues) > 0 || p.Kind == Asked {
		p.Comparison = stat.Paired(p.ToValues, p.OfValues, Confidence)
	} else {
		p.Comparison = stat.Unpaired(allTo, allOf, Confidence)
	}
	p.Adjusted = p.P
}

// divisor returns what a figure of the same block is divided by.
func (p *Comparison) divisor(r *Run) float64 {
	switch {
	case p.Asked == nil:
		return r.value(p.ToMetric)
	case p.To == nil:
		return p.Asked.Plus()
	}
	return r.value(p.ToMetric) + p.Asked.Plus()
}

// ratios returns the ratio of each block.
func (p *Comparison) BlockRatios() []float64 {
	out := make([]float64, len(p.OfValues))
	for i := range out {
		out[i] = p.OfValues[i] / p.ToValues[i]
	}
	return out
}

// bounds returns the interval, NaN when there are too few runs for one.
func (p *Comparison) Interval() (low, high float64) {
	if !p.Enough {
		return math.NaN(), math.NaN()
	}
	return p.Low, p.High
}

// differs reports whether a difference was shown.
func (p *Comparison) Differs() bool { return p.Significant(p.Adjusted, level) }

// change is the ratio or its inverse, whichever is above 1.
func (p *Comparison) change() float64 { return max(p.Ratio, 1/p.Ratio) }

// runs returns how many blocks, or runs of the smaller side, were compared.
func (p *Comparison) SampleSize() int { return min(p.NA, p.NB) }

// compare fills the comparisons of the group: every cell with its base, and the
// study's checks of its own method. primary names the metrics of conclusions.
func (g *Group) compare(primary []string) {
	for _, c := range g.Cells {
		if base := g.base(c); base != nil {
			g.Comparisons = append(g.Comparisons, g.pair(Comparison{Kind: result.Claim, Of: c, To: base}, primary)...)
		}
	}
	adjust(g.Comparisons)
	for _, c := range g.Checks {
		checked := g.pair(c, primary)
		adjust(checked)
		g.Comparisons = append(g.Comparisons, checked...)
	}
	for _, p := range g.Comparisons {
		low, high := g.noise(p.To, p.OfMetric)
		p.Detectable = detectable(p, low, high)
	}
}

// pair compares two cells by every metric that both have. Runs that do not count are
// compared with nothing.
func (g *Group) pair(of Comparison, primary []string) []*Comparison {
	var out []*Comparison
	for _, m := range g.metrics() {
		p := of
		p.OfMetric, p.ToMetric, p.Primary = m, m, slices.Contains(primary, m.String())
		if p.evaluate(g.ComparableRuns(p.Of, m), g.ComparableRuns(p.To, m)); p.SampleSize() > 0 {
			out = append(out, &p)
		}
	}
	return out
}

// judged returns the runs of a cell whose figure of a metric may be compared: those
// that count, and of response and slip only those of blocks in which the generator was
// in time for all configurations. Where it was late these times are the generator's.
func (g *Group) ComparableRuns(c *Cell, m result.Metric) []*Run {
	runs := c.ValidRuns()
	if m.Kind != result.Response && m.Kind != result.Slip {
		return runs
	}
	unjudged := map[Block]bool{}
	for _, other := range g.allCells() {
		for _, r := range other.Runs {
			unjudged[r.Block] = unjudged[r.Block] || r.LateReason() != ""
		}
	}
	return slices.DeleteFunc(runs, func(r *Run) bool {
		return r.LateReason() != "" || r.Block.Study != "" && unjudged[r.Block]
	})
}

// load returns what the generator and the machine did, nil where it is not known.
func (r *Run) load() *result.Load {
	if r.Manifest.End == nil {
		return nil
	}
	return r.Manifest.End.Load
}

// unjudged states why response times of the run are not to be compared, "" if they are.
func (r *Run) LateReason() string {
	l := r.load()
	if l == nil || l.ResponseComparable {
		return ""
	}
	return l.ResponseWhy
}

// unjudged states why the metric is not judged of some run of the group, of the one in
// which the generator was late the most.
func (g *Group) LateReason(m result.Metric) string {
	if m.Kind != result.Response && m.Kind != result.Slip {
		return ""
	}
	why, worst := "", -1.0
	for _, c := range g.allCells() {
		for _, r := range c.Runs {
			if s := r.LateReason(); s != "" {
				late := 0.0
				if l := r.load(); l.StartedLate != nil {
					late = *l.StartedLate
				}
				if late > worst {
					why, worst = s, late
				}
			}
		}
	}
	return why
}

// metrics lists what the configurations of the group are compared by: what its tables
// show, and other primary metrics. How late the generator was is no property of a
// configuration.
func (g *Group) metrics() []result.Metric {
	var out []result.Metric
	for _, tag := range g.Tags() {
		if _, kind := SplitTag(tag); IsGeneratorDelay(kind) {
			continue
		}
		for _, s := range Statistics {
			out = append(out, MetricOf(tag, s.Name))
		}
	}
	if g.Closed {
		out = append(out, g.RateMetric())
	}
	for _, m := range g.PrimaryMetrics {
		if !slices.Contains(out, m) && g.hasMetric(m) && !IsGeneratorDelay(m.Kind) {
			out = append(out, m)
		}
	}
	return out
}

func (g *Group) RateMetric() result.Metric { return result.Metric{Op: g.Primary, Kind: result.Rate} }

// base returns what a cell is compared with: the first cell, or, between two
// results, its counterpart on side A. Nil if there is none.
func (g *Group) base(c *Cell) *Cell {
	switch {
	case c.Side == "A":
		return nil
	case c.Side == "B":
		return g.counterpart(c)
	case c == g.Cells[0]:
		return nil
	}
	return g.Cells[0]
}

// comparison returns the comparison of a cell with its base by a metric, or nil.
func (g *Group) Comparison(of *Cell, m result.Metric) *Comparison {
	for _, p := range g.Comparisons {
		if p.Of == of && p.OfMetric == m {
			return p
		}
	}
	return nil
}

// adjust corrects the p values for their number, the primary metrics apart.
func adjust(all []*Comparison) {
	for _, primary := range []bool{true, false} {
		var family []*Comparison
		var raw []float64
		for _, p := range all {
			if p.Enough && p.Primary == primary {
				family, raw = append(family, p), append(raw, p.P)
			}
		}
		correct := stat.BenjaminiHochberg
		if primary {
			correct = stat.Holm
		}
		for i, adjusted := range correct(raw) {
			family[i].Adjusted = adjusted
		}
	}
}

// value returns a figure of the run in the unit of its metric, NaN where there is none.
func (r *Run) value(m result.Metric) float64 {
	switch m.Kind {
	case result.Rate, result.Period:
		_, achieved := r.Rates()
		if m.Kind == result.Period {
			return 1e9 / achieved
		}
		return achieved
	case result.CPU, result.Written, result.Stored, result.Memory:
		if r.Manifest.End != nil {
			if v, ok := (&result.Summary{Cost: r.Manifest.End.Cost}).Value(m); ok {
				return v
			}
		}
		return math.NaN()
	}
	l := r.Latency[TagOf(m)]
	if l == nil || l.Count == 0 {
		return math.NaN()
	}
	for i, s := range Statistics {
		if s.Name == m.Statistic {
			return l.Values[i]
		}
	}
	if r.Summary != nil { // it has more percentiles
		if v, ok := r.Summary.Value(m); ok {
			return v
		}
	}
	return math.NaN()
}
