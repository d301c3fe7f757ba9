package scenario

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/measure"
	"commitlab/bench/result"
	"commitlab/engine"
)

func serviceOf(t *testing.T, all []result.OpTimes, name string) *hist.Dist {
	t.Helper()
	for _, op := range all {
		if op.Name == name {
			return op.Service
		}
	}
	t.Fatalf("there is no operation %s", name)
	return nil
}

// A reader that holds a record delays the deletion of its file. After DestroyForceAfter the record
// is revoked, and the deletion completes when the reader releases it.
func TestDestroy_WaitsForAReader(t *testing.T) {
	s, err := Find("destroy")
	if err != nil {
		t.Fatal(err)
	}
	instance := s.New(small(t, s, func(p *Spec) {
		p.Options.CommitLogFileBytes, p.MaxBytes, p.Writers = 64<<10, 64<<10, 1
		p.Options.DestroyForceAfter, p.Options.CleanInterval = time.Millisecond, time.Millisecond
	}))
	if err := instance.Setup(t.Context()); err != nil {
		t.Fatal(err)
	}
	view, err := instance.(Holder).HoldOldest()
	if err != nil {
		t.Fatal(err)
	}
	released := make(chan error, 1)
	go func() {
		for range 60_000 {
			if time.Sleep(time.Millisecond); view.Revoked() {
				break
			}
		}
		var err error
		if !view.Revoked() {
			err = fmt.Errorf("the record at offset %d has not been revoked", view.PhysicalOffset)
		}
		view.Release()
		released <- err
	}()
	w := measure.NewWorker(0, 1, s.Ops[0], s.Ops[1:]...)
	if err := instance.Op(w); err != nil {
		t.Error(err)
	}
	if err := <-released; err != nil {
		t.Error(err)
	}
	if n := instance.(*destroyer).files.Load(); n < 1 {
		t.Errorf("%d files were deleted, want at least the one that the reader held", n)
	}
	if s := instance.(*destroyer).Storage(); s.OnDisk != 0 || s.Stored == 0 {
		t.Errorf("storage is %+v, want stored bytes but no disk usage", s)
	}
	if n := serviceOf(t, w.Observed(), "expire").Count(); n != 1 {
		t.Errorf("expire was observed %d times, want once", n)
	}
	if err := errors.Join(instance.Verify(t.Context()), instance.Close()); err != nil {
		t.Error(err)
	}
}

func TestDeletionTimer_SeparatesWaitsFromWork(t *testing.T) {
	type span struct {
		name     string
		from, to time.Duration
	}
	for mode, steps := range map[string][]span{
		"blocking, with a retry timer": {{engine.StepWait, 0, 30}, {engine.StepUnlink, 100, 103}, {engine.StepTotal, 0, 110}},
		"background":                   {{engine.StepUnlink, 0, 3}, {engine.StepWait, 0, 103}, {engine.StepTotal, 0, 110}},
	} {
		var timer deletionTimer
		start := time.Now()
		for _, s := range steps {
			work, wait, done := timer.add(engine.DestroyStep{Path: "f", Name: s.name, Start: start.Add(s.from), Duration: s.to - s.from})
			if done != (s.name == engine.StepTotal) || done && (work != 10 || wait != 100) {
				t.Errorf("%s, after %s: work %d, wait %d, done %v; want 10 and 100 at the end", mode, s.name, work, wait, done)
			}
		}
	}
}
