package compare

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"commitlab/bench/result"
)

// history returns a builder with twelve daily results of one study, newest first. Each result has
// seven blocks. Runs vary by noise, and days by a third of that. Starting with result number from,
// latencies are multiplied by factor.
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

// A 10 % slowdown at the seventh of twelve results must be found at that result, and unchanged
// series must show no change. The test simulates 100 histories of each kind, with the 3 %
// run-to-run noise of a dedicated machine.
func TestTrend_LocatesASlowdown(t *testing.T) {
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
	t.Logf("of %d slowdowns, %d were located exactly and %d one result off; %d false changes in as many unchanged histories", all, placed, near, chances)
	if placed < all*90/100 || placed+near < all*95/100 || chances > all*3/100 {
		t.Errorf("%d located exactly, %d one result off, %d false changes, out of %d each", placed, near, chances, all)
	}
}
