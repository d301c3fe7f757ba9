package measure

import (
	"context"
	"errors"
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

// caused is a target in which every operation is slowed down by the same artificial cause. The
// prepare function, if set, arranges that cause.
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

// wantCause runs operations that are all slowed down by one cause, and requires that at least 90 %
// of the slow ones are attributed to it. Operations that spent most of their time preempted are
// ignored, unless preemption is the cause under test.
func wantCause(t *testing.T, cause string, operations int, inst *caused) {
	t.Helper()
	if source := newThreads()(); source == nil {
		t.Skip("the kernel keeps no accounting of a thread: no operation has a class")
	} else {
		source.close()
	}
	// A garbage collection would be a competing cause.
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	const enough = 20
	var all outliers
	plan := Plan{Primary: "op", Duration: time.Hour, Tick: 50 * ms, OutlierOver: slowAfter, OutlierLimit: operations}
	rounds := 0
	for ; len(all) < enough && rounds < 50; rounds++ { // a busy machine preempts most operations
		inst.n = uint64(operations) + 1
		if _, err := Run(t.Context(), inst, plan, &all); err != nil {
			t.Fatal(err)
		}
		all = slices.DeleteFunc(all, func(o result.Outlier) bool {
			machine := *o.OwnNs*2 <= o.EndNs-o.StartNs
			return machine != (cause == result.Preempted)
		})
	}
	classes := make(map[string]int)
	for _, o := range all {
		classes[o.Cause]++
	}
	t.Logf("classes of %d operations: %v", len(all), classes)
	if len(all) < enough {
		t.Fatalf("%d of %d operations met the cause, want %d", len(all), rounds*operations, enough)
	}
	if classes[cause]*10 < len(all)*9 {
		t.Errorf("%d of %d operations have the class %q, want 9 of 10; all: %v", classes[cause], len(all), cause, classes)
	}
}

// Another goroutine holds the lock from before each operation starts until 200 µs into it.
func TestCause_HeldLockIsBlockedOnLock(t *testing.T) {
	if runtime.GOMAXPROCS(0) < 2 {
		t.Skip("needs two CPUs, so that another goroutine can hold the lock while the operation runs")
	}
	if raceDetector {
		t.Skip("the race detector causes page faults within operations, which cannot be distinguished from waiting for the lock")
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
		op:      func() { started.Store(true); lock.Lock(); defer lock.Unlock() },
	})
}

// Each operation reads a page of a mapped file that is not in memory.
func TestCause_EvictedPageIsBlockedOnDisk(t *testing.T) {
	const pages, stride = 202, 1 << 20 // far enough apart to defeat read-ahead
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
	evict := func() error { // the kernel does not evict mapped pages
		return errors.Join(unix.Madvise(mapped, unix.MADV_DONTNEED), unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED))
	}
	evicted := false
	for tries := 0; tries < 100 && !evicted; tries++ { // a page that was just written may be in use
		if err := evict(); err != nil {
			t.Skipf("the file system evicts nothing: %v", err)
		}
		evicted = faultsMajor(func() { sum = mapped[0] })
	}
	if !evicted {
		t.Skip("the file system evicts nothing: the first page stays in memory")
	}
	next := 1
	wantCause(t, result.BlockedDisk, pages-2, &caused{
		prepare: func() {
			if next%pages == 0 {
				_ = evict() // it succeeded above
			}
		},
		op: func() { sum += mapped[next%pages*stride]; next++ },
	})
	if int(sum) != next%256 {
		t.Errorf("%d pages hold %d, want a one in each", next, sum)
	}
}

// faultsMajor reports whether calling f caused a major page fault.
func faultsMajor(f func()) bool {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	source, clock := newThreads()(), pace.NewClock()
	if source == nil {
		return true // cannot be checked
	}
	defer source.close()
	before := source.read(clock, reading{})
	f()
	return source.read(clock, before).minus(before).major > 0
}

func TestCause_ForcedGCIsGarbageCollection(t *testing.T) {
	wantCause(t, result.GarbageCollection, 100, &caused{op: runtime.GC})
}

// Each operation uses 10 ms of CPU time, which spans several time slices, while three busy
// processes per CPU compete with it.
func TestCause_CPUHogIsPreemption(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	for range 3 * runtime.NumCPU() {
		hog := exec.CommandContext(ctx, "sh", "-c", "while :; do :; done")
		if err := hog.Start(); err != nil {
			t.Fatal(err)
		}
		defer func() { _ = hog.Wait() }() // the process was killed, so Wait fails
	}
	defer stop()
	clock, files := pace.NewClock(), newThreads()
	burn := &burning{counted: counted{n: 1 << 62}, cpu: 10 * ms, clock: clock, files: files}
	wantCause(t, result.Preempted, 50, &caused{op: func() { _ = burn.Op(nil) }})
}
