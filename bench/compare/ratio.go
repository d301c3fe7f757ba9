package compare

import (
	"slices"

	"commitlab/bench/result"
)

// ratios computes the ratios that each study file requests, using only the runs of that study. It
// does nothing when two separate results are compared.
func (b *builder) ratios() {
	if b.analysis.Unpaired {
		return
	}
	for i, s := range b.analysis.Studies {
		for _, asked := range s.Ratios {
			p := &Comparison{Kind: Asked, Asked: &asked}
			var err error
			var of, to []*Run
			p.Of, p.OfMetric, of, err = b.askedRuns(b.studyPaths[i], asked.Of, p)
			p.ToMetric, to = p.OfMetric, of // without a To cell, each run is divided by a constant
			if err == nil && asked.To != (result.CellMetric{}) {
				p.To, p.ToMetric, to, err = b.askedRuns(b.studyPaths[i], asked.To, p)
			}
			if err != nil {
				b.problem("study %s: ratio %q: %v", s.Name, asked.Name, err)
				continue
			}
			p.evaluate(of, to)
			b.analysis.Ratios = append(b.analysis.Ratios, p)
		}
	}
}

// askedRuns returns the runs that supply the numerator or denominator of a ratio requested in a
// study file. If the requested configuration has no valid run, its name is added to
// p.WithoutValidRuns.
func (b *builder) askedRuns(study string, asked result.CellMetric, p *Comparison) (cell *Cell, m result.Metric, runs []*Run, err error) {
	if m, err = result.ParseMetric(asked.Metric); err != nil {
		return nil, m, nil, err
	}
	for _, c := range b.order {
		if c.Name != asked.Cell {
			continue
		}
		cell = c.Cell
		for _, r := range c.ShownRuns() {
			if r.Block.Study != study {
				continue
			}
			runs = append(runs, r)
			if c.NoValidRuns && !slices.Contains(p.WithoutValidRuns, asked.Cell) {
				p.WithoutValidRuns = append(p.WithoutValidRuns, asked.Cell)
			}
		}
	}
	slices.SortStableFunc(runs, func(x, y *Run) int { return x.Block.compare(y.Block) })
	return cell, m, runs, nil
}

// TargetOutcome says whether a ratio that a study requested is within its target range.
type TargetOutcome int

const (
	// TargetNotEvaluated means that the ratio has no target range, or too few valid runs to
	// evaluate it.
	TargetNotEvaluated TargetOutcome = iota
	// TargetMet means that the whole confidence interval is inside the target range.
	TargetMet
	// TargetMissed means that the whole confidence interval is outside the target range.
	TargetMissed
	// TargetInconclusive means that the confidence interval contains a bound of the target range.
	TargetInconclusive
)

// Target checks a ratio against the target range given in the study file. p.Kind must be Asked.
func (p *Comparison) Target() TargetOutcome {
	low, high := p.Asked.AtLeast, p.Asked.AtMost
	if low == 0 && high == 0 || !p.Enough || len(p.WithoutValidRuns) > 0 {
		return TargetNotEvaluated
	}
	leastLow, leastHigh := p.beyond(low)
	mostLow, mostHigh := p.beyond(high)
	switch {
	case leastLow >= 0 && (high == 0 || mostHigh <= 0):
		return TargetMet
	case leastHigh < 0 || high > 0 && mostLow > 0:
		return TargetMissed
	}
	return TargetInconclusive
}
