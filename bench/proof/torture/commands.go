package torture

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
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

// These are the maintenance commands that the crash test kills in turn when Options.Commands is
// set.
const (
	repair        = "repair"
	deleteExpired = "delete-expired"
	deleteTopic   = "delete-topic"
)

var commands = []string{deleteTopic, repair, deleteExpired}

// A commandSpec tells a child process which maintenance command to run and when to kill itself.
type commandSpec struct {
	Name  string `json:"name"`
	Store string `json:"store"`
	// Call is the number of the disk call at which the process is killed, counting from 1. If
	// InSwap is set, counting starts once a repair has committed to swapping in its rebuilt
	// directories.
	Call   int64 `json:"call,omitempty"`
	InSwap bool  `json:"inSwap,omitempty"`
	// After, if positive, is a delay after which the process is killed, instead of at a chosen disk
	// call. This can interrupt the command between two disk calls.
	After time.Duration `json:"after,omitempty"`
}

// execute runs the maintenance command, killing the process at the point that c specifies. If the
// command completes, execute returns the number of disk calls counted.
func (c commandSpec) execute(ctx context.Context) (int64, error) {
	kill := func() {
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		select {}
	}
	var calls atomic.Int64
	faults := mmaptest.NewFaults(enginetest.OSDisk{}, mmap.OS)
	faults.SetRule(func(mmaptest.Op, string) error {
		if (!c.InSwap || enginetest.Layout(c.Store).StagingCommitted()) && calls.Add(1) == c.Call {
			kill()
		}
		return nil
	})
	if c.After > 0 {
		defer time.AfterFunc(c.After, kill).Stop()
	}
	store := engine.Offline{Dir: c.Store, Options: operatorOptions()}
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

// runCommands runs the variant of the crash test that kills maintenance commands.
func runCommands(ctx context.Context, o Options) (*Summary, error) {
	const name = "commands"
	if entries, _ := os.ReadDir(o.Dir); len(entries) > 1 || len(entries) == 1 && entries[0].Name() != name {
		return nil, fmt.Errorf("%w: %s must be empty or come from an earlier crash test with --commands", ErrDirectory, o.Dir)
	}
	from := max(o.From, 1)
	s := &Summary{Schema: Schema, Dir: o.Dir, Seed: o.Seed, From: from, Next: from, Kills: make(map[string]int), Violations: []Violation{}}
	r := &run{Options: o, dir: directory(filepath.Join(o.Dir, name)), summary: s}
	start := time.Now()
	defer func() { s.Seconds = time.Since(start).Seconds() }()
	for ; s.Rounds < o.Rounds && (s.Rounds == 0 || o.Duration == 0 || time.Since(start) < o.Duration); s.Next++ {
		round := Round{Number: s.Next, Command: commands[s.Next%len(commands)]}
		if o.Progress != nil {
			o.Progress(s.Rounds, round)
		}
		var v violations
		if err := r.commandRound(ctx, &v, round); err != nil {
			return s, fmt.Errorf("round %d: %w", round.Number, err)
		}
		if s.Rounds++; len(v) > 0 {
			return s, r.recordViolation(v, round)
		}
	}
	return s, nil
}

// commandRound writes a new store, kills a maintenance command running on it, and checks the store.
// If the command did not take effect, it is run again and must then succeed.
func (r *run) commandRound(ctx context.Context, v *violations, round Round) error {
	rng := rand.New(rand.NewPCG(r.Seed, uint64(round.Number)))
	layout := enginetest.Layout(r.dir.store())
	store, err := writeFixture(r.dir.store(), round.Command, rng)
	if err == nil {
		err = copyTree(r.dir.store(), r.dir.clone())
	}
	if err != nil {
		return err
	}
	r.summary.Acked += int64(len(store.messages))

	// Run the command on a copy first to measure its duration and count its disk calls, so that the
	// kill can be placed anywhere within it.
	mode := round.Number / len(commands) % 3
	c := commandSpec{Name: round.Command, Store: r.dir.clone(), InSwap: round.Command == repair && mode == 0}
	began := time.Now()
	calls, err := c.execute(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil || calls == 0 {
		v.add("uninterrupted trial run of %s failed: %d disk calls, error %v", c.Name, calls, err)
		return nil
	}
	if c.Store = r.dir.store(); mode == 2 {
		c.After = 1 + time.Duration(rng.Int64N(int64(time.Since(began))))
	} else {
		c.Call = 1 + rng.Int64N(calls)
	}
	before := dirStateOf(layout)
	killed, err := r.runCommandChild(ctx, v, c)
	if err != nil || len(*v) > 0 {
		return err
	}
	phase := "finished before the kill"
	if killed {
		phase = dirStateOf(layout).phase(c.Name, before, dirStateOf(enginetest.Layout(r.dir.clone())))
	}
	r.summary.Kills[c.Name+": "+phase]++
	if r.Fault == faultSwap && layout.StagingCommitted() {
		if err := os.RemoveAll(string(layout.Staging())); err != nil {
			return err
		}
	}

	done, err := store.check(ctx, v, &r.summary.Checks)
	if err == nil && !done && killed && len(*v) == 0 {
		if _, err := (commandSpec{Name: c.Name, Store: c.Store}).execute(ctx); err != nil && ctx.Err() == nil {
			v.add("%s failed when run again after the kill: %v", c.Name, err)
		}
		done, err = store.check(ctx, v, &r.summary.Checks)
	}
	if err == nil && !done {
		v.add("%s did not produce the expected final state (%s)", c.Name, phase)
	}
	return err
}

// runCommandChild runs a maintenance command in a child process and reports whether the process was
// killed before it finished.
func (r *run) runCommandChild(ctx context.Context, v *violations, c commandSpec) (killed bool, err error) {
	limited, cancel := context.WithTimeout(ctx, sessionTimeout)
	defer cancel()
	input, err := json.Marshal(childSpec{Command: &c})
	if err != nil {
		return false, err
	}
	cmd := r.Command(limited)
	cmd.Stdin = bytes.NewReader(input)
	output, err := cmd.CombinedOutput()
	switch {
	case ctx.Err() != nil:
		return false, ctx.Err()
	case cmd.ProcessState == nil:
		return false, err
	}
	killed = limited.Err() == nil && cmd.ProcessState.Sys().(syscall.WaitStatus).Signal() == syscall.SIGKILL
	if err != nil && !killed {
		v.add("the child process running %s failed: %v: %s", c.Name, errors.Join(err, limited.Err()), output)
	}
	return killed, nil
}

// A dirState summarizes the entries of a store directory, which show how far a maintenance command
// has progressed.
type dirState struct {
	open, staging, committed bool
	inodes                   []uint64 // inodes of the directories that a repair replaces
	files                    int      // number of commit log and consume queue files
}

func dirStateOf(l enginetest.Layout) dirState {
	f := dirState{open: exists(l.Abort()), staging: exists(string(l.Staging())), committed: l.StagingCommitted()}
	for _, dir := range []string{l.ConsumeQueueExt(), l.ConsumeQueue(), l.Index()} {
		if exists(dir) {
			f.inodes = append(f.inodes, fsutil.Inode(dir))
		}
	}
	for _, pattern := range []string{"commitlog/*", "consumequeue/*/*/*"} {
		files, _ := filepath.Glob(filepath.Join(string(l), pattern))
		f.files += len(files)
	}
	return f
}

// phase describes how far a maintenance command had progressed when it was killed. It compares the
// store directory with its state before the command and its state after an uninterrupted execution.
func (f dirState) phase(command string, before, complete dirState) string {
	old := 0
	for _, inode := range f.inodes {
		if slices.Contains(before.inodes, inode) {
			old++
		}
	}
	switch {
	case f.committed && old == len(f.inodes):
		return "killed after the commit point, before the directory swap"
	case f.committed && old > 0:
		return "killed during the directory swap"
	case f.committed:
		return "killed right after the directory swap"
	case old == 0:
		return "killed during the final cleanup"
	case f.staging:
		return "killed while rebuilding the queues and index"
	case command != repair && f.files == complete.files:
		return "killed after the last file was deleted"
	case f.files < before.files:
		return "killed between file deletions"
	case f.open:
		return "killed after opening the store, before deleting files"
	}
	return "killed while inspecting the store"
}
