package study

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"commitlab/bench/generator"
	"commitlab/bench/machine"
	"commitlab/bench/machine/disk"
	"commitlab/bench/result"
	"commitlab/bench/workload"
)

// ErrNoDisk means that a prerequisite of a new disk, such as root or FUSE, is missing.
var ErrNoDisk = errors.New("cannot create the disk")

// parseDisks returns the disks with the given names, without steps. The default is the real disk.
func parseDisks(names []string) (disks []result.Disk, err error) {
	if len(names) == 0 {
		return []result.Disk{{}}, nil // the zero Disk is the real one
	}
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return nil, fmt.Errorf("the disk %s is listed twice", name)
		}
		if name == result.RealDisk {
			disks = append(disks, result.Disk{})
			continue
		}
		model, err := disk.Parse(name)
		if err != nil {
			return nil, err
		}
		disks = append(disks, result.Disk{Name: name, Model: &model})
	}
	return disks, nil
}

// underEach returns each disk under each pressure, or just the disks if there are no pressures.
func underEach(disks []result.Disk, pressures []machine.Pressure) (conditions []result.Disk) {
	if len(pressures) == 0 {
		return disks
	}
	for _, d := range disks {
		for _, p := range pressures {
			conditions = append(conditions, d.UnderPressure(p.String()))
		}
	}
	return conditions
}

// isRealDisk reports whether d is the user's file system, and not one that the lab creates.
func isRealDisk(d result.Disk) bool { return d.Model == nil }

// diskOptions says how to create a disk. It gets the space that the workload needs, and more for an
// overloaded store, whose deletions fall behind. An emulated disk gets at most 4 GiB more, because it
// keeps its data in memory.
func (r *runner) diskOptions(d result.Disk, w workload.Spec) disk.Options {
	neededBytes := int64(w.DiskBytes())
	spareBytes := 1<<30 + neededBytes
	if d.Model.Emulated() {
		spareBytes = min(spareBytes, 4<<30)
	}
	return disk.Options{
		Model:         *d.Model,
		CapacityBytes: neededBytes + spareBytes,
		Dir:           r.Dir,
		Command:       []string{r.Executable, "emulate-disk"},
	}
}

// checkDisks returns an error if a disk of the plan cannot be used on this machine.
func (r *runner) checkDisks() error {
	for _, d := range r.plan.Disks {
		if !isRealDisk(d) {
			for _, s := range r.stores {
				w := s.workloads[d.Key()]
				if err := disk.Check(r.diskOptions(d, w), int64(w.Memory)); err != nil {
					return fmt.Errorf("%w %s: %w", ErrNoDisk, d, err)
				}
			}
		}
		if !d.Model.Emulated() {
			if err := checkWritable(r.Dir); err != nil {
				return InputError{err}
			}
		}
	}
	return nil
}

// runOnDisk calls drive to perform a run in an empty directory, which it removes afterwards. The
// directory is on the real disk or on a newly mounted one, as d says. drive receives
// plan with that directory and the memory limit filled in.
func (r *runner) runOnDisk(
	ctx context.Context, d result.Disk, plan generator.Plan, drive driveFunc,
) (*result.Run, error) {
	volume := r.plan.Machine.Dir
	if !isRealDisk(d) {
		volume.FileSystem = d.Model.FileSystem
	}
	if plan.Program.Address == "" { // not a running broker
		// If the limit cannot be applied, the user has already been told why.
		plan.MemoryLimit, plan.Evict, _ = MemoryLimit(plan.Workload, volume, allCanEvict(r.plan.Configs))
	}
	if isRealDisk(d) {
		dir, err := newStoreDir(r.Dir)
		if err != nil {
			return nil, err
		}
		plan.Dir = dir.filesPath()
		run := drive(plan)
		return run, dir.remove()
	}
	return r.runOnNewDisk(ctx, d, plan, drive)
}

// runOnNewDisk mounts a new disk, calls drive to perform a run on it, and removes the
// disk. If the emulator fails, the run is discarded, so that the store is not blamed. The error
// includes ctx.Err(), so that callers can recognize an interrupted study.
func (r *runner) runOnNewDisk(
	ctx context.Context, d result.Disk, plan generator.Plan, drive driveFunc,
) (*result.Run, error) {
	mounted, err := disk.Mount(ctx, r.diskOptions(d, plan.Workload))
	if err != nil {
		return nil, errors.Join(ctx.Err(), fmt.Errorf("start the disk %s: %w", d, err))
	}
	plan.Dir = mounted.Dir()
	if d.Model.Emulated() {
		plan.EmulatedDiskUsage = mounted.Usage
	}
	run := drive(plan)
	if err := mounted.Close(); err != nil {
		return nil, errors.Join(ctx.Err(), fmt.Errorf("the disk %s: %w", d, err))
	}
	return run, nil
}
