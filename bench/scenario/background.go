package scenario

import (
	"path/filepath"
	"slices"
	"sync/atomic"

	"commitlab/bench/measure"
	"commitlab/bench/result"
	"commitlab/engine"
)

// background records what a store does beside the operations: the processor time of its
// services, when it synced, when its populate window was behind, and the steps of
// destroying files.
type background struct {
	events *measure.Events
	logDir string
	timed  bool              // the steps of destroying a file of the log are operations
	files  atomic.Int64      // of the log, destroyed
	window engine.StepReport // the last of the populate window; of its goroutine
}

// observe makes a store with these options report to a background, which has events of
// these operations.
func observe(o *Options, storeDir string, ops ...string) *background {
	b := &background{
		events: measure.NewEvents(ops...), logDir: filepath.Join(storeDir, "commitlog"),
		timed: slices.Contains(ops, stepOps[engine.StepTotal]),
	}
	o.OnStep, o.OnDestroy = b.stepped, b.destroyed
	return b
}

// Events are of the store that is observed.
func (b *background) Events() *measure.Events { return b.events }

// roles are the roles of the store's services in the cost of a run.
var roles = map[string]string{
	"flush": result.RoleFlush, "commit": result.RoleFlush, "queue-flush": result.RoleFlush,
	"index-sync": result.RoleFlush, "checkpoint": result.RoleFlush,
	"window": result.RolePopulate, "window-2": result.RolePopulate, "prealloc": result.RolePopulate,
	"dispatch": result.RoleDispatch, "schedule": result.RoleDispatch,
	"reaper": result.RoleDestroy, "clean": result.RoleDestroy,
}

// stepped receives each step of a service (engine.Options.OnStep). A window that was
// overtaken was behind at some time since its step before.
func (b *background) stepped(r engine.StepReport) {
	role, known := roles[r.Service]
	if known && r.CPU > 0 {
		b.events.AddCPUTime(role, r.CPU)
	}
	switch {
	case r.Service == "window":
		since := b.window.Start.Add(b.window.Took)
		b.window = r
		if r.Overtaken > 0 && !since.IsZero() {
			b.events.Disturb(result.Overtaken, result.Overtaken, since, r.Start.Add(r.Took).Sub(since))
		}
	case role == result.RoleFlush && r.Worked > 0:
		b.events.Disturb(result.SyncInProgress, result.SyncInProgress, r.Start, r.Took)
	}
}

// destroyed receives each step of destroying a file (engine.Options.OnDestroy). Steps
// that do work are disturbances. StepWait and StepTotal are not: for most of their time
// nothing happens. Files of queues and index disturb as well, but their steps are not
// timed, since these files have other sizes.
func (b *background) destroyed(step engine.DestroyStep) {
	op, ofLog := stepOps[step.Name], filepath.Dir(step.Path) == b.logDir
	if step.Name != engine.StepWait && step.Name != engine.StepTotal {
		b.events.Disturb(result.DestroyStep, op, step.Start, step.Duration)
	} else if ofLog {
		b.events.Mark(op, step.Start, step.Duration)
	}
	if !b.timed || !ofLog {
		return
	}
	b.events.Record(op, step.Start, step.Duration)
	if step.Name == engine.StepTotal {
		b.files.Add(1)
	}
}
