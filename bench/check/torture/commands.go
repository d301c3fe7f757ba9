package torture

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"commitlab/engine"
	"commitlab/engine/enginetest"
	"commitlab/engine/fsutil"
	"commitlab/engine/mmap"
	"commitlab/engine/mmap/mmaptest"
)

// These are the maintenance commands that the crash test kills in turn when Options.KillCommands is
// set.
const (
	repair        = "repair"
	deleteExpired = "delete-expired"
	deleteTopic   = "delete-topic"
)

var commands = []string{deleteTopic, repair, deleteExpired}

// A commandSpec tells a child process which maintenance command to run and when to kill itself.
type commandSpec struct {
	Name     string `json:"name"`
	StoreDir string `json:"store"`
	// KillAtCall is the number of the disk call at which the process is killed, counting from 1. If
	// KillInSwap is set, counting starts once a repair has committed to swapping in its rebuilt
	// directories.
	KillAtCall int64 `json:"call,omitempty"`
	KillInSwap bool  `json:"inSwap,omitempty"`
	// KillAfter, if positive, is a delay after which the process is killed, instead of at a chosen
	// disk call. This can interrupt the command between two disk calls.
	KillAfter time.Duration `json:"after,omitempty"`
}

// execute runs the maintenance command, killing the process at the point that c specifies. If the
// command completes, execute returns the number of disk calls counted.
func (c commandSpec) execute(ctx context.Context) (int64, error) {
	kill := func() {
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		select {} // until the signal takes effect
	}
	var calls atomic.Int64
	faults := mmaptest.NewFaults(enginetest.OSDisk{}, mmap.OS)
	faults.SetRule(func(mmaptest.Op, string) error {
		if c.KillInSwap && !enginetest.Layout(c.StoreDir).StagingCommitted() {
			return nil // count only after the repair has committed to swapping directories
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
	store := engine.Offline{Dir: c.StoreDir, Options: operatorOptions()}
	store.Options = enginetest.WithSystem(store.Options, faults, faults)
	var err error
	switch c.Name {
	case repair:
		_, err = store.Repair(ctx)
	case deleteExpired:
		_, err = store.DeleteExpired(ctx)
	case deleteTopic:
		_, err = store.DeleteTopic(ctx, topicToDelete)
	}
	return calls.Load(), err
}

// prepareForCommands checks that d can be the working directory for rounds that kill maintenance
// commands: its parent must hold nothing else. It returns the first round to run, which is at least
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

// runCommandRound writes a new store, kills a maintenance command running on it, and checks the
// store. If the command did not take effect, it is run again and must then succeed.
func (r *run) runCommandRound(ctx context.Context, v *violations, round Round) error {
	rng := rand.New(rand.NewPCG(r.Seed, uint64(round.Number)))
	layout := enginetest.Layout(r.dir.storePath())
	store, err := writeFixture(r.dir.storePath(), round.Command, rng)
	if err != nil {
		return err
	}
	r.summary.Acked += int64(len(store.messages))
	command, err := r.planKill(ctx, v, round, rng)
	if err != nil || v.failed() {
		return err
	}

	oldInodes := queueAndIndexInodes(layout)
	h := &history{childSpec: childSpec{Command: &command}}
	if err := runChild(ctx, v, h, r.content, r.ChildCommand); err != nil || v.failed() {
		return err
	}
	killed := !h.finishedCleanly
	phase := "finished before the kill"
	if killed {
		phase = killPhase(layout, oldInodes)
	}
	r.summary.Kills[command.Name+": "+phase]++
	// To test the check itself, faultAbandonSwap deletes the directories that a killed repair had
	// rebuilt and was about to swap in.
	if r.Fault == faultAbandonSwap && layout.StagingCommitted() {
		if err := os.RemoveAll(string(layout.Staging())); err != nil {
			return err
		}
	}

	tookEffect, err := store.check(ctx, v, &r.summary.Checks)
	if err == nil && killed && !tookEffect && !v.failed() {
		command.rerunWithoutKill(ctx, v)
		tookEffect, err = store.check(ctx, v, &r.summary.Checks)
	}
	if err != nil {
		return err
	}
	if !tookEffect {
		v.failf("%s did not produce the expected final state (%s)", command.Name, phase)
	}
	return nil
}

// rerunWithoutKill runs the command again in this process, and adds any failure to v.
func (c commandSpec) rerunWithoutKill(ctx context.Context, v *violations) {
	retry := commandSpec{Name: c.Name, StoreDir: c.StoreDir}
	if _, err := retry.execute(ctx); err != nil && ctx.Err() == nil {
		v.failf("%s failed when run again after the kill: %v", c.Name, err)
	}
}

// The ways to choose the moment at which a command is killed. Each command uses them in turn.
const (
	killInSwap = iota // like killAtCall for a command other than repair
	killAtCall
	killAfterDelay
	killModes
)

// planKill chooses when to kill the round's command. It first runs the command on a copy of the
// store, to measure its duration and count its disk calls. A failure of that trial is added to v,
// and is not returned as an error.
func (r *run) planKill(ctx context.Context, v *violations, round Round, rng *rand.Rand) (commandSpec, error) {
	cycle := round.Number / len(commands) // each cycle runs every command once
	mode := cycle % killModes
	command := commandSpec{Name: round.Command, StoreDir: r.dir.clonePath()}
	command.KillInSwap = round.Command == repair && mode == killInSwap
	if err := copyTree(r.dir.storePath(), command.StoreDir); err != nil {
		return command, err
	}
	began := time.Now()
	calls, err := command.execute(ctx)
	if ctx.Err() != nil {
		return command, ctx.Err()
	}
	if err != nil || calls == 0 {
		v.failf("uninterrupted trial run of %s failed: %d disk calls, error %v", command.Name, calls, err)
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

// queueAndIndexInodes returns the inodes of the directories that a repair replaces.
func queueAndIndexInodes(l enginetest.Layout) (inodes []uint64) {
	for _, dir := range []string{l.ConsumeQueueExtDir(), l.ConsumeQueueDir(), l.IndexDir()} {
		if exists(dir) {
			inodes = append(inodes, fsutil.Inode(dir))
		}
	}
	return inodes
}

// killPhase describes how far a maintenance command had got when it was killed. A repair builds new
// queue and index directories in a staging directory, and then swaps them in one by one. oldInodes
// identifies the original directories, so a mix of old and new inodes shows an unfinished swap.
func killPhase(l enginetest.Layout, oldInodes []uint64) string {
	var hasOldDir, hasNewDir bool
	for _, inode := range queueAndIndexInodes(l) {
		if slices.Contains(oldInodes, inode) {
			hasOldDir = true
		} else {
			hasNewDir = true
		}
	}
	switch {
	case l.StagingCommitted() && hasOldDir && hasNewDir:
		return "killed during the directory swap"
	case exists(l.AbortPath()) || exists(string(l.Staging())): // the abort file marks an unclosed store
		return "killed while changing the store"
	}
	return "killed before or after its changes"
}
