package report

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/result"
)

func TestTimeline_LimitsColumnsAndKeepsAllOperations(t *testing.T) {
	const ticks = 250
	line := NewTimeline("append", result.Service, time.Second, ticks*time.Second, 2)
	var d hist.Dist
	d.Record(1000, 3)
	for i := range ticks {
		start := epoch.Add(time.Duration(i) * time.Second)
		line.record(start, time.Second, d.Cells())
	}
	var count int64
	for _, c := range line.columns {
		count += c.operations
	}
	if len(line.columns) > maxColumns || count != 3*ticks {
		t.Errorf("%d columns with %d operations, want at most %d with %d", len(line.columns), count, maxColumns, 3*ticks)
	}
}

// A page with 100 configurations stays below 3 MiB only if each timeline, with all its lanes, takes
// less than 30 KiB.
func TestTimeline_ChartIsSmall(t *testing.T) {
	line := NewTimeline("append", result.Service, time.Second, maxColumns*time.Second, 2)
	random := rand.New(rand.NewPCG(1, 2))
	for i := range maxColumns {
		c := line.at(line.start.Add(time.Duration(i) * time.Second))
		c.seconds, c.operations, c.hiccupNs = 1, random.Int64N(1e6), random.Int64N(1e6)
		for range 1000 {
			c.levels.Add(int64(1e3*math.Exp(random.ExpFloat64())), 1)
		}
		c.addSystem(*syntheticSystem(int(random.Int64N(100))))
		for _, name := range []string{"roll", "destroy.unlink", "destroy.munmap", "destroy.total", result.SyncInProgress} {
			line.mark(name, []result.Mark{{int64(i) * 1e6, random.Int64N(1e6)}})
		}
	}
	if n := len(line.Chart("a", "c0", 8).SVG()); n > 25<<10 {
		t.Errorf("the chart takes %d bytes, want at most 25 KiB", n)
	}
}
