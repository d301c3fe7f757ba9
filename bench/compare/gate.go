package compare

import (
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"commitlab/bench/result"
	"commitlab/bench/stat"
)

// Budget limits how much worse a metric may become. It is written in one of two forms:
//
//	append.own.p99<=+5%   a time may increase by at most 5 %
//	append.rate>=-5%      a rate may decrease by at most 5 %
type Budget struct {
	Metric result.Metric
	Limit  float64 // limit on the ratio new/base, such as 1.05 or 0.95
}

// ErrBudget indicates that a budget cannot be parsed, or that no run measured its metric.
var ErrBudget = errors.New("budget")

var budgetText = regexp.MustCompile(`^(\S+?)\s*(<=\s*\+?|>=\s*-)(\d+(?:\.\d+)?)\s*%$`)

// ParseBudget parses a budget such as "append.own.p99<=+5%". Errors wrap ErrBudget.
func ParseBudget(text string) (Budget, error) {
	parts := budgetText.FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return Budget{}, fmt.Errorf("%w %q: invalid syntax; expected a form such as append.own.p99<=+5%% or append.rate>=-5%%", ErrBudget, text)
	}
	m, err := result.ParseMetric(parts[1])
	if err != nil {
		return Budget{}, fmt.Errorf("%w %q: %w", ErrBudget, text, err)
	}
	percent, err := strconv.ParseFloat(parts[3], 64)
	atLeast := parts[2][0] == '>'
	switch {
	case err != nil:
		return Budget{}, fmt.Errorf("%w %q: %w", ErrBudget, text, err)
	case atLeast != m.HigherIsBetter():
		return Budget{}, fmt.Errorf("%w %q: wrong direction; use a lower limit such as >=-5%% for a rate, and an upper limit such as <=+5%% for any other metric", ErrBudget, text)
	case atLeast && percent >= 100:
		return Budget{}, fmt.Errorf("%w %q: the allowed decrease must be less than 100 %%", ErrBudget, text)
	case atLeast:
		percent = -percent
	}
	return Budget{m, 1 + percent/100}, nil
}

// Outcome is the result of checking a change against a budget.
type Outcome string

// These are the outcomes of a performance regression check. Only GatePass shows that a change is
// within its budget.
const (
	// GatePass means that the whole confidence interval is within the budget. If the study injected
	// a known delay to test its sensitivity, it must also not have missed that delay.
	GatePass Outcome = "pass"
	// GateRegression means that the metric is significantly worse, and that the whole confidence
	// interval exceeds the budget.
	GateRegression Outcome = "regression"
	// GateInconclusive means that the results are comparable but show neither a pass nor a
	// regression.
	GateInconclusive Outcome = "inconclusive"
	// GateNotComparable means that the two results come from different machines, or have no
	// measurement of the metric under the same load.
	GateNotComparable Outcome = "not comparable"
)

// severity orders the outcomes from least to most severe.
var severity = []Outcome{GatePass, GateInconclusive, GateNotComparable, GateRegression}

// Gate is the result of checking benchmark results against a set of budgets.
type Gate struct {
	Outcome  Outcome // the most severe outcome among Results
	Analysis *Analysis
	Results  []BudgetResult
	// Notes explain which configurations could not be compared.
	Notes []string
}

// BudgetResult is the outcome of checking the measured change in one metric against its budget.
type BudgetResult struct {
	Conclusion
	Budget  Budget
	Outcome Outcome
	// BlocksNeeded estimates how many repetitions (blocks) the study would need to turn an
	// inconclusive outcome into a decision. It is at most MaxBlocks. It is 0 for other outcomes,
	// and if the metric has no ratio to estimate from.
	BlocksNeeded int
}

// NewGate checks benchmark results against performance budgets, given in the syntax of ParseBudget.
//
// The paths can name one study, which may be split into several parts by --shard. Each
// configuration is then compared with the first. The paths can also name two separate results, and
// the second is then compared with the first.
func NewGate(budgets []string, paths ...string) (*Gate, error) {
	var parsed []Budget
	for _, text := range budgets {
		b, err := ParseBudget(text)
		if err != nil {
			return nil, err
		}
		parsed = append(parsed, b)
	}
	first, err := Open(paths[0])
	if err != nil {
		return nil, err
	}
	inShards := first.Study != nil && first.Study.Shard != nil
	if len(paths) > 2 && !inShards {
		return nil, fmt.Errorf("got %d separate results; specify one study (or all its parts, if it was split with --shard), or a base result and a new result", len(paths))
	}
	if len(paths) == 2 && !inShards && first.Study != nil && slices.ContainsFunc(first.Study.Cells, func(c result.Cell) bool { return c.Binary != nil }) {
		return nil, fmt.Errorf("study %s already compares two builds, so it cannot be compared with %s; specify only one study", paths[0], paths[1])
	}
	b, err := read(len(paths) == 2 && !inShards, paths)
	if err == nil && inShards {
		err = b.joinShards()
	}
	if err != nil {
		return nil, err
	}
	return b.gate(parsed)
}

func (b *builder) gate(budgets []Budget) (*Gate, error) {
	for _, budget := range budgets { // conclusions are drawn for these metrics only
		if !slices.Contains(b.metrics, budget.Metric) {
			b.metrics = append(b.metrics, budget.Metric)
		}
	}
	g := &Gate{Outcome: GatePass, Analysis: b.finish()}
	if g.Analysis.Corruption != nil {
		return nil, g.Analysis.Corruption
	}
	machines := g.Analysis.otherMachine()
	for _, budget := range budgets {
		found, err := g.apply(budget)
		if err != nil {
			return nil, err
		}
		for _, c := range found {
			if machines != "" {
				c.Outcome, c.Reason, c.BlocksNeeded = GateNotComparable, machines, 0
			}
			if slices.Index(severity, c.Outcome) > slices.Index(severity, g.Outcome) {
				g.Outcome = c.Outcome
			}
			g.Results = append(g.Results, c)
		}
	}
	return g, nil
}

// apply checks the measured change of each configuration against budget b.
func (g *Gate) apply(b Budget) ([]BudgetResult, error) {
	var all []BudgetResult
	var why []string
	exists := false
	for _, group := range g.Analysis.Groups {
		if !group.hasMetric(b.Metric) {
			continue
		}
		exists = true
		why = append(why, group.NotCompared...)
		for _, c := range g.Analysis.Conclusions {
			if c.Metric == b.Metric && c.Group == group {
				outcome, needed := group.checkBudget(b, c)
				all = append(all, BudgetResult{c, b, outcome, needed})
			}
		}
	}
	switch {
	case !exists:
		return nil, fmt.Errorf("%w: no run measured %s; choose one of the measurements %s and %s", ErrBudget, b.Metric, strings.Join(g.Analysis.tags(), ", "), result.StatisticChoices)
	case len(all) == 0 && len(why) == 0:
		why = []string{"specify a study with at least two configurations, or two studies"}
	}
	if len(all) > 0 {
		g.Notes = append(g.Notes, why...)
		return all, nil
	}
	nan := math.NaN()
	none := Conclusion{Metric: b.Metric, Reason: strings.Join(why, " "), Ratio: nan, Low: nan, High: nan, FloorLow: nan, FloorHigh: nan, Detectable: nan}
	return []BudgetResult{{none, b, GateNotComparable, 0}}, nil
}

// checkBudget checks one measured change against a budget. If the outcome is GateInconclusive, it
// also estimates how many repetitions (blocks) the study would need for a decision.
func (g *Group) checkBudget(b Budget, c Conclusion) (o Outcome, needed int) {
	low, high, limit := c.Low, c.High, b.Limit
	if b.Metric.HigherIsBetter() { // a lower rate is worse
		low, high, limit = 1/high, 1/low, 1/limit
	}
	if p := c.Comparison; p != nil && p.Shift != nil && p.Enough {
		low, high = p.beyond(limit)
		limit = 0
	}
	switch {
	case c.Reason == reasonNoCommonBlock:
		return GateNotComparable, 0
	case low > limit && c.Verdict == Worse:
		return GateRegression, 0
	case high <= limit && !g.missedControl(c.Comparison.To, b.Metric):
		return GatePass, 0
	}
	return GateInconclusive, g.blocksFor(b, c)
}

// MaxBlocks is the largest number of study repetitions (blocks) that a regression check recommends.
// If more would be needed, the change is too close to its budget to decide.
const MaxBlocks = 1000

// blocksFor estimates how many repetitions (blocks) a study needs to decide, with 80 % power,
// whether the measured change is within its budget. It assumes that the confidence interval shrinks
// with the square root of that number. To show a regression, the change must also exceed the
// measurement noise.
func (g *Group) blocksFor(b Budget, c Conclusion) int {
	p, least := c.Comparison, stat.MinRuns
	if p == nil || p.Paired {
		family := 0
		for _, other := range g.Comparisons {
			if other.Primary && other.Kind == result.Claim {
				family++
			}
		}
		least = max(least, stat.BlocksNeeded(alpha, family))
	}
	if p == nil || !p.Enough {
		return least
	}
	if p.Shift != nil {
		return 0
	}
	const power = 1.4 // (1.96 + 0.84) / 1.96, for 95 % confidence and 80 % power
	distance := func(ratio float64) float64 { return max(math.Abs(math.Log(p.Ratio/ratio)), 1e-9) }
	times := power * math.Log(p.High/p.Low) / 2 / distance(b.Limit)
	if (p.Ratio > b.Limit) != b.Metric.HigherIsBetter() { // the estimate exceeds the budget
		times = max(times, power*math.Log(p.Detectable)/distance(1))
	}
	return int(min(max(math.Ceil(float64(p.SampleSize())*times*times), float64(max(least, p.SampleSize()+1))), MaxBlocks))
}
