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

// Budget is how much worse a metric may become. In writing it is one of
//
//	append.own.p99<=+5%   at most 5 % more of a time
//	append.rate>=-5%      at least 95 % of a rate
type Budget struct {
	Metric result.Metric
	Limit  float64 // ratio of new to base: 1.05 or 0.95
}

// ErrBudget is the error of a budget that does not apply to the results: it cannot be
// read, or no run has its metric.
var ErrBudget = errors.New("budget")

var budgetText = regexp.MustCompile(`^(\S+?)\s*(<=\s*\+?|>=\s*-)(\d+(?:\.\d+)?)\s*%$`)

// ParseBudget reads a budget; the error wraps ErrBudget and describes one.
func ParseBudget(text string) (Budget, error) {
	parts := budgetText.FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return Budget{}, fmt.Errorf("%w %q: want one such as append.own.p99<=+5%% or append.rate>=-5%%", ErrBudget, text)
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
	case atLeast != (m.Kind == result.Rate):
		return Budget{}, fmt.Errorf("%w %q: more of a rate is better and more of a time is worse: want >=-5%% of a rate, <=+5%% of all else", ErrBudget, text)
	case atLeast && percent >= 100:
		return Budget{}, fmt.Errorf("%w %q: want less than 100 %%", ErrBudget, text)
	case atLeast:
		percent = -percent
	}
	return Budget{m, 1 + percent/100}, nil
}

// Outcome is what a gate finds.
type Outcome string

// The outcomes. Those that are not a Pass stop a change, or at least the conclusion that it
// costs nothing.
const (
	// Pass: the whole interval of the change is within the budget, and no control was missed.
	GatePass Outcome = "pass"
	// Regression: the verdict is Worse, and the whole interval is beyond the budget.
	GateRegression Outcome = "regression"
	// Inconclusive is all else that was compared.
	GateInconclusive Outcome = "inconclusive"
	// NotComparable: the results have no such metric under the same load, or are of different machines.
	GateNotComparable Outcome = "not comparable"
)

// gravity orders outcomes: that of a gate is the gravest of its budgets.
var severity = []Outcome{GatePass, GateInconclusive, GateNotComparable, GateRegression}

// Gate is the conclusions of a report on the metrics of budgets, and what follows from them.
type Gate struct {
	Outcome  Outcome // the most severe outcome among Results
	Analysis *Analysis
	Results  []BudgetResult
	// Notes explain which configurations could not be compared.
	Notes []string
}

// checked is a budget with the conclusion that it was applied to.
type BudgetResult struct {
	Conclusion
	Budget  Budget
	Outcome Outcome
	// BlocksNeeded estimates how many blocks would decide an inconclusive outcome. It is at most
	// MaxBlocks, and 0 for other outcomes.
	BlocksNeeded int
}

// NewGate applies budgets to one study, also in shards, each configuration against its first,
// or to two results that were not run together, the second against the first.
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
		return nil, fmt.Errorf("%d results that are no shards: want one study, or the base and what is compared with it", len(paths))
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
	var metrics []string
	for _, budget := range budgets {
		metrics = append(metrics, budget.Metric.String())
	}
	for i := range b.analysis.Studies {
		b.analysis.Studies[i].Primary = metrics // they are what conclusions are wanted of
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

// apply judges all conclusions on the metric of a budget.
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
		return nil, fmt.Errorf("%w: no run has %s; there are %s, each with %s", ErrBudget, b.Metric, strings.Join(g.Analysis.tags(), ", "), statisticNames())
	case len(all) == 0 && len(why) == 0:
		why = []string{"want a study of two configurations, or two studies"}
	}
	if len(all) > 0 {
		g.Notes = append(g.Notes, why...)
		return all, nil
	}
	nan := math.NaN()
	none := Conclusion{Metric: b.Metric, Reason: strings.Join(why, " "), Ratio: nan, Low: nan, High: nan, FloorLow: nan, FloorHigh: nan, Detectable: nan}
	return []BudgetResult{{none, b, GateNotComparable, 0}}, nil
}

// judge applies a budget to a conclusion. needed is for an inconclusive one.
func (g *Group) checkBudget(b Budget, c Conclusion) (o Outcome, needed int) {
	low, high, limit := c.Low, c.High, b.Limit
	if b.Metric.Kind == result.Rate { // less is worse
		low, high, limit = 1/high, 1/low, 1/limit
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

// mostBlocks is the largest number of blocks that a gate asks for. A change that needs more
// is about as large as its budget.
const MaxBlocks = 1000

// blocksFor estimates with how many blocks the change would differ from the budget in four
// of five repetitions, from its distance to the budget and the width of its interval, which
// shrinks with the square root of their number. A regression must be clear of the noise
// floor, too.
func (g *Group) blocksFor(b Budget, c Conclusion) int {
	p, least := c.Comparison, stat.MinRuns
	if p == nil || p.Paired {
		family := 0
		for _, other := range g.Comparisons {
			if other.Primary && other.Kind == result.Claim {
				family++
			}
		}
		least = max(least, stat.BlocksNeeded(level, family))
	}
	if p == nil || !p.Enough {
		return least
	}
	const power = 1.4 // (1.96 + 0.84) / 1.96 standard errors
	distance := func(ratio float64) float64 { return max(math.Abs(math.Log(p.Ratio/ratio)), 1e-9) }
	times := power * math.Log(p.High/p.Low) / 2 / distance(b.Limit)
	if (p.Ratio > b.Limit) != (b.Metric.Kind == result.Rate) { // beyond the budget
		times = max(times, power*math.Log(p.Detectable)/distance(1))
	}
	return int(min(max(math.Ceil(float64(p.SampleSize())*times*times), float64(max(least, p.SampleSize()+1))), MaxBlocks))
}
