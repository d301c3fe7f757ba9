package commitlog

import (
	"errors"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"commitlab/engine/internal/putwait"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/message"
	"commitlab/engine/mmap/mmaptest"
)

func TestAsyncFlush_WaitsForPagesOrTime(t *testing.T) {
	l, _ := newLog(t, nil)
	f := &flusher{log: l, lastThoroughAt: start}
	step := func(after time.Duration) int {
		t.Helper()
		n, err := f.Step(start.Add(after))
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	mustAppend(t, l, 3*pageBytes)
	if n := step(time.Second); n != 0 || l.Flushed() != 0 {
		t.Errorf("three pages, a second: flushed %d", l.Flushed())
	}
	p := mustAppend(t, l, 10)
	if n := step(10 * time.Second); int64(n) != p.End() || l.Flushed() != p.End() {
		t.Errorf("after the thorough interval: %d, flushed %d, want %d", n, l.Flushed(), p.End())
	}
	for l.Appended()/pageBytes < l.Flushed()/pageBytes+4 {
		p = mustAppend(t, l, 1000)
	}
	if n := step(11 * time.Second); n == 0 || l.Flushed() != p.End() {
		t.Errorf("four pages: %d, flushed %d, want %d", n, l.Flushed(), p.End())
	}
	if n := step(time.Hour); n != 0 {
		t.Errorf("nothing to flush: %d", n)
	}
}

func TestFlushPolicy_FlushesEarlyForMemoryAndDescriptors(t *testing.T) {
	const mib = 1 << 20
	for _, c := range []struct{ cached, files, want int64 }{
		{mib, 100, 16 * mib},
		{80 * mib, 100, 20 * mib},
		{1 << 40, 100, 32 * mib},
		{1 << 40, 3, 3 * mib},
	} {
		p := newFlushPolicy(&Options{ColdAfterBytes: c.cached, Files: segment.Options{FileBytes: mib}})
		if s := (flushState{appended: c.want, maxUnflushedFiles: c.files}); !p.due(s) {
			t.Errorf("%+v: no flush is due", c)
		} else if s.flushed++; p.due(s) {
			t.Errorf("%+v: a flush is due earlier", c)
		}
	}
}

func TestCommit_WaitsForPagesOrTime(t *testing.T) {
	l, _ := newLog(t, func(o *Options) { o.SyncPath = segment.SyncPwrite })
	c := &committer{log: l, lastThoroughAt: start}
	p := mustAppend(t, l, 10)
	if n, err := c.Step(start.Add(199 * time.Millisecond)); n != 0 || err != nil || l.Committed() != 0 {
		t.Errorf("too early: %d, %v, committed %d", n, err, l.Committed())
	}
	if _, err := l.ReadRecord(&message.Record{}, nil, 0, 0); !errors.Is(err, ErrNotFound) {
		t.Errorf("record in a buffer: got %v, want ErrNotFound", err)
	}
	n, err := c.Step(start.Add(200 * time.Millisecond))
	if int64(n) != p.End() || err != nil || l.Committed() != p.End() {
		t.Errorf("after the interval: %d, %v, committed %d", n, err, l.Committed())
	}
	if l.Flushed() != 0 {
		t.Errorf("commit flushed up to %d", l.Flushed())
	}
	for range commitLeastPages + 1 {
		p = mustAppend(t, l, pageBytes-100)
	}
	if n, err := c.Step(start.Add(201 * time.Millisecond)); n == 0 || err != nil || l.Committed() != p.End() {
		t.Errorf("pages enough: %d, %v, committed %d, want %d", n, err, l.Committed(), p.End())
	}
}

// One sync completes all waiting appends.
func TestGroupSync_ServesAllWaitersWithOneSync(t *testing.T) {
	l, heap := newLog(t, func(o *Options) { o.SyncFlush = true })
	f := &flusher{log: l, lastThoroughAt: start}
	var rounds []*round
	for range 10 {
		mustAppend(t, l, 100)
		rounds = append(rounds, l.group.join(time.Hour))
	}
	before := syncs(heap)
	if n, err := f.Step(start); n != 10 || err != nil {
		t.Errorf("served %d, %v, want 10", n, err)
	}
	for _, r := range rounds {
		<-r.done
		if r.err != nil {
			t.Error(r.err)
		}
	}
	if n := syncs(heap) - before; n != 1 {
		t.Errorf("%d syncs, want one", n)
	}
	if s := l.Snapshot(); s.SyncGroups != 1 || s.GroupedAppends != 10 || s.FlushedOffset != s.AppendedOffset {
		t.Errorf("snapshot: %+v", s)
	}
	if n, err := f.Step(start.Add(time.Millisecond)); n != 0 || err != nil {
		t.Errorf("nobody waits: %d, %v", n, err)
	}
}

// A sync waits until the writers that the previous one woke have run, so that they can share it.
func TestGroupSync_WaitsForTheWritersOfThePreviousSync(t *testing.T) {
	l, _ := newLog(t, func(o *Options) { o.SyncFlush, o.SyncPath = true, segment.SyncPwrite })
	f := &flusher{log: l, lastThoroughAt: start}
	put := func() *round {
		mustAppend(t, l, 100)
		return l.group.join(time.Hour)
	}
	step := func(want int) {
		t.Helper()
		if n, err := f.Step(start); n != want || err != nil {
			t.Fatalf("served %d, %v, want %d", n, err, want)
		}
	}
	first, second := put(), put()
	step(2)
	first.leave()
	put()
	step(0)
	second.leave()
	put()
	step(2)
}

// Without periodic flushes, every sync depends on a wake-up. None may be lost.
func TestWaitDurable_NeedsNoPeriodicFlush(t *testing.T) {
	l, _ := newLog(t, func(o *Options) {
		o.SyncFlush = true
		o.SyncPath = segment.SyncPwrite
		o.FlushInterval = time.Hour
	})
	defer run(l.services.Flush).Stop()
	var writers sync.WaitGroup
	for w := range 8 {
		writers.Go(func() {
			for range 20 * w { // they finish at different times
				p, err := tryAppend(t, l, 10)
				if err == nil {
					err = l.WaitDurable(p.End(), putwait.Deadline{Timeout: time.Minute})
				}
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	writers.Wait()
	if err := l.Finish(); err != nil {
		t.Error(err)
	}
}

// Records that no append waits for are flushed periodically, as in asynchronous mode.
func TestGroupSync_FlushesPeriodicallyWithoutWaiters(t *testing.T) {
	l, _ := newLog(t, func(o *Options) { o.SyncFlush, o.FlushLeastPages = true, 2 })
	f := &flusher{log: l, lastThoroughAt: start, nextFlushAt: start.Add(l.opt.FlushInterval)}
	p := mustAppend(t, l, 5*testFileBytes/8)
	if n, err := f.Step(start.Add(l.opt.FlushInterval - 1)); n != 0 || err != nil {
		t.Errorf("too early after the last group: %d, %v", n, err)
	}
	if n, err := f.Step(start.Add(l.opt.FlushInterval)); int64(n) != p.End() || err != nil {
		t.Errorf("an interval after the last group: %d, %v, want %d", n, err, p.End())
	}
}

// If Flush cannot get a reference to a file, it must fail like any other failed sync and not
// advance the flushed offset.
func TestFlush_FailsOnAClosedFile(t *testing.T) {
	for _, path := range []segment.SyncPath{segment.SyncMsync, segment.SyncPwrite} {
		l, _ := newLog(t, func(o *Options) { o.SyncPath = path })
		first := mustAppend(t, l, 100)
		if err := l.Flush(); err != nil {
			t.Fatal(err)
		}
		durable := l.DurableMs()
		mustAppend(t, l, 100)
		l.files.Last().Shutdown()
		if err := l.Flush(); !errors.Is(err, segment.ErrClosed) {
			t.Errorf("%s: got %v, want that the file is closed", path, err)
		}
		if l.Flushed() != first.End() || l.DurableMs() != durable {
			t.Errorf("%s: flushed %d, durable up to %d ms; want %d, %d",
				path, l.Flushed(), l.DurableMs(), first.End(), durable)
		}
	}
}

// Appends that are waiting when the log stops, or that start to wait later, get the result of the
// final flush.
func TestGroup_CloseCompletesAllWaits(t *testing.T) {
	for _, outcome := range []error{nil, errInjected} {
		g := new(group)
		early := g.join(time.Hour)
		g.close(outcome)
		late := g.join(time.Hour)
		for _, r := range []*round{early, late} {
			select {
			case <-r.done:
			default:
				t.Fatal("an append is still waiting")
			}
			if r.err != outcome {
				t.Errorf("got %v, want %v", r.err, outcome)
			}
		}
	}
	empty := new(group)
	empty.close(nil)
	<-empty.join(time.Hour).done
}

// A caller that appended before the log stopped, but waits for the sync only afterwards, must get a
// result (see apache/rocketmq#574).
func TestWaitDurable_ReturnsAfterStop(t *testing.T) {
	for _, failure := range []error{nil, syscall.EIO} {
		l, heap := newLog(t, func(o *Options) { o.SyncFlush, o.FlushInterval = true, time.Hour })
		p := mustAppend(t, l, 10)
		if failure != nil {
			heap.Fail(failure, 1, mmaptest.OpSync, mmaptest.OpSyncData)
		}
		if err := l.Finish(); !errors.Is(err, failure) {
			t.Errorf("stop: got %v, want %v", err, failure)
		}
		select {
		case <-l.group.join(time.Hour).done:
		default:
			t.Fatal("an append that joins now would wait forever")
		}
		if err := l.WaitDurable(p.End(), putwait.Deadline{Timeout: time.Hour}); !errors.Is(err, failure) {
			t.Errorf("wait: got %v, want %v", err, failure)
		}
	}
}

// DurableMs must not cover an append in progress, which has an earlier store time but is not
// included in the sync.
func TestDurableMs_ExcludesAnAppendInProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, _ := newLog(t, nil)
		start := time.Now()
		mustAppend(t, l, 10)
		l.lock.Lock() // a batch reads the clock …
		time.Sleep(5 * time.Second)
		if err := l.Flush(); err != nil { // … and is not yet published when this sync begins
			t.Fatal(err)
		}
		l.lock.Unlock()
		if got, most := l.DurableMs(), start.UnixMilli(); got > most {
			t.Errorf("durable up to %d, but a record of %d may not be", got, most)
		}
		if err := l.Flush(); err != nil {
			t.Fatal(err)
		}
		if got, want := l.DurableMs(), start.Add(5*time.Second).UnixMilli(); got != want {
			t.Errorf("with nothing under way: durable up to %d, want %d", got, want)
		}
	})
}

// The checkpoint and all other callers wait until a flush ends.
func TestFlush_DoesNotFollowAFastWriter(t *testing.T) {
	l, heap := newLog(t, nil)
	for range 2 {
		mustAppend(t, l, testFileBytes*3/4)
	}
	end := l.LastFileEnd()
	heap.SetRule(func(op mmaptest.Op, _ string) error {
		if op == mmaptest.OpSync && l.LastFileEnd() < 10*end {
			mustAppend(t, l, testFileBytes*3/4)
		}
		return nil
	})
	if err := l.Flush(); err != nil || l.Flushed() != end {
		t.Errorf("flushed up to %d, want %d; error %v", l.Flushed(), end, err)
	}
}

func TestFlush_CrossesFiles(t *testing.T) {
	for _, path := range []segment.SyncPath{segment.SyncMsync, segment.SyncPwrite} {
		l, _ := newLog(t, func(o *Options) { o.SyncPath, o.TransientBuffers = path, 8 })
		var p Position
		for range 5 {
			p = mustAppend(t, l, testFileBytes*3/4)
		}
		if err := l.Flush(); err != nil {
			t.Fatal(err)
		}
		if l.Flushed() != p.End() || l.Committed() != p.End() {
			t.Errorf("%s: flushed %d, committed %d, want %d", path, l.Flushed(), l.Committed(), p.End())
		}
	}
}

func TestFlush_FailsPermanentlyAfterAFailedSync(t *testing.T) {
	l, heap := newLog(t, nil)
	mustAppend(t, l, 10)
	heap.Fail(syscall.EIO, 1, mmaptest.OpSync, mmaptest.OpSyncData)
	if err := l.Flush(); !errors.Is(err, ErrSyncFailed) || !errors.Is(err, syscall.EIO) {
		t.Fatalf("flush: got %v", err)
	}
	if err := l.Flush(); !errors.Is(err, ErrSyncFailed) || l.Flushed() != 0 || l.DurableMs() != 0 {
		t.Errorf("second flush: got %v, flushed %d, durable up to %d", err, l.Flushed(), l.DurableMs())
	}
	if _, err := tryAppend(t, l, 10); !errors.Is(err, ErrSyncFailed) {
		t.Errorf("append: got %v", err)
	}
	f := &flusher{log: l}
	if n, err := f.Step(start); n != 0 || err != nil {
		t.Errorf("Step after the failure: %d, %v", n, err)
	}
}

func syncs(heap *mmaptest.Heap) (n int) {
	for _, e := range heap.Trace() {
		if e.Op == mmaptest.OpSync || e.Op == mmaptest.OpSyncData {
			n++
		}
	}
	return n
}

// failingCheckpoint is a Checkpoint whose writes fail.
type failingCheckpoint struct{ err error }

func (c failingCheckpoint) NoteLogDurable(int64) error { return c.err }

// If the checkpoint cannot be written, Flush returns the error. The log remains usable, because the
// synced data is durable.
func TestFlush_ReportsACheckpointFailure(t *testing.T) {
	l, _ := newLog(t, func(o *Options) { o.Checkpoint = failingCheckpoint{errInjected} })
	p := mustAppend(t, l, 10)
	if err := l.Flush(); !errors.Is(err, errInjected) || errors.Is(err, ErrSyncFailed) {
		t.Errorf("got %v, want the checkpoint's error", err)
	}
	if got := l.Flushed(); got != p.End() {
		t.Errorf("durable up to %d, want %d", got, p.End())
	}
	if err := l.Flush(); err != nil {
		t.Errorf("a flush of nothing: %v", err)
	}
	mustAppend(t, l, 10)
}

// run starts a loop for a service, which then works only when it is woken.
func run(b Background) *service.Loop {
	options := service.Options{Interval: time.Hour, Waker: b.Waker, OnError: func(string, error) {}}
	loop := service.New(b.Service, options)
	loop.Start()
	return loop
}
