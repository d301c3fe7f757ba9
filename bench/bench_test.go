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

var dirFlag = flag.String("dir", "", "directory for the benchmarks' stores, which determines the disk under test (default: the system's temporary directory)")

var volumeFlag = flag.Int64("volume", 64<<20, "size in bytes of the data set for scenarios that only read")

// benchConfigs lists the configurations with which each engine scenario is benchmarked.
var benchConfigs = []string{"rocketmq", "rocketmq-warm", "tuned"}

const (
	timedEvery = 16 // one in this many operations is timed individually
	// benchFileBytes is the commit log file size. It is small so that preparing files does not take
	// longer than the measurement.
	benchFileBytes = 64 << 20
	// benchDestroyBytes is the commit log file size in the destroy benchmark.
	benchDestroyBytes = 4 << 20
)

// benchRates limits the put rate of scenarios that measure a background service. At full speed they
// would only measure that service's backlog.
var benchRates = map[string]string{"dispatch": "50000"}

// The benchmark names match those in exported reports, so that benchstat can compare the two.
func BenchmarkAppend(b *testing.B)         { benchmark(b, "append") }
func BenchmarkDispatch(b *testing.B)       { benchmark(b, "dispatch") }
func BenchmarkLookup(b *testing.B)         { benchmark(b, "lookup") }
func BenchmarkDestroy(b *testing.B)        { benchmark(b, "destroy") }
func BenchmarkAppendSync(b *testing.B)     { benchmark(b, "append_sync") }
func BenchmarkRoll(b *testing.B)           { benchmark(b, "roll") }
func BenchmarkLookupMiss(b *testing.B)     { benchmark(b, "lookup_miss") }
func BenchmarkGet(b *testing.B)            { benchmark(b, "get") }
func BenchmarkBaselineScan(b *testing.B)   { benchmark(b, "baseline_scan") }
func BenchmarkBaselineDevice(b *testing.B) { benchmark(b, "baseline_device") }
func BenchmarkBaselineFsync(b *testing.B)  { benchmark(b, "baseline_fsync") }

// benchmark runs the named scenario with each of benchConfigs, or only once if it is a baseline.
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

// benchRoot returns the directory for the stores. It also prints the kernel and the file system as
// benchstat configuration keys, because results on tmpfs and on a disk are not comparable.
func benchRoot(b *testing.B) string {
	root := *dirFlag
	if root == "" {
		root = os.TempDir()
	}
	h := host.Collect(root)
	fmt.Printf("kernel: %s\nfilesystem: %s\n", h.Kernel, h.Dir.FileSystem)
	return root
}

// measureConfig runs b.N operations with the named configuration.
func measureConfig(b *testing.B, d *driver, config string) {
	s := d.scenario
	c, err := scenario.FindConfig(config)
	if err != nil {
		b.Fatal(err)
	}
	spec := scenario.Spec{Options: scenario.Options{Options: c.Options}, Writers: s.Writers, Workload: workload.Spec{Seed: 1}}
	// Informational log messages would appear in the middle of a benchmark result line.
	spec.Options.Logger = slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn}))
	record, err := scenario.RecordBytes(spec.Workload)
	if err != nil {
		b.Fatal(err)
	}
	// Add a margin for the space that is wasted at the end of each file.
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

// report adds the mean and percentile times of each operation to the benchmark result. Units are
// prefixed with the operation's name, except for the scenario's primary operation.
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

// A driver runs a fixed number of a scenario's operations, as testing.B requires. When a store's
// byte budget is used up, it continues with a new store.
type driver struct {
	scenario   scenario.Scenario
	spec       scenario.Spec
	root       string
	pacer      pace.Pacer       // paces each worker; nil for a closed loop
	stores     int              // number of stores used
	background []result.OpTimes // times recorded by background goroutines
}

// run divides n operations among the writers. It calls start and stop around the operations, so
// that setup and verification are not timed.
func (d *driver) run(ctx context.Context, n int, start, stop func()) ([]result.OpTimes, error) {
	spec, err := d.scenario.Resolve(d.spec)
	if err != nil {
		return nil, err
	}
	workers := make([]*measure.Worker, spec.Writers)
	for i := range workers {
		workers[i] = measure.NewWorker(i, spec.Workload.Seed, d.scenario.Ops[0], d.scenario.Ops[1:]...)
	}
	for n > 0 {
		done, err := d.store(ctx, spec, workers, n, start, stop)
		if err != nil {
			return nil, err
		}
		if done == 0 {
			return nil, fmt.Errorf("%s: no operation completed in a store of %d bytes", d.scenario.Name, spec.MaxBytes)
		}
		n -= done
	}
	return d.observed(workers), nil
}

// store runs n operations on a new store, or fewer if its byte budget is used up.
func (d *driver) store(ctx context.Context, spec scenario.Spec, workers []*measure.Worker, n int, start, stop func()) (done int, err error) {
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
		defer func() { d.background = append(d.background, source.Events().Observed()...) }()
	}
	counts := make([]int, len(workers))
	errs := make([]error, len(workers))
	var all sync.WaitGroup
	start()
	for i, w := range workers {
		share := n / len(workers)
		if i < n%len(workers) {
			share++
		}
		all.Go(func() { counts[i], errs[i] = d.repeat(instance, w, share) })
	}
	all.Wait()
	stop()
	for f, has := instance.(measure.Finisher); has && !slices.ContainsFunc(errs, func(err error) bool { return err != nil }); {
		if workers = slices.DeleteFunc(slices.Clone(workers), f.Finish); len(workers) == 0 {
			break
		}
		time.Sleep(100 * time.Microsecond)
	}
	for _, c := range counts {
		done += c
	}
	return done, errors.Join(errors.Join(errs...), instance.Verify(ctx), instance.Close())
}

// repeat runs n operations on one worker, or fewer if the scenario ends the run early.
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

// observed merges the times recorded by all workers and background goroutines, per operation.
func (d *driver) observed(workers []*measure.Worker) []result.OpTimes {
	total := workers[0].Observed()
	for _, w := range workers[1:] {
		d.background = append(d.background, w.Observed()...)
	}
	for _, op := range d.background {
		i := slices.IndexFunc(total, func(t result.OpTimes) bool { return t.Name == op.Name })
		total[i].Add(op)
	}
	return total
}

// The driver runs the requested number of operations in every scenario, even if it has to switch to
// a new store.
func TestDriver_RunsEveryOperation(t *testing.T) {
	for _, s := range scenario.All {
		if s.Whole { // BenchmarkBroker does not use the driver
			continue
		}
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
				t.Errorf("the timer was started %d times for %d stores (still running: %v); want once for each of at least %d stores", brackets, d.stores, running, stores)
			}
			if timed := total[0].Service.Count(); timed < int64(n/timedEvery) || timed > int64(n/timedEvery+3*d.stores) {
				t.Errorf("%d operations were timed individually, want %d or a few more", timed, n/timedEvery)
			}
			for _, op := range total {
				if op.Name == s.Primary && op.Service.Count() == 0 {
					t.Errorf("%s has no times", op.Name)
				}
			}
			if left, err := os.ReadDir(d.root); err != nil || len(left) > 0 {
				t.Errorf("files were not cleaned up: %v, %v", left, err)
			}
		})
	}
}

// ns/op must be the time of the operation alone, as in exported reports, without the time to
// generate its message.
func TestBenchmarks_ReportServiceTimes(t *testing.T) {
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

// benchstat can compare `go test -bench` output with an exported report only if the benchmark names
// match. The test runs one iteration of a benchmark and exports a run with the same parameters.
func TestBenchmarks_AreNamedLikeExportedResults(t *testing.T) {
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
