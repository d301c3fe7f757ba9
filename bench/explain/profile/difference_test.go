package profile

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/pprof/profile"
)

// A cost is the time per operation that a simulated store spends in one stack.
type cost struct {
	stack string // the outermost function first; "e/" stands for the engine's path
	unit  Unit
	time  time.Duration
}

const (
	worker     = "runtime.goexit commitlab/bench/target.startWorkers.func1 "
	put        = worker + "e.(*Store).Put"
	get        = worker + "e.(*Store).Get"
	query      = worker + "e.(*Store).Query"
	loop       = "runtime.goexit e/service.(*Loop).run "
	dispatcher = loop + "e/service.(*Loop).step e/dispatch.(*Dispatcher).Step"
	reaper     = loop + "e/service.(*Loop).step e/segment.(*Reaper).Step"
	sleep      = " time.Sleep runtime.gopark"
	syscall6   = " syscall.Syscall6"
)

// operations are those of 3 s of scripts/compare-revision.sh.
var operations = map[Unit]int64{PerAppend: 45_000, PerRead: 40_000, PerLookup: 3000, PerDeletion: 12}

// usualCosts returns a store with a few large costs, and many small ones.
func usualCosts() []cost {
	costs := []cost{
		{query + " e/mmap.await poll.(*FD).RawRead runtime.gopark", PerLookup, 100 * time.Microsecond},
		{query + " e/index.read os.(*File).ReadAt" + syscall6, PerLookup, 30 * time.Microsecond},
		{reaper + " e/mmap.Unmap unix.Munmap" + syscall6, PerDeletion, time.Millisecond},
		{loop + "runtime.selectgo runtime.gopark", PerAppend, time.Millisecond},
		{worker + "runtime.chanrecv runtime.gopark", PerAppend, time.Millisecond},
	}
	for i := range 20 {
		small := time.Duration(1000 / (i + 1))
		costs = append(costs,
			cost{fmt.Sprintf("%s e/commitlog.f%d", put, i), PerAppend, small},
			cost{fmt.Sprintf("%s e/consumequeue.f%d", get, i), PerRead, small},
			cost{fmt.Sprintf("%s e/index.f%d unix.Madvise%s", dispatcher, i, syscall6), PerAppend, small})
	}
	return costs
}

// simulate returns nine runs. Their noise is that of sampling, a factor for the whole run, a factor
// for each cost, and rare stalls. firstLine shifts the line numbers.
func simulate(rng *rand.Rand, costs []cost, firstLine int64) (runs []Run) {
	for range 9 {
		run := Run{Operations: operations, Profiles: map[Kind]*profile.Profile{
			CPU: {Period: int64(5 * time.Millisecond)}, Wall: {Period: int64(10 * time.Millisecond)},
		}}
		machine := math.Exp(0.15 * rng.NormFloat64())
		for _, c := range costs {
			total := float64(c.time) * float64(operations[c.unit]) * machine * math.Exp(0.2*rng.NormFloat64())
			for _, kind := range []Kind{CPU, Wall} {
				if kind == CPU && strings.HasSuffix(c.stack, "gopark") {
					continue
				}
				p := run.Profiles[kind]
				ticks := poisson(rng, total/float64(p.Period))
				if kind == Wall && rng.IntN(50) == 0 {
					ticks += rng.Int64N(100)
				}
				if ticks > 0 {
					p.Sample = append(p.Sample, sampleOf(c.stack, firstLine, ticks, p.Period, kind))
				}
			}
		}
		runs = append(runs, run)
	}
	return runs
}

func poisson(rng *rand.Rand, mean float64) (n int64) {
	for at := rng.ExpFloat64(); at < mean; at += rng.ExpFloat64() {
		n++
	}
	return n
}

func sampleOf(stack string, firstLine, ticks, period int64, kind Kind) *profile.Sample {
	s := &profile.Sample{Value: []int64{ticks, ticks * period}}
	for i, name := range slices.Backward(strings.Fields(stack)) {
		if strings.HasPrefix(name, "e.") || strings.HasPrefix(name, "e/") {
			name = "commitlab/engin" + name
		}
		f := &profile.Function{Name: name, Filename: "/src/engine/file.go"}
		s.Location = append(s.Location, &profile.Location{Line: []profile.Line{{Function: f, Line: firstLine + int64(i)}}})
	}
	if kind == Wall {
		s.Location = s.Location[:min(len(s.Location), wallProfileDepth)]
	}
	return s
}

// compareWith compares the usual store with one that has further costs.
func compareWith(seed uint64, added ...cost) Difference {
	rng := rand.New(rand.NewPCG(seed, 0))
	return Compare(simulate(rng, usualCosts(), 100), simulate(rng, append(usualCosts(), added...), 200))
}

func changesOf(d Difference, a Activity) []Change {
	for _, changed := range d.Activities {
		if changed.Activity == a {
			return changed.Changes
		}
	}
	return nil
}

func TestCompare_NamesAPlantedRegressionFirst(t *testing.T) {
	const planted = 20 * time.Microsecond
	for name, c := range map[string]struct {
		cost
		activity Activity
		want     Change
	}{
		"sleep": {cost{query + sleep, PerLookup, planted}, lookups,
			Change{Use: Waiting, Function: "engine.(*Store).Query", Callee: "time.Sleep", Position: "file.go:202"}},
		"work in a lookup": {cost{query + " time.Since runtime.nanotime", PerLookup, planted}, lookups,
			Change{Use: Running, Function: "engine.(*Store).Query", Callee: "time.Since", Position: "file.go:202"}},
		"work in a new function": {cost{put + " e.spin runtime.asyncPreempt", PerAppend, planted}, appends,
			Change{Use: Running, Function: "engine.spin", Position: "file.go:203", Callers: []string{"engine.(*Store).Put"}}},
		"lock": {cost{get + " sync.(*Mutex).Lock runtime.gopark", PerRead, planted}, reads,
			Change{Use: Waiting, Function: "engine.(*Store).Get", Callee: "sync.(*Mutex).Lock", Position: "file.go:202"}},
		"system calls": {cost{dispatcher + " e/fsutil.Usage e/fsutil.statfs unix.Statfs" + syscall6, PerAppend, planted}, dispatch,
			Change{Use: Running, Function: "fsutil.statfs", Callee: "unix.Statfs", Position: "file.go:205",
				Callers: []string{"dispatch.(*Dispatcher).Step"}}},
		"slow deletion": {cost{reaper + sleep, PerDeletion, 10 * time.Millisecond}, deletions,
			Change{Use: Waiting, Function: "segment.(*Reaper).Step", Callee: "time.Sleep", Position: "file.go:203"}},
		"page faults": {cost{put + " runtime.memmove", PerAppend, 2 * time.Microsecond}, appends,
			Change{Use: Running, Function: "engine.(*Store).Put", Callee: "runtime.memmove", Position: "file.go:202",
				TouchesMemory: true}},
	} {
		t.Run(name, func(t *testing.T) {
			changes := changesOf(compareWith(1, c.cost), c.activity)
			if len(changes) != 1 {
				t.Fatalf("got %+v, want one change", changes)
			}
			got := changes[0]
			if math.Abs(got.Time/float64(c.time)-1) > 0.4 {
				t.Errorf("got %.0f ns, want about %v", got.Time, c.time)
			}
			if got.Time = 0; fmt.Sprint(got) != fmt.Sprint(c.want) {
				t.Errorf("got %+v, want %+v", got, c.want)
			}
		})
	}
}

// The stores differ only in their line numbers, in their idle time and in the lab's own work.
func TestCompare_RarelyNamesAFunctionOfEqualStores(t *testing.T) {
	const comparisons = 40
	alarms := 0
	for seed := range uint64(comparisons) {
		d := compareWith(seed,
			cost{loop + "runtime.selectgo runtime.gopark", PerAppend, 100 * time.Microsecond},
			cost{"runtime.goexit e/blockcache.readBatch runtime.chanrecv runtime.gopark", PerAppend, 100 * time.Microsecond},
			cost{dispatcher + " commitlab/bench/target.(*Events).Arrived", PerAppend, 20 * time.Microsecond},
			cost{"runtime.goexit github.com/felixge/fgprof.Start.func1", PerAppend, 20 * time.Microsecond})
		if len(d.Activities) > 0 {
			alarms++
			t.Logf("seed %d: %+v", seed, d.Activities)
		}
	}
	if alarms > comparisons/20 {
		t.Errorf("%d of %d comparisons name a function", alarms, comparisons)
	}
}

func TestCompare_SeesTheSmallestChangeThatItStates(t *testing.T) {
	limit := Limit{Unit: PerLookup} // the mean of several comparisons
	for seed := range uint64(4) {
		limits := compareWith(seed).Limits
		stated := limits[slices.IndexFunc(limits, func(l Limit) bool { return l.Unit == PerLookup })]
		limit.InNewCall += stated.InNewCall / 4
		limit.InAnyCall += stated.InAnyCall / 4
	}
	seen := func(stack string, ns float64) (n int) {
		for seed := range uint64(10) {
			n += min(len(changesOf(compareWith(seed, cost{stack, PerLookup, time.Duration(ns)}), lookups)), 1)
		}
		return n
	}
	atLimit, atQuarter := seen(query+sleep, limit.InNewCall), seen(query+sleep, limit.InNewCall/4)
	inBusyCall := seen(usualCosts()[0].stack, limit.InAnyCall)
	if atLimit < 6 || atQuarter > 3 || inBusyCall < 6 || limit.InNewCall > float64(20*time.Microsecond) {
		t.Errorf("of 10 comparisons, %d saw %+v in a new call, %d a quarter of it, and %d the limit of the busiest call",
			atLimit, limit, atQuarter, inBusyCall)
	}
}

func TestCompare_NamesTheCallerOfManySmallChanges(t *testing.T) {
	var added []cost
	for i := range 60 {
		added = append(added, cost{fmt.Sprintf("%s e.validate e.rule%d", query, i), PerLookup, 300 * time.Nanosecond})
	}
	changes := changesOf(compareWith(1, added...), lookups)
	if len(changes) != 1 || changes[0].Function != "engine.(*Store).Query" || changes[0].Callee != "engine.validate" {
		t.Errorf("got %+v, want only the call of validate", changes)
	}
}

func TestCompare_CompletesStacksThatTheWallProfileTruncates(t *testing.T) {
	deep := query
	for i := range wallProfileDepth {
		deep += fmt.Sprintf(" e.level%d", i)
	}
	d := compareWith(1, cost{deep, PerLookup, time.Microsecond}, cost{deep + sleep, PerLookup, 40 * time.Microsecond})
	if changes := changesOf(d, lookups); len(d.Activities) != 1 || len(changes) != 1 || changes[0].Callee != "time.Sleep" {
		t.Errorf("got %+v, want only a sleep in the lookups", d.Activities)
	}
}

func TestCompare_OfSingleRunsSaysThatTheNoiseIsUnknown(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	base, other := simulate(rng, nil, 1), simulate(rng, []cost{{query + sleep, PerLookup, 200 * time.Microsecond}}, 1)
	delete(base[0].Profiles, CPU)
	d := Compare(base[:1], other[:1])
	if changes := changesOf(d, lookups); d.KnowsNoise || len(changes) != 1 || changes[0].Use != Elapsed {
		t.Errorf("got %+v, want the sleep as elapsed time", d)
	}
}

func TestStableName_DoesNotDependOnInlining(t *testing.T) {
	const dir = "commitlab/engine/internal/"
	for _, name := range []string{
		"segment.(*File).Resident",
		"segment.(*File).Resident.func1",
		"segment.(*File).Resident.func2.1",
		"segment.(*File).Resident.deferwrap1",
		"segment.(*File[go.shape.struct { a/b.C }]).Resident",
		"commitlog.isResident.(*File).Resident.func1",
		"segment.(*Window).paced.func2.(*File).Resident-range1.func4",
	} {
		got := stableName(&profile.Function{Name: dir + name, Filename: "/any/" + dir + "segment/file.go"})
		if got != "segment.(*File).Resident" {
			t.Errorf("%s: got %s", name, got)
		}
	}
}
