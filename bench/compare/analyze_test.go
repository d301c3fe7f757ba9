package compare

import (
	"encoding/json"
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"commitlab/bench/result"
)

// repeated returns a result in which the configurations a and b behave the same in every block.
func repeated(blocks int, a, b []result.Step) *result.Result {
	r := &result.Result{Study: studyOf(a)}
	r.Study.Blocks = blocks
	for block := 1; block <= blocks; block++ {
		r.Runs = append(r.Runs, newRun("a", block, a...), newRun("b", block, b...))
	}
	return r
}

func analyze(t *testing.T, r *result.Result, baseline string) *Table {
	t.Helper()
	tables, err := Analyze(r, baseline)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := json.Marshal(tables); err != nil {
		t.Fatal(err)
	}
	return tables[0]
}

func TestVerdict_HoldsForEveryRateWithinTheBounds(t *testing.T) {
	if testing.Short() {
		t.Skip("too slow for -short")
	}
	type steps = []result.Step
	for name, c := range map[string]struct {
		blocks        int
		a, b          steps
		bound, mirror Bound // mirror is with b as the baseline
		verdict, back Verdict
	}{
		"equal":         {6, searching(100, 110), searching(100, 110), Exact, Exact, Same, Same},
		"3 % apart":     {6, searching(100, 110), searching(103, 110), Exact, Exact, Same, Same},
		"slower":        {6, searching(100, 110), searching(70, 77), Exact, Exact, Worse, Better},
		"five blocks":   {5, searching(100, 110), searching(200, 220), Exact, Exact, TooFewRuns, TooFewRuns},
		"one bound":     {6, searching(100, 110), searching(200, 0), AtLeast, Below, Better, Worse},
		"a close bound": {6, searching(100, 110), searching(101, 0), AtLeast, Below, Inconclusive, Inconclusive},
		"two bounds":    {6, searching(100, 0), searching(200, 0), Unknown, Unknown, Inconclusive, Inconclusive},
		"a wide gap":    {6, searching(100, 150), searching(200, 220), AtLeast, Below, Better, Worse},
	} {
		r := repeated(c.blocks, c.a, c.b)
		if got := analyze(t, r, "").Rows[1]; got.Ratio.Bound != c.bound || got.Verdict != c.verdict {
			t.Errorf("%s: got %+v, %s; want %s, %s", name, got.Ratio, got.Verdict, c.bound, c.verdict)
		}
		if got := analyze(t, r, "b").Rows[1]; got.Ratio.Bound != c.mirror || got.Verdict != c.back {
			t.Errorf("%s, reversed: got %+v, %s; want %s, %s", name, got.Ratio, got.Verdict, c.mirror, c.back)
		}
	}
}

func TestAnalyze_GivesOnlyAVerdictIfAStoreHeldNoRate(t *testing.T) {
	for name, c := range map[string]struct {
		b        []result.Step
		baseline string
		want     Verdict
	}{
		"the baseline": {searching(100, 0), "a", Better},
		"the other":    {searching(100, 0), "b", Worse},
		"both":         {searching(0, 100), "a", Inconclusive},
	} {
		got := analyze(t, repeated(6, searching(0, 50), c.b), c.baseline).Rows[1]
		if got.Ratio != nil || got.Verdict != c.want {
			t.Errorf("%s: got %+v, %s; want no ratio, %s", name, got.Ratio, got.Verdict, c.want)
		}
	}
}

// The capacity of a simulated store varies by 8 % between runs, and the search ends up to 10 %
// below.
func TestVerdict_FindsOnlyRealDifferences(t *testing.T) {
	const studies, blocks = 500, 6
	random := rand.New(rand.NewPCG(1, 2))
	simulate := func(capacity float64) span {
		capacity *= math.Exp(0.08 * random.NormFloat64())
		return Rate{capacity / (1 + 0.1*random.Float64()), Exact}.possibleRange()
	}
	verdicts := func(capacity float64) map[Verdict]int {
		count := map[Verdict]int{}
		for range studies {
			var a, b []span
			for range blocks {
				a, b = append(a, simulate(1000)), append(b, simulate(capacity))
			}
			count[pairedRatio(a, b).verdict(Better, Worse)]++
		}
		t.Logf("capacity %v: %v", capacity, count)
		return count
	}
	if got := verdicts(1000); got[Better]+got[Worse] > studies*5/100 {
		t.Errorf("A/A studies claim too many differences: %v", got)
	}
	if got := verdicts(700); got[Worse] < studies*90/100 || got[Better]+got[Same] > 0 {
		t.Errorf("a store that is 30 %% slower is not found: %v", got)
	}
}

func TestAnalyze_ComparesLatenciesAtASustainedStep(t *testing.T) {
	r := repeated(6,
		[]result.Step{good(100), good(200), good(400), bad(800)},
		[]result.Step{good(100), step(200, 1, 5*ms), bad(400)})
	r.Runs[1] = newRun("b", 1, good(100), step(200, 1, 10*ms), bad(400))
	table := analyze(t, r, "")
	c := table.Comparison
	if c.Load.Offered != 200 || c.Sides[1].RunsMet != 6 || table.CompleteBlocks != 6 || len(table.Notes) > 0 {
		t.Fatalf("got %v/s, %d runs within the objective, %d blocks, notes %q",
			c.Load.Offered, c.Sides[1].RunsMet, table.CompleteBlocks, table.Notes)
	}
	put := c.Row(result.Append).Cells[1]
	wrongValue := put.Value != 5*ms || put.Count != 6000
	wrongRatio := math.Abs(put.Ratio.Value-0.2) > 1e-9 || put.Ratio.High <= 0.2 || put.Ratio.High >= 0.4
	if wrongValue || wrongRatio || put.Verdict != Better {
		t.Errorf("got the put latency %+v with the ratio %+v, want the median of the runs, and 0.2 with an interval below 0.4",
			put, put.Ratio)
	}
	destroy := c.Row(result.Destroy).Cells[1]
	if destroy.Count != 6 || destroy.Value != 5*ms || destroy.Verdict != Better {
		t.Errorf("got the destroy latency %+v, want that of this step alone, and a verdict", destroy)
	}
	if s := table.Rows[1].Steps; s[2].RunsReached != 6 || s[2].RunsMet != 0 || s[3].RunsReached != 0 {
		t.Errorf("got the last steps %+v, want one that failed and one that was not reached", s[2:])
	}

	neverSustained := repeated(1, []result.Step{good(200), good(100)}, []result.Step{bad(200), bad(100)})
	c = analyze(t, neverSustained, "").Comparison
	if c.Load.Offered != 100 || c.Sides[1].RunsMet != 0 {
		t.Errorf("got %v/s, %d runs within the objective; want the lowest rate, not sustained",
			c.Load.Offered, c.Sides[1].RunsMet)
	}
}

func TestAnalyze_KeepsAVerdictAfterOneDisturbedRun(t *testing.T) {
	r := repeated(9, []result.Step{step(100, 1, 8*ms)}, []result.Step{step(100, 1, 2*ms)})
	r.Runs[1] = newRun("b", 1, step(100, 1, time.Second))
	table := analyze(t, r, "")
	if put := table.Comparison.Row(result.Append).Cells[1]; put.Verdict != Better || put.Value != 2*ms {
		t.Errorf("got %+v with the ratio %+v", put, put.Ratio)
	}
	if b := table.Rows[1]; b.Ratio != nil || b.HighestRate != (Rate{}) || b.Bottleneck.Resource != "" {
		t.Errorf("a study with one rate has a highest rate: %+v", b)
	}
}

func TestAnalyze_ReportsABusyOrStalledMachine(t *testing.T) {
	late := func(s *result.Step) { s.Latency[result.Lateness] = result.Summary{Count: 1000, P99: 5 * ms} }
	r := repeated(9, []result.Step{step(100, 1, 8*ms, late)}, []result.Step{step(100, 1, 12*ms, late)})
	r.Runs[0].MachineBusy = true
	table := analyze(t, r, "")
	put := table.Comparison.Row(result.Append).Cells
	if put[0].Lateness != 5*ms || put[1].Lateness != 0 || len(table.Notes) > 0 {
		t.Errorf("got %+v and the notes %q, want lateness only where it is over half, and no note for one run",
			put, table.Notes)
	}
	r.Runs[1].MachineBusy = true
	if notes := analyze(t, r, "").Notes; len(notes) != 1 {
		t.Errorf("got the notes %q, want one", notes)
	}
}

func TestAnalyze_ListsFailedRuns(t *testing.T) {
	steps := searching(100, 110)
	r := repeated(6, steps, steps)
	for i := 0; i < len(r.Runs); i += 2 {
		r.Runs[i].Status = result.OutOfMemory
	}
	r.Runs[1].Status = result.Invalid
	table := analyze(t, r, "")
	if f := table.Failures; len(f) != 7 || !f[0].Valid || f[1].Valid {
		t.Errorf("got the failures %+v, want seven, of which the second is not valid", f)
	}
	a, b := table.Rows[0], table.Rows[1]
	if a.Bottleneck.Resource != Memory || b.Ratio.SampleCount != 5 || b.Verdict != TooFewRuns {
		t.Errorf("got the bottleneck %+v, the ratio %+v and the verdict %q", a.Bottleneck, b.Ratio, b.Verdict)
	}

	for i := 0; i < len(r.Runs); i += 2 {
		r.Runs[i].Status = result.Crashed
	}
	if table = analyze(t, r, ""); table.Rows[1].Ratio != nil || table.Comparison.Sides[0].RunsMet == 0 {
		t.Errorf("without a baseline, got the ratio %+v and %d runs within the objective",
			table.Rows[1].Ratio, table.Comparison.Sides[0].RunsMet)
	}
	r.Runs = r.Runs[:2]
	if _, err := Analyze(r, ""); !errors.Is(err, ErrNothing) {
		t.Errorf("without a valid run, got the error %v, want ErrNothing", err)
	}
}

func TestAnalyze_NotesABacklogThatWasNotObserved(t *testing.T) {
	r := repeated(1, searching(100, 110), searching(100, 110))
	r.Runs[0].Store.ReportsBacklog = true
	if notes := analyze(t, r, "").Notes; len(notes) != 1 {
		t.Errorf("got the notes %q, want one for the second store", notes)
	}
}

func TestAnalyze_KeepsHoldsApartFromTheLadder(t *testing.T) {
	r := repeated(1, searching(100, 110), searching(100, 110))
	r.Study.Disks[0].Steps = append(r.Study.Disks[0].Steps, result.Load{Offered: 2000})
	table := analyze(t, r, "")
	if at, last := table.Comparison.Load.Offered, table.Rows[0].Steps[2]; at != 10 || last.RunsReached != 0 {
		t.Errorf("got latencies at %v/s and the last step %+v; want the step below the failed hold, and no run",
			at, last)
	}
}

func TestRatio_IsTheQuotientOfTheMediansAndNeverContradictsTheVerdict(t *testing.T) {
	baseline := []time.Duration{10, 10, 10, 10, 40, 40, 40, 40, 40}
	for want, other := range map[Verdict][]time.Duration{
		Worse:       {30, 30, 30, 30, 60, 60, 120, 120, 120},
		Unconfirmed: {20, 20, 20, 20, 20, 80, 80, 80, 80}, // slower in eight blocks, but with a lower median
	} {
		r := repeated(len(baseline), []result.Step{good(100)}, nil)
		for i := range baseline {
			r.Runs[2*i] = newRun("a", i+1, step(100, 1, baseline[i]*ms))
			r.Runs[2*i+1] = newRun("b", i+1, step(100, 1, other[i]*ms))
		}
		r.Study.HoldDuration = 0
		table := analyze(t, r, "")
		if err := (Gate{50}).CheckStudy([]*Table{table}).Err(); !errors.Is(err, ErrWorse) {
			t.Errorf("%v: the gate returned %v, although most pairs differ by a factor of 2 or more", other, err)
		}
		cells := table.Comparison.Row(result.Append).Cells
		quotient := float64(cells[1].Value) / float64(cells[0].Value)
		if want == Unconfirmed {
			quotient = 2 // the factor of the runs
		}
		if got := cells[1]; math.Abs(got.Ratio.Value-quotient) > 1e-9 || got.Ratio.Low <= 1 || got.Verdict != want {
			t.Errorf("got %+v, %s; want %v with an interval above 1, %s", got.Ratio, got.Verdict, quotient, want)
		}
	}
}

func TestAnalyze_HasRowsOnlyForWhatTheRunsMeasured(t *testing.T) {
	lookupP99, endToEnd := Statistic{Metric: result.LookupService, Percentile: 99}, Statistic{Metric: result.EndToEnd, Percentile: 99}
	for _, c := range []struct {
		lookups, consumed int64 // in each run
		want              []Statistic
	}{
		{0, 0, nil},
		{0, 1000, []Statistic{endToEnd}},
		{lookupTail.MinValues() - 1, 0, []Statistic{lookupP99}},
		{lookupTail.MinValues(), 1000, []Statistic{lookupP99, lookupTail, endToEnd}},
	} {
		steps := []result.Step{step(100, 1, ms, func(s *result.Step) {
			s.Latency[result.Lookup] = result.Summary{Count: c.lookups}
			s.Latency[result.LookupService] = result.Summary{Count: c.lookups}
			s.Latency[result.EndToEnd] = result.Summary{Count: c.consumed}
		})}
		var got []Statistic
		for _, row := range analyze(t, repeated(9, steps, steps), "").Comparison.Rows {
			if s := row.Statistic; s == lookupP99 || s == lookupTail || s == endToEnd {
				got = append(got, s)
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%d lookups and %d consumed messages: got the rows %v, want %v", c.lookups, c.consumed, got, c.want)
		}
	}
}
