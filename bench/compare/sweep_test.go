package compare

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"commitlab/bench/result"
)

// sweptStudy returns six blocks of the configurations at some sizes. latency gives each value of a run, in ms.
func sweptStudy(configs []string, sizes int, latency func(config string, size int, m result.Metric) float64) *result.Result {
	load := result.Load{Offered: 1000}
	r := &result.Result{Study: result.Study{Blocks: MinRuns, Objective: result.DefaultObjective}}
	for _, name := range configs {
		r.Study.Configs = append(r.Study.Configs, result.Config{Name: name})
	}
	for size := range sizes {
		v := result.Value{Field: "size", Text: fmt.Sprint(size), Number: float64(size)}
		d := result.Disk{Steps: []result.Load{load}, Varied: &result.Varied{Value: v}}
		r.Study.Disks = append(r.Study.Disks, d)
		for block := 1; block <= MinRuns; block++ {
			for _, name := range configs {
				s := result.Step{Load: load, Achieved: load.Offered, MetObjective: true, Latency: map[result.Metric]result.Summary{}}
				for _, m := range []result.Metric{result.AppendService, result.Dispatch, result.LookupService, result.Append, result.Lookup} {
					draw := func() time.Duration { return time.Duration(1e6 * latency(name, size, m)) }
					s.Latency[m] = result.Summary{Count: 1e5, P50: draw(), P99: draw(), P999: draw()}
				}
				run := &result.Run{Config: name, Condition: d.Key(), Block: block, Status: result.OK, Steps: []result.Step{s}}
				r.Runs = append(r.Runs, run)
			}
		}
	}
	return r
}

func onlySweep(t *testing.T, r *result.Result) *Sweep {
	t.Helper()
	tables, err := Analyze(r, "")
	if err != nil {
		t.Fatal(err)
	}
	sweeps := Sweeps(tables)
	if len(sweeps) != 1 {
		t.Fatalf("got %d sweeps, want 1", len(sweeps))
	}
	return sweeps[0]
}

func leadsOf(s *Sweep, line Line) []Lead {
	return line.Leads(s.Statistics(func(LatencyRow) bool { return true }), false)
}

// Equal columns vary by 20 % at each of eight sizes. If each size were confirmed on its own, one answer in
// four or five would be false.
func TestSweep_HasAFalseLeadOrWinnerInAtMostOneAnswerOfTwenty(t *testing.T) {
	const answers, sizes = 100, 8
	random := rand.New(rand.NewPCG(1, 2))
	equal := func(string, int, result.Metric) float64 { return math.Exp(0.2 * random.NormFloat64()) }
	wrong := 0
	for range answers {
		s := onlySweep(t, sweptStudy([]string{"a", "b", "c"}, sizes, equal))
		hasWinner := func(c *Comparison) bool {
			winners, _ := c.Winners()
			return len(winners) > 0
		}
		if len(leadsOf(s, s.Lines[1]))+len(leadsOf(s, s.Lines[2])) > 0 || slices.ContainsFunc(s.Comparisons(), hasWinner) {
			wrong++
		}
	}
	if t.Logf("%d of %d answers are false", wrong, answers); wrong > answers/20 {
		t.Error("want at most one in twenty")
	}
}

func TestSweep_FindsALeadOnlyWhereItWasPlanted(t *testing.T) {
	const answers = 50
	random := rand.New(rand.NewPCG(1, 2))
	found := 0
	for range answers {
		s := onlySweep(t, sweptStudy([]string{"a", "b"}, 3, func(config string, size int, m result.Metric) float64 {
			ms := math.Exp(0.1 * random.NormFloat64())
			if config == "b" && size > 0 && m == result.Lookup {
				ms /= 2
			}
			return ms
		}))
		leads := leadsOf(s, s.Lines[1])
		if len(leads) == 1 && leads[0].Metric == result.Lookup && leads[0].Direction == Better && slices.Equal(leads[0].At, []int{1, 2}) {
			found++
		}
	}
	if t.Logf("found in %d of %d answers", found, answers); found < answers*4/5 {
		t.Error("want four in five")
	}
}

func TestSweep_ComparesNothingWhereTheBaselineHasNoRun(t *testing.T) {
	r := sweptStudy([]string{"a", "b", "c"}, 2, func(config string, _ int, _ result.Metric) float64 {
		return map[string]float64{"a": 2, "b": 4, "c": 2}[config]
	})
	for _, run := range r.Runs {
		if run.Config == "a" && run.Condition == "size=1" || run.Config == "b" && run.Condition == "size=0" && run.Block == 1 {
			run.Status = result.Crashed
		}
	}
	s := onlySweep(t, r)
	p99 := Statistic{Metric: result.Append, Percentile: 99}
	if got := s.Lines[2].Points[1].Cell(p99); got.Value != 2*time.Millisecond || got.Ratio != nil || len(leadsOf(s, s.Lines[2])) > 0 {
		t.Errorf("c is compared with b in place of the baseline: %+v", got)
	}
	if b := s.Lines[1].Points; s.Lines[0].Points[1].Comparison != nil || !b[0].Troubled || b[1].Troubled {
		t.Errorf("want no point for a, and a mark only where b crashed; got %+v", s.Lines)
	}
}
