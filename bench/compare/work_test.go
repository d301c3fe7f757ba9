package compare

import (
	"errors"
	"slices"
	"testing"
	"time"

	"commitlab/bench/result"
)

// working returns a step in which the store did all its work, apart from the change.
func working(change func(*result.Step)) []result.Step {
	return []result.Step{step(100, 1, ms, func(s *result.Step) {
		s.CatchUpOffered, s.CatchUpAchieved = 5e9, 650e6
		s.LookupsOffered, s.LookupsAchieved = 300, 300
		s.Gets = 1000
		s.Latency[result.Destroy] = result.Summary{Count: 10, P50: ms}
	}, change)}
}

func TestWork_LessOfItIsNeverFasterAndFailsTheGate(t *testing.T) {
	for name, change := range map[string]func(*result.Step){
		"fewer appends":  func(s *result.Step) { s.Achieved = 80 },
		"fewer lookups":  func(s *result.Step) { s.LookupsAchieved = 200 },
		"fewer reads":    func(s *result.Step) { s.CatchUpAchieved = 93e6 },
		"no reads":       func(s *result.Step) { s.CatchUpAchieved = 0 },
		"failed appends": func(s *result.Step) { s.FailedPuts = 1 },
		"failed reads":   func(s *result.Step) { s.FailedGets = 1 },
		"no answer":      func(s *result.Step) { s.Unfinished = 1 },
	} {
		lazy := working(change)
		lazy[0].Latency[result.Append] = result.Summary{Count: 1000, P99: ms / 3}
		for _, blocks := range []int{1, 9} {
			table := analyze(t, repeated(blocks, working(func(*result.Step) {}), lazy), "")
			if got := table.Comparison.Row(result.Append).Cells[1].Verdict; got != LessWork {
				t.Errorf("%s, %d blocks: got the verdict %q, want %q", name, blocks, got, LessWork)
			}
			err := Gate{1000}.CheckStudy([]*Table{table}).Err()
			if err == nil || blocks > 1 && !errors.Is(err, ErrWorse) {
				t.Errorf("%s, %d blocks: the gate returned %v", name, blocks, err)
			}
		}
	}
}

func TestWork_GateBlamesOnlyTheSideThatDidLess(t *testing.T) {
	same := func(*result.Step) {}
	failing := func(s *result.Step) { s.FailedPuts = 10 }
	for name, c := range map[string]struct {
		a, b func(*result.Step)
		want error
	}{
		"equal":                 {same, same, nil},
		"5 % fewer reads":       {same, func(s *result.Step) { s.CatchUpAchieved *= 0.95 }, nil},
		"more reads":            {same, func(s *result.Step) { s.CatchUpAchieved *= 2 }, nil},
		"asked for less":        {same, func(s *result.Step) { s.LookupsOffered, s.LookupsAchieved = 30, 30 }, nil},
		"the baseline failed":   {failing, same, nil},
		"both failed as often ": {failing, failing, ErrUndecided},
	} {
		table := analyze(t, repeated(9, working(c.a), working(c.b)), "")
		if err := (Gate{50}).CheckStudy([]*Table{table}).Err(); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestWork_IsWeighedAtEveryRateThatTheBaselineSustained(t *testing.T) {
	r := repeated(9, []result.Step{good(100), good(200)}, []result.Step{good(100), step(200, 0.8, ms)})
	if err := (Gate{50}).CheckStudy([]*Table{analyze(t, r, "")}).Err(); !errors.Is(err, ErrWorse) {
		t.Errorf("got %v, want %v", err, ErrWorse)
	}
}

func TestWork_OfOneRunOfAnotherToolIsWeighedToo(t *testing.T) {
	c := &Comparison{}
	c.evaluate([]Side{
		{work: []work{{operation: "requests", succeeded: 1000, rate: 100}}},
		{work: []work{{operation: "requests", succeeded: 100, failed: 900, rate: 10}}},
	}, nil)
	want := []Deficit{
		{Kind: Failed, Operation: "requests", Value: 0.9},
		{Kind: LowerRate, Operation: "requests", Value: 10, OtherValue: 100, Estimate: true},
	}
	if got := c.Sides[1].Deficits; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestCosts_HaveVerdictsThatTheGateChecks(t *testing.T) {
	costing := func(cpu time.Duration, catchUp float64) []result.Step {
		return working(func(s *result.Step) {
			s.Usage = result.Usage{StoreCPU: cpu, Messages: 1000}
			s.CatchUpOffered, s.CatchUpAchieved = result.MaxCatchUp, catchUp
		})
	}
	for name, c := range map[string]struct {
		b            []result.Step
		cpu, catchUp Verdict
		gate         error
	}{
		"equal":                  {costing(ms, 1e8), Same, Same, nil},
		"twice the CPU time":     {costing(2*ms, 1e8), Worse, Same, ErrWorse},
		"idle, and reads slowly": {costing(ms/2, 1e7), LessWork, Worse, ErrWorse},
		"busy, and reads fast":   {costing(2*ms, 3e8), MoreWork, Better, nil},
	} {
		table := analyze(t, repeated(9, costing(ms, 1e8), c.b), "")
		cpu, catchUp := table.Comparison.Row(CPU).Cells[1].Verdict, table.Comparison.Row(CatchUp).Cells[1].Verdict
		if err := (Gate{50}).CheckStudy([]*Table{table}).Err(); cpu != c.cpu || catchUp != c.catchUp || !errors.Is(err, c.gate) {
			t.Errorf("%s: got %s, %s and %v; want %s, %s and %v", name, cpu, catchUp, err, c.cpu, c.catchUp, c.gate)
		}
		if table.Comparison.Sides[1].RunsMet == 0 {
			t.Errorf("%s: reading at full speed missed the objective", name)
		}
	}
}

func TestCounters_AreThoseOfTheStoreAndNotOfOtherProcesses(t *testing.T) {
	steps := working(func(s *result.Step) {
		s.Usage = result.Usage{Elapsed: time.Second, ReadBytes: 101e6, WrittenBytes: 90e6, StoreWrittenBytes: 6e6}
	})
	side := analyze(t, repeated(1, steps, steps), "").Comparison.Sides[0]
	if *side.Counters.DiskReads != 0 || side.Costs[result.WrittenBytes].Value != 6e6 {
		t.Errorf("got %g read and %g written, want 0 and 6e6", *side.Counters.DiskReads, side.Costs[result.WrittenBytes].Value)
	}
}

func TestCounters_IncludeWritesThatPrefaultingMovedOutOfTheStep(t *testing.T) {
	steps := working(func(s *result.Step) {
		s.Usage = result.Usage{Elapsed: time.Second, Messages: 5000, StoreWrittenBytes: 1e6, WrittenPerMessage: 1200}
	})
	if got := analyze(t, repeated(1, steps, steps), "").Comparison.Sides[0].Costs[result.WrittenBytes].Value; got != 6e6 {
		t.Errorf("got %g bytes per second, want 6e6", got)
	}
}

func TestWork_OneDisturbedRunOfTheBaselineDoesNotHideALowerRate(t *testing.T) {
	r := repeated(6, working(func(*result.Step) {}), working(func(s *result.Step) { s.CatchUpAchieved = 300e6 }))
	r.Runs[0].Steps = working(func(s *result.Step) { s.CatchUpAchieved = 30e6 })
	table := analyze(t, r, "")
	if got := table.Comparison.Sides[1].Deficits; len(got) != 1 || !got[0].Estimate {
		t.Errorf("got %+v, want one estimate", got)
	}
}
