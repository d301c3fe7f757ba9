package compare

import (
	"errors"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"commitlab/bench/result"
)

// steadyRuns returns nine blocks of two builds with a steady median and steady costs. change alters each
// step of the second build.
func steadyRuns(change func(block int, s *result.Step)) *result.Result {
	steps := func() []result.Step {
		return []result.Step{{
			Load: result.Load{Offered: 100}, MetObjective: true, Achieved: 100,
			Latency: map[result.Metric]result.Summary{
				result.AppendService: {Count: 10_000, P50: 2000, P999: ms},
				result.Append:        {Count: 10_000, P99: ms},
				result.EndToEnd:      {Count: 10_000, P99: ms},
				result.Dispatch:      {Count: 10_000, P99: ms},
			},
			Usage: result.Usage{
				Elapsed: time.Second, Messages: 100, StoreCPU: ms,
				StoreWrittenBytes: 1e6, StoreMemoryBytes: 1e7, LogSyncs: new(int64(8)),
			},
		}}
	}
	r := repeated(9, steps(), steps())
	r.Study.HoldDuration = 0
	for _, run := range r.Runs {
		if run.Steps = steps(); run.Config == r.Study.Configs[1].Name {
			change(run.Block, &run.Steps[0])
		}
	}
	return r
}

func checkAt50(t *testing.T, r *result.Result) *Findings {
	t.Helper()
	return Gate{50}.CheckStudy([]*Table{analyze(t, r, "")})
}

func TestGate_ChecksTheCosts(t *testing.T) {
	for want, change := range map[string]func(*result.Usage){
		"bytes written":    func(u *result.Usage) { u.StoreWrittenBytes *= 2 },
		"memory":           func(u *result.Usage) { u.StoreMemoryBytes *= 2 },
		"syncs of the log": func(u *result.Usage) { *u.LogSyncs *= 2 },
		"far fewer syncs":  func(u *result.Usage) { *u.LogSyncs = 0 },
	} {
		err := checkAt50(t, steadyRuns(func(_ int, s *result.Step) { change(&s.Usage) })).Err()
		if !errors.Is(err, ErrWorse) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a regression in %q", err, want)
		}
	}
	fewerSyncs := steadyRuns(func(_ int, s *result.Step) { *s.Usage.LogSyncs = 6 })
	if err := checkAt50(t, fewerSyncs).Err(); err != nil {
		t.Errorf("with a few syncs less, got %v", err)
	}
}

func TestGate_DoesNotPassSyncsThatSeemFarFewer(t *testing.T) {
	r := steadyRuns(func(block int, s *result.Step) { *s.Usage.LogSyncs = []int64{0, 0, 9}[block%3] })
	if err := checkAt50(t, r).Err(); err == nil || !strings.Contains(err.Error(), "far fewer syncs") {
		t.Errorf("got %v, want an error about the syncs", err)
	}
}

func TestGate_ChecksEveryRateThatTheBaselineSustains(t *testing.T) {
	r := steadyRuns(func(_ int, s *result.Step) { s.Usage.StoreCPU *= 3 })
	higher := steadyRuns(func(int, *result.Step) {}).Runs[0].Steps[0]
	higher.Offered, higher.Achieved = 200, 200
	r.Study.Disks[0].Steps = []result.Load{r.Runs[0].Steps[0].Load, higher.Load}
	for _, run := range r.Runs {
		run.Steps = append(run.Steps, higher)
	}
	if err := checkAt50(t, r).Err(); !errors.Is(err, ErrWorse) {
		t.Errorf("with a loss only at the lower rate, got %v", err)
	}
}

func TestGate_IsNotDecidedByNoiseInTheTails(t *testing.T) {
	withTails := func(factors ...float64) *result.Result {
		return steadyRuns(func(block int, s *result.Step) {
			for m, summary := range s.Latency {
				tail := time.Duration(factors[block%len(factors)] * float64(ms))
				summary.P99, summary.P999 = tail, tail
				s.Latency[m] = summary
			}
		})
	}
	noisy := checkAt50(t, withTails(0.1, 9, 2.5, 0.3, 4))
	if err := noisy.Err(); err != nil || !strings.Contains(strings.Join(noisy.Caveats, "\n"), "end_to_end p99") {
		t.Errorf("got %v with the caveats %q, want a pass that names the tails", err, noisy.Caveats)
	}
	if err := checkAt50(t, withTails(2, 2.2)).Err(); !errors.Is(err, ErrWorse) {
		t.Errorf("with tails that are always slower, got %v", err)
	}
}

// jobRuns returns the rounds of a job in which the second build takes factor times as long, with 5 % of noise.
func jobRuns(r *result.Result, rng *rand.Rand, job string, rounds int, factor float64) {
	for round := range rounds {
		speed := math.Exp(0.15 * rng.NormFloat64()) // of the machine, and so of both builds
		for i, c := range r.Study.Configs {
			ns := 1000 * speed * math.Pow(factor*math.Exp(0.05*rng.NormFloat64()), float64(i))
			values := map[result.Measure]float64{result.CPUTime: ns, result.WallTime: ns}
			r.Jobs = append(r.Jobs, result.JobRun{Job: job, Config: c.Name, Round: round, Values: values})
		}
	}
}

func onlyJobs() *result.Result {
	r := repeated(0, nil, nil)
	r.Study.OnlyJobs = true
	return r
}

func TestJobs_ShowTenPercentAndNoDifferenceBetweenEqualBuilds(t *testing.T) {
	const answers = 200
	rng := rand.New(rand.NewPCG(1, 2))
	found, falselyFound := 0, 0
	for range answers {
		r := onlyJobs()
		jobRuns(r, rng, "slower", 20, 1.1)
		jobRuns(r, rng, "equal", 20, 1)
		jobs := analyze(t, r, "").Jobs
		if jobs[0].Sides[1].Amounts[result.CPUTime].Verdict == Worse {
			found++
		}
		if jobs[1].Sides[1].Amounts[result.CPUTime].Verdict.Clear() {
			falselyFound++
		}
	}
	if found < answers*4/5 || falselyFound > answers/20 {
		t.Errorf("%d of %d answers found the difference, and %d a false one", found, answers, falselyFound)
	}
}

func TestJobs_HaveAFactorWithinItsIntervalHoweverTheMachineDrifts(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	for range 50 {
		r := onlyJobs()
		jobRuns(r, rng, "Write", 12, 1.1)
		sides := analyze(t, r, "").Jobs[0].Sides
		before, after := sides[0].Amounts[result.CPUTime], sides[1].Amounts[result.CPUTime]
		if f := after.Ratio; f.Value < f.Low || f.Value > f.High || math.Abs(after.Value/before.Value-f.Value) > 1e-9 {
			t.Errorf("%g against %g has the factor %g, from %g to %g", after.Value, before.Value, f.Value, f.Low, f.High)
		}
	}
}

func TestGate_ChecksTheJobs(t *testing.T) {
	ran := map[result.Measure]float64{result.CPUTime: 1}
	for name, c := range map[string]struct {
		factor   float64
		old, new result.JobRun
		want     error
	}{
		"equal":             {1, result.JobRun{Values: ran}, result.JobRun{Values: ran}, nil},
		"slower":            {2, result.JobRun{Values: ran}, result.JobRun{Values: ran}, ErrWorse},
		"the new one fails": {1, result.JobRun{Values: ran}, result.JobRun{Error: "failed"}, ErrWorse},
		"the old one fails": {1, result.JobRun{Error: "failed"}, result.JobRun{Values: ran}, nil},
		"both fail":         {1, result.JobRun{Error: "failed"}, result.JobRun{Error: "failed"}, ErrUndecided},
		"a new job":         {1, result.JobRun{}, result.JobRun{Values: ran}, nil},
		"a removed job":     {1, result.JobRun{Values: ran}, result.JobRun{}, ErrUndecided},
	} {
		r := steadyRuns(func(int, *result.Step) {})
		jobRuns(r, rand.New(rand.NewPCG(1, 2)), "Write", 6, c.factor)
		for round := range 6 {
			for i, run := range []result.JobRun{c.old, c.new} {
				run.Job, run.Config, run.Round = "Find", r.Study.Configs[i].Name, round
				r.Jobs = append(r.Jobs, run)
			}
		}
		if err := checkAt50(t, r).Err(); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}

func TestJobs_GainNothingBySyncingLess(t *testing.T) {
	r := steadyRuns(func(_ int, s *result.Step) { *s.Usage.LogSyncs = 0 })
	jobRuns(r, rand.New(rand.NewPCG(1, 2)), "Write", 9, 0.5)
	if got := analyze(t, r, "").Jobs[0].Sides[1].Amounts[result.CPUTime].Verdict; got != LessWork {
		t.Errorf("got the verdict %q, want %q", got, LessWork)
	}
}
