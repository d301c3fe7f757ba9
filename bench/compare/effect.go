package compare

import (
	"slices"

	"commitlab/bench/result"
)

// An Effect is what a technique changes. Each ratio divides the value with the technique by that
// without it, paired by block, and is nil if no block has both values.
type Effect struct {
	result.Technique
	// Rate is the ratio of the highest rates, and Verdict its meaning.
	Rate    *Ratio  `json:"highest_rate"`
	Verdict Verdict `json:"verdict,omitempty"`

	// Load is the highest that both configurations sustained, at which the following ratios are taken.
	// If there is none, they are all nil.
	Load *result.Load `json:"load"`
	// Latency is the ratio in the row of the metric Helps, and LatencyVerdict its meaning.
	Latency        *Ratio  `json:"latency"`
	LatencyVerdict Verdict `json:"latency_verdict,omitempty"`
	// Memory is the ratio of result.Usage.UnreclaimableBytes. The other two are per message.
	Memory       *Ratio `json:"memory"`
	StoreCPU     *Ratio `json:"store_cpu"`
	WrittenBytes *Ratio `json:"written_bytes"`
}

// techniqueOf returns the technique that a configuration declares, or nil.
func (t *Table) techniqueOf(config string) *result.Technique {
	return t.Study.Configs[slices.IndexFunc(t.Study.Configs, func(c result.Config) bool { return c.Name == config })].Technique
}

// addEffects evaluates the techniques in the order of the study.
func (t *Table) addEffects() {
	row := func(config string) *Row {
		return &t.Rows[slices.IndexFunc(t.Rows, func(r Row) bool { return r.Config == config })]
	}
	for _, c := range t.Study.Configs {
		if c.Technique == nil {
			continue
		}
		with, without := row(c.Name), row(c.Technique.Other())
		if c.Technique.RemovedFrom != "" {
			with, without = without, with
		}
		with = new(*with)
		with.incomplete = t.ranWithout(with.Config, c.Technique.Needs)
		latencies := t.addLatencies(c.Technique.Name, []Side{without.side(), with.side()}, append([]result.Metric{c.Technique.Helps}, t.Study.Latencies...)...)
		if t.Ladder() {
			t.Effects = append(t.Effects, newEffect(*c.Technique, latencies, with, without))
		}
	}
}

func newEffect(technique result.Technique, latencies *Comparison, with, without *Row) Effect {
	e := Effect{Technique: technique}
	if e.Rate, e.Verdict = with.compareRates(without); e.Rate == nil || !latencies.Sustained() {
		return e
	}
	helped := latencies.Rows[slices.IndexFunc(latencies.Rows, func(r LatencyRow) bool { return r.Metric == e.Helps })].Cells[1]
	e.Load, e.Latency, e.LatencyVerdict = &latencies.Load, helped.Ratio, helped.Verdict

	// A cost of 0 was not measured.
	cost := func(of func(*result.Step) float64) *Ratio {
		return with.ratioTo(without, func(run RunRate) (span, bool) {
			step := stepAt(run.Run, *e.Load)
			if step < 0 {
				return span{}, false
			}
			v := of(&run.Run.Steps[step])
			return span{v, v}, v > 0
		})
	}
	e.Memory = cost(func(s *result.Step) float64 { return float64(s.Usage.UnreclaimableBytes) })
	e.StoreCPU = cost(func(s *result.Step) float64 { return float64(costOf(s).StoreCPU) })
	e.WrittenBytes = cost(func(s *result.Step) float64 { return costOf(s).WrittenBytes })
	return e
}
