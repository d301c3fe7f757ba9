package study

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"commitlab/bench/generator"
	"commitlab/bench/host"
	"commitlab/bench/result"
	"commitlab/bench/workload"
)

// An InputError means that a study or its options are invalid, or do not fit this machine. No
// result has been written.
type InputError struct{ Err error }

func (e InputError) Error() string { return e.Err.Error() }
func (e InputError) Unwrap() error { return e.Err }

// plan validates s and returns its plan, which is the content of study.json, for the machine that
// facts describes. The steps of the runs are left empty; chooseSteps adds them later.
func (s Spec) plan(facts host.Facts, o Options) (result.Study, error) {
	p := result.Study{
		Schema:       result.Schema,
		Name:         s.Name,
		Started:      time.Now().UTC(),
		Command:      o.Command,
		Version:      o.Version,
		Machine:      facts,
		Seed:         s.Seed,
		Schedule:     result.RandomSchedule,
		Shard:        o.Shard.String(),
		ExtraMetrics: s.Latencies,
		OnlyJobs:     !o.Jobs.selects(loadJob),
		Pressure:     s.Pressure.String(),
		Objective:    cmp.Or(s.Objective, result.DefaultObjective),
	}
	workloads, err := s.workloads()
	if err != nil {
		return p, err
	}
	w := workloads[0]
	s.planRates(&p, w, o)

	// The user is told all mistakes at once.
	var workloadErr, disksErr error
	p.Workload, workloadErr = describeWorkload(w)
	p.Disks, disksErr = parseDisks(s.Disks)
	p.Disks = underEach(p.Disks, s.pressures)
	p.Notes = s.notesOn(w)
	configsErr := s.planConfigs(&p, w)
	if configsErr == nil { // or else each value would repeat the error
		configsErr = s.planSweep(&p, workloads)
	}
	for i, c := range p.Configs {
		// Go records no commit in a Git worktree, but the facts know that of this program.
		if c.Build.Revision == "" && slices.Equal(c.Command, []string{o.Executable}) {
			p.Configs[i].Build = host.Build{Revision: facts.Revision, Modified: facts.Modified}
		}
	}
	machineErr := s.planMachine(&p)
	checkLocking(&p)
	return p, errors.Join(workloadErr, disksErr, checkName(s.Name), CheckBlocks(p.Blocks), machineErr,
		o.Shard.check(p.Blocks), configsErr)
}

// brokerFileBytes is the size of RocketMQ's log files. A workload with smaller ones is a small model.
const brokerFileBytes = 1 << 30

// notesOn returns what a reader must know about running s with the resolved workload w.
func (s Spec) notesOn(w workload.Spec) []string {
	notes := slices.Clone(w.Notes)
	if s.searches && !w.NeedsLadder() {
		notes = append(notes, "the workload gives its own rates, so the highest rate is not searched for; "+
			"add --rate max for that")
	}
	if w.FileSize < brokerFileBytes {
		notes = append(notes, s.smallModelNotes...)
	}
	return notes
}

// planRates records in p how many blocks are run, and whether they search for the highest rate.
func (s Spec) planRates(p *result.Study, w workload.Spec, o Options) {
	if w.NeedsLadder() { // the workload gives no rates
		// HoldDuration is how long a store must sustain a rate. Setting it enables the search.
		p.HoldDuration = cmp.Or(o.Hold, generator.LeastHold)
	}
	if len(w.StepLoads(nil)) == 1 && s.Sweep.Field == "" {
		p.Blocks = cmp.Or(s.Blocks, singleRateBlocks)
	} else {
		p.Blocks = cmp.Or(s.Blocks, multiRateBlocks)
	}
}

// describeWorkload returns the form of a workload that is stored with the results.
func describeWorkload(w workload.Spec) (result.Workload, error) {
	definition, err := json.Marshal(w) // if this fails, the other fields are still filled in
	return result.Workload{
		Name:          w.Name,
		Summary:       w.Summary(),
		BodyBytes:     w.BodySizes.Mean(),
		RecordBytes:   w.RecordBytes(),
		MessageBytes:  w.DiskBytesPerMessage(),
		LogBytes:      int64(w.LogSize),
		FileBytes:     int64(w.FileSize),
		LaggingShares: w.LaggingShares(),
		PeakRate:      w.PeakRate,
		Definition:    definition,
	}, err
}

// planMachine returns an error if the workload is too large for p.Machine. It also adds warnings to
// p: if syncs would not be durable, if the disk is too full for a store, and if the memory limit
// cannot be applied.
func (s Spec) planMachine(p *result.Study) error {
	facts := machineOfRuns(p)
	workloads, err := allWorkloadsOf(p)
	if err != nil {
		return err
	}
	usedPercent := 0
	for _, w := range workloads {
		if w.Sync && facts.Dir.InMemory() {
			const notDurable = "synchronous appends are not durable on %s; choose a directory on a disk with --dir"
			p.Notes = result.AppendNew(p.Notes, fmt.Sprintf(notDurable, facts.Dir.FileSystem))
		}
		usedPercent = max(usedPercent, facts.Dir.UsedPercent(w.DiskBytes()))
	}
	p.Notes = append(p.Notes, fullDiskNotes(p.Configs, usedPercent)...)
	limitNotApplied, fitErr := checkFit(p)
	startsStores := slices.ContainsFunc(s.Configs, func(c Config) bool { return c.Target == "" })
	if startsStores { // the memory limit never applies to a running broker
		p.NotInEffect = limitNotApplied
	}
	return errors.Join(fitErr, checkMemoryVaries(p))
}

// machineOfRuns returns the machine of p, without its volume if every run gets a new file system.
func machineOfRuns(p *result.Study) host.Facts {
	facts := p.Machine
	if !slices.ContainsFunc(p.Disks, isRealDisk) {
		facts.Dir = host.Volume{}
	}
	return facts
}

// allWorkloadsOf returns the workload of each configuration on each disk of p.
func allWorkloadsOf(p *result.Study) (all []workload.Spec, err error) {
	for _, d := range p.Disks {
		workloads, err := workloadsOf(p.On(d))
		if err != nil {
			return nil, err
		}
		all = append(all, workloads...)
	}
	return all, nil
}

// workloadsOf returns the workload of each configuration of p.
func workloadsOf(p result.Study) ([]workload.Spec, error) {
	workloads := make([]workload.Spec, len(p.Configs))
	for i, c := range p.Configs {
		if err := json.Unmarshal(p.WorkloadOf(c.Name).Definition, &workloads[i]); err != nil {
			return nil, fmt.Errorf("the workload of %s: %w", c.Name, err)
		}
	}
	return workloads, nil
}

// fullDiskNotes warns of the stores that behave differently on a disk with the given usage, however
// many bytes are free. No setting raises these two limits.
func fullDiskNotes(configs []result.Config, usedPercent int) (notes []string) {
	for _, c := range configs {
		var effect string
		switch base, _ := findBase(c.Base); { // other stores have no base
		case base.kind == javaStore && usedPercent > 90:
			effect = "above 90 % RocketMQ can reject all appends"
		case base.kind == engineStore && usedPercent > 98:
			effect = "above 98 % the appends of the Go store wait for each deletion"
		default:
			continue
		}
		const note = "the disk will be up to %d %% full, and %s; free some space, or choose another disk with --dir"
		notes = result.AppendNew(notes, fmt.Sprintf(note, usedPercent, effect))
	}
	return notes
}

// planConfigs adds the resolved configurations and their notes to p. It reports all invalid
// or duplicate configurations at once, and adds them too, so that the plan's other checks see them.
func (s Spec) planConfigs(p *result.Study, w workload.Spec) error {
	if len(s.Configs) == 0 {
		return errors.New("configs: got none, want at least one configuration")
	}
	var errs []error
	for _, c := range s.Configs {
		resolved, notes, err := c.resolve(w)
		if p.ConfigIndex(c.Name) >= 0 {
			err = errors.New("another configuration has the same name")
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("configuration %s: %w", c.Name, err))
		}
		p.Configs = append(p.Configs, resolved)
		p.Notes = append(p.Notes, notes...)
	}
	return errors.Join(errs...)
}

// checkFit returns an error if a workload of p is too large for its machine. If the machine cannot
// apply the workload's memory limit, missing says why.
func checkFit(p *result.Study) (missing []result.Shortfall, tooLarge error) {
	facts := machineOfRuns(p)
	for _, d := range p.Disks {
		workloads, err := workloadsOf(p.On(d))
		if err != nil {
			return nil, err
		}
		for _, w := range workloads {
			limit, _, notApplied := MemoryLimit(w, facts.Dir, allCanEvict(p.Configs))
			missing = result.AppendNew(missing, notApplied...)
			w.Memory = workload.Bytes(limit) // check only the limit that will be in effect
			err := w.CheckFits(facts)
			if d.Varied != nil {
				err = atValue(d.Varied.Value, err)
			}
			tooLarge = cmp.Or(tooLarge, err)
		}
	}
	return missing, tooLarge
}

// adaptPlanToMachine prepares the plan of an earlier study for the machine that facts describes. It
// checks again that the workload fits, and that memory can be limited and locked.
func adaptPlanToMachine(p result.Study, facts host.Facts) (result.Study, error) {
	if p.Disks[0].Condition.Workload != nil {
		return p, errors.New("its conditions have their own workloads, which this version can show but not run")
	}
	p.Machine = facts
	p.Schedule = result.RandomSchedule
	var err error
	p.NotInEffect, err = checkFit(&p) // replaces those of the earlier machine
	checkLocking(&p)
	return p, errors.Join(err, checkMemoryVaries(&p))
}

// planIdentity returns a key that is equal for two plans if they measure the same thing. The key
// ignores where and when the study runs, and which of its blocks (its shard). It also ignores the
// steps, because trial runs may choose them later.
func planIdentity(p result.Study) string {
	var disks []string
	for _, d := range p.Disks {
		disks = append(disks, d.Key())
	}
	// Definition is raw JSON. Marshal compacts it, so its indentation does not affect the key.
	// Marshal cannot fail for a plan that was decoded or validated.
	text, _ := json.Marshal([]any{
		p.Name, p.Seed, p.Blocks, p.Configs, disks, p.Workload.Definition,
		p.Pressure, p.Objective, p.HoldDuration, p.Schedule, p.OnlyJobs,
	})
	return string(text)
}
