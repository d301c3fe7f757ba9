package study

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"commitlab/bench/generator"
	"commitlab/bench/machine/disk"
	"commitlab/bench/result"
)

// ErrNoDisk means that a prerequisite of an emulated disk, such as root or FUSE, is missing.
var ErrNoDisk = errors.New("cannot emulate the disk")

// parseDisks returns the disks with the given names, without steps. The default is the real disk.
func parseDisks(names []string) (disks []result.Disk, err error) {
	if len(names) == 0 {
		return []result.Disk{{}}, nil
	}
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return nil, fmt.Errorf("the disk %s is listed twice", name)
		}
		var d result.Disk
		if name != result.RealDisk {
			model, err := disk.Parse(name)
			if err != nil {
				return nil, fmt.Errorf("disk: %w", err)
			}
			d = result.Disk{Name: name, Model: &model}
		}
		disks = append(disks, d)
	}
	return disks, nil
}

func isReal(d result.Disk) bool { return d.Model == nil }

// capacity returns the size of an emulated disk in bytes. It leaves room for an overloaded store,
// whose deletions fall behind. That room is bounded, because the emulator keeps its data in memory.
func (d setup) capacity() int64 {
	const leastRoom, mostRoom = 1 << 30, 4 << 30
	needed := int64(d.workload.DiskBytes())
	room := min(leastRoom+needed, mostRoom)
	return needed + room
}

// checkDisks returns an error if a disk of the plan cannot be used on this machine.
func (r *runner) checkDisks() error {
	for _, d := range r.setups {
		if isReal(*d.Disk) {
			if err := CheckRoot(r.Dir); err != nil {
				return InputError{err}
			}
			continue
		}
		memoryBytes := d.capacity() + int64(d.workload.Memory)
		if err := disk.Check(*d.Model, memoryBytes); err != nil {
			return fmt.Errorf("%w %s: %w", ErrNoDisk, d, err)
		}
	}
	return nil
}

// onDisk calls drive with a plan whose store is in a new directory on d, and removes that directory
// afterwards. An emulated disk is new too. The run is nil if drive was not called, or if the
// emulator failed, because the store would be blamed for that.
func (r *runner) onDisk(ctx context.Context, d setup, p generator.Plan, drive driveFunc) (*result.Run, error) {
	volume := r.plan.Machine.Dir
	if !isReal(*d.Disk) {
		volume.FileSystem = d.Model.FileSystem
	}
	if p.Program.Address == "" {
		p.MemoryLimit, _ = MemoryLimit(d.workload, volume)
	}
	if isReal(*d.Disk) {
		dir, err := newStoreDir(r.Dir)
		if err != nil {
			return nil, err
		}
		p.Dir = dir.files()
		run := drive(p)
		return run, dir.remove()
	}
	emulated, err := disk.Mount(ctx, []string{r.Executable, "emulate-disk"}, *d.Model, d.capacity())
	if err != nil {
		return nil, errors.Join(ctx.Err(), fmt.Errorf("start the disk %s: %w", d, err))
	}
	p.Dir = emulated.Dir()
	p.Emulated = emulated.Usage
	run := drive(p)
	if err := emulated.Close(); err != nil {
		return nil, errors.Join(ctx.Err(), fmt.Errorf("the disk %s: %w", d, err))
	}
	return run, nil
}
