package compare

import (
	"math"
	"testing"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

const ms = time.Millisecond

// step returns a step in which the store reached a share of the offered rate, with the given put
// p99. The changes are applied before the objective is evaluated.
func step(offered, share float64, p99 time.Duration, changes ...func(*result.Step)) result.Step {
	s := result.Step{
		Load: result.Load{Offered: offered}, Achieved: offered * share, Dispatched: offered * share,
		Latency: map[result.Metric]result.Summary{result.Append: {Count: 1000, P99: p99}, result.Destroy: {Count: 1, P50: p99}},
	}
	for _, change := range changes {
		change(&s)
	}
	s.Missed = result.DefaultObjective.Missed(&s)
	s.Met = len(s.Missed) == 0
	return s
}

func rejecting(s *result.Step) { s.FailedPuts = 1 }

func good(offered float64) result.Step { return step(offered, 1, 25*ms) }

// bad follows good with the limit halfway between them on a logarithmic scale.
func bad(offered float64) result.Step { return step(offered, 1, 100*ms) }

// newRun returns a run in which each step has 1,000 puts and one deletion that took its put p99.
func newRun(config string, block int, steps ...result.Step) *result.Run {
	run := &result.Run{Config: config, Block: block, Status: result.OK, Steps: steps}
	d := new(hist.Dist)
	for i, s := range steps {
		for m, n := range map[result.Metric]int64{result.Append: 1000, result.Destroy: 1} {
			d.Reset()
			d.Record(int64(s.Latency[result.Append].P99), n)
			run.Intervals = append(run.Intervals, result.Interval{Step: i, Metric: m, Values: d.Clone()})
		}
	}
	return run
}

// studyOf returns a study of the configurations a and b with the loads of the steps.
func studyOf(steps []result.Step) result.Study {
	s := result.Study{Configs: []result.Config{{Name: "a"}, {Name: "b"}}, Disks: []result.Disk{{}}, Objective: result.DefaultObjective}
	for _, step := range steps {
		s.Disks[0].Steps = append(s.Disks[0].Steps, step.Load)
	}
	return s
}

func TestHighestRate(t *testing.T) {
	type steps = []result.Step
	endToEnd := func(p99 time.Duration) func(*result.Step) {
		return func(s *result.Step) { s.Latency[result.EndToEnd] = result.Summary{P99: p99} }
	}
	dispatching := func(s *result.Step) { s.Dispatched = 130 }
	generator := func(s *result.Step) { s.Usage = result.Usage{Elapsed: time.Second, GeneratorCPU: time.Second} }
	lagging := func(share float64) func(*result.Step) {
		return func(s *result.Step) { s.CatchUpOffered, s.CatchUpAchieved = 1, share }
	}
	catchUp := func(offered, achieved float64) result.Step {
		return step(5, 1, ms, func(s *result.Step) { s.CatchUpOffered, s.CatchUpAchieved = offered, achieved })
	}
	for name, c := range map[string]struct {
		steps steps
		want  Rate
	}{
		"latency":                {steps{good(100), bad(400)}, Rate{250, Exact}},
		"saturated":              {steps{good(100), step(400, 0.625, 100*ms)}, Rate{200, Exact}},
		"collapsed":              {steps{good(100), step(400, 0.1, time.Second)}, Rate{100, Exact}},
		"slow dispatch":          {steps{good(100), step(400, 1, 100*ms, dispatching)}, Rate{120, Exact}},
		"put limit first":        {steps{good(100), step(400, 1, 100*ms, endToEnd(400*ms))}, Rate{250, Exact}},
		"end-to-end limit first": {steps{step(100, 1, 25*ms, endToEnd(160*ms)), step(400, 1, 100*ms, endToEnd(400*ms))}, Rate{100 + 300*math.Log(200.0/160)/math.Log(400.0/160), Exact}},
		"other condition":        {steps{good(100), step(400, 1, ms, rejecting)}, Rate{200, Exact}},
		"starved lagging group":  {steps{step(100, 1, ms, lagging(1)), step(400, 1, ms, lagging(0.7))}, Rate{200, Exact}},
		"lucky step":             {steps{good(100), bad(400), good(500), bad(600)}, Rate{250, Exact}},
		"unlucky step":           {steps{good(10), bad(20), good(50), good(100), bad(400)}, Rate{250, Exact}},
		"falling rates":          {steps{bad(400), good(100)}, Rate{250, Exact}},
		"repeated rate":          {steps{good(100), good(400), bad(400), good(400)}, Rate{250, Exact}},
		"no failure":             {steps{good(100), step(400, 0.95, ms)}, Rate{380, AtLeast}},
		"nothing met":            {steps{bad(100), bad(400)}, Rate{100, Below}},
		"saturated at once":      {steps{step(100, 0.69, time.Second)}, Rate{69, Below}},
		"generator":              {steps{good(100), step(400, 1, 100*ms, generator)}, Rate{100, AtLeast}},
		"generator at once":      {steps{step(100, 0.5, time.Second, generator)}, Rate{50, AtLeast}},
		"catch-up":               {steps{catchUp(100, 100), catchUp(800, 400)}, Rate{400, Exact}},
		"steady, then catch-up":  {steps{catchUp(0, 0), catchUp(800, 800)}, Rate{800, AtLeast}},
	} {
		study := studyOf(c.steps)
		got, ok := HighestRate(&study, newRun("a", 1, c.steps...))
		if !ok || got.Bound != c.want.Bound || !(math.Abs(got.Value-c.want.Value) < 1e-6) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestMedianRate_KeepsOnlyBoundsThatMatter(t *testing.T) {
	for want, rates := range map[Rate][]Rate{
		{2, Exact}:   {{1, Below}, {2, Exact}, {3, AtLeast}},
		{3, AtLeast}: {{2, Exact}, {3, AtLeast}, {3, AtLeast}},
		{4, AtLeast}: {{3, Exact}, {5, AtLeast}},
		{1, Below}:   {{1, Below}, {1, Below}, {2, Exact}},
		{3, Below}:   {{2, Below}, {4, Exact}},
	} {
		if got := medianRate(rates); got != want {
			t.Errorf("%v: got %v, want %v", rates, got, want)
		}
	}
}
