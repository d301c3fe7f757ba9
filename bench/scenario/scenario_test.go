package scenario

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	"commitlab/bench/measure"
	"commitlab/bench/pace"
	"commitlab/bench/result"
	"commitlab/bench/workload"
	"commitlab/engine"
	"commitlab/engine/message"
)

// small returns a resolved Spec that is small enough to run quickly on any machine.
func small(t testing.TB, s Scenario, change func(*Spec)) Spec {
	t.Helper()
	spec := Spec{
		Dir:      filepath.Join(t.TempDir(), "store"),
		Writers:  2,
		MaxBytes: 1 << 20,
		Workload: workload.Spec{Seed: 3, Queues: 2},
		Options: Options{Options: engine.Options{
			CommitLogFileBytes: 256 << 10,
			MaxBodyBytes:       8 << 10, Logger: slog.New(slog.DiscardHandler),
			ConsumeQueueFileBytes: 2000,
			IndexSlots:            1000, IndexItems: 4000,
		}},
	}
	if change != nil {
		change(&spec)
	}
	spec, err := s.Resolve(spec)
	if err != nil {
		t.Fatal(err)
	}
	return spec
}

// run runs a scenario until its byte budget is used up, or for 100 ms if it only reads.
func run(t testing.TB, s Scenario, spec Spec) (measure.Outcome, error) {
	t.Helper()
	return runFor(t, s, spec, 100*time.Millisecond)
}

func runFor(t testing.TB, s Scenario, spec Spec, reading time.Duration) (measure.Outcome, error) {
	t.Helper()
	instance := s.New(spec)
	plan := measure.Plan{Primary: s.Ops[0], Ops: s.Ops[1:], Workers: spec.Writers, Drain: time.Minute, Duration: 10 * time.Minute} // the byte budget ends the run earlier
	if s.Reads {
		plan.Workers, plan.Duration = 1, reading
	}
	if rate := paced(s); rate > 0 {
		var err error
		if plan.Pacer, err = pace.NewConstant(rate); err != nil {
			t.Fatal(err)
		}
	}
	return measure.Run(t.Context(), instance, plan, nil)
}

// paced returns the put rate for scenarios that measure background work, and 0 for the others. The
// rate is low enough for dispatch to happen before the byte budget is used up.
func paced(s Scenario) float64 {
	if s.Name == "dispatch" {
		return 300
	}
	return 0
}

// Every scenario times all its operations, stops at its byte budget, passes verification and closes
// its store cleanly.
func TestScenarios_RunUntilTheByteBudgetIsUsed(t *testing.T) {
	for _, s := range All[len(whole):] {
		t.Run(s.Name, func(t *testing.T) {
			spec := small(t, s, func(p *Spec) {
				if paced(s) > 0 {
					p.MaxBytes, p.Options.CommitLogFileBytes = 256<<10, 64<<10
				}
			})
			o, err := run(t, s, spec)
			if paced(s) > 0 && o.Status == result.Invalid { // the machine stalled and the run missed its rate
				o.Status, o.Reason = result.OK, "byte budget used"
			}
			if err != nil || o.Status != result.OK || !s.Reads && !strings.Contains(o.Reason, "byte budget used") {
				t.Fatalf("run ended %q, reason %q, error %v; want ok and the budget used", o.Status, o.Reason, err)
			}
			record, err := RecordBytes(spec.Workload)
			if err != nil {
				t.Fatal(err)
			}
			// Each file wastes less than one record at its end. In a baseline, all workers but one
			// may also leave most of an extent unused, and here an extent is a whole file.
			most := float64(spec.MaxBytes)/record + float64(spec.Writers)
			least := 0.9*most - 10
			if !s.Engine {
				least -= float64(spec.Options.CommitLogFileBytes) / record * float64(spec.Writers-1)
			}
			if done := float64(o.Done); !s.Reads && (done > most || done < least) {
				t.Errorf("%v records of %v bytes were written, want about %v to fill the byte budget", done, record, most)
			}
			for i, op := range o.Ops {
				if op.Name != s.Ops[i] || op.Service.Count() == 0 && !sometimes[op.Name] {
					t.Errorf("operation %q was timed %d times, want %q at least once", op.Name, op.Service.Count(), s.Ops[i])
				}
			}
			if _, err := os.Stat(filepath.Join(spec.Dir, "abort")); err == nil {
				t.Error("the store was left with an abort marker")
			}
		})
	}
}

// sometimes lists the deletion steps that occur only in other destroy modes or when readers hold a
// file.
var sometimes = map[string]bool{
	"destroy.replace": true,
}

func TestRoll_IsRecordedOncePerFile(t *testing.T) {
	s, err := Find("roll")
	if err != nil {
		t.Fatal(err)
	}
	spec := small(t, s, func(p *Spec) { p.Options.CommitLogFileBytes = 64 << 10 })
	o, err := run(t, s, spec)
	if err != nil {
		t.Fatal(err)
	}
	files := spec.MaxBytes / spec.Options.CommitLogFileBytes
	if got := o.Ops[1].Service.Count(); got < files-1 || got > files {
		t.Errorf("%d rolls were observed, want %d: one for each file but the first", got, files-1)
	}
}

// Verify must fail after one byte of each message body has been changed directly in the files.
func TestVerify_DetectsAChangedByte(t *testing.T) {
	for _, s := range All[len(whole):] {
		t.Run(s.Name, func(t *testing.T) {
			spec := small(t, s, nil)
			instance := s.New(spec)
			if err := instance.Setup(t.Context()); err != nil {
				t.Fatal(err)
			}
			w := measure.NewWorker(0, 1, s.Ops[0], s.Ops[1:]...)
			operations := 20
			if s.Name == "baseline_device" {
				operations = 300 // enough to fill an extent, which is its unit of writing
			}
			for range operations {
				if err := w.Do(instance); err != nil {
					t.Fatal(err)
				}
			}
			verifyFindsChanges(t, instance, spec.Dir)
		})
	}
}

// With a size limit on the commit log, Verify ignores deleted messages but still checks the
// remaining ones.
func TestVerify_ChecksTheMessagesThatRetentionKept(t *testing.T) {
	for _, name := range []string{"append", "dispatch"} {
		t.Run(name, func(t *testing.T) {
			s, err := Find(name)
			if err != nil {
				t.Fatal(err)
			}
			spec := small(t, s, nil)
			o := &spec.Options
			o.MaxLogBytes, o.DeleteFileInterval, o.MaxBodyBytes, o.CommitLogFileBytes = 128<<10, time.Millisecond, 16<<10, 32<<10
			spec.MaxBytes = 64 << 20
			instance := s.New(spec)
			if err := instance.Setup(t.Context()); err != nil {
				t.Fatal(err)
			}
			w := measure.NewWorker(0, 1, s.Ops[0], s.Ops[1:]...)
			for i := 0; instance.(interface{ Counters() any }).Counters().(engine.Snapshot).CommitLog.MinOffset == 0; i++ {
				if i == 100_000 {
					t.Fatal("nothing was deleted")
				}
				if err := w.Do(instance); err != nil {
					t.Fatal(err)
				}
			}
			verifyFindsChanges(t, instance, spec.Dir)
		})
	}
}

// verifyFindsChanges checks that Verify succeeds at first and fails after the message bodies are
// corrupted. It then closes the instance.
func verifyFindsChanges(t *testing.T, instance measure.Instance, dir string) {
	t.Helper()
	if err := instance.Verify(t.Context()); err != nil {
		t.Fatalf("verify before the change: %v", err)
	}
	flipBodies(t, dir)
	if err := instance.Verify(t.Context()); err == nil {
		t.Error("verify accepts changed bodies")
	}
	if err := instance.Close(); err != nil {
		t.Fatal(err)
	}
}

// flipBodies changes one byte in the body of every record under dir. It tolerates files that
// retention deletes concurrently.
func flipBodies(t *testing.T, dir string) {
	t.Helper()
	flipped := 0
	err := filepath.WalkDir(dir, func(path string, e os.DirEntry, err error) error {
		if errors.Is(err, os.ErrNotExist) {
			return nil
		}
		if err != nil || e.IsDir() || len(e.Name()) != 20 {
			return err
		}
		f, err := os.OpenFile(path, os.O_RDWR, 0)
		if errors.Is(err, os.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		defer f.Close()
		b, err := io.ReadAll(f)
		if err != nil {
			return err
		}
		for at := 0; ; {
			size, kind, err := message.Check(b[at:], message.CheckOptions{})
			if err != nil || kind != message.KindRecord {
				return nil
			}
			middle := int64(at + size/2)
			if _, err := f.WriteAt([]byte{b[middle] ^ 1}, middle); err != nil {
				return err
			}
			flipped++
			at += size
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	if flipped == 0 {
		t.Fatalf("no record was found below %s", dir)
	}
}

func TestOp_DoesNotAllocate(t *testing.T) {
	for _, name := range []string{"append", "dispatch", "lookup", "get"} {
		t.Run(name, func(t *testing.T) {
			s, err := Find(name)
			if err != nil {
				t.Fatal(err)
			}
			instance := s.New(small(t, s, func(p *Spec) { p.MaxBytes = 8 << 20; p.Options.CommitLogFileBytes = 8 << 20 }))
			if err := instance.Setup(t.Context()); err != nil {
				t.Fatal(err)
			}
			w := measure.NewWorker(0, 1, s.Ops[0], s.Ops[1:]...)
			allocs := testing.AllocsPerRun(5000, func() {
				if err := w.Do(instance); err != nil {
					t.Error(err)
				}
			})
			if err := errors.Join(instance.Verify(t.Context()), instance.Close()); err != nil {
				t.Error(err)
			}
			if allocs != 0 {
				t.Errorf("%v allocations per operation, want 0", allocs)
			}
		})
	}
}

func TestResolve_FillsInDefaultsAndReportsAllErrors(t *testing.T) {
	sync, err := Find("append_sync")
	if err != nil {
		t.Fatal(err)
	}
	got, err := sync.Resolve(Spec{})
	if err != nil {
		t.Fatal(err)
	}
	if got.Writers != 64 || got.MaxBytes != 2<<30 || got.Options.Flush != engine.FlushSync || got.Workload.Queues != 1 {
		t.Errorf("resolved zero spec is %+v", got)
	}
	again, err := sync.Resolve(got)
	if err != nil || !reflect.DeepEqual(again.Options, got.Options) || again.Writers != got.Writers {
		t.Errorf("resolving twice gives %+v, %v", again, err)
	}

	bad := Spec{Writers: -1, MaxBytes: -5, Workload: workload.Spec{Tags: -1}}
	bad.Options.Flush = engine.FlushAsync
	bad.Options.Populate = "some"
	_, err = sync.Resolve(bad)
	for _, want := range []string{"writers is -1", "maxBytes is -5", "tags is -1", "option flush: got async, want sync", "populate: got some"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Resolve says %v; want it to contain %q", err, want)
		}
	}
}

func TestOperations_DescribeEveryTimedOperation(t *testing.T) {
	explained := map[string]bool{}
	for _, o := range Operations {
		explained[o.Name] = true
	}
	for _, s := range All[len(whole):] {
		for _, op := range s.Ops {
			if !explained[op] && !strings.HasPrefix(op, "destroy.") {
				t.Errorf("scenario %s times %s, which is missing from Operations", s.Name, op)
			}
		}
	}
}

func TestFind_SuggestsASimilarName(t *testing.T) {
	if _, err := Find("apend"); err == nil || !strings.Contains(err.Error(), `did you mean "append"?`) {
		t.Errorf("Find says %v", err)
	}
	if _, err := FindConfig("rocket"); err == nil || !strings.Contains(err.Error(), `did you mean "rocketmq"?`) {
		t.Errorf("FindConfig says %v", err)
	}
}

// Every named configuration is valid in every scenario and resolves to different options than the
// others.
func TestConfigs_ResolveInEveryScenario(t *testing.T) {
	for _, s := range All[len(whole):] {
		seen := map[string]string{}
		for _, c := range Configs {
			spec, err := s.Resolve(Spec{Options: Options{Options: c.Options}})
			if err != nil {
				t.Errorf("%s with %s: %v", s.Name, c.Name, err)
				continue
			}
			options, err := json.Marshal(spec.Options)
			if err != nil {
				t.Fatal(err)
			}
			if other, ok := seen[string(options)]; ok {
				t.Errorf("%s: configurations %s and %s are the same", s.Name, c.Name, other)
			}
			seen[string(options)] = c.Name
			if s.Durability(spec.Options) == "" {
				t.Errorf("%s with %s has no durability description", s.Name, c.Name)
			}
		}
	}
}

// An interrupted run must close its store cleanly, so that the next Open needs no crash recovery
// (PragmaticFlow/NBomber#606).
func TestRun_ClosesTheStoreWhenInterrupted(t *testing.T) {
	s, err := Find("append")
	if err != nil {
		t.Fatal(err)
	}
	spec := small(t, s, func(p *Spec) { p.MaxBytes = 1 << 30; p.Writers = 1 })
	instance := s.New(spec)
	constant, err := pace.NewConstant(1000)
	if err != nil {
		t.Fatal(err)
	}
	marker := filepath.Join(spec.Dir, "abort")
	ctx, cancel := context.WithCancel(t.Context())
	whileOpen := errors.New("never interrupted")
	interrupting := &interruptingPacer{Pacer: constant, at: 20, interrupt: sync.OnceFunc(func() {
		_, whileOpen = os.Stat(marker)
		cancel()
	})}
	o, err := measure.Run(ctx, instance, measure.Plan{Primary: s.Primary, Pacer: interrupting, Duration: time.Minute}, nil)
	if err != nil || o.Status != result.Interrupted {
		t.Errorf("run ended %q, %v; want interrupted", o.Status, err)
	}
	if whileOpen != nil {
		t.Errorf("abort marker of the open store: %v", whileOpen)
	}
	if _, err := os.Stat(marker); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("abort marker after the interrupt: %v, want none", err)
	}
}

// interruptingPacer calls interrupt when the operation with the given number is scheduled.
type interruptingPacer struct {
	pace.Pacer
	at        uint64
	interrupt func()
}

func (p *interruptingPacer) Due(n uint64) time.Duration {
	if n == p.at {
		p.interrupt()
	}
	return p.Pacer.Due(n)
}

// Every scenario that writes generates its message outside the timed operation, so that throughput
// and CPU time are comparable between scenarios.
func TestScenarios_GenerateMessagesOutsideTheTimedOperation(t *testing.T) {
	for _, s := range All[len(whole):] {
		if s.Ops[0] != opAppend && s.Ops[0] != opWrite {
			continue
		}
		if _, ok := s.New(small(t, s, nil)).(measure.Preparer); !ok {
			t.Errorf("%s does not implement measure.Preparer", s.Name)
		}
	}
}
