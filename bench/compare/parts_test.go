package compare

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"commitlab/bench/compare/internal/latencyfile"
	"commitlab/bench/result"
	"commitlab/bench/result/hist"
)

// A hump has a percentage of the values, log-normally distributed around a latency in µs.
type hump struct{ percent, us, sigma float64 }

// draw returns the values of a run, whose speed varies by about 2 %.
func draw(random *rand.Rand, n int, humps []hump) *hist.Dist {
	var values hist.Dist
	speed := math.Exp(0.02 * random.NormFloat64())
	for range n {
		i := 0
		for x := 100 * random.Float64(); i < len(humps)-1 && x >= humps[i].percent; i++ {
			x -= humps[i].percent
		}
		values.Record(int64(1000*humps[i].us*speed*math.Exp(humps[i].sigma*random.NormFloat64())), 1)
	}
	return values.Clone()
}

// compareHumps compares six runs of each side as the logs of another tool.
func compareHumps(t *testing.T, random *rand.Rand, n int, a, b []hump) *Sources {
	logs := func(humps []hump) (all []log) {
		for range MinRuns {
			intervals := map[string][]result.Interval{Untagged: {{Values: draw(random, n, humps)}}}
			all = append(all, log{File: &latencyfile.File{Intervals: intervals}})
		}
		return all
	}
	s := &Sources{Names: []string{"a", "b"}}
	if err := s.compareTags(make([]Source, 2), [][]log{logs(a), logs(b)}); err != nil {
		t.Fatal(err)
	}
	confirm(claimsOf(s.Comparisons...))
	s.Comparisons[0].findDoubts()
	return s
}

// verdictsOf lists the rows of a metric up to its p99, each with the verdict of the second side.
func verdictsOf(c *Comparison, m result.Metric) (rows []string) {
	for _, row := range c.Rows {
		if row.Metric != m || row.Percentile > 99 {
			continue
		}
		name := fmt.Sprint("p", row.Percentile)
		if row.Share {
			name = row.Name + " share"
		} else if row.IsPart() {
			name = row.Name
		}
		verdict := row.Cells[1].Verdict
		if verdict == Same || verdict == Inconclusive {
			verdict = "~"
		}
		rows = append(rows, name+": "+string(verdict))
	}
	return rows
}

func TestCompare_ComparesHumpsByTheirParts(t *testing.T) {
	misses := func(percent, us float64) []hump { return []hump{{100 - percent, 12, 0.3}, {percent, us, 0.3}} }
	three := func(slow float64) []hump { return []hump{{30, 10, 0.3}, {70 - slow, 400, 0.3}, {slow, 20_000, 0.3}} }
	for name, c := range map[string]struct {
		a, b []hump
		want []string
		gate error
	}{
		"one hump, slower": {
			[]hump{{100, 10, 0.4}}, []hump{{100, 400, 0.4}},
			[]string{"p50: worse", "p99: worse"}, ErrWorse,
		},
		"one wide hump": {
			[]hump{{100, 100, 1.2}}, []hump{{100, 100, 1.2}},
			[]string{"p50: ~", "p99: ~"}, nil,
		},
		"a shoulder": {
			[]hump{{70, 10, 0.4}, {30, 25, 0.4}}, []hump{{70, 10, 0.4}, {30, 25, 0.4}},
			[]string{"p50: ~", "p99: ~"}, nil,
		},
		"the median changes its hump, and misses are faster": {
			misses(46, 1500), misses(54, 400),
			[]string{"p50: by parts", "slow share: worse", "fast: ~", "slow: better", "p99: better"}, nil,
		},
		"six times the misses": {
			misses(10, 400), misses(60, 400),
			[]string{"p50: by parts", "slow share: worse", "fast: ~", "slow: ~", "p99: worse"}, ErrWorse,
		},
		"more misses below the median": {
			misses(20, 400), misses(45, 400),
			[]string{"p50: by parts", "slow share: worse", "fast: ~", "slow: ~", "p99: worse"}, ErrWorse,
		},
		"slower misses": {
			misses(30, 400), misses(30, 4000),
			[]string{"p50: by parts", "slow share: ~", "fast: ~", "slow: worse", "p99: worse"}, ErrWorse,
		},
		"both humps move past the valley": {
			misses(50, 400), []hump{{50, 480, 0.3}, {50, 16_000, 0.3}},
			[]string{"p50: by parts", "slow share: ~", "fast: worse", "slow: worse", "p99: worse"}, ErrWorse,
		},
		"a new hump": {
			misses(0, 400), misses(30, 400),
			[]string{"p50: by parts", "slow share: worse", "fast: ~", "slow: ", "p99: by parts"}, ErrWorse,
		},
		"a hump vanishes": {
			misses(60, 400), misses(0, 400),
			[]string{"p50: by parts", "slow share: better", "fast: ~", "slow: ", "p99: by parts"}, nil,
		},
		"the p99 changes its hump": {
			misses(0.3, 400), misses(3, 400),
			[]string{"p50: by parts", "slow share: worse", "fast: ~", "slow: ~", "p99: by parts"}, ErrWorse,
		},
		"the p99.9 changes its hump": {
			misses(0, 400), misses(0.3, 400),
			[]string{"p50: ~", "p99: ~", "tail share: worse", "tail: "}, ErrWorse,
		},
		"three humps": {
			three(10), three(60),
			[]string{"p50: by parts", "slow share: ~", "slowest share: worse", "fast: ~", "slow: ~", "slowest: ~", "p99: worse"}, ErrWorse,
		},
	} {
		s := compareHumps(t, rand.New(rand.NewPCG(1, 2)), 10_000, c.a, c.b)
		if diff := cmp.Diff(c.want, verdictsOf(s.Comparisons[0], tagMetric)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
		if err := (Gate{50}).CheckSources(s).Err(); !errors.Is(err, c.gate) {
			t.Errorf("%s: the gate gives %v, want %v", name, err, c.gate)
		}
	}
}

func TestCompare_RarelyFindsADifferenceBetweenEqualHumps(t *testing.T) {
	const answers = 100
	random, wrong := rand.New(rand.NewPCG(1, 2)), 0
	humps := []hump{{50, 12, 0.3}, {49, 400, 0.3}, {1, 20_000, 0.3}} // the p50 and the p99 lie in valleys
	for range answers {
		s := compareHumps(t, random, 1000, humps, humps)
		if slices.ContainsFunc(claimsOf(s.Comparisons...), func(c claim) bool { return c.verdict.Clear() }) {
			wrong++
		}
	}
	if 20*wrong > answers {
		t.Errorf("%d of %d answers have a false verdict", wrong, answers)
	}
}

func TestCompare_SeesNoHumpsInRoundedValuesOrInOneSlowRun(t *testing.T) {
	wholeMilliseconds := writeLists(t, 1000, func(_, rank int) int { return rank % 4 })
	wholeMilliseconds.Unit = time.Millisecond
	oneSlowRun := writeLists(t, 1000, func(run, rank int) int { return (1000 + rank) * (1 + 49*(run/5)) })
	for _, source := range []Source{wholeMilliseconds, oneSlowRun} {
		if rows := loadLogs(t, source, source).Comparisons[0].Rows; slices.ContainsFunc(rows, LatencyRow.IsPart) {
			t.Errorf("got parts: %v", rows)
		}
	}
}

// mixedLookups returns a result in which the median lookup of a is a cache hit, and that of b a miss.
func mixedLookups() *result.Result {
	random := rand.New(rand.NewPCG(1, 2))
	r := repeated(MinRuns, []result.Step{step(100, 1, ms)}, []result.Step{step(100, 1, ms)})
	for i, run := range r.Runs {
		run = newRun(run.Config, run.Block, step(100, 1, ms))
		humps := map[string][]hump{"a": {{54, 19, 0.3}, {46, 1500, 0.3}}, "b": {{46, 19, 0.3}, {54, 410, 0.3}}}
		addIntervals(run, 0, result.LookupService, []result.Interval{{Values: draw(random, 4000, humps[run.Config])}})
		run.Steps[0].Latency[result.Lookup] = run.Steps[0].Latency[result.LookupService]
		r.Runs[i] = run
	}
	return r
}

func TestAnalyze_ComparesLookupsByTheirParts(t *testing.T) {
	want := []string{"p50: by parts", "slow share: worse", "fast: ~", "slow: better", "p99: better"}
	if diff := cmp.Diff(want, verdictsOf(analyze(t, mixedLookups(), "").Comparison, result.LookupService)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestAnalyze_LeavesOutTheMedianLookupWithoutHistograms(t *testing.T) {
	r := mixedLookups()
	r.Runs[0].DropLog()
	if diff := cmp.Diff([]string{"p99: better"}, verdictsOf(analyze(t, r, "").Comparison, result.LookupService)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
