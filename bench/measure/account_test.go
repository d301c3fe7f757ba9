package measure

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"commitlab/bench/pace"
)

func TestOwnTime_SubtractsOnlyLostCPUTime(t *testing.T) {
	for name, c := range map[string]struct {
		service time.Duration
		d       reading
		want    time.Duration
	}{
		"ran all the time":                    {100 * us, reading{at: 150 * us, cpu: 150 * us}, 100 * us},
		"ran, as far as two clocks agree":     {100 * us, reading{at: 150 * us, cpu: 149 * us}, 100 * us},
		"preempted":                           {900 * us, reading{at: 950 * us, cpu: 150 * us, involuntary: 2}, 100 * us},
		"stolen: no switch and no CPU time":   {900 * us, reading{at: 950 * us, cpu: 150 * us}, 100 * us},
		"blocked, no run delay":               {900 * us, reading{at: 950 * us, cpu: 60 * us, voluntary: 1}, 900 * us},
		"blocked and preempted, no run delay": {900 * us, reading{at: 950 * us, cpu: 60 * us, voluntary: 1, involuntary: 1}, 900 * us},
		"blocked, then waited for the CPU":    {900 * us, reading{at: 950 * us, cpu: 60 * us, voluntary: 1, delay: 300 * us, hasDelay: true}, 600 * us},
		"more lost than the operation lasted": {50 * us, reading{at: 250 * us, cpu: 100 * us, involuntary: 1}, 0},
	} {
		if got := ownTime(c.service, c.d); got != c.want {
			t.Errorf("%s: own time %v of a service of %v, want %v", name, got, c.service, c.want)
		}
	}
}

// testdata/own.txt lists operations with their expected own time and sojourn. The load generators
// in other languages are tested against the same file.
func TestOwnTime_MatchesSharedTestVectors(t *testing.T) {
	text, err := os.ReadFile("testdata/own.txt")
	if err != nil {
		t.Fatal(err)
	}
	w, n := &Worker{}, 0
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		var due, service, wantOwn, wantSojourn time.Duration
		var d reading
		if _, err := fmt.Sscan(line, &due, &service, &d.at, &d.cpu, &d.voluntary, &d.delay, &wantOwn, &wantSojourn); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		d.hasDelay = d.delay >= 0
		own := ownTime(service, d)
		if sojourn := w.advanceSojourn(due, own) - due; own != wantOwn || sojourn != wantSojourn {
			t.Errorf("%q: own time %d, sojourn %d", line, own, sojourn)
		}
		n++
	}
	if n != 10 {
		t.Errorf("the file has %d operations, want 10", n)
	}
}

// burning is a target whose operation uses a fixed amount of CPU time, however long that takes on
// the wall clock.
type burning struct {
	counted
	cpu   time.Duration
	clock *pace.Clock
	files func() threadSource
	took  []time.Duration // CPU time of each operation; may include steal time
}

func (b *burning) Op(*Worker) error {
	runtime.LockOSThread() // CPU time is measured per thread
	defer runtime.UnlockOSThread()
	source := b.files()
	defer source.close()
	took := time.Duration(0)
	for start := source.read(b.clock, reading{}).cpu; took < b.cpu; {
		took = source.read(b.clock, reading{}).cpu - start
	}
	b.took = append(b.took, took)
	if b.n--; b.n == 0 {
		return ErrEnd
	}
	return nil
}

// Operations that use 1 ms of CPU time compete with one spinning goroutine per CPU. Their own time
// must still equal the time for which their thread ran.
func TestOwnTime_EqualsThreadCPUTimeUnderContention(t *testing.T) {
	files := newThreads()
	if source := files(); source == nil {
		t.Skip("the kernel keeps no CPU time of a thread: own time is not available")
	} else {
		source.close()
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	for range runtime.NumCPU() {
		go func() {
			for ctx.Err() == nil {
			}
		}()
	}
	inst := &burning{counted: counted{n: 101}, cpu: time.Millisecond, clock: pace.NewClock(), files: files}
	o, err := Run(t.Context(), inst, Plan{Primary: "op", Duration: time.Hour, Tick: time.Minute}, nil)
	if err != nil || o.Ops[0].Own.Count() != 100 || !o.Accounting.Own || o.Accounting.Inspected != 100 {
		t.Fatalf("%d own times, accounting %+v, error %v: want all 100 operations inspected", o.Ops[0].Own.Count(), *o.Accounting, err)
	}
	own, _ := o.Ops[0].Own.Percentile(50)
	service, _ := o.Ops[0].Service.Percentile(50)
	slices.Sort(inst.took)
	ran := inst.took[len(inst.took)/2]
	t.Logf("own time p50 %v, service p50 %v, the thread ran %v, sources %v", time.Duration(own), time.Duration(service), ran, o.Accounting.Sources)
	if own < int64(time.Millisecond) || own > int64(ran+300*time.Microsecond) || own > service {
		t.Errorf("own time p50 %v, service p50 %v: want the %v that the thread ran", time.Duration(own), time.Duration(service), ran)
	}
}

// With more workers than CPUs, locking workers to threads would distort the measurement. The run
// must record no own times and give the reason.
func TestOwnTime_UnavailableWithMoreWorkersThanCPUs(t *testing.T) {
	inst := &finite{}
	inst.left.Store(100)
	o, err := Run(t.Context(), inst, Plan{Primary: "op", Workers: runtime.GOMAXPROCS(0) + 1, Duration: time.Minute}, nil)
	if err != nil || o.Accounting.Own || !strings.Contains(o.Accounting.Why, "CPUs") || o.Ops[0].Own.Count() != 0 || o.Ops[0].Service.Count() != 100 {
		t.Errorf("accounting %+v, %d own times of %d operations, error %v: want none, and why", *o.Accounting, o.Ops[0].Own.Count(), o.Ops[0].Service.Count(), err)
	}
}

func BenchmarkReading(b *testing.B) {
	source := newThreads()()
	if source == nil {
		b.Skip("no accounting of threads on this system")
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	defer source.close()
	clock := pace.NewClock()
	last := source.read(clock, reading{})
	for b.Loop() {
		last = source.read(clock, last)
	}
}
