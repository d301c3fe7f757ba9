package study

import (
	"errors"
	"fmt"
	"slices"

	"commitlab/bench/host"
	"commitlab/bench/machine"
	"commitlab/bench/result"
	"commitlab/bench/target/enginestore"
	"commitlab/bench/workload"
)

// shortfallsIn extracts from err the description of a feature that this machine does not provide,
// such as mlock. It returns a list of one, for appending, or nil if err wraps no result.Shortfall.
func shortfallsIn(err error) []result.Shortfall {
	if s, ok := errors.AsType[result.Shortfall](err); ok {
		return []result.Shortfall{s}
	}
	return nil
}

// MemoryLimit returns the limit in bytes for a store on the given volume, or 0 for none. If no cgroup
// can enforce the limit, it chooses eviction, provided that canEvict is set. If a limit is wanted
// but cannot be applied, missing says why.
func MemoryLimit(w workload.Spec, v host.Volume, canEvict bool) (limit int64, evict bool, missing []result.Shortfall) {
	switch {
	case w.Memory == 0:
		return 0, false, nil
	case v.InMemory():
		return 0, false, []result.Shortfall{{
			Feature: result.MemoryLimit,
			Reason:  "files on " + v.FileSystem + " cannot be evicted",
			Remedy:  "choose a directory on a disk with --dir",
		}}
	}
	noCgroup := shortfallsIn(machine.CanLimitMemory())
	if noCgroup != nil && !canEvict {
		noCgroup[0].Reason += ", and eviction works only for the built-in Go stores"
		return 0, false, noCgroup
	}
	return int64(w.Memory), noCgroup != nil, nil
}

// checkStaleCache returns an error if a store is to start with a stale cache, and will have no
// cgroup. The pages would then fill the memory of the whole machine.
func (r *runner) checkStaleCache(s store) error {
	if !slices.ContainsFunc(r.plan.Disks, func(d result.Disk) bool { return s.pressures[d.Key()].StaleCache }) {
		return nil
	}
	if slices.ContainsFunc(r.plan.Disks, func(d result.Disk) bool { return s.workloads[d.Key()].Memory == 0 }) {
		return errors.New("the workload has no memory limit; set one with --memory")
	}
	if v := r.plan.Machine.Dir; v.InMemory() && slices.ContainsFunc(r.plan.Disks, isRealDisk) {
		return fmt.Errorf("files on %s have no memory limit; choose a directory on a disk with --dir", v.FileSystem)
	}
	if noCgroup := shortfallsIn(machine.CanLimitMemory()); noCgroup != nil {
		return fmt.Errorf("%s; %s", noCgroup[0].Reason, noCgroup[0].Remedy)
	}
	return nil
}

// allCanEvict reports whether eviction can limit the memory of every configuration. To limit only
// some of them would be unfair.
func allCanEvict(configs []result.Config) bool {
	for _, c := range configs {
		if len(c.Command) > 0 && servesEngine(c.Command) {
			continue
		}
		if base, err := findBase(c.Base); err != nil || base.kind == javaStore || len(c.Command) > 0 {
			return false
		}
	}
	return true
}

// requiredTechniques returns the techniques, such as locking memory, without which a measurement of
// c would be misleading.
func requiredTechniques(c result.Config) []string {
	isRocketMQWithLockedFiles := c.Set["warmMapedFileEnable"] == "true"
	if isRocketMQWithLockedFiles {
		return []string{enginestore.MemoryLock}
	}
	return enginestore.RequestedTechniques(c.Base, c.Set)
}

// checkLocking adapts the plan p if this process may not mlock a log file. The configurations that
// need mlock are then listed in p.NotInEffect, as a warning. They are also removed from the plan,
// unless that would leave nothing to compare.
func checkLocking(p *result.Study) {
	needsLock := func(c result.Config) bool { return slices.Contains(c.RequiredFeatures, enginestore.MemoryLock) }
	var fileBytes int64
	for _, d := range p.Disks {
		onDisk := p.On(d)
		for _, c := range onDisk.Configs {
			if needsLock(c) {
				fileBytes = max(fileBytes, onDisk.WorkloadOf(c.Name).FileBytes)
			}
		}
	}
	lockDenied := shortfallsIn(machine.CanLock(fileBytes))
	if lockDenied == nil || !slices.ContainsFunc(p.Configs, needsLock) {
		return
	}
	shortfall := lockDenied[0] // there is at most one
	for _, c := range p.Configs {
		if needsLock(c) {
			shortfall.Configs = append(shortfall.Configs, c.Name)
		}
	}
	p.NotInEffect = append(p.NotInEffect, shortfall)

	if others := slices.DeleteFunc(slices.Clone(p.Configs), needsLock); len(others) > 1 {
		p.Configs = others
	}
}

// Shortfalls returns the features that the default study would be missing on this machine, such as
// the memory limit or kernel counters. If root is a writable directory, a small temporary
// store is written there to test the engine's techniques.
func Shortfalls(root string) ([]result.Shortfall, error) {
	w, err := workload.Load("quick")
	if err != nil {
		return nil, err
	}
	volume := host.VolumeOf(root)
	_, evict, memory := MemoryLimit(w, volume, true)
	if evict {
		memory = shortfallsIn(machine.CanLimitMemory())
		memory[0].Feature = "cgroup"
		memory[0].Reason += ", so memory is limited by eviction, and only for the built-in Go stores"
	}
	locking := shortfallsIn(machine.CanLock(int64(w.FileSize)))
	// Read the kernel's counters once, to see which are missing.
	meter := machine.NewMeter(root, nil) // nil: no emulated disk
	counters := meter.Read(0).Unknown().Shortfalls()
	all := slices.Concat(memory, locking, counters)
	if volume.ReadOnly || !isDir(root) {
		return all, nil
	}
	dir, err := newStoreDir(root)
	if err != nil {
		return all, err
	}
	techniques, probeErr := enginestore.Probe(dir.filesPath())
	removeErr := dir.remove()
	return append(all, techniques...), errors.Join(probeErr, removeErr)
}
