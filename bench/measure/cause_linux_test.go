package measure

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// caused is a target whose operations each meet one artificial cause, which prepare
// sets up.
type caused struct {
	counted
	prepare func()
	op      func()
}

func (c *caused) Prepare(*Worker) {
	if c.prepare != nil {
		c.prepare()
	}
}

func (c *caused) Op(*Worker) error {
	c.op()
	if c.n--; c.n == 0 {
		return ErrEnd
	}
	return nil
}

// outliers is a Sink that keeps the outliers.
type outliers []result.Outlier

func (o *outliers) Tick(result.Tick) error { return nil }

func (o *outliers) Outlier(one result.Outlier) error {
	*o = append(*o, one)
	return nil
}

// wantCause runs operations that each meet a cause and requires that nine of ten of
// those have its class which took long and for the larger part by themselves. Where the
// machine took the larger part of an operation, the machine is its cause.
func wantCause(t *testing.T, cause string, operations int, inst *caused) {
	t.Helper()
	if source := newThreads()(); source == nil {
		t.Skip("the kernel keeps no accounting of a thread: no operation has a class")
	} else {
		source.close()
	}
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // a collection is a cause of its own
	const enough = 20
	inst.n = uint64(operations) + 1
	var all outliers
	plan := Plan{Primary: "op", Duration: time.Hour, Tick: 50 * ms, OutlierOver: slowAfter, OutlierLimit: operations}
	if _, err := Run(t.Context(), inst, plan, &all); err != nil {
		t.Fatal(err)
	}
	all = slices.DeleteFunc(all, func(o result.Outlier) bool {
		machine := *o.OwnNs*2 <= o.EndNs-o.StartNs
		return machine != (cause == result.Preempted)
	})
	classes := make(map[string]int)
	for _, o := range all {
		classes[o.Cause]++
	}
	t.Logf("classes of %d operations: %v", len(all), classes)
	if len(all) < enough {
		t.Fatalf("%d of %d operations met the cause, want %d", len(all), operations, enough)
	}
	if classes[cause]*10 < len(all)*9 {
		t.Errorf("%d of %d operations have the class %q, want 9 of 10; all: %v", classes[cause], len(all), cause, classes)
	}
}

// The lock is held from before the operation starts until 200 µs after.
func TestHeldLockIsBlockedOnALock(t *testing.T) {
	if runtime.GOMAXPROCS(0) < 2 {
		t.Skip("one processor: nobody else can hold a lock while the operation runs")
	}
	if raceDetector {
		t.Skip("the race detector maps memory of its own within operations: whether the lock or such a page blocked one is not known")
	}
	var lock sync.Mutex
	var started atomic.Bool
	take, taken := make(chan struct{}), make(chan struct{})
	defer close(take)
	go func() {
		for range take {
			lock.Lock()
			taken <- struct{}{}
			for !started.CompareAndSwap(true, false) {
			}
			for start := time.Now(); time.Since(start) < 200*time.Microsecond; {
			}
			lock.Unlock()
		}
	}()
	wantCause(t, result.BlockedLock, 100, &caused{
		prepare: func() { take <- struct{}{}; <-taken },
		op:      func() { started.Store(true); lock.Lock(); lock.Unlock() },
	})
}

// Each operation reads a page of a mapped file that is not in memory.
func TestEvictedPageIsBlockedOnDisk(t *testing.T) {
	const pages, stride = 202, 1 << 20 // far apart: no page is read ahead with another
	f, err := os.Create(filepath.Join(t.TempDir(), "evicted"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	page := make([]byte, os.Getpagesize())
	page[0] = 1
	for i := range int64(pages) {
		if _, err := f.WriteAt(page, i*stride); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.Truncate(pages * stride); err != nil {
		t.Fatal(err)
	}
	if err := f.Sync(); err != nil {
		t.Fatal(err)
	}
	mapped, err := unix.Mmap(int(f.Fd()), 0, pages*stride, unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Munmap(mapped)
	if err := unix.Madvise(mapped, unix.MADV_RANDOM); err != nil {
		t.Fatal(err)
	}
	sum := byte(0)
	evicted := false
	for tries := 0; tries < 100 && !evicted; tries++ { // a page that was just written may be in use
		if err := unix.Madvise(mapped, unix.MADV_DONTNEED); err != nil { // a mapped page is not evicted
			t.Fatal(err)
		}
		if err := unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED); err != nil {
			t.Skipf("the file system evicts nothing: %v", err)
		}
		evicted = faultsMajor(func() { sum = mapped[0] })
	}
	if !evicted {
		t.Skip("the file system evicts nothing: the first page stays in memory")
	}
	next := 1
	wantCause(t, result.BlockedDisk, pages-2, &caused{op: func() { sum += mapped[next*stride]; next++ }})
	if int(sum) != next%256 {
		t.Errorf("%d pages hold %d, want a one in each", next, sum)
	}
}

// faultsMajor reports whether a page had to be read for f.
func faultsMajor(f func()) bool {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	source, clock := newThreads()(), pace.NewClock()
	if source == nil {
		return true // not known
	}
	defer source.close()
	before := source.read(clock, reading{})
	f()
	return source.read(clock, before).minus(before).major > 0
}

func TestForcedCollectionIsGarbageCollection(t *testing.T) {
	wantCause(t, result.GarbageCollection, 100, &caused{op: runtime.GC})
}

// Each operation computes for 10 ms of its thread's CPU time, some time slices, beside
// three times as many programs as there are processors.
func TestHogIsPreemption(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	for range 3 * runtime.NumCPU() {
		hog := exec.CommandContext(ctx, "sh", "-c", "while :; do :; done")
		if err := hog.Start(); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = hog.Wait() }() // was killed
	}
	defer stop()
	clock, files := pace.NewClock(), newThreads()
	burn := &burning{counted: counted{n: 1 << 62}, cpu: 10 * ms, clock: clock, files: files}
	wantCause(t, result.Preempted, 50, &caused{op: func() { _ = burn.Op(nil) }})
}
