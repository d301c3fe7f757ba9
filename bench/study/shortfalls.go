package study

import (
	"errors"
	"slices"

	"commitlab/bench/machine"
	"commitlab/bench/machine/host"
	"commitlab/bench/result"
	"commitlab/bench/target/enginestore"
	"commitlab/bench/workload"
)

// shortfallsIn returns the result.Shortfall that err wraps as a list of one, or nil if there
// is none.
func shortfallsIn(err error) []result.Shortfall {
	if s, ok := errors.AsType[result.Shortfall](err); ok {
		return []result.Shortfall{s}
	}
	return nil
}

// MemoryLimit returns the limit in bytes for a store on the given volume, or 0 for none. If a limit
// is wanted but cannot be applied, missing says why.
func MemoryLimit(w workload.Spec, v host.Volume) (limit int64, missing []result.Shortfall) {
	limit = int64(w.Memory)
	switch {
	case limit == 0:
		return 0, nil
	case inMemory(v):
		return 0, []result.Shortfall{{
			What:   "memory limit",
			Reason: "files on " + v.FileSystem + " cannot be evicted",
			Remedy: "choose a directory on a disk with --dir",
		}}
	}
	missing = shortfallsIn(machine.CanLimitMemory())
	if missing != nil {
		return 0, missing
	}
	return limit, nil
}

// requiredTechniques returns the techniques, such as locking memory, without which a measurement of
// c would be misleading.
func requiredTechniques(c result.Config) []string {
	if c.Set["warmMapedFileEnable"] == "true" { // RocketMQ then locks its files too
		return []string{enginestore.MemoryLock}
	}
	return enginestore.Needs(c.Base, c.Set)
}

// checkLocking checks whether this process may lock a log file in memory. If not, the
// configurations that need locking are listed in p.NotInEffect. They are also removed from p,
// provided that the remaining configurations can still be compared.
func checkLocking(p *result.Study) {
	needsLock := func(c result.Config) bool { return slices.Contains(c.Needs, enginestore.MemoryLock) }
	missing := shortfallsIn(machine.CanLock(p.Workload.FileBytes))
	if missing == nil || !slices.ContainsFunc(p.Configs, needsLock) {
		return
	}
	shortfall := missing[0] // there is at most one
	for _, c := range p.Configs {
		if needsLock(c) {
			shortfall.Configs = append(shortfall.Configs, c.Name)
		}
	}
	p.NotInEffect = append(p.NotInEffect, shortfall)
	reducedPlan := *p
	reducedPlan.Configs = slices.DeleteFunc(slices.Clone(p.Configs), needsLock)
	stillComparable := len(reducedPlan.Configs) > 1 && reducedPlan.CheckTechniques() == nil
	if stillComparable {
		*p = reducedPlan
	}
}

// Shortfalls returns the features that a study of the default workload would lack on this machine,
// such as the memory limit or kernel counters. If root is a writable directory, a small temporary
// store is written there to test the engine's techniques.
func Shortfalls(root string) ([]result.Shortfall, error) {
	w, err := workload.Load(DefaultWorkload)
	if err != nil {
		return nil, err
	}
	volume := host.VolumeOf(root)
	_, memory := MemoryLimit(w, volume)
	locking := shortfallsIn(machine.CanLock(int64(w.File)))
	// Take one reading, with the real disk, to see which counters are missing.
	const noStorePID = 0
	counters := machine.NewMeter(root, nil).Read(noStorePID).Unknown().Shortfalls()
	all := slices.Concat(memory, locking, counters)
	if volume.ReadOnly || !isDir(root) {
		return all, nil
	}
	dir, err := newStoreDir(root)
	if err != nil {
		return all, err
	}
	missing, probeErr := enginestore.Probe(dir.filesPath())
	removeErr := dir.remove()
	return append(all, missing...), errors.Join(probeErr, removeErr)
}
