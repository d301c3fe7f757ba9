package torture

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"commitlab/engine"
	"commitlab/engine/enginetest"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// A commandSpec tells a child process which store to repair and when to kill itself.
type commandSpec struct {
	StoreDir string `json:"store"`
	// KillAtCall is the number of the disk call at which the process is killed, counting from 1. If
	// KillInRemoval is set, only the calls during the removal of the old files count.
	KillAtCall    int64 `json:"call,omitempty"`
	KillInRemoval bool  `json:"inRemoval,omitempty"`
	// KillAfter, if positive, is a delay after which the process is killed, instead of at a chosen
	// disk call. This can interrupt the command between two disk calls.
	KillAfter time.Duration `json:"after,omitempty"`
}

// execute runs the repair, killing the process at the point that c specifies. If the
// command completes, execute returns the number of disk calls counted.
func (c commandSpec) execute(ctx context.Context) (int64, error) {
	kill := func() {
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		select {} // until the signal takes effect
	}
	var calls atomic.Int64
	faults := mmaptest.NewFaults(enginetest.OSDisk{}, mmap.OS)
	faults.SetRule(func(mmaptest.Op, string) error {
		if c.KillInRemoval && !inRemoval(enginetest.Layout(c.StoreDir)) {
			return nil
		}
		if calls.Add(1) == c.KillAtCall {
			kill()
		}
		return nil
	})
	if c.KillAfter > 0 {
		timer := time.AfterFunc(c.KillAfter, kill)
		defer timer.Stop()
	}
	_, err := engine.Repair(ctx, c.StoreDir, enginetest.WithSystem(operatorOptions(), faults, faults))
	return calls.Load(), err
}

// prepareForCommands checks that d can be the working directory for rounds that kill
// repairs: its parent must hold nothing else. It returns the first round to run, which is at least
// 1. The returned list of verified records is empty, because each round writes a new store.
func (d directory) prepareForCommands(seed uint64, round int) (int, *ledger, error) {
	parent := filepath.Dir(string(d))
	entries, _ := os.ReadDir(parent) // the parent may not exist yet
	holdsOnlyD := len(entries) == 1 && exists(string(d))
	if len(entries) > 0 && !holdsOnlyD {
		return 0, nil, fmt.Errorf("%w: %s must be empty or come from an earlier crash test with --commands",
			ErrDirectory, parent)
	}
	return max(round, 1), newLedger(seed), nil
}

const killedInRemoval = "killed while removing the old files"

// runCommandRound writes a new store, kills a repair running on it, and checks the
// store. Either the repair has changed nothing, or Open must finish it.
func (r *run) runCommandRound(ctx context.Context, v *violations, round Round) error {
	rng := rand.New(rand.NewPCG(r.Seed, uint64(round.Number)))
	layout := enginetest.Layout(r.dir.storePath())
	store, err := writeFixture(r.dir.storePath(), rng)
	if err != nil {
		return err
	}
	r.summary.Acked += int64(len(store.messages))
	command, err := r.planKill(ctx, v, round, rng)
	if err != nil || v.failed() {
		return err
	}

	before, err := readTree(store.dir)
	if err != nil {
		return err
	}
	h := &history{childSpec: childSpec{Command: &command}}
	if err := runChild(ctx, v, h, r.content, r.ChildCommand); err != nil || v.failed() {
		return err
	}
	after, err := readTree(store.dir)
	if err != nil {
		return err
	}
	switch {
	case h.finishedCleanly:
		r.summary.Kills["finished before the kill"]++
	case maps.Equal(before, after):
		r.summary.Kills["killed before its first change"]++
		return nil
	case inRemoval(layout):
		r.summary.Kills[killedInRemoval]++
	default:
		r.summary.Kills["killed after removing the old files"]++
	}
	if r.Fault == faultAbandonRepair && inRemoval(layout) {
		if err := os.Remove(layout.RebuildPath()); err != nil {
			return err
		}
	}
	return store.check(ctx, v, &r.summary.Checks)
}

// inRemoval reports whether a repair has set its marker, and has not begun to rebuild.
func inRemoval(l enginetest.Layout) bool { return exists(l.RebuildPath()) && !exists(l.AbortPath()) }

// readTree returns the contents of all files under dir, by path.
func readTree(dir string) (map[string]string, error) {
	files := make(map[string]string)
	err := filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(path)
		files[path] = string(data)
		return err
	})
	return files, err
}

// The ways to choose the moment at which a repair is killed. The rounds use them in turn.
const (
	killInRemoval = iota
	killAtCall
	killAfterDelay
	killModes
)

// planKill chooses when to kill the round's command. It first runs the command on a copy of the
// store, to measure its duration and count its disk calls. A failure of that trial is added to v,
// and is not returned as an error.
func (r *run) planKill(ctx context.Context, v *violations, round Round, rng *rand.Rand) (commandSpec, error) {
	mode := (round.Number - 1) % killModes
	command := commandSpec{StoreDir: r.dir.clonePath(), KillInRemoval: mode == killInRemoval}
	if err := copyTree(r.dir.storePath(), command.StoreDir); err != nil {
		return command, err
	}
	began := time.Now()
	calls, err := command.execute(ctx)
	if ctx.Err() != nil {
		return command, ctx.Err()
	}
	if err != nil || calls == 0 {
		v.failf("uninterrupted trial run of the repair failed: %d disk calls, error %v", calls, err)
		return command, nil
	}

	command.StoreDir = r.dir.storePath()
	if mode == killAfterDelay {
		trialTime := time.Since(began)
		command.KillAfter = 1 + time.Duration(rng.Int64N(int64(trialTime))) // 0 would mean no kill
	} else {
		command.KillAtCall = 1 + rng.Int64N(calls) // calls are counted from 1
	}
	return command, nil
}
