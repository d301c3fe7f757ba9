package compare

import (
	"errors"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
)

func TestParseBudget_AcceptsOnlyLimitsOnRegressions(t *testing.T) {
	for text, want := range map[string]float64{
		"append.own.p99<=+5%": 1.05, "append.own.p99 <= 12.5 %": 1.125, "append.rate>=-5%": 0.95, "append.period<=+0%": 1,
	} {
		if b, err := ParseBudget(text); err != nil || math.Abs(b.Limit-want) > 1e-9 {
			t.Errorf("%q: limit %v, error %v, want %v", text, b.Limit, err, want)
		}
	}
	for _, text := range []string{"", "append.own.p99", "append.own.p99<5%", "append.own.p980<=+5%", "append.own.p99<=-5%", "append.own.p99>=-5%", "append.rate<=+5%", "append.rate>=-100%"} {
		if _, err := ParseBudget(text); !errors.Is(err, ErrBudget) {
			t.Errorf("%q: error %v, want one about the budget", text, err)
		}
	}
}

// gated checks a simulated study against a budget.
func gated(t *testing.T, budget string, b *builder) BudgetResult {
	t.Helper()
	parsed, err := ParseBudget(budget)
	if err != nil {
		t.Fatal(err)
	}
	g, err := b.gate([]Budget{parsed})
	if err != nil || len(g.Results) != 1 || g.Outcome != g.Results[0].Outcome {
		t.Fatalf("gate %+v, error %v; want one conclusion and its outcome", g, err)
	}
	return g.Results[0]
}

// For a change exactly at the budget, a gate may be wrong in at most 5 % of cases in each
// direction. With the number of blocks that it recommends, it must usually reach a decision. The
// test simulates changes of zero, one and two times the budget at various noise levels.
func TestGate_IsRarelyWrongAndRecommendsEnoughBlocks(t *testing.T) {
	const budget, studies = "append.service.p99<=+5%", 50
	random := rand.New(rand.NewPCG(3, 3))
	wrong, asked, decided := 0, 0, 0
	for i := 0; i < studies || asked < 8; i++ {
		noise := 0.01 + 0.03*random.Float64()
		at := func(blocks int, factor float64) BudgetResult {
			of := noisy(random, blocks, noise)
			return gated(t, budget, simulated(blocks, of(1), of(1), of(factor)))
		}
		if i < studies && (at(8, 1.0501).Outcome == GatePass || at(8, 1.0499).Outcome == GateRegression) {
			wrong++
		}
		factor := []float64{1, 1.1}[i%2]
		if c := at(8, factor); c.Outcome == GateInconclusive && asked < 8 && c.BlocksNeeded <= 16 {
			asked++
			if again := at(c.BlocksNeeded, factor).Outcome; again != GateInconclusive {
				decided++
			}
		}
	}
	t.Logf("%d of %d pairs of studies have a wrong outcome; %d asked for more blocks, which decided %d", wrong, studies, asked, decided)
	if wrong > studies/10 {
		t.Errorf("%d of %d pairs of studies have a wrong outcome, want at most one in ten", wrong, studies)
	}
	if decided < asked*6/10 {
		t.Errorf("%d of %d studies decide with the blocks that were asked for", decided, asked)
	}
}

func TestGate_ExplainsMissingValues(t *testing.T) {
	steady := func(int) float64 { return 1e6 }
	for name, c := range map[string]struct {
		change func(*Run)
		want   Outcome
		says   string
	}{
		"the old build did not measure it": {func(r *Run) { r.Latency = nil }, GateNotComparable, reasonNoCommonBlock},
		"no valid run":                     {func(r *Run) { r.Excluded = "invalid: late" }, GateInconclusive, "b has no valid run"},
	} {
		b := simulated(6, steady, steady, steady)
		for _, r := range b.order[2].Runs {
			c.change(r)
		}
		if got := gated(t, "append.service.p99<=+5%", b); got.Outcome != c.want || !strings.HasPrefix(got.Reason, c.says) {
			t.Errorf("%s: %q, want %q", name, got.Reason, c.says)
		}
	}
}
