package compare

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"commitlab/bench/result"
)

// history is a builder with twelve results of one study, which was run once a day, the last
// result first. The figures of seven blocks each have so much noise, and a third of it comes
// with the day; from one result on they are slower by a factor.
func history(random *rand.Rand, noise float64, from int, factor float64) *builder {
	const results, blocks = 12, 7
	b := newBuilder()
	c := &Cell{Name: "append.tuned", Label: "tuned", Config: "tuned"}
	for i := results - 1; i >= 0; i-- {
		path := fmt.Sprintf("results/day%02d", i+1)
		b.studyPaths = append(b.studyPaths, path)
		b.analysis.Studies = append(b.analysis.Studies, result.Study{
			Name: "daily", Start: time.Date(2026, 3, i+1, 0, 0, 0, 0, time.UTC), Primary: []string{"append.own.p50"}, Cells: []result.Cell{{Name: c.Name}},
		})
		level := 1000 * math.Exp(noise/3*random.NormFloat64())
		if i+1 >= from {
			level *= factor
		}
		for block := range blocks {
			values := make([]float64, len(Statistics))
			values[0] = level * math.Exp(noise*random.NormFloat64())
			run := &Run{Block: Block{Study: path, Number: block + 1}, Latency: map[string]*RunLatency{"append.own": {Count: 1000, Values: values}}}
			run.Manifest.Host.Revision = fmt.Sprintf("commit%d", i+1)
			c.Runs = append(c.Runs, run)
		}
	}
	b.analysis.Groups = []*Group{{Scenario: "append", Primary: "append", Pace: "1000", Workers: 1, Cells: []*Cell{c}}}
	return b
}

// Goal: a slow-down of 10 % at the seventh of twelve results is found there, and none in
// twelve equal ones. Method: 100 histories of each kind go through all that follows the
// reading of files, with runs that differ by 3 %, as on a machine of one's own.
func TestSimulatedTrendFindsASlowDownAtItsPlace(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 5))
	const all = 100
	placed, near, chances := 0, 0, 0
	for range all {
		chances += history(random, 0.03, 13, 1).trend().Changes
		trend := history(random, 0.03, 7, 1.1).trend()
		if trend.Changes != 1 {
			continue
		}
		switch s := trend.Series[0]; s.From[s.Changes[0].At].Name {
		case "day07":
			placed++
		case "day06", "day08":
			near++
		}
	}
	t.Logf("of %d slow-downs %d were found at their place and %d beside it; %d changes in as many equal histories", all, placed, near, chances)
	if placed < all*90/100 || placed+near < all*95/100 || chances > all*3/100 {
		t.Errorf("%d at their place, %d beside it, %d by chance, of %d each", placed, near, chances, all)
	}
}
