package study

import (
	"cmp"
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"time"

	"commitlab/bench/generator"
	"commitlab/bench/host"
	"commitlab/bench/machine"
	"commitlab/bench/machine/disk"
	"commitlab/bench/result"
)

// Options say where and how a study runs. The functions may be nil. They are called one at a time.
type Options struct {
	Out        string // parent of the result directory
	Dir        string // parent of the temporary stores; default: Out
	Executable string // loadgen, which serves the engine
	Command    string // the command line, for the record
	Version    string // of commitlab, for the record
	Shard      Shard
	// Resume continues the latest result in Out that has the same plan and machine, if there is
	// one.
	Resume bool
	// Hold, if not 0, replaces generator.LeastHold. It is only for tests.
	Hold      time.Duration
	Profiling Profiling
	Jobs      Jobs
	// StallThreshold raises the duration that a stall must exceed in a trace.
	StallThreshold time.Duration

	// CheckPlan can refuse a new or resumed study before its first run.
	CheckPlan func(result.Study) error
	// ConfirmLoad is told what the study will do to a running broker, before it connects. An error
	// ends the study. Without the function, no such broker is loaded.
	ConfirmLoad func(description string) error
	OnProgress  func(Progress)    // must not block, except when the Stage changes
	Note        func(line string) // something that the user should know
	// OnSaved is called after each run with the result so far, which is valid during the call.
	// Its runs have no intervals.
	OnSaved func(*result.Result, Progress)
}

// Progress says how far a study is.
type Progress struct {
	DoneRuns, TotalRuns int    // of this shard
	Stage               string // such as "pilot" or "block 2 of 6"
	Activity            string // such as "tuned: filling the log"

	DoneShare float64            // of the runs' time that has passed, from 0 to 1
	TimeLeft  time.Duration      // estimated; 0 if not known
	Run       generator.Snapshot // of the current activity; zero at its start
}

// Run performs a study and returns what it measured. A failed run is part of the result, not an
// error. If an error such as that of ctx stops the study after its directory was created, Run
// returns the result so far as well. It leaves no process or store behind.
//
// Before anything is written, it returns an [InputError] for an invalid study, and an error that
// wraps target.ErrUnavailable if none of the stores can run, or [ErrNoDisk].
func Run(ctx context.Context, s Spec, o Options) (*result.Result, error) {
	o.Dir = cmp.Or(o.Dir, o.Out)
	plan, err := s.plan(o.prepareMachine(), o)
	if err != nil {
		return nil, InputError{err}
	}
	if o.Resume {
		if path := o.findResumable(plan); path != "" {
			return resume(ctx, path, o)
		}
	}
	r, err := newRunner(ctx, plan, o)
	if err != nil {
		return nil, err
	}
	if err := o.checkOutDir(); err != nil {
		return nil, err
	}
	var finished []*result.Run // none, because the study is new
	r.announceCost(finished)
	if err := r.chooseSteps(ctx); err != nil {
		return nil, err
	}
	dir, err := result.Create(o.Out, r.plan)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	return r.runBlocks(ctx, dir, finished)
}

// checkOutDir returns an error unless o.Out is writable. It creates the directory if necessary.
func (o Options) checkOutDir() error {
	if err := checkWritable(o.Out); err != nil {
		return InputError{fmt.Errorf("cannot write results to %s: %w", o.Out, err)}
	}
	return nil
}

// prepareMachine removes the stores, cgroups and disks of killed studies, and then
// describes the machine.
func (o Options) prepareMachine() host.Facts {
	removed, err := RemoveStaleStores(o.Dir)
	for _, path := range removed {
		o.tellUser("removed %s, the store of a run that was killed", path)
	}
	if err != nil {
		o.tellUser("could not remove the stores of killed runs: %v", err)
	}
	// These two checks can change the limits of this process, so they must precede host.Collect.
	// Their errors are reported later, when the study is planned.
	_ = machine.CanLimitMemory() // removes stale cgroups, and may move this process to another cgroup
	_ = machine.CanLock(1)       // raises the limit on locked memory, whatever the size
	if err := disk.RemoveAbandoned(); err != nil {
		o.tellUser("could not remove the disks of killed runs: %v", err)
	}
	facts := host.Collect(o.Dir)
	if build, err := checksum(o.Executable); err != nil {
		facts.Unknown = append(facts.Unknown, "build: "+err.Error())
	} else {
		facts.Build = build
	}
	return facts
}

// checksum returns the CRC-32 of a file in hexadecimal.
func checksum(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	sum := crc32.NewIEEE()
	if _, err := io.Copy(sum, f); err != nil {
		return "", err
	}
	return fmt.Sprintf("%08x", sum.Sum32()), nil
}

func (o Options) tellUser(format string, args ...any) {
	if o.Note != nil {
		o.Note(fmt.Sprintf(format, args...))
	}
}
