package compare

import (
	"testing"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

const ms = time.Millisecond

// step returns a step in which the store reached a share of the offered rate, with the given put
// p99. The changes are applied before the objective is evaluated.
func step(offered, share float64, p99 time.Duration, changes ...func(*result.Step)) result.Step {
	s := result.Step{
		Load: result.Load{Offered: offered}, Achieved: offered * share, Dispatched: offered * share,
		Latency: map[result.Metric]result.Summary{
			result.Append:  {Count: 1000, P99: p99},
			result.Destroy: {Count: 1, P50: p99},
		},
	}
	for _, change := range changes {
		change(&s)
	}
	s.MissedCriteria = result.DefaultObjective.Missed(&s)
	s.MetObjective = len(s.MissedCriteria) == 0
	return s
}

func hold(s *result.Step) { s.IsHold = true }

// searching returns a ladder that is followed by one hold that passes and one that fails. A rate of
// 0 leaves its hold out.
func searching(held, failed float64) []result.Step {
	steps := []result.Step{good(10), good(1000)}
	if held > 0 {
		steps = append(steps, step(held, 1, ms, hold))
	}
	if failed > 0 {
		steps = append(steps, step(failed, 1, time.Second, hold))
	}
	return steps
}

func good(offered float64) result.Step { return step(offered, 1, 25*ms) }

func bad(offered float64) result.Step { return step(offered, 1, 100*ms) }

// newRun returns a run in which each step has 1,000 puts and one deletion that took its append p99.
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
	s := result.Study{
		Configs:   []result.Config{{Name: "a"}, {Name: "b"}},
		Disks:     []result.Disk{{}},
		Objective: result.DefaultObjective,
	}
	for _, step := range steps {
		if step.IsHold {
			s.HoldDuration = time.Second
		} else {
			s.Disks[0].Steps = append(s.Disks[0].Steps, step.Load)
		}
	}
	return s
}

func TestHighestRate_WasHeldAndIsLimitedByTheLowestFailure(t *testing.T) {
	failing := func(rate float64, u result.Usage) result.Step {
		u.Elapsed = time.Second
		return step(rate, 1, time.Second, hold, func(s *result.Step) { s.Usage = u })
	}
	memory, generator := result.Usage{MemoryStall: time.Second}, result.Usage{GeneratorCPU: time.Second}
	for name, c := range map[string]struct {
		steps []result.Step
		want  Rate
		limit Resource
	}{
		"resolved":     {append(searching(100, 120), failing(110, memory)), Rate{100, Exact}, Memory},
		"out of time":  {searching(100, 200), Rate{100, AtLeast}, CannotTell},
		"no failure":   {searching(100, 0), Rate{100, AtLeast}, NotReached},
		"nothing held": {append(searching(0, 100), failing(70, memory)), Rate{70, Below}, Memory},
		"generator":    {append(searching(100, 0), failing(110, generator)), Rate{100, AtLeast}, Generator},
		"unlucky step": {append([]result.Step{bad(5)}, searching(100, 110)...), Rate{100, Exact}, CannotTell},
		"no holds":     {[]result.Step{good(100), bad(110)}, Rate{}, ""},
	} {
		got := analyze(t, repeated(1, c.steps, c.steps), "").Rows[0]
		if got.HighestRate != c.want || got.Bottleneck.Resource != c.limit {
			t.Errorf("%s: got %v, limited by %q; want %v and %q",
				name, got.HighestRate, got.Bottleneck.Resource, c.want, c.limit)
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
