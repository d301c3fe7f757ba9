package scenario

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"commitlab/bench/hist"
	"commitlab/bench/measure"
	"commitlab/bench/pace"
	"commitlab/bench/result"
	"commitlab/engine"
)

// rolling changes a Spec so that the store creates and deletes files several times per second.
func rolling(p *Spec) {
	p.Options.CommitLogFileBytes, p.Options.FlushInterval, p.Options.DeleteFileInterval = 64<<10, time.Millisecond, time.Millisecond
	p.MaxBytes = 2 << 20
}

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

// A boundedRetainer ends its run once the given numbers of commit log files have been started and
// deleted, so that a slow disk cannot fail the test.
type boundedRetainer struct {
	*retainer
	begun, destroyed int64
}

func (d boundedRetainer) Op(w *measure.Worker) error {
	if d.files.Load() >= d.destroyed && d.store.Snapshot().CommitLog.AppendedOffset >= d.begun*d.spec.Options.CommitLogFileBytes {
		return errBudgetUsed
	}
	return d.retainer.Op(w)
}

// In every destroy mode, old files are deleted during the run and each deletion is timed. Every
// append is classified as either during or outside a disturbance.
func TestRetention_DeletesFilesWhileAppending(t *testing.T) {
	s, err := Find("retention")
	if err != nil {
		t.Fatal(err)
	}
	pacer, err := pace.NewConstant(4000)
	if err != nil {
		t.Fatal(err)
	}
	for _, way := range []engine.DestroyMode{engine.DestroyInline, engine.DestroyBackground, engine.DestroyBlocking, engine.DestroyRecycle} {
		t.Run(string(way), func(t *testing.T) {
			spec := small(t, s, func(p *Spec) { rolling(p); p.MaxBytes = 256 << 20; p.Options.Destroy = way })
			instance := s.New(spec)
			sink := &lastCounters{marks: map[string]int{}}
			plan := measure.Plan{
				Primary: s.Ops[0], Ops: s.Ops[1:], Bystanders: s.Bystanders,
				Workers: spec.Writers, Pacer: pacer, Duration: time.Minute,
			}
			o, err := measure.Run(t.Context(), boundedRetainer{instance.(*retainer), 24, 8}, plan, sink)
			if err != nil || !strings.Contains(o.Reason, "byte budget used") && o.Status != result.Invalid {
				t.Fatalf("run ended %q: %s, %v", o.Status, o.Reason, err)
			}
			if serviceOf(t, o.Ops, "destroy.total").Count() < 5 || serviceOf(t, o.Ops, "roll").Count() < 20 {
				t.Errorf("%d files were deleted and %d started, want at least 5 and 20",
					serviceOf(t, o.Ops, "destroy.total").Count(), serviceOf(t, o.Ops, "roll").Count())
			}
			appends := serviceOf(t, o.Ops, "append").Count()
			inside, outside := serviceOf(t, o.Bystanders, "append.inside").Count(), serviceOf(t, o.Bystanders, "append.outside").Count()
			if inside+outside != appends || inside == 0 {
				t.Errorf("of %d appends, %d were during a disturbance and %d outside; want all classified and some during one", appends, inside, outside)
			}
			for _, name := range []string{"roll", "destroy.total"} {
				if sink.marks[name] < 5 {
					t.Errorf("%d marks of %q, want at least 5", sink.marks[name], name)
				}
			}
			if log := sink.last.CommitLog; log.MinOffset < 5*spec.Options.CommitLogFileBytes {
				t.Errorf("too few files were deleted: the commit log spans offsets %d to %d", log.MinOffset, log.AppendedOffset)
			}
		})
	}
}

// lastCounters is a result sink that keeps the store's last snapshot and counts the event marks by
// name.
type lastCounters struct {
	last  engine.Snapshot
	marks map[string]int
}

func (c *lastCounters) Tick(t result.Tick) error {
	c.last = t.Counters.(engine.Snapshot)
	for name, marks := range t.Marks {
		c.marks[name] += len(marks)
	}
	return nil
}

func (c *lastCounters) Outlier(result.Outlier) error { return nil }

func TestRetention_RunsWithoutDispatch(t *testing.T) {
	s, err := Find("retention")
	if err != nil {
		t.Fatal(err)
	}
	o, err := run(t, s, small(t, s, func(p *Spec) { rolling(p); p.Options.DisableDispatch = true }))
	if err != nil || o.Done == 0 || serviceOf(t, o.Ops, "lookup").Count() > 0 {
		t.Errorf("run ended %q, %v, with %d appends and %d lookups", o.Status, err, o.Done, serviceOf(t, o.Ops, "lookup").Count())
	}
}

// If the commit log grows far beyond its limit, the run ends early without failing.
func TestRetention_EndsWhenDeletionIsTooSlow(t *testing.T) {
	s, err := Find("retention")
	if err != nil {
		t.Fatal(err)
	}
	instance := s.New(small(t, s, rolling))
	if err := instance.Setup(t.Context()); err != nil {
		t.Fatal(err)
	}
	r := instance.(*retainer)
	r.maxSize = 1
	if r.Counters(); !errors.Is(r.Op(measure.NewWorker(0, 1, s.Ops[0], s.Ops[1:]...)), measure.ErrEnd) {
		t.Error("an append to a log that is too large does not end the run")
	}
	if err := errors.Join(r.Verify(t.Context()), r.Close()); err != nil {
		t.Error(err)
	}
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
		for range 4000 {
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
