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

// shortfalls returns the shortfall in err, if there is one.
func shortfalls(err error) []result.Shortfall {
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
	missing = shortfalls(machine.CanLimitMemory())
	if missing != nil {
		return 0, missing
	}
	return limit, nil
}

// needs returns the techniques that define a configuration.
func needs(c result.Config) []string {
	if c.Set["warmMapedFileEnable"] == "true" { // RocketMQ then locks its files too
		return []string{enginestore.MemoryLock}
	}
	return enginestore.Needs(c.Base, c.Set)
}

// checkLocking notes the configurations that cannot lock their files. It leaves them out of the
// plan if the others can still be compared.
func checkLocking(p *result.Study) {
	locks := func(c result.Config) bool { return slices.Contains(c.Needs, enginestore.MemoryLock) }
	missing := shortfalls(machine.CanLock(p.Workload.FileBytes))
	if missing == nil || !slices.ContainsFunc(p.Configs, locks) {
		return
	}
	for _, c := range p.Configs {
		if locks(c) {
			missing[0].Configs = append(missing[0].Configs, c.Name)
		}
	}
	p.NotInEffect = append(p.NotInEffect, missing...)
	rest := *p
	rest.Configs = slices.DeleteFunc(slices.Clone(p.Configs), locks)
	if len(rest.Configs) > 1 && rest.CheckTechniques() == nil {
		*p = rest
	}
}

// Shortfalls returns what a study of the default workload with its stores under root would find not
// to be in effect. It briefly writes a small store there, if root is a writable directory.
func Shortfalls(root string) ([]result.Shortfall, error) {
	w, err := workload.Load(DefaultWorkload)
	if err != nil {
		return nil, err
	}
	volume := host.VolumeOf(root)
	_, memory := MemoryLimit(w, volume)
	locking := shortfalls(machine.CanLock(int64(w.File)))
	counters := machine.NewMeter(root, nil).Read(0).Unknown().Shortfalls()
	all := slices.Concat(memory, locking, counters)
	if volume.ReadOnly || !isDir(root) {
		return all, nil
	}
	dir, err := newStoreDir(root)
	if err != nil {
		return all, err
	}
	missing, err := enginestore.Probe(dir.files())
	return append(all, missing...), errors.Join(err, dir.remove())
}
