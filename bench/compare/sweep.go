package compare

import (
	"cmp"
	"slices"

	"commitlab/bench/result"
)

// A Sweep arranges the comparisons of a study along the values of one field. It adds no test of its
// own: each verdict is that of a cell, which has been confirmed together with all others of the study.
type Sweep struct {
	Kind   SweepKind
	Tables []*Table       // one for each value of a workload, and otherwise only one
	Values []result.Value // in ascending order; those of steps have no Text
	Loads  []result.Load  // for each value
	Lines  []Line
	// Baseline is the configuration that all points are compared with.
	Baseline string
}

// A SweepKind says what varies.
type SweepKind int

const (
	OfWorkload SweepKind = iota // a field of the workload, in conditions of their own
	OfSteps                     // the load of the steps
	OfSetting                   // a setting, in configurations of their own
)

// A Line holds the results of one configuration, with a point for each value.
type Line struct {
	Name   string
	Points []Point
	// Flat says that the varied setting does not apply, so all points are the same.
	Flat bool
}

// A Point is one side of a comparison. It is zero if no run measured it.
type Point struct {
	*Comparison
	Side int
	// Compared says that the cells are compared with the baseline of the sweep.
	Compared bool
	// Troubled says that runs missed their rate, had failures or ended early, or that at least half of
	// them missed the objective.
	Troubled bool
}

// Sweeps returns a sweep for each disk and pressure, if the study varies a field of its workload, the
// rate, or a setting. The first of these that applies is used. A study that searches for the highest
// rate has none, because its latencies are compared under other loads.
func Sweeps(tables []*Table) (sweeps []*Sweep) {
	for _, group := range ByDisk(tables) {
		var s *Sweep
		switch t := group[0]; {
		case t.HasRateSearch():
		case len(group) > 1:
			s = workloadSweep(group)
		case len(t.ByStep) > 0:
			s = stepSweep(t)
		case t.Comparison != nil:
			s = settingSweep(t)
		}
		if s != nil && len(s.Values) > 1 {
			sweeps = append(sweeps, s)
		}
	}
	return sweeps
}

// ByDisk groups the tables that differ only in the value of a varied field.
func ByDisk(tables []*Table) (groups [][]*Table) {
	for i, t := range tables {
		if i == 0 || t.Disk.Varied == nil || tables[i-1].Disk.Varied == nil ||
			t.Disk.Unvaried().Key() != tables[i-1].Disk.Unvaried().Key() {
			groups = append(groups, nil)
		}
		groups[len(groups)-1] = append(groups[len(groups)-1], t)
	}
	return groups
}

func newSweep(kind SweepKind, tables ...*Table) *Sweep {
	return &Sweep{Kind: kind, Tables: tables, Baseline: tables[0].Rows[0].Config}
}

func workloadSweep(tables []*Table) *Sweep {
	s := newSweep(OfWorkload, tables...)
	for _, t := range tables {
		s.addValue(t.Disk.Varied.Value, t.Disk.Steps[0], t, t.Comparison)
	}
	return s
}

func stepSweep(t *Table) *Sweep {
	s := newSweep(OfSteps, t)
	byLoad := func(a, b *Comparison) int { return compareLoads(a.Load, b.Load) }
	steps := slices.SortedStableFunc(slices.Values(t.ByStep), byLoad)
	for _, c := range slices.CompactFunc(steps, func(a, b *Comparison) bool { return byLoad(a, b) == 0 }) {
		s.addValue(result.Value{Field: "rate", Number: c.Load.Offered}, c.Load, t, c)
	}
	return s
}

// addValue extends the line of each configuration of t by its side in c, which may be nil.
func (s *Sweep) addValue(v result.Value, load result.Load, t *Table, c *Comparison) {
	for _, row := range t.Rows {
		line := s.line(row.Config)
		line.Points = append(line.Points, s.pointOf(t, c, row.Config))
	}
	s.Values, s.Loads = append(s.Values, v), append(s.Loads, load)
}

// line returns the line with a name. A new one has an empty point for each value so far.
func (s *Sweep) line(name string) *Line {
	i := slices.IndexFunc(s.Lines, func(l Line) bool { return l.Name == name })
	if i < 0 {
		i, s.Lines = len(s.Lines), append(s.Lines, Line{Name: name, Points: make([]Point, len(s.Values))})
	}
	return &s.Lines[i]
}

func settingSweep(t *Table) *Sweep {
	s := newSweep(OfSetting, t)
	for _, c := range t.Study.Configs {
		if c.Variant != nil && !slices.Contains(s.Values, c.Variant.Value) {
			s.Values, s.Loads = append(s.Values, c.Variant.Value), append(s.Loads, t.Comparison.Load)
		}
	}
	slices.SortFunc(s.Values, func(a, b result.Value) int { return cmp.Compare(a.Number, b.Number) })
	for _, row := range t.Rows {
		point := s.pointOf(t, t.Comparison, row.Config)
		if v := t.Study.Configs[t.Study.ConfigIndex(row.Config)].Variant; v != nil {
			s.line(v.Curve).Points[slices.Index(s.Values, v.Value)] = point
		} else {
			s.Lines = append(s.Lines, Line{row.Config, slices.Repeat([]Point{point}, len(s.Values)), true})
		}
	}
	return s
}

func (s *Sweep) pointOf(t *Table, c *Comparison, config string) Point {
	if c == nil {
		return Point{}
	}
	i := slices.IndexFunc(c.Sides, func(side Side) bool { return side.Name == config && side.RunCount > 0 })
	if i < 0 {
		return Point{}
	}
	side := c.Sides[i]
	isLostWork := func(missed result.Criterion) bool {
		return missed == result.PutRate || missed == result.NoFailedPut || missed == result.Completion
	}
	return Point{
		Comparison: c,
		Side:       i,
		Compared:   i > 0 && c.Sides[0].Name == s.Baseline && c.Sides[0].RunCount > 0,
		Troubled: 2*side.RunsMet <= side.RunCount || len(side.Deficits) > 0 || t.failedUnder(config, c.Load) ||
			slices.ContainsFunc(side.MissedCriteria, isLostWork),
	}
}

// At returns the comparison at the i-th value, or nil.
func (s *Sweep) At(i int) *Comparison {
	for _, line := range s.Lines {
		if c := line.Points[i].Comparison; c != nil {
			return c
		}
	}
	return nil
}

// Comparisons returns the distinct comparisons of the points, in the order of the values.
func (s *Sweep) Comparisons() (all []*Comparison) {
	for i := range s.Values {
		if c := s.At(i); c != nil && !slices.Contains(all, c) {
			all = append(all, c)
		}
	}
	return all
}

// Statistics returns those of the rows that are wanted at any value, in the order of a comparison. The
// humps of a latency are split again at each value, so their parts are identified only by their names.
func (s *Sweep) Statistics(wanted func(LatencyRow) bool) []Statistic {
	var all, kept []Statistic
	for _, c := range s.Comparisons() {
		next := 0
		for _, row := range c.Rows {
			statistic := row.withoutSplit()
			if i := slices.Index(all, statistic); i >= 0 {
				next = i + 1
			} else {
				all, next = slices.Insert(all, next, statistic), next+1
			}
			if wanted(row) {
				kept = append(kept, statistic)
			}
		}
	}
	return filter(all, func(statistic Statistic) bool { return slices.Contains(kept, statistic) })
}

func (s Statistic) withoutSplit() Statistic {
	s.Over = 0
	return s
}

// row returns the row of one of [Sweep.Statistics], or an empty row.
func (p Point) row(statistic Statistic) LatencyRow {
	if p.Comparison != nil {
		for _, row := range p.Rows {
			if row.withoutSplit() == statistic {
				return row
			}
		}
	}
	return LatencyRow{}
}

// Cell returns the cell of one of [Sweep.Statistics]. It is zero if the point does not have it.
func (p Point) Cell(statistic Statistic) Cell {
	row := p.row(statistic)
	if row.Cells == nil {
		return Cell{}
	}
	cell := row.Cells[p.Side]
	if !p.Compared {
		cell.Ratio, cell.Verdict = nil, ""
	}
	return cell
}

// Spread returns the lowest and the highest value of the runs, in the unit of Cell.Value. The cell must
// have a value.
func (p Point) Spread(statistic Statistic) (lowest, highest float64) {
	samples, _ := p.Sides[p.Side].samples(p.Load, p.row(statistic).Statistic)
	return slices.Min(valuesOf(samples)), slices.Max(valuesOf(samples))
}

// A Lead is a statistic in which a line is Better or Worse than the baseline at some values.
type Lead struct {
	Statistic
	Direction Verdict
	At        []int  // indexes of the values, in ascending order
	Cells     []Cell // one for each
}

// change returns the largest factor of l.
func (l Lead) change() (largest float64) {
	for _, cell := range l.Cells {
		largest = max(largest, cell.Change())
	}
	return largest
}

// Leads returns what a conclusion says of a line in some statistics: first its losses, then its gains,
// each with the widest first. It is to a line what [Highlights] is to a side. A statistic is left out if
// another of the same operation leads at all of its values.
func (l Line) Leads(statistics []Statistic, estimates bool) []Lead {
	gains, losses := limitQuoted(l.leads(statistics, estimates, Better), l.leads(statistics, estimates, Worse), estimates)
	return append(losses, gains...)
}

func (l Line) leads(statistics []Statistic, estimates bool, direction Verdict) (kept []Lead) {
	var all []Lead
	for _, statistic := range statistics {
		lead := Lead{Statistic: statistic, Direction: direction}
		for i, p := range l.Points {
			if cell := p.Cell(statistic); cell.Verdict != NoVerdict && cell.leans(direction, estimates) {
				lead.At, lead.Cells = append(lead.At, i), append(lead.Cells, cell)
			}
		}
		if len(lead.At) > 0 {
			all = append(all, lead)
		}
	}
	slices.SortStableFunc(all, func(a, b Lead) int { return cmp.Or(len(b.At)-len(a.At), cmp.Compare(b.change(), a.change())) })
	for _, lead := range all {
		covers := func(other Lead) bool {
			isElsewhere := func(at int) bool { return !slices.Contains(other.At, at) }
			return other.Metric.Operation() == lead.Metric.Operation() && other.Share == lead.Share &&
				!slices.ContainsFunc(lead.At, isElsewhere)
		}
		if !slices.ContainsFunc(kept, covers) {
			kept = append(kept, lead)
		}
	}
	return kept
}
