// Package enginetest gives crash tests outside the engine control over a store's system calls and
// background work. It is not meant for other programs.
package enginetest

import (
	"commitlab/engine"
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/internal/testhook"
	"commitlab/engine/mmap"
)

type (
	// Disk is the set of file system calls that a store makes, apart from memory mapping.
	Disk = segment.Disk
	// OSDisk is the Disk that calls the operating system.
	OSDisk = segment.OSDisk
	// Layout gives the paths inside a store directory.
	Layout = storedir.Layout
)

// WithSystem returns options that make a store map its files through mapper and call disk instead
// of the operating system.
func WithSystem(o engine.Options, mapper mmap.Mapper, disk Disk) engine.Options {
	fields := testhook.Hidden(&o)
	*fields.Mapper, *fields.Disk = mapper, disk
	return o
}

// WithDiskUsage returns options for a store that calls usage to measure its volumes.
func WithDiskUsage(o engine.Options, usage func(path string) (fsutil.DiskUsage, error)) engine.Options {
	*testhook.Hidden(&o).DiskUsage = usage
	return o
}

// HoldLoops returns options for a store that does not start the named background loops, such as
// "schedule" and "clean".
func HoldLoops(o engine.Options, names ...string) engine.Options {
	*testhook.Hidden(&o).HeldLoops = names
	return o
}
