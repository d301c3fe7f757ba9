package report

import (
	"fmt"
	"strings"

	"commitlab/bench/compare"
	"commitlab/bench/result"
)

// extraCosts returns words such as "writes 3.5× as much to the disk" if a side has much higher costs
// than the baseline.
func extraCosts(s compare.Side) string {
	var phrases []string
	for _, m := range compare.LoadMeasures {
		if factor := s.ExtraCost(m); factor > 0 {
			phrases = append(phrases, fmt.Sprintf(measureTexts[m].worse, formatFactor(factor)))
		}
	}
	return strings.Join(phrases, " and ")
}

// costsSentence returns a space and a sentence with the extraCosts, or "".
func costsSentence(s compare.Side) string {
	if costs := extraCosts(s); costs != "" {
		return " It " + costs + "."
	}
	return ""
}

// opensWithCosts reports whether the extra costs of a side precede its latencies. They do for another
// build of the same store, in which they are probably the change that explains the rest.
func opensWithCosts(s compare.Side) bool { return s.IsBuild && extraCosts(s) != "" }

// fewerSyncs returns a clause if a side has synced its log far less often than the baseline.
func fewerSyncs(c *compare.Comparison, s compare.Side) (clauses []string) {
	if !s.SyncsFarLess() {
		return nil
	}
	own, baseline := s.Costs[result.LogSyncs], c.Sides[0].Costs[result.LogSyncs]
	return []string{fmt.Sprintf("it synced its log %.1f times a second (%.1f in %s)",
		own.Value, baseline.Value, sideName(c.Sides[0]))}
}
