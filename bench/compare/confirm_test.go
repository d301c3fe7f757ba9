package compare

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"commitlab/bench/result"
)

var equalStudy = flag.String("equal-study", "", "check the rule for verdicts on this result, whose columns are equal")
var shuffles = flag.Int("shuffles", 0, "check the rule for winners on this many shuffles of each stored study")

// A noise holds the logarithms of the values of equal columns, by block, column and row.
type noise [][][]float64

// calmStudy is a result of the study techniques in which no run stalled. It has eight columns and six blocks.
const calmStudy = "testdata/calm"

// storedNoise reads the first table of a result. Unless its columns are equal, it removes what
// distinguishes them, and keeps how the runs of each vary.
func storedNoise(t *testing.T, dir string, equal bool) noise {
	t.Helper()
	r, err := result.Read(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, run := range r.Runs {
		run.LogMissing = false // keeps the row of the median lookup, as in the study that was measured
	}
	c := analyze(t, r, "").Comparison
	blocks := c.Sides[0].RunCount
	n := make(noise, blocks)
	for block := range n {
		n[block] = make([][]float64, len(c.Sides))
	}
	// Subtracting their own mean makes the runs vary less than they did.
	restore := math.Sqrt(float64(blocks) / float64(blocks-1))
	for _, row := range c.Rows {
		if row.Cells[1].Ratio == nil {
			continue
		}
		for column, side := range c.Sides {
			samples, _ := side.samples(c.Load, row.Statistic)
			values, mean := valuesOf(samples), 0.0
			if len(values) != blocks || slices.Min(values) <= 0 {
				t.Fatalf("%s: %s has the %s %v, want %d positive values", dir, side.Name, row.name(), values, blocks)
			}
			for _, v := range values {
				mean += math.Log(v) / float64(blocks)
			}
			for block, v := range values {
				logarithm := math.Log(v)
				if !equal {
					logarithm = restore * (logarithm - mean)
				}
				n[block][column] = append(n[block][column], logarithm)
			}
		}
	}
	return n
}

// heavyTailedNoise draws from Student's t with three degrees of freedom. Its rows vary by 3 to 20 %.
func heavyTailedNoise(random *rand.Rand) noise {
	n := make(noise, MinRuns)
	for block := range n {
		for range 200 {
			var run []float64
			for _, spread := range []float64{0.03, 0.05, 0.08, 0.1, 0.1, 0.12, 0.15, 0.15, 0.2, 0.2} {
				x, y, z := random.NormFloat64(), random.NormFloat64(), random.NormFloat64()
				run = append(run, spread*random.NormFloat64()/math.Sqrt((x*x+y*y+z*z)/3))
			}
			n[block] = append(n[block], run)
		}
	}
	return n
}

// normalNoise has 12 rows that vary by 5 %.
func normalNoise(random *rand.Rand, blocks int) noise {
	n := make(noise, blocks)
	for block := range n {
		n[block] = make([][]float64, 200)
		for run := range n[block] {
			for range 12 {
				n[block][run] = append(n[block][run], 0.05*random.NormFloat64())
			}
		}
	}
	return n
}

// equalNoise has a factor for the noise of each of that many columns.
func equalNoise(columns int) []float64 { return slices.Repeat([]float64{1}, columns) }

// answer shuffles the runs of each block, and compares a column for each of the factors, which multiplies its
// noise. In the second column, the row slowRow is twice as slow, unless it is -1.
func (n noise) answer(random *rand.Rand, factors []float64, slowRow int, paired bool) *Comparison {
	c := n.compare(random, n.statistics(), len(factors), paired, func(column, row int, logarithm float64) float64 {
		logarithm *= factors[column]
		if column == 1 && row == slowRow {
			logarithm += math.Ln2
		}
		return logarithm
	})
	confirm(claimsOf(c))
	return c
}

// statistics returns a statistic with a metric of its own for each row.
func (n noise) statistics() (statistics []Statistic) {
	for row := range n[0][0] {
		statistics = append(statistics, Statistic{Metric: result.Metric(fmt.Sprint(row)), Percentile: 99})
	}
	return statistics
}

// compare shuffles the runs of each block, and evaluates that many columns after it has changed their values.
func (n noise) compare(random *rand.Rand, statistics []Statistic, columns int, paired bool,
	change func(column, row int, logarithm float64) float64,
) *Comparison {
	sides := make([]Side, columns)
	for block, runs := range n {
		for column, drawn := range random.Perm(len(runs))[:columns] {
			latency := map[result.Metric]result.Summary{}
			for row, logarithm := range runs[drawn] {
				p99 := time.Duration(1e6 * math.Exp(change(column, row, logarithm)))
				latency[statistics[row].Metric] = result.Summary{Count: 1000, P99: p99}
			}
			run := &result.Run{Block: block + 1, Steps: []result.Step{{Latency: latency}}}
			sides[column].runs = append(sides[column].runs, run)
		}
	}
	c := &Comparison{Paired: paired}
	c.evaluate(sides, statistics)
	return c
}

func TestVerdicts_AreRarelyFalseAndFindATwofoldSlowdown(t *testing.T) {
	answers, leastFound := 200, 78 // percent
	check := func(name string, n noise, columns []float64, paired bool) {
		random := rand.New(rand.NewPCG(1, 2))
		wrong, found := 0, 0
		for i := range answers {
			isClear := func(c claim) bool { return c.verdict.Clear() }
			if slices.ContainsFunc(claimsOf(n.answer(random, columns, -1, paired)), isClear) {
				wrong++
			}
			row := i % len(n[0][0])
			if n.answer(random, columns, row, paired).Rows[row].Cells[1].Verdict == Worse {
				found++
			}
		}
		t.Logf("%s, columns %v: %d of %d answers have a false verdict, and %d find the slowdown",
			name, columns, wrong, answers, found)
		if 20*wrong > answers || 100*found < leastFound*answers {
			t.Errorf("%s, columns %v: want at most one false answer in twenty, and %d %% found", name, columns, leastFound)
		}
	}
	checkAll := func(name string, n noise) {
		for _, columns := range []int{2, 3, 8} {
			if columns <= len(n[0]) {
				check(name, n, equalNoise(columns), true)
			}
		}
	}
	if *equalStudy != "" {
		answers = 1000
		checkAll(*equalStudy, storedNoise(t, *equalStudy, true))
		return
	}
	heavyTails := heavyTailedNoise(rand.New(rand.NewPCG(1, 1)))
	checkAll("heavy tails", heavyTails)
	check("heavy tails in separate studies", heavyTails, equalNoise(2), false)
	checkAll("equal", storedNoise(t, equalColumns, true))
	checkAll("quick", storedNoise(t, "../../results/reference-quick", false))
	answers = 1000 // this noise comes close to the limit, and 200 answers cannot tell 4 % from 6 %
	checkAll("calm", storedNoise(t, calmStudy, false))
	for _, columns := range [][]float64{{6, 1, 1}, {1, 1, 1, 1, 1, 8}} {
		check("a noisy column, 9 blocks", normalNoise(rand.New(rand.NewPCG(1, 1)), 9), columns, true)
	}
	check("a noisy column, 6 blocks", normalNoise(rand.New(rand.NewPCG(1, 1)), 6), []float64{1, 1, 8}, true)
	leastFound = 60 // a few runs of this study stalled, and six blocks are too few to leave any out
	checkAll("techniques", storedNoise(t, "../../results/reference-techniques", false))
}

func TestGate_PassesEqualColumnsOfAnIdleMachine(t *testing.T) {
	const answers = 200
	n, random := storedNoise(t, "../../results/reference-quick", false), rand.New(rand.NewPCG(1, 2))
	var failures []error
	for range answers {
		f := &Findings{gate: Gate{50}}
		f.checkLatencies(n.answer(random, equalNoise(2), -1, true))
		if err := f.Err(); err != nil {
			failures = append(failures, err)
		}
	}
	t.Logf("%d of %d checks failed", len(failures), answers)
	if 20*len(failures) > answers {
		t.Errorf("want at most one in twenty; the first: %v", failures[0])
	}
}

// varying returns a study whose second configuration has these factors of the first one's latency.
func varying(factors ...float64) *result.Result {
	r := repeated(len(factors), []result.Step{step(100, 1, ms)}, nil)
	for i, factor := range factors {
		r.Runs[2*i+1] = newRun("b", i+1, step(100, 1, time.Duration(factor*float64(ms))))
	}
	return r
}

func TestVerdict_NeedsMoreEvidenceInAnAnswerWithMoreTables(t *testing.T) {
	r := varying(1.2, 1.2, 1.3, 1.6, 1.9, 2.1)
	verdict := func() Verdict { return analyze(t, r, "").Comparison.Row(result.Append).Cells[1].Verdict }
	if got := verdict(); got != Worse {
		t.Errorf("alone, got %q, want %q", got, Worse)
	}
	r.Study.Disks = append(r.Study.Disks, result.Disk{Name: "noisy", Steps: r.Study.Disks[0].Steps})
	for _, run := range varying(0.5, 2, 0.5, 2, 0.5, 2).Runs {
		run.Disk = "noisy"
		r.Runs = append(r.Runs, run)
	}
	if got := verdict(); got != Unconfirmed {
		t.Errorf("with a second table, got %q, want %q", got, Unconfirmed)
	}
}
