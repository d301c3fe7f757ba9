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
			p, err := b.ratio(b.studyPaths[i], asked)
			if err != nil {
				b.problem("study %s: ratio %q: %v", s.Name, asked.Name, err)
				continue
			}
			b.analysis.Ratios = append(b.analysis.Ratios, p)
		}
	}
	for _, t := range b.analysis.Targets() {
		for _, p := range t.Ratios {
			p.family = len(t.Ratios)
		}
	}
}

// ratio computes one ratio from the runs of a study.
func (b *builder) ratio(study string, asked result.Ratio) (p *Comparison, err error) {
	p = &Comparison{Kind: Asked, Asked: &asked, family: 1}
	var of, to []*Run
	p.Of, p.OfMetric, of, err = b.askedRuns(study, asked.Of, p)
	p.ToMetric, to = p.OfMetric, of // without a To cell, each run is divided by a constant
	if err == nil && asked.To != (result.CellMetric{}) {
		p.To, p.ToMetric, to, err = b.askedRuns(study, asked.To, p)
	}
	if err == nil && asked.Or != (result.CellMetric{}) {
		_, p.orMetric, p.orRuns, err = b.askedRuns(study, asked.Or, p)
	}
	if err != nil {
		return nil, err
	}
	p.evaluate(of, to)
	if asked.Again != "" {
		aa, err := b.ratio(study, result.Ratio{Of: result.CellMetric{Cell: asked.Again, Metric: asked.To.Metric}, To: asked.To})
		if err != nil {
			return nil, err
		}
		if aa.Enough && len(aa.WithoutValidRuns) == 0 {
			_, p.Noise = NoiseRange(aa.Low, aa.High)
		}
	}
	return p, nil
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
