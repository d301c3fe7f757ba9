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

// The commands, which take turns.
const (
	repair        = "repair"
	deleteExpired = "delete-expired"
	deleteTopic   = "delete-topic"
)

var commands = []string{deleteTopic, repair, deleteExpired}

// A commandSpec tells a child which command to run and when to kill itself.
type commandSpec struct {
	Name  string `json:"name"`
	Store string `json:"store"`
	// Call is the call to the disk at which the process is killed, from 1. With InSwap only the
	// calls after the commit point of a repair count.
	Call   int64 `json:"call,omitempty"`
	InSwap bool  `json:"inSwap,omitempty"`
	// After is when the process is killed if Call is 0, which also reaches the places between calls.
	After time.Duration `json:"after,omitempty"`
}

// execute runs the command and returns how many calls to the disk count for Call.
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
		_, err = store.DeleteTopic(ctx, doomedTopic)
	}
	return calls.Load(), err
}

// runCommands is Run with Options.Commands.
func runCommands(ctx context.Context, o Options) (*Summary, error) {
	const name = "commands"
	if entries, _ := os.ReadDir(o.Dir); len(entries) > 1 || len(entries) == 1 && entries[0].Name() != name {
		return nil, fmt.Errorf("%w: %s is not empty, and not of an earlier run that killed commands", ErrDirectory, o.Dir)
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
			return s, r.violated(v, round)
		}
	}
	return s, nil
}

// commandRound writes a store, kills a command on it and checks the result. Then it repeats the
// command, which must reach the new state.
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

	// A rehearsal on the copy measures the command, so that the kill can fall anywhere in it.
	mode := round.Number / len(commands) % 3
	c := commandSpec{Name: round.Command, Store: r.dir.clone(), InSwap: round.Command == repair && mode == 0}
	began := time.Now()
	calls, err := c.execute(ctx)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil || calls == 0 {
		v.add("%s without a kill: %d calls to the disk, error %v", c.Name, calls, err)
		return nil
	}
	if c.Store = r.dir.store(); mode == 2 {
		c.After = 1 + time.Duration(rng.Int64N(int64(time.Since(began))))
	} else {
		c.Call = 1 + rng.Int64N(calls)
	}
	before := footprintOf(layout)
	killed, err := r.runCommandChild(ctx, v, c)
	if err != nil || len(*v) > 0 {
		return err
	}
	phase := "not killed: finished first"
	if killed {
		phase = footprintOf(layout).phase(c.Name, before, footprintOf(enginetest.Layout(r.dir.clone())))
	}
	r.summary.Kills[c.Name+", "+phase]++
	if r.Fault == FaultSwap && layout.StagingCommitted() {
		if err := os.RemoveAll(string(layout.Staging())); err != nil {
			return err
		}
	}

	done, err := store.check(ctx, v, &r.summary.Checks)
	if err == nil && !done && killed && len(*v) == 0 {
		if _, err := (commandSpec{Name: c.Name, Store: c.Store}).execute(ctx); err != nil && ctx.Err() == nil {
			v.add("%s after the kill: %v", c.Name, err)
		}
		done, err = store.check(ctx, v, &r.summary.Checks)
	}
	if err == nil && !done {
		v.add("%s did not reach the new state (kill: %s)", c.Name, phase)
	}
	return err
}

// runCommandChild runs a command in a child and reports whether the child was killed.
func (r *run) runCommandChild(ctx context.Context, v *violations, c commandSpec) (killed bool, err error) {
	limited, cancel := context.WithTimeout(ctx, lifeTimeout)
	defer cancel()
	input, err := json.Marshal(spec{Command: &c})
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
		v.add("%s ended with %v: %s", c.Name, errors.Join(err, limited.Err()), output)
	}
	return killed, nil
}

// A footprint is what the names in a store directory show of the progress of a command.
type footprint struct {
	open, staging, committed bool
	inodes                   []uint64 // of the directories that a repair replaces
	files                    int      // of the log and the queues
}

func footprintOf(l enginetest.Layout) footprint {
	f := footprint{open: exists(l.Abort()), staging: exists(string(l.Staging())), committed: l.StagingCommitted()}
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

// phase names where a command was killed, given the footprints before it and after a complete run.
func (f footprint) phase(command string, before, complete footprint) string {
	old := 0
	for _, inode := range f.inodes {
		if slices.Contains(before.inodes, inode) {
			old++
		}
	}
	switch {
	case f.committed && old == len(f.inodes):
		return "committed, nothing swapped yet"
	case f.committed && old > 0:
		return "committed, partly swapped"
	case f.committed:
		return "committed, all swapped"
	case old == 0:
		return "cleaning up after the swap"
	case f.staging:
		return "building"
	case command != repair && f.files == complete.files:
		return "after the last deletion"
	case f.files < before.files:
		return "between deletions"
	case f.open:
		return "opened, nothing deleted yet"
	}
	return "examining"
}
