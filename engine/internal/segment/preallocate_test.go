package segment

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"commitlab/engine/mmap/mmaptest"
)

func TestPrealloc_CreatesTheFileInAdvance(t *testing.T) {
	o, _ := newOptions()
	woken := 0
	p := NewPrealloc(t.TempDir(), o, func() { woken++ })
	if n, err := p.Step(start); n != 0 || err != nil {
		t.Errorf("nothing asked for: %d, %v", n, err)
	}
	p.RequestAfter(nil)
	if woken != 1 {
		t.Errorf("woken %d times, want once", woken)
	}
	for _, want := range []int{1, 0} { // only one file is created in advance
		if n, err := p.Step(start); n != want || err != nil {
			t.Fatalf("step: %d, %v, want %d", n, err, want)
		}
	}
	f, err := p.Take(0, nil)
	if err != nil || f.Base() != 0 {
		t.Fatalf("take: %v, %v", f, err)
	}
	defer f.Shutdown()
	if err := p.Stop(); err != nil {
		t.Error(err)
	}
	if !exists(f.Path()) {
		t.Error("Stop removed a file that was taken")
	}
}

// Take waits for a file that is still being created. If creation fails, callers get the error
// immediately, retries are rate-limited, and the first retry after the delay can succeed.
func TestPrealloc_ReportsFailureAndRetries(t *testing.T) {
	o, heap := newOptions()
	var p *Prealloc
	steps := make(chan struct{}, 16)
	p = NewPrealloc(t.TempDir(), o, func() { steps <- struct{}{} })
	var running sync.WaitGroup
	running.Go(func() {
		for range steps {
			p.Step(time.Now())
		}
	})
	heap.Fail(errInjected, 1, mmaptest.OpAllocate)
	if _, err := p.Take(0, nil); !errors.Is(err, errInjected) {
		t.Errorf("first take: got %v, want the failure", err)
	}
	attempts := count(heap, mmaptest.OpAllocate)
	if _, err := p.Take(0, nil); err != nil && !errors.Is(err, errInjected) {
		t.Errorf("second take: %v", err)
	} else if err != nil && count(heap, mmaptest.OpAllocate) != attempts {
		t.Error("second take was refused after another attempt")
	}
	var f *File
	var err error
	for f == nil { // let the retry delay expire
		if f, err = p.Take(0, nil); err != nil && !errors.Is(err, errInjected) {
			t.Fatal(err)
		}
	}
	f.Shutdown()
	close(steps)
	running.Wait()
}

func TestPrealloc_ReportsAFailureToACallerThatWakesLate(t *testing.T) {
	o, heap := newOptions()
	var p *Prealloc
	p = NewPrealloc(t.TempDir(), o, func() { p.Step(time.Now().Add(-time.Hour)) })
	defer p.Stop()
	heap.Fail(errInjected, 1, mmaptest.OpAllocate)
	if _, err := p.Take(0, nil); !errors.Is(err, errInjected) {
		t.Errorf("got %v, want the failure", err)
	}
}

func TestPrealloc_StopEndsWaitsAndDeletesTheFile(t *testing.T) {
	o, _ := newOptions()
	dir := t.TempDir()
	waiting := make(chan struct{}, 1)
	p := NewPrealloc(dir, o, func() { waiting <- struct{}{} })
	result := make(chan error)
	go func() {
		_, err := p.Take(0, nil)
		result <- err
	}()
	<-waiting
	if err := p.Stop(); err != nil {
		t.Fatal(err)
	}
	if err := <-result; !errors.Is(err, ErrPreallocStopped) {
		t.Errorf("take: got %v, want ErrPreallocStopped", err)
	}

	p = NewPrealloc(dir, o, func() {})
	p.RequestAfter(nil)
	if _, err := p.Step(start); err != nil {
		t.Fatal(err)
	}
	if err := p.Stop(); err != nil {
		t.Fatal(err)
	}
	if left := entries(t, dir); len(left) != 0 {
		t.Errorf("Stop left %v", left)
	}
	if n, err := p.Step(start); n != 0 || err != nil || len(entries(t, dir)) != 0 {
		t.Errorf("step after Stop: %d, %v, %v", n, err, entries(t, dir))
	}
}

// A file that is being created when Stop is called is deleted.
func TestPrealloc_DeletesAFileCreatedDuringStop(t *testing.T) {
	o, heap := newOptions()
	dir := t.TempDir()
	var p *Prealloc
	heap.SetRule(func(op mmaptest.Op, _ string) error {
		if op == mmaptest.OpSyncFile {
			if err := p.Stop(); err != nil {
				t.Error(err)
			}
		}
		return nil
	})
	p = NewPrealloc(dir, o, func() {})
	p.RequestAfter(nil)
	if _, err := p.Step(start); err != nil {
		t.Fatal(err)
	}
	if left := entries(t, dir); len(left) != 0 {
		t.Errorf("left %v", left)
	}
}

// The next Step unlocks the pages of a full file (see apache/rocketmq#6209).
func TestPrealloc_UnlocksFullFiles(t *testing.T) {
	o, heap := newOptions()
	o.MemoryLock = true
	p := NewPrealloc(t.TempDir(), o, func() {})
	f := newFileAt(t, o, 0)
	p.UnlockFullFile(f)
	if n, err := p.Step(start); n != 1 || err != nil {
		t.Errorf("step: %d, %v", n, err)
	}
	got := ops(heap, mmaptest.OpLock, mmaptest.OpUnlock)
	if !slices.Equal(got, []mmaptest.Op{mmaptest.OpLock, mmaptest.OpUnlock}) {
		t.Errorf("got %v, want a lock and an unlock", got)
	}
}

func TestPrealloc_WaitsUntilTheWriterIsPastTheFirstStride(t *testing.T) {
	o, _ := newOptions()
	o.FileBytes = 8 * StrideBytes
	tail, p := newFileAt(t, o, o.FileBytes), NewPrealloc(t.TempDir(), o, func() {})
	p.RequestAfter(tail)
	for _, want := range []int{0, 1} {
		appendBytes(t, tail, StrideBytes/2, 1)
		if n, err := p.Step(start); n != want || err != nil {
			t.Errorf("after %d bytes: created %d files, %v; want %d", tail.WritePosition(), n, err, want)
		}
	}
	if err := p.Stop(); err != nil {
		t.Error(err)
	}
}
