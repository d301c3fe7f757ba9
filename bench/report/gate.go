package report

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"commitlab/bench/host"
	"commitlab/bench/report/chart"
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

// String is the budget in words, without its metric.
func (b Budget) String() string {
	if b.Metric.Kind == result.Rate {
		return "at least " + signed(b.Limit) + " %"
	}
	return "at most " + signed(b.Limit) + " %"
}

// Outcome is what a gate finds.
type Outcome string

// The outcomes. Those that are not a Pass stop a change, or at least the conclusion that it
// costs nothing.
const (
	// Pass: the whole interval of the change is within the budget, and no control was missed.
	Pass Outcome = "pass"
	// Regression: the verdict is Worse, and the whole interval is beyond the budget.
	Regression Outcome = "regression"
	// Inconclusive is all else that was compared.
	Inconclusive Outcome = "inconclusive"
	// NotComparable: the results have no such metric under the same load, or are of different machines.
	NotComparable Outcome = "not comparable"
)

// gravity orders outcomes: that of a gate is the gravest of its budgets.
var gravity = []Outcome{Pass, Inconclusive, NotComparable, Regression}

// Gate is the conclusions of a report on the metrics of budgets, and what follows from them.
type Gate struct {
	Outcome Outcome
	report  *Report
	checked []checked
	notes   []string
}

// checked is a budget with the conclusion that it was applied to.
type checked struct {
	Conclusion
	budget  Budget
	outcome Outcome
	needed  int // blocks that would be enough, 0 where that is not the question; see blocksFor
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
	first, err := open(paths[0])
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
	for i := range b.report.Studies {
		b.report.Studies[i].Primary = metrics // they are what conclusions are wanted of
	}
	g := &Gate{Outcome: Pass, report: b.finish()}
	if g.report.Damage != nil {
		return nil, g.report.Damage
	}
	machines := g.report.otherMachine()
	for _, budget := range budgets {
		found, err := g.apply(budget)
		if err != nil {
			return nil, err
		}
		for _, c := range found {
			if machines != "" {
				c.outcome, c.Reason, c.needed = NotComparable, machines, 0
			}
			if slices.Index(gravity, c.outcome) > slices.Index(gravity, g.Outcome) {
				g.Outcome = c.outcome
			}
			g.checked = append(g.checked, c)
		}
	}
	return g, nil
}

// apply judges all conclusions on the metric of a budget.
func (g *Gate) apply(b Budget) ([]checked, error) {
	var all []checked
	var why []string
	exists := false
	for _, group := range g.report.Groups {
		if !group.hasMetric(b.Metric) {
			continue
		}
		exists = true
		why = append(why, group.uncompared...)
		for _, c := range g.report.Conclusions {
			if c.Metric == b.Metric && slices.Contains(group.Cells, c.cell) {
				outcome, needed := group.judge(b, c)
				all = append(all, checked{c, b, outcome, needed})
			}
		}
	}
	switch {
	case !exists:
		return nil, fmt.Errorf("%w: no run has %s; there are %s, each with %s", ErrBudget, b.Metric, strings.Join(g.report.tags(), ", "), statisticNames())
	case len(all) == 0 && len(why) == 0:
		why = []string{"want a study of two configurations, or two studies"}
	}
	if len(all) > 0 {
		g.notes = append(g.notes, why...)
		return all, nil
	}
	nan := math.NaN()
	none := Conclusion{Metric: b.Metric, Reason: strings.Join(why, " "), Ratio: nan, Low: nan, High: nan, FloorLow: nan, FloorHigh: nan, Smallest: nan}
	return []checked{{none, b, NotComparable, 0}}, nil
}

// judge applies a budget to a conclusion. needed is for an inconclusive one.
func (g *Group) judge(b Budget, c Conclusion) (o Outcome, needed int) {
	low, high, limit := c.Low, c.High, b.Limit
	if b.Metric.Kind == result.Rate { // less is worse
		low, high, limit = 1/high, 1/low, 1/limit
	}
	switch {
	case c.Reason == notOfBoth:
		return NotComparable, 0
	case low > limit && c.Verdict == Worse:
		return Regression, 0
	case high <= limit && !g.missedControl(c.comparison.To, b.Metric):
		return Pass, 0
	}
	return Inconclusive, g.blocksFor(b, c)
}

// mostBlocks is the largest number of blocks that a gate asks for. A change that needs more
// is about as large as its budget.
const mostBlocks = 1000

// blocksFor estimates with how many blocks the change would differ from the budget in four
// of five repetitions, from its distance to the budget and the width of its interval, which
// shrinks with the square root of their number. A regression must be clear of the noise
// floor, too.
func (g *Group) blocksFor(b Budget, c Conclusion) int {
	p, least := c.comparison, stat.MinRuns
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
		times = max(times, power*math.Log(p.smallest)/distance(1))
	}
	return int(min(max(math.Ceil(float64(p.runs())*times*times), float64(max(least, p.runs()+1))), mostBlocks))
}

// otherMachine states in which of the keys that benchstat keeps results apart by two results
// differ; "" if they are of the same machine, or were run together.
func (r *Report) otherMachine() string {
	if !r.Unpaired {
		return ""
	}
	hosts := map[string]host.Facts{}
	for _, g := range r.Groups {
		for _, c := range g.Cells {
			for _, run := range c.Runs {
				hosts[c.Side] = run.Manifest.Host
			}
		}
	}
	return machineChange(hosts["A"], hosts["B"])
}

// machineChange lists what makes two machines different ones for a benchmark.
func machineChange(a, b host.Facts) string {
	var differ []string
	of := machineKeys(b)
	for i, f := range machineKeys(a) {
		if f.Value != of[i].Value {
			differ = append(differ, fmt.Sprintf("%s was %s and is %s", f.Name, cmp.Or(f.Value, "unknown"), cmp.Or(of[i].Value, "unknown")))
		}
	}
	return strings.Join(differ, ", ")
}

// Text writes the gate with a sentence for each budget.
func (g *Gate) Text(w io.Writer) error {
	return writeSentences(w, g.table(), func(r row) string {
		if r.Label == chart.NoData { // nothing was compared
			return fmt.Sprintf("%s, budget %s: %s", r.Cells[1], r.Cells[4], r.Cells[5])
		}
		return fmt.Sprintf("%s against %s, %s: %s %s, budget %s: %s", r.Label, r.Cells[0], r.Cells[2], r.Cells[1], r.Cells[3], r.Cells[4], r.Cells[5])
	})
}

// Markdown writes the gate as a comment for a pull request.
func (g *Gate) Markdown(w io.Writer) error { return writeTable(w, g.table().markdown) }

// JSON writes the gate for other programs.
func (g *Gate) JSON(w io.Writer) error {
	return encode(w, object{"schema": GateSchema, "outcome": g.Outcome, "sources": g.report.Sources, "notes": g.table().Notes,
		"budgets": objects(g.checked, func(c checked) object {
			out := c.json()
			out["limit"], out["outcome"], out["blocks_needed"] = c.budget.Limit, c.outcome, bound(float64(c.needed))
			return out
		})})
}

func (g *Gate) table() table {
	t := table{
		ID: "gate", Title: "Gate: " + string(g.Outcome), Prose: true,
		Columns: []string{"configuration", "against", "metric", "load", "change (95 % interval)", "budget", "outcome"},
	}
	for _, c := range g.checked {
		t.Rows = append(t.Rows, row{Kind: value, Label: or(c.Configuration), Cells: []string{or(c.Base), metricText(c.Metric), or(c.Group), or(c.change()), c.budget.String(), c.explained()}})
	}
	t.Notes = append(g.report.checks(), g.notes...)
	if note := g.report.floorNote(); note != "" {
		t.Notes = append(t.Notes, note)
	}
	t.Notes = append(t.Notes, g.report.Problems...)
	return t
}

// explained is the outcome with its reason, and with what would help.
func (c checked) explained() string {
	text := string(c.outcome)
	switch {
	case c.outcome == NotComparable, c.outcome == Inconclusive && c.comparison == nil:
		text += ": " + c.Reason
	case c.needed == mostBlocks:
		text += fmt.Sprintf(": the change is about as large as the budget; %d blocks or more would tell", mostBlocks)
	case c.needed > 0:
		text += fmt.Sprintf(": about %d blocks would tell, there are %d", c.needed, c.Blocks)
	}
	return text
}
