package bench

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/host"
	"commitlab/bench/measure"
	"commitlab/bench/pace"
	reports "commitlab/bench/report"
	"commitlab/bench/result"
	"commitlab/bench/scenario"
	"commitlab/bench/workload"
	"commitlab/engine"
)

var dirFlag = flag.String("dir", "", "directory for the stores of benchmarks; decides the disk (default: the system's temporary directory)")

var volumeFlag = flag.Int64("volume", 64<<20, "bytes that scenarios which only read store first")

// benchConfigs are the configurations that every scenario of the engine runs with.
var benchConfigs = []string{"rocketmq", "rocketmq-warm", "tuned"}

const (
	timedEvery = 16 // one operation in so many is timed by itself
	// benchFileBytes is the size of commit log files: small enough that preparing them
	// does not take longer than what is measured.
	benchFileBytes = 64 << 20
	// benchDestroyBytes is that of files that are filled only to be destroyed.
	benchDestroyBytes = 4 << 20
)

// benchRates are the rates of scenarios that measure a service of the store: with messages
// as fast as they can be put, they would measure the backlog.
var benchRates = map[string]string{"dispatch": "50000"}

// The names are those of exported results, so that benchstat can compare both.
func BenchmarkAppend(b *testing.B)         { benchmark(b, "append") }
func BenchmarkDispatch(b *testing.B)       { benchmark(b, "dispatch") }
func BenchmarkLookup(b *testing.B)         { benchmark(b, "lookup") }
func BenchmarkDestroy(b *testing.B)        { benchmark(b, "destroy") }
func BenchmarkAppendSync(b *testing.B)     { benchmark(b, "append_sync") }
func BenchmarkRoll(b *testing.B)           { benchmark(b, "roll") }
func BenchmarkLookupBatch(b *testing.B)    { benchmark(b, "lookup_batch") }
func BenchmarkLookupMiss(b *testing.B)     { benchmark(b, "lookup_miss") }
func BenchmarkLookupCold(b *testing.B)     { benchmark(b, "lookup_cold") }
func BenchmarkGet(b *testing.B)            { benchmark(b, "get") }
func BenchmarkMixed(b *testing.B)          { benchmark(b, "mixed") }
func BenchmarkRetention(b *testing.B)      { benchmark(b, "retention") }
func BenchmarkRetentionSync(b *testing.B)  { benchmark(b, "retention_sync") }
func BenchmarkBaselineMap(b *testing.B)    { benchmark(b, "baseline_map") }
func BenchmarkBaselineScan(b *testing.B)   { benchmark(b, "baseline_scan") }
func BenchmarkBaselineMemcpy(b *testing.B) { benchmark(b, "baseline_memcpy") }
func BenchmarkBaselineMmap(b *testing.B)   { benchmark(b, "baseline_mmap") }
func BenchmarkBaselinePwrite(b *testing.B) { benchmark(b, "baseline_pwrite") }
func BenchmarkBaselineDevice(b *testing.B) { benchmark(b, "baseline_device") }
func BenchmarkBaselineFsync(b *testing.B)  { benchmark(b, "baseline_fsync") }

// benchmark runs a scenario, one of the engine with each of benchConfigs.
func benchmark(b *testing.B, name string) {
	root := benchRoot(b)
	s, err := scenario.Find(name)
	if err != nil {
		b.Fatal(err)
	}
	configs := benchConfigs
	if !s.Engine {
		configs = []string{"tuned"}
	}
	pacer, err := pace.Parse(benchRates[name])
	if err != nil {
		b.Fatal(err)
	}
	keys := fmt.Sprintf("pace=%s/workers=%d", pacer, s.Writers)
	if name == "destroy" {
		keys += fmt.Sprintf("/maxBytes=%d", benchDestroyBytes)
	}
	for _, config := range configs {
		b.Run("config="+config+"/"+keys, func(b *testing.B) {
			measureConfig(b, &driver{scenario: s, root: root, pacer: pacer}, config)
		})
	}
}

// benchRoot is where the stores go. Kernel and file system are lines of the output that
// benchstat takes for configuration keys, as in exported results, since figures of a tmpfs
// do not compare with those of a disk.
func benchRoot(b *testing.B) string {
	root := *dirFlag
	if root == "" {
		root = os.TempDir()
	}
	h := host.Collect(root)
	fmt.Printf("kernel: %s\nfilesystem: %s\n", h.Kernel, h.Dir.FileSystem)
	return root
}

// measureConfig does b.N operations with a configuration.
func measureConfig(b *testing.B, d *driver, config string) {
	s := d.scenario
	c, err := scenario.FindConfig(config)
	if err != nil {
		b.Fatal(err)
	}
	spec := scenario.Spec{Options: scenario.Options{Options: c.Options}, Writers: s.Writers, Workload: workload.Spec{Seed: 1}}
	// What a store logs in order would stand in the middle of a line of results.
	spec.Options.Logger = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	record, err := scenario.RecordBytes(spec.Workload)
	if err != nil {
		b.Fatal(err)
	}
	// A file's worth to spare for what does not fit at ends of files.
	spec.MaxBytes = min(s.MaxBytes, int64(float64(b.N)*record*1.02)+8<<20)
	if s.Reads {
		spec.MaxBytes = *volumeFlag
	}
	switch {
	case s.Name == "destroy":
		spec.Options.CommitLogFileBytes, spec.MaxBytes = benchDestroyBytes, benchDestroyBytes
	case s.Name != "roll":
		spec.Options.CommitLogFileBytes = benchFileBytes
	}
	d.spec = spec
	b.ReportAllocs()
	b.StopTimer()
	total, err := d.run(b.Context(), b.N, b.StartTimer, b.StopTimer)
	if err != nil {
		b.Fatal(err)
	}
	report(b, s, total)
}

// report reports the times of all operations, those of the scenario's primary one
// without its name.
func report(b *testing.B, s scenario.Scenario, total []result.OpTimes) {
	for _, op := range total {
		unit := op.Name + "-"
		if op.Name == s.Primary {
			unit = ""
		}
		if mean, ok := op.Service.Mean(); ok {
			b.ReportMetric(mean, unit+"ns/op")
		}
		for _, p := range []float64{50, 99, 99.9} {
			if ns, ok := op.Service.Percentile(p); ok {
				b.ReportMetric(float64(ns), fmt.Sprintf("%sp%v-ns/op", unit, p))
			}
		}
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "ops/s")
}

// driver counts operations of a scenario instead of timing a window of them. A
// store whose byte budget is used is replaced by a fresh one.
type driver struct {
	scenario scenario.Scenario
	spec     scenario.Spec
	root     string
	pacer    pace.Pacer       // of each worker; nil for a closed loop
	stores   int              // how many were used
	beside   []result.OpTimes // what was recorded beside the workers
}

// run does n operations, shared out to the writers. start and stop bracket the
// operations and leave everything else out.
func (d *driver) run(ctx context.Context, n int, start, stop func()) ([]result.OpTimes, error) {
	spec, err := d.scenario.Resolve(d.spec)
	if err != nil {
		return nil, err
	}
	crew := make([]*measure.Worker, spec.Writers)
	for i := range crew {
		crew[i] = measure.NewWorker(i, spec.Workload.Seed, d.scenario.Ops[0], d.scenario.Ops[1:]...)
	}
	for n > 0 {
		done, err := d.store(ctx, spec, crew, n, start, stop)
		if err != nil {
			return nil, err
		}
		if done == 0 {
			return nil, fmt.Errorf("%s: a store of %d bytes took no operation", d.scenario.Name, spec.MaxBytes)
		}
		n -= done
	}
	return d.observed(crew), nil
}

// store does up to n operations on a fresh store, less if its budget ends.
func (d *driver) store(ctx context.Context, spec scenario.Spec, crew []*measure.Worker, n int, start, stop func()) (done int, err error) {
	d.stores++
	dir, err := os.MkdirTemp(d.root, "bench-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	spec.Dir = filepath.Join(dir, "store")
	instance := d.scenario.New(spec)
	if err := instance.Setup(ctx); err != nil {
		return 0, err
	}
	if source, ok := instance.(measure.EventSource); ok {
		source.Events().Start()
		defer func() { d.beside = append(d.beside, source.Events().Observed()...) }()
	}
	counts := make([]int, len(crew))
	errs := make([]error, len(crew))
	var all sync.WaitGroup
	start()
	for i, w := range crew {
		share := n / len(crew)
		if i < n%len(crew) {
			share++
		}
		all.Go(func() { counts[i], errs[i] = d.repeat(instance, w, share) })
	}
	all.Wait()
	stop()
	for f, has := instance.(measure.Finisher); has && !slices.ContainsFunc(errs, func(err error) bool { return err != nil }); {
		if crew = slices.DeleteFunc(slices.Clone(crew), f.Finish); len(crew) == 0 {
			break
		}
		time.Sleep(100 * time.Microsecond)
	}
	for _, c := range counts {
		done += c
	}
	return done, errors.Join(errors.Join(errs...), instance.Verify(ctx), instance.Close())
}

// repeat does n operations, less if the target ends them.
func (d *driver) repeat(instance measure.Instance, w *measure.Worker, n int) (done int, err error) {
	waiter := pace.NewWaiter(pace.NewClock(), pace.Hybrid, 1, nil)
	for ; done < n; done++ {
		if !pace.IsClosed(d.pacer) {
			waiter.Until(d.pacer.Due(uint64(done)))
		}
		if done%timedEvery == 0 {
			err = w.Timed(instance)
		} else {
			err = w.Do(instance)
		}
		if errors.Is(err, measure.ErrEnd) {
			return done, nil
		}
		if err != nil {
			return done, err
		}
	}
	return done, nil
}

// observed merges what was recorded by the workers and beside them, by operation.
func (d *driver) observed(crew []*measure.Worker) []result.OpTimes {
	total := crew[0].Observed()
	for _, w := range crew[1:] {
		d.beside = append(d.beside, w.Observed()...)
	}
	for _, op := range d.beside {
		i := slices.IndexFunc(total, func(t result.OpTimes) bool { return t.Name == op.Name })
		total[i].Add(op)
	}
	return total
}

// Goal: the benchmarks work, also when a store is used up in the middle, and do
// exactly as many operations as they report.
func TestDriverDoesEveryOperation(t *testing.T) {
	for _, s := range scenario.All {
		t.Run(s.Name, func(t *testing.T) {
			n, writers, stores := 750, 3, 3
			if s.Reads {
				n, writers, stores = 2*timedEvery, 1, 1
			}
			if s.Slow {
				n = timedEvery
			}
			d := &driver{scenario: s, root: t.TempDir(), spec: scenario.Spec{
				Writers: writers, MaxBytes: 256 << 10,
				Options: scenario.Options{Options: engine.Options{
					CommitLogFileBytes: 128 << 10,
					MaxBodyBytes:       8 << 10, Logger: slog.New(slog.DiscardHandler),
					ConsumeQueueFileBytes: 20 << 10,
					IndexSlots:            1000, IndexItems: 4000,
				}},
			}}
			running, brackets := false, 0
			total, err := d.run(t.Context(), n,
				func() { running = true; brackets++ }, func() { running = false })
			if err != nil {
				t.Fatal(err)
			}
			if running || brackets != d.stores || d.stores < stores {
				t.Errorf("timer ran %d times over %d stores and is on: %v; want once for each of %d stores or more", brackets, d.stores, running, stores)
			}
			if timed := total[0].Service.Count(); timed < int64(n/timedEvery) || timed > int64(n/timedEvery+3*d.stores) {
				t.Errorf("%d operations were timed by themselves, want %d or a few more", timed, n/timedEvery)
			}
			for _, op := range total {
				if op.Name == s.Primary && op.Service.Count() == 0 {
					t.Errorf("%s has no times", op.Name)
				}
			}
			if left, err := os.ReadDir(d.root); err != nil || len(left) > 0 {
				t.Errorf("left behind: %v, %v", left, err)
			}
		})
	}
}

// Goal: ns/op is what an export has under this name, and not the generator's time as well.
func TestBenchmarksReportServiceTimes(t *testing.T) {
	s, err := scenario.Find("append")
	if err != nil {
		t.Fatal(err)
	}
	service := new(hist.Dist)
	service.Record(100, 300_000)
	r := testing.Benchmark(func(b *testing.B) { report(b, s, []result.OpTimes{{Name: s.Ops[0], Service: service}}) })
	for _, unit := range []string{"ns/op", "p50-ns/op", "p99-ns/op", "p99.9-ns/op"} {
		if r.Extra[unit] != 100 {
			t.Errorf("got %v, want 100 %s", r.Extra, unit)
		}
	}
}

// Issue 16.20: benchstat compares go test with an export only if the names are the same.
// Method: this program runs one operation of a benchmark, and a run of that load is exported.
func TestBenchmarkHasTheNameOfItsExport(t *testing.T) {
	for benchmark, name := range map[string]string{"Append": "append", "Destroy": "destroy"} {
		t.Run(name, func(t *testing.T) { wantNameOfExport(t, benchmark, name) })
	}
}

func wantNameOfExport(t *testing.T, benchmark, scenarioName string) {
	out, err := exec.Command(os.Args[0], "-test.run=^$", "-test.bench=^Benchmark"+benchmark+"$/config=tuned", "-test.benchtime=1x", "-test.cpu=2", "-dir", t.TempDir()).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	s, findErr := scenario.Find(scenarioName)
	spec, specErr := s.Resolve(scenario.Spec{MaxBytes: benchDestroyBytes, Workload: workload.Spec{Seed: 1}})
	parameters, jsonErr := json.Marshal(spec)
	w, err := result.CreateRun(t.TempDir(), result.Manifest{
		Scenario: s.Name, Primary: s.Primary, Config: "tuned", Spec: parameters,
		Pace: pace.Closed{}.String(), Closed: true, Workers: spec.Writers, Host: host.Facts{GOMAXPROCS: 2},
	})
	if err := errors.Join(findErr, specErr, jsonErr, err); err != nil {
		t.Fatal(err)
	}
	service, start := new(hist.Dist), time.Now()
	service.Record(100, 1000)
	tick := result.Tick{Start: start, End: start.Add(time.Second), Ops: []result.OpTimes{{Name: s.Primary, Service: service}}}
	if err := errors.Join(w.Tick(tick), w.End(result.End{Status: result.OK})); err != nil {
		t.Fatal(err)
	}
	r, err := reports.Load(w.Dir())
	if err != nil {
		t.Fatal(err)
	}
	var exported strings.Builder
	err = r.Export(&exported, reports.Bench, reports.ExportOptions{})
	name := regexp.MustCompile(`(?m)^Benchmark\w+/\S+`)
	if got, want := name.FindString(exported.String()), name.FindString(string(out)); err != nil || got != want || want == "" {
		t.Errorf("the export has %q and go test %q; error %v", got, want, err)
	}
}
