package study

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"commitlab/bench/generator"
	"commitlab/bench/machine/host"
	"commitlab/bench/result"
	"commitlab/bench/workload"
)

// An InputError means that a study or its options are invalid, or do not fit this machine. No
// result has been written.
type InputError struct{ Err error }

func (e InputError) Error() string { return e.Err.Error() }
func (e InputError) Unwrap() error { return e.Err }

// plan validates s and returns its plan for a machine. The disks have no steps yet.
func (s Spec) plan(facts host.Facts, o Options) (result.Study, error) {
	p := result.Study{
		Schema: result.Schema, Name: s.Name, Started: time.Now().UTC(), Command: o.Command, Machine: facts,
		Seed: s.Seed, Blocks: cmp.Or(s.Blocks, ladderBlocks), Shard: o.Shard.String(), Latencies: s.Latencies,
		Pressure: s.Pressure.String(), Objective: cmp.Or(s.Objective, result.DefaultObjective),
	}
	// The pilot repeats a step that fails, which a running broker is spared.
	if s.TryRate > 0 && s.Workload.NeedsLadder() && slices.ContainsFunc(s.Configs, func(c Config) bool { return c.Target != "" }) {
		s.SetRates(workload.Rates{{PerSecond: s.TryRate}})
	}
	w, err := s.Workload.Resolve()
	if err != nil {
		return p, fmt.Errorf("workload: %w", err)
	}
	if w.NeedsLadder() {
		if p.TryRate = s.TryRate; p.TryRate == 0 {
			p.Hold = cmp.Or(o.Hold, generator.LeastHold)
		}
	}
	if p.TryRate > 0 || len(w.Loads(nil)) == 1 {
		p.Blocks = cmp.Or(s.Blocks, latencyBlocks)
	}
	definition, err := json.Marshal(w)
	p.Workload = result.Workload{
		Name: w.Name, Summary: w.Summary(), Definition: definition, LogBytes: int64(w.Log), FileBytes: int64(w.File), Peak: w.Peak,
		BodyBytes: w.Size.Mean(), RecordBytes: w.RecordBytes(), MessageBytes: w.MessageBytes(), LaggingShares: w.LaggingShares(),
	}
	var disksErr error
	if p.Disks, disksErr = parseDisks(s.Disks); !slices.ContainsFunc(p.Disks, isReal) {
		facts.Dir = host.Volume{} // no store will be there
	}
	if p.Notes = slices.Clone(w.Notes); w.Sync && inMemory(facts.Dir) {
		p.Notes = append(p.Notes, fmt.Sprintf("synchronous appends are not durable on %s; choose a directory on a disk with --dir", facts.Dir.FileSystem))
	}
	missing, fitErr := checkFit(w, facts)
	if slices.ContainsFunc(s.Configs, func(c Config) bool { return c.Target == "" }) {
		p.NotInEffect = missing
	}
	errs := []error{err, disksErr, checkName(s.Name), CheckBlocks(p.Blocks), fitErr}
	if o.Shard.Of > p.Blocks {
		errs = append(errs, fmt.Errorf("cannot divide %d blocks into %d shards; use fewer shards or more blocks", p.Blocks, o.Shard.Of))
	}
	if len(s.Configs) == 0 {
		errs = append(errs, errors.New("configs: got none, want at least one configuration"))
	}
	for _, c := range s.Configs {
		resolved, notes, err := c.resolve(w)
		if slices.ContainsFunc(p.Configs, func(other result.Config) bool { return other.Name == c.Name }) {
			err = errors.New("another configuration has the same name")
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("configuration %s: %w", c.Name, err))
		}
		p.Configs, p.Notes = append(p.Configs, resolved), append(p.Notes, notes...)
	}
	checkLocking(&p)
	if err := errors.Join(append(errs, p.CheckTechniques())...); err != nil || len(s.conditions) == 0 {
		return p, err
	}
	err = s.planConditions(&p, o)
	return p, err
}

// checkFit returns an error if a workload is too large for a machine. If its memory limit cannot be
// applied there, missing says why.
func checkFit(w workload.Spec, facts host.Facts) (missing []result.Shortfall, err error) {
	limit, missing := MemoryLimit(w, facts.Dir)
	w.Memory = workload.Bytes(limit)
	return missing, w.Fits(facts)
}

// movePlan returns the plan of an earlier study for a machine that may be another one.
func movePlan(p result.Study, facts host.Facts) (result.Study, error) {
	p.Machine = facts
	p.NotInEffect = nil
	setups, err := setupsOf(p)
	if err != nil {
		return p, err
	}
	for _, d := range setups {
		own := facts
		if !isReal(*d.Disk) {
			own.Dir = host.Volume{} // no store will be there
		}
		missing, err := checkFit(d.workload, own)
		if err != nil {
			return p, err
		}
		p.NotInEffect = result.AppendNew(p.NotInEffect, missing...)
	}
	checkLocking(&p)
	return p, nil
}

// identity returns the parts of a plan that its shards and a resumed study have in common, and that
// are known before the pilot.
func identity(p result.Study) string {
	var disks []any
	for _, d := range p.Disks {
		disks = append(disks, d.Name, d.Condition)
	}
	// Marshal also removes the indentation from the workload's definition. It cannot fail, because
	// the plan was either decoded or validated.
	text, _ := json.Marshal([]any{p.Name, p.Seed, p.Blocks, p.Configs, disks, p.Workload.Definition, p.Pressure, p.Objective, p.TryRate, p.Hold})
	return string(text)
}

func inMemory(v host.Volume) bool { return v.FileSystem == "tmpfs" || v.FileSystem == "ramfs" }
