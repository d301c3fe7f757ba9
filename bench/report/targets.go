package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/report/chart"
	"commitlab/bench/result"
)

var targetWords = map[compare.TargetOutcome]string{
	compare.TargetNotEvaluated: "too few valid runs", compare.TargetMet: "met", compare.TargetMissed: "missed",
	compare.TargetInconclusive: "inconclusive", compare.TargetUnresolved: "unresolved",
}

// unresolvedShown is the number of unresolved comparisons that the short answer lists per target.
const unresolvedShown = 5

// targetsText states the outcome of each target, followed by its ratios. It is empty if the studies
// have no targets.
func (r *Report) targetsText() string {
	var b strings.Builder
	for _, t := range r.Targets() {
		fmt.Fprintf(&b, "%s: %s\n", t.Name, strings.ToUpper(targetWords[t.Outcome()]))
		byRule := map[result.Rule][]*compare.Comparison{}
		for _, p := range t.Ratios {
			byRule[p.Asked.Rule] = append(byRule[p.Asked.Rule], p)
		}
		b.WriteString(ratioLinesText(byRule[""]) + zeroText(byRule[result.Zero]) + notWorseText(byRule[result.NotWorse]))
	}
	return b.String()
}

// zeroText summarizes the values that must be zero, and lists those that are not known to be.
func zeroText(all []*compare.Comparison) string {
	var open []*compare.Comparison
	zeros, values := 0, 0
	for _, p := range all {
		zeros, values = zeros+p.N-compare.Nonzero(p.OfValues), values+p.N
		if p.Target() != compare.TargetMet {
			open = append(open, p)
		}
	}
	if len(all) == 0 {
		return ""
	}
	return fmt.Sprintf("  zero in %d of %s\n", zeros, plural(values, "measurement")) + ratioLinesText(open)
}

// notWorseText summarizes comparisons under the rule result.NotWorse. It lists every one that is
// inconclusive, is higher than 1 with confidence or has too few runs, and the highest unresolved ones.
func notWorseText(all []*compare.Comparison) string {
	if len(all) == 0 {
		return ""
	}
	count := map[compare.TargetOutcome]int{}
	var listed, unresolved []*compare.Comparison
	for _, p := range all {
		o := p.Target()
		count[o]++
		if o == compare.TargetNotEvaluated || o == compare.TargetInconclusive || p.Low > 1 {
			listed = append(listed, p)
		} else if o == compare.TargetUnresolved {
			unresolved = append(unresolved, p)
		}
	}
	slices.SortStableFunc(unresolved, func(p, q *compare.Comparison) int { return cmp.Compare(q.Ratio, p.Ratio) })
	text := fmt.Sprintf("  %s: %d within the margin, %d unresolved, %d worse, %d above the margin but possibly by chance, %d with too few runs\n",
		plural(len(all), "comparison"), count[compare.TargetMet], count[compare.TargetUnresolved], count[compare.TargetMissed],
		count[compare.TargetInconclusive], count[compare.TargetNotEvaluated])
	text += ratioLinesText(append(listed, unresolved[:min(len(unresolved), unresolvedShown)]...))
	if rest := len(unresolved) - unresolvedShown; rest > 0 {
		text += fmt.Sprintf("  %d more are unresolved, with lower ratios\n", rest)
	}
	return text
}

// ratioLinesText states requested ratios, one line each.
func ratioLinesText(ratios []*compare.Comparison) string {
	var b strings.Builder
	for _, p := range ratios {
		var text string
		switch {
		case p.N == 0:
			text = "not measured"
		case p.Shift != nil:
			text = shiftText(p)
		case !p.Asked.HasDivisor():
			text = strings.TrimPrefix(shortRatio(p), "×")
		default:
			text = mediansText(p) + ", " + shortRatio(p)
		}
		if target := targetText(p); target != chart.NoData {
			text += "; " + target + ": " + targetWords[p.Target()]
		}
		fmt.Fprintf(&b, "  %s: %s\n", p.Asked.Name, text)
	}
	return b.String()
}
