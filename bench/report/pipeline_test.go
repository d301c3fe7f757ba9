package report

import (
	"flag"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"path/filepath"
	"runtime"
	"runtime/metrics"
	"slices"
	"testing"
	"time"

	"commitlab/bench/compare"
	"commitlab/bench/hist"
	"commitlab/bench/measure"
	"commitlab/bench/result"
)

var long = flag.Bool("long", false, "run the end-to-end pipeline tests at full size, which is too slow for go test ./...")

// At most 5 % of studies without a real difference may report one. The test generates 200 such
// studies (with -long) operation by operation, writes their result files and loads them. The
// simulated machine's speed varies between blocks and between runs.
func TestPipeline_RarelyReportsAFalseDifference(t *testing.T) {
	const blocks = 8
	studies, claiming := 2, 0
	if *long {
		studies = 200
	}
	random := rand.New(rand.NewPCG(3, 3))
	for i := range studies {
		t.Run(fmt.Sprint(i), func(t *testing.T) { // the subtest's cleanup removes the files
			s := synthetic{
				name: "same", blocks: blocks, ticks: 1, perTick: 2000, closed: true,
				primary:     []string{"append.service.p50", "append.service.p99"},
				comparisons: []result.Comparison{{Kind: result.AA, A: "a", B: "a+aa"}},
			}
			noise := math.Exp(random.Float64()*3 - 4)
			var speeds [blocks]float64 // of the machine, logarithmic
			for block := range speeds {
				speeds[block] = 0.5 * random.NormFloat64()
			}
			for _, name := range []string{"a", "a+aa", "b"} {
				var medians [blocks]float64
				for block := range medians {
					medians[block] = 1e6 * math.Exp(speeds[block]+noise*random.NormFloat64())
				}
				s.cells = append(s.cells, syntheticCell{name: name, label: name, service: func(block int, _ float64) time.Duration {
					return time.Duration(medians[block-1] * math.Exp(0.3*random.NormFloat64()))
				}})
			}
			all := s.load(t).Conclusions
			if len(all) != 2 || all[0].Blocks != blocks || all[1].Blocks != blocks {
				t.Fatalf("conclusions are %+v, want 2 from %d blocks", all, blocks)
			}
			if slices.ContainsFunc(all, func(c compare.Conclusion) bool { return c.Verdict == compare.Better || c.Verdict == compare.Worse }) {
				claiming++
			}
		})
	}
	t.Logf("%d of %d studies claim a difference", claiming, studies)
	if claiming > studies*5/100 {
		t.Error("want at most 5 %")
	}
}

// Writing, evaluating and reporting a day-long run with 1 s intervals must each use at most 64 MiB.
// In RickStrahl/WestWindWebSurge#76, a long run ran out of memory before its results were written.
func TestPipeline_DayLongRunUsesBoundedMemory(t *testing.T) {
	length := 10 * time.Minute
	if *long {
		length = 24 * time.Hour
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	service := new(hist.Dist)
	for i := range int64(100) {
		service.Record(1000+10*i, 10)
	}
	ops := []result.OpTimes{{Name: "append", Service: service.Clone()}}
	ticks := make([]result.Tick, length/time.Second)
	for i := range ticks {
		from, to := time.Duration(i)*time.Second, time.Duration(i+1)*time.Second
		ticks[i] = result.Tick{Start: epoch.Add(from), End: epoch.Add(to), From: from, To: to, Ops: ops, Hiccup: ops[0].Service}
	}
	s, done := synthetic{closed: true, host: testHost}, uint64(1000*len(ticks))
	m := s.manifest(syntheticCell{label: "a"}, 0, 0, epoch)
	m.DurationNs, m.TickNs = int64(length), int64(time.Second)
	w, err := result.CreateRun(filepath.Join(t.TempDir(), "run"), m)
	must(err)

	bounded(t, "the ticks", func() {
		for i, tick := range ticks {
			tick.System = syntheticSystem(i % 17)
			must(w.Tick(tick))
		}
	})
	bounded(t, "the end", func() {
		tally := measure.Tally{Date: epoch, End: length, Drained: length, Done: done, Ended: done}
		outcome, err := tally.Outcome(measure.Plan{Primary: "append", Duration: length}, ticks)
		must(err)
		end, err := outcome.End()
		must(err)
		must(w.End(end))
	})
	bounded(t, "the report", func() {
		r, err := Load(w.Dir())
		must(err)
		must(r.Text(io.Discard, true))
		must(r.HTML(io.Discard))
		if c := r.Groups[0].Cells[0]; c.NoValidRuns || c.Latency["append.service"].Count() != int64(done) || c.Runs[0].Manifest.End.Steadiness != "steady" {
			t.Errorf("the run is %+v, want it valid, steady and with %d operations", c.Runs[0], done)
		}
	})
}

// bounded fails the test if the live heap, as measured by garbage collections during f, grows by
// more than 64 MiB.
func bounded(t *testing.T, what string, f func()) {
	t.Helper()
	live := func() int64 {
		sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(sample)
		return int64(sample[0].Value.Uint64())
	}
	runtime.GC()
	before, began := live(), time.Now()
	stop, grown := make(chan struct{}), make(chan int64)
	go func() {
		for most := before; ; most = max(most, live()) {
			select {
			case <-stop:
				grown <- max(most, live()) - before
				return
			case <-time.After(5 * time.Millisecond):
			}
		}
	}()
	defer func() {
		close(stop)
		n := <-grown
		t.Logf("%s took %v and %.1f MiB", what, time.Since(began).Round(time.Millisecond), float64(n)/(1<<20))
		if n > 64<<20 {
			t.Error("want at most 64 MiB")
		}
	}()
	f()
}
