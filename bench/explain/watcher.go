package explain

import (
	"context"
	"fmt"
	"time"

	"github.com/prometheus/procfs"
)

// A Watcher traces a process that is already running. It changes nothing in that process, and its
// memory is bounded.
type Watcher struct {
	process procfs.Proc
	first   procfs.ProcStat
	tracer  *tracer
}

// Attach starts to trace a process. The ID of one of its threads selects it too. The error wraps
// [ErrUnavailable] or [ErrNoProcess]. The caller must call Wait.
func Attach(pid int) (*Watcher, error) {
	if err := Check(); err != nil {
		return nil, err
	}
	w := new(Watcher)
	if err := w.find(pid); err != nil {
		return nil, fmt.Errorf("%w: %d", ErrNoProcess, pid)
	}
	names, err := newSymbols()
	if err != nil {
		return nil, err
	}
	stalls := newTally()
	traces := func(pid uint32) bool { return int(pid) == w.process.PID }
	w.tracer, err = startTracer(names, w.process, traces, stalls, newThreadStalls(stalls).add)
	if err != nil {
		return nil, err
	}
	return w, nil
}

// find sets the process to which the thread with the given ID belongs.
func (w *Watcher) find(id int) error {
	thread, err := procfs.NewProc(id)
	if err != nil {
		return err
	}
	status, err := thread.NewStatus()
	if err != nil {
		return err
	}
	w.process, err = procfs.NewProc(status.TGID)
	if err != nil {
		return err
	}
	w.first, err = w.process.Stat()
	return err
}

// Name returns the name of the process, such as "java".
func (w *Watcher) Name() string { return w.first.Comm }

// Wait traces until the context ends or the process exits, and frees the Watcher. Call it once.
func (w *Watcher) Wait(ctx context.Context) *Explanation {
	exited := false
	for !exited && ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-time.After(100 * time.Millisecond):
			exited = w.exited()
		}
	}
	w.tracer.stop()
	e := w.tracer.explanation()
	e.Exited = exited
	return e
}

func (w *Watcher) exited() bool {
	stat, err := w.process.Stat()
	isZombie := stat.State == "Z" && stat.NumThreads <= 1
	pidReused := stat.Starttime != w.first.Starttime
	return err != nil || isZombie || pidReused
}
