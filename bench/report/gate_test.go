package report

import (
	"strings"
	"testing"

	"commitlab/bench/compare"
)

func TestGate_ExplainsWhyAChangeBeyondTheBudgetIsInconclusive(t *testing.T) {
	const reason = "the reason of the verdict"
	for _, c := range []struct {
		budget    string
		low, high float64
		want      bool
	}{
		{"append.service.p50<=+10%", 1.17, 2.3, true},
		{"append.service.p50<=+10%", 1.05, 2.3, false},
		{"append.rate>=-10%", 0.34, 0.87, true},
		{"append.rate>=-10%", 0.34, 0.95, false},
	} {
		budget, err := compare.ParseBudget(c.budget)
		if err != nil {
			t.Fatal(err)
		}
		r := compare.BudgetResult{Budget: budget, Outcome: compare.GateInconclusive, BlocksNeeded: 40}
		r.Comparison, r.Low, r.High, r.Reason = &compare.Comparison{}, c.low, c.high, reason
		if got := outcomeText(r); strings.Contains(got, reason) != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
