package compare

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"commitlab/bench/result"
)

// The rates of false and of missed winners come from shuffles of stored runs; see confirm_test.go.

const equalColumns = "../../results/reference-equal"

var noisyStudies = []string{
	equalColumns, calmStudy,
	"../../results/reference-techniques", "../../results/reference-quick", "../../results/reference-ablation-ext4",
}

var clientMetrics = []result.Metric{result.Append, result.Lookup, result.EndToEnd}

// shuffled returns the comparison of columns that draw their runs from n. The last rows of a stored study are those
// of a client, and its CPU time. The column fast is twice as fast in the given metrics.
func (n noise) shuffled(random *rand.Rand, columns, fast int, metrics ...result.Metric) *Comparison {
	statistics := n.statistics()
	for i, m := range clientMetrics {
		statistics[len(statistics)-1-len(clientMetrics)+i].Metric = m
	}
	c := n.compare(random, statistics, columns, true, func(column, row int, logarithm float64) float64 {
		if column == fast && slices.Contains(metrics, statistics[row].Metric) {
			return logarithm - math.Ln2
		}
		return logarithm
	})
	c.rank(func(string, result.Load) bool { return false })
	return c
}

func hasWinner(c *Comparison) bool {
	winners, _ := c.Winners()
	return len(winners) > 0
}

func TestWinners_AreRarelyFalse(t *testing.T) {
	t.Parallel()
	for _, study := range noisyStudies {
		n := storedNoise(t, study, study == equalColumns)
		for _, size := range []struct{ columns, conditions int }{{3, 1}, {4, 1}, {8, 1}, {4, 3}} {
			if size.columns > len(n[0]) || *shuffles == 0 && study != equalColumns && size.columns != 4 {
				continue
			}
			answers, random := max(*shuffles, 100), rand.New(rand.NewPCG(1, 2))
			named, wrong := 0, 0
			for range answers {
				var comparisons []*Comparison
				for range size.conditions {
					comparisons = append(comparisons, n.shuffled(random, size.columns, -1))
				}
				claims := claimsOf(comparisons...)
				confirm(claims)
				if slices.ContainsFunc(comparisons, hasWinner) {
					named++
				}
				if slices.ContainsFunc(claims, func(c claim) bool { return c.verdict.Clear() }) {
					wrong++
				}
			}
			t.Logf("%s, %+v: %d of %d answers name a winner, and %d have any false verdict", study, size, named, answers, wrong)
			// A rate of one in twenty gives at most this many, with a margin of two standard deviations.
			expected := float64(answers) / 20
			if 20*named > answers || float64(wrong) > expected+2*math.Sqrt(expected) {
				t.Errorf("%s, %+v: want at most one in twenty", study, size)
			}
		}
	}
}

func TestWinners_NameAColumnThatIsTwiceAsFast(t *testing.T) {
	t.Parallel()
	for _, study := range noisyStudies {
		n := storedNoise(t, study, study == equalColumns)
		for _, columns := range []int{3, 4, 8} {
			if columns > len(n[0]) || *shuffles == 0 && study != equalColumns {
				continue
			}
			answers, random := max(*shuffles, 96), rand.New(rand.NewPCG(1, 2))
			for _, count := range []int{1, len(clientMetrics)} {
				named, alone := 0, 0
				for i := range answers {
					fast, first := i%columns, i/columns%(len(clientMetrics)-count+1)
					c := n.shuffled(random, columns, fast, clientMetrics[first:first+count]...)
					confirm(claimsOf(c))
					winners, _ := c.Winners()
					if slices.ContainsFunc(winners, func(w Winner) bool { return w.Sides[0] == fast }) {
						named++
					}
					if slices.ContainsFunc(winners, func(w Winner) bool { return slices.Equal(w.Sides, []int{fast}) }) {
						alone++
					}
				}
				t.Logf("%s, %d columns, faster in %d latencies: %d of %d answers name it first, and %d alone",
					study, columns, count, named, answers, alone)
				if study == equalColumns && 5*named < 4*answers {
					t.Errorf("%d columns, faster in %d latencies: want it named four times in five", columns, count)
				}
			}
		}
	}
}

// contest returns a study of six blocks with a configuration a, b and so on for each append p99.
func contest(p99s ...time.Duration) *result.Result {
	r := &result.Result{Study: studyOf([]result.Step{step(100, 1, ms)})}
	r.Study.Blocks, r.Study.Configs = MinRuns, nil
	for i, p99 := range p99s {
		name := string(rune('a' + i))
		r.Study.Configs = append(r.Study.Configs, result.Config{Name: name})
		for block := 1; block <= MinRuns; block++ {
			r.Runs = append(r.Runs, newRun(name, block, step(100, 1, p99+time.Duration((block+i)%3)*p99/100)))
		}
	}
	return r
}

// bestForAppends returns the names of the winner, such as "cb".
func bestForAppends(c *Comparison) (names string) {
	winners, _ := c.Winners()
	for _, w := range winners {
		if w.Wins[0].Metric == result.Append {
			for _, side := range w.Sides {
				names += c.Sides[side].Name
			}
		}
	}
	return names
}

func TestWinners_IncludeThoseThatAreNotClearlySlower(t *testing.T) {
	const almost = 1020 * time.Microsecond
	for _, c := range []struct {
		p99s []time.Duration
		want string
	}{
		{[]time.Duration{ms, 2 * ms, 3 * ms}, "a"},
		{[]time.Duration{3 * ms, 2 * ms, ms}, "c"},
		{[]time.Duration{3 * ms, almost, ms, 2 * ms}, "cb"},
		{[]time.Duration{ms, ms, ms}, ""},
		{[]time.Duration{3 * ms, ms, ms, ms}, ""}, // most are as good
		{[]time.Duration{2 * ms, ms}, ""},         // the verdict says it all
	} {
		if got := bestForAppends(analyze(t, contest(c.p99s...), "").Comparison); got != c.want {
			t.Errorf("%v: got %q, want %q", c.p99s, got, c.want)
		}
	}
}

func TestWinners_NeverIncludeAColumnWithFailuresOrLessWork(t *testing.T) {
	for name, spoil := range map[string]func(*result.Run){
		"one failed append": func(r *result.Run) { r.Steps[0].FailedPuts = int64(r.Block / MinRuns) },
		"dropped requests":  func(r *result.Run) { r.Steps[0].Unfinished = 5 },
		"a lower rate":      func(r *result.Run) { r.Steps[0].Achieved = 50 },
		"no lookups":        func(r *result.Run) { r.Store.Unsupported = []result.Metric{result.Lookup} },
		"a crash": func(r *result.Run) {
			if r.Block > MinRuns {
				r.Status = result.Crashed
			}
		},
		"a hang": func(r *result.Run) {
			if r.Block > MinRuns {
				r.Status = result.Hung
			}
		},
	} {
		for _, baseline := range []string{"a", "c"} {
			r := contest(4*ms, 2*ms, ms)
			r.Runs = append(r.Runs, newRun("c", MinRuns+1, step(100, 1, ms)))
			for _, run := range r.Runs {
				if run.Config == "c" {
					spoil(run)
				}
			}
			if got := bestForAppends(analyze(t, r, baseline).Comparison); got != "b" {
				t.Errorf("%s, baseline %s: got %q, want b", name, baseline, got)
			}
		}
	}
}

func TestWinners_NeverIncludeAColumnThatKeptUpOnlyWithTheBaseline(t *testing.T) {
	r := contest(4*ms, ms, 2*ms, 3*ms)
	for _, run := range r.Runs {
		if run.Config == "a" || run.Config == "b" {
			run.Steps[0].Achieved = 50
		}
	}
	if got := bestForAppends(analyze(t, r, "").Comparison); got != "c" {
		t.Errorf("got %q, want c", got)
	}
}

func TestWinners_NeverIncludeAColumnThatSyncsFarLess(t *testing.T) {
	r := contest(4*ms, 2*ms, ms)
	for _, run := range r.Runs {
		syncs := map[string]int64{"a": 8, "b": 8, "c": 1}[run.Config]
		run.Steps[0].Usage.Elapsed, run.Steps[0].Usage.LogSyncs = time.Second, &syncs
	}
	if got := bestForAppends(analyze(t, r, "").Comparison); got != "b" {
		t.Errorf("got %q, want b", got)
	}
}

func TestWinners_NeedTheSameWorkload(t *testing.T) {
	r := contest(3*ms, 2*ms, ms)
	r.Study.Configs[2].Workload = &result.Workload{}
	if winners, open := analyze(t, r, "").Comparison.Winners(); winners != nil || open != nil {
		t.Errorf("got %v and %v, want no word on a winner", winners, open)
	}
}

func TestPriceOf_ComparesWithTheBestOfEachRow(t *testing.T) {
	r := contest(3*ms, 2*ms, ms)
	for _, run := range r.Runs {
		p99 := map[string]time.Duration{"a": 4 * ms, "b": ms, "c": 4 * ms}[run.Config]
		run.Steps[0].Latency[result.Dispatch] = result.Summary{Count: 1000, P99: p99}
	}
	price := analyze(t, r, "").Comparison.PriceOf(2)
	if len(price) != 1 || price[0].Row.Metric != result.Dispatch || price[0].Sides[0].Name != "b" ||
		price[0].Cell().Verdict != Worse || price[0].Cell().Ratio.Value != 4 {
		t.Errorf("got %+v, want dispatches that are 4× slower than with b", price)
	}
}

func TestWinners_AreDecidedByTheShareOfSlowOperationsAcrossHumps(t *testing.T) {
	// Each list has the percentages of slow appends. With over 1 %, the p99 is one of those.
	for _, percents := range [][]float64{{8, 0.2, 4}, {0.2, 8, 4}} {
		r, random := contest(ms, ms, ms), rand.New(rand.NewPCG(1, 2))
		for _, run := range r.Runs {
			slow := percents[r.Study.ConfigIndex(run.Config)]
			values := draw(random, 5000, []hump{{100 - slow, 100, 0.3}, {slow, 10_000, 0.3}})
			run.Intervals = []result.Interval{{Metric: result.Append, Values: values}}
			run.Steps[0].Latency[result.Append] = result.Summarize(values)
		}
		winners, _ := analyze(t, r, "").Comparison.Winners()
		if len(winners) != 1 || !slices.Equal(winners[0].Sides, []int{slices.Index(percents, 0.2)}) {
			t.Fatalf("%v: got %+v, want the one with the fewest", percents, winners)
		}
		if lead := winners[0].Wins[0].Lead; !lead.Row.Share || lead.Sides[0].Name != "c" || lead.Cell().Verdict != Better {
			t.Errorf("%v: got the lead %+v, want a smaller share than that of c", percents, lead.Row)
		}
	}
}
