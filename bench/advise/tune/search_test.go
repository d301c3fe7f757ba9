package tune

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/load/workload"
	"commitlab/bench/result"
)

// usualRate is the highest rate of the current settings in the tests.
const usualRate = 20_000

// loads returns one step for each rate.
func loads(rates workload.Rates) []result.Load {
	return workload.Spec{Rate: rates, Duration: workload.Duration(time.Second)}.Loads(nil)
}

// runAt returns a run of a broker that rejects whatever exceeds the given rate.
func runAt(config string, block int, ladder []result.Load, rate float64) *result.Run {
	run := &result.Run{Config: config, Block: block, Status: result.OK}
	for _, load := range ladder {
		step := result.Step{Load: load, Achieved: min(load.Offered, rate), Dispatched: min(load.Offered, rate)}
		if load.Offered > rate {
			step.FailedPuts = int64(math.Ceil(load.Offered - rate))
			step.Rejections = result.Rejections{"TIMEOUT_CLEAN_QUEUE": step.FailedPuts}
		}
		step.Missed = BrokerObjective.Missed(&step)
		step.Met = len(step.Missed) == 0
		if run.Steps = append(run.Steps, step); load.Offered > 1.5*rate {
			break
		}
	}
	return run
}

// conditions describe the machine of a simulated search.
type conditions struct {
	minutes int           // the budget
	run     time.Duration // the mean duration of a run
	// noise is the standard deviation of the logarithm of the ratio of two runs' capacities. The
	// steps of the ladder and the disturbed runs add to it.
	noise float64
}

// disturbed is the share of the runs that reach only 30 to 70 % of their capacity.
const disturbed = 0.05

// simulate runs a search. factors holds the true capacity of each candidate, relative to the current
// settings. The first two candidates are repairs. It returns the recommended candidate, or "".
func simulate(t *testing.T, random *rand.Rand, c conditions, factors []float64) string {
	t.Helper()
	var s search
	truth := map[string]float64{current: 1}
	for i, factor := range factors {
		s.Candidates, truth[fmt.Sprint(i)] = append(s.Candidates, Candidate{Name: fmt.Sprint(i), Repair: i < 2}), factor
	}
	study := result.Study{Disks: []result.Disk{{Steps: loads(ladderAround(usualRate))}}, Objective: BrokerObjective}
	measure := func(name string, block int) (*result.Run, time.Duration) {
		rate := usualRate * truth[name] * math.Exp(c.noise/math.Sqrt2*random.NormFloat64())
		if random.Float64() < disturbed {
			rate *= 0.3 + 0.4*random.Float64()
		}
		return runAt(name, block, study.Disks[0].Steps, rate), time.Duration(float64(c.run) * (0.9 + 0.2*random.Float64()))
	}
	left := time.Duration(c.minutes)*time.Minute*59/60 - c.run // the pilot takes as long as a run
	next := s.next(left)
	for ; next.blocks == 0; next = s.next(left) {
		if next.candidate == "" {
			t.Fatalf("no confirmation with %s left after %+v", left, s.Trials)
		}
		run, took := measure(next.candidate, 1)
		rate, _ := compare.HighestRate(&study, run)
		s.Trials, left = append(s.Trials, trial{Candidate: next.candidate, Took: took, Rate: rate}), left-took
		if next.candidate == current {
			study.Disks[0].Steps = loads(ladderAround(rate.Value))
		}
	}

	study.Blocks, study.Configs = next.blocks, []result.Config{{Name: current}, {Name: next.candidate}}
	r := &result.Result{Study: study}
	for i := range 2 * next.blocks {
		run, took := measure(study.Configs[i%2].Name, 1+i/2)
		if left -= took * 11 / 10; left > 0 { // a study of several runs waits for a quiet machine
			r.Runs = append(r.Runs, run)
		}
	}
	// Merging the latencies of every step would take most of the time, and the verdict ignores them.
	r.Study.Disks[0].Steps = r.Study.Disks[0].Steps[:2]
	tables, err := compare.Analyze(r, current)
	if err != nil {
		t.Fatal(err)
	}
	if objection(tables[0]) != "" {
		return ""
	}
	return next.candidate
}

// The package comment quotes the limits of the following two tests.
const searches, candidates = 200, 10

func TestSearch_RarelyRecommendsAChangeWithoutEffect(t *testing.T) {
	for _, c := range []conditions{{20, 40 * time.Second, 0.25}, {25, 30 * time.Second, 0.1}, {25, 30 * time.Second, 0.25}, {25, time.Minute, 0.25}} {
		random, wrong := rand.New(rand.NewPCG(1, 1)), 0
		for range searches {
			if simulate(t, random, c, slices.Repeat([]float64{1}, candidates)) != "" {
				wrong++
			}
		}
		t.Logf("runs of %s, noise %.2f: %d of %d searches recommend a change", c.run, c.noise, wrong, searches)
		if wrong > searches*5/100 {
			t.Error("want at most 5 %")
		}
	}
}

func TestSearch_FindsTheCandidateWithAHigherRate(t *testing.T) {
	for _, c := range []struct {
		conditions
		gain         float64
		among        int // the gain is that of one of the first candidates
		leastPercent int
	}{
		{conditions{20, 40 * time.Second, 0.25}, 2, 2, 75},
		{conditions{25, 30 * time.Second, 0.25}, 2, 2, 95},
		{conditions{25, time.Minute, 0.1}, 2, 2, 75},
		{conditions{25, time.Minute, 0.25}, 2, 2, 75},
		{conditions{25, 45 * time.Second, 0.25}, 2, candidates, 75},
		{conditions{25, time.Minute, 0.25}, 2, candidates, 55},
		{conditions{25, 45 * time.Second, 0.1}, 1.3, candidates, 60},
	} {
		random, found := rand.New(rand.NewPCG(2, 2)), 0
		for i := range searches {
			factors := slices.Repeat([]float64{1}, candidates)
			factors[i%c.among] = c.gain
			if simulate(t, random, c.conditions, factors) == fmt.Sprint(i%c.among) {
				found++
			}
		}
		t.Logf("runs of %s, noise %.2f, gain %.1f among %d: found in %d of %d searches", c.run, c.noise, c.gain, c.among, found, searches)
		if found < searches*c.leastPercent/100 {
			t.Errorf("want at least %d %%", c.leastPercent)
		}
	}
}
