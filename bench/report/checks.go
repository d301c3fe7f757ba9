package report

import (
	"fmt"
	"math"

	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

// checks states of each control whether its delay was found, and of each A/A pair that
// differs by how much; by the primary metrics.
func (r *Report) checks() []string {
	var out []string
	pairs := r.primaryAA()
	for _, g := range r.Groups {
		for _, p := range g.Comparisons {
			change := Conclusion{Ratio: p.Ratio, Blocks: p.runs()}
			change.Low, change.High = p.bounds()
			switch {
			case !p.Primary:
			case p.Kind == result.Control:
				out = append(out, fmt.Sprintf("Control: %s added to each %s of %s: %s %s, %s.",
					chart.Duration(float64(p.InjectedNs)), g.Primary, p.To.Label, metricText(p.OfMetric), change.change(), g.control(p)))
			case p.Kind == result.AA && p.spoils(pairs):
				out = append(out, fmt.Sprintf("UNTRUSTED: %s differs from itself (A/A): %s %s; something other than the configuration moves this study.",
					p.To.Label, metricText(p.OfMetric), change.change()))
			}
		}
	}
	return out
}

// primaryAA counts the A/A comparisons by a primary metric, of all groups.
func (r *Report) primaryAA() (n int) {
	for _, g := range r.Groups {
		for _, p := range g.Comparisons {
			if p.Kind == result.AA && p.Primary && p.Enough {
				n++
			}
		}
	}
	return n
}

// spoils reports whether an A/A comparison, one of so many, shows that the whole study cannot be
// trusted. Of four pairs one differs by chance in every sixth study, so the level is divided
// among them (Bonferroni). The smallest p that the blocks can give is always enough, or the
// check could not fail.
func (p *Comparison) spoils(pairs int) bool {
	return p.differs() && (p.Low > 1 || p.High < 1) && p.P <= max(level/float64(pairs), math.Ldexp(2, -p.runs()))
}
