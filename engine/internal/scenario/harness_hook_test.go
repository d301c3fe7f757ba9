package scenario

import (
	. "commitlab/engine"
	"commitlab/engine/enginetest"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/internal/testhook"
	"commitlab/engine/mmap"
)

// This file holds all access to the unexported parts of a store and of its options.

func partsOf(s *Store) testhook.Parts { return testhook.PartsOf(s) }

func logOf(s *Store) *commitlog.Log { return partsOf(s).Log }

func layoutOf(s *Store) storedir.Layout { return partsOf(s).Dir }

func dirOf(s *Store) string { return string(layoutOf(s)) }

// stopService stops one background service of a store. The others keep running.
func stopService(s *Store, name string) { partsOf(s).Loop(name).Stop() }

// pauseCleaner stops the deletion of files until resume is called.
func pauseCleaner(s *Store) (resume func()) {
	loop := partsOf(s).Loop("clean")
	loop.Stop()
	return func() { partsOf(s).Restart(loop) }
}

type readLimits = testhook.ReadLimits

// rocketMQReads holds RocketMQ's default read limits, which a store must have too.
var rocketMQReads = readLimits{
	FilterEntries:  800,
	CachedMessages: 32,
	CachedBytes:    256 << 10,
	ColdMessages:   8,
	ColdBytes:      64 << 10,
}

// A system replaces both the mappings and the file system calls of a store.
type system interface {
	mmap.Mapper
	segment.Disk
}

// withSystem returns options for a store that calls sys, or the operating system if sys is nil.
func withSystem(o Options, sys system) Options { return enginetest.WithSystem(o, sys, sys) }

func withMapper(o Options, mapper mmap.Mapper) Options {
	*testhook.Hidden(&o).Mapper = mapper
	return o
}

func withDisk(o Options, disk segment.Disk) Options {
	*testhook.Hidden(&o).Disk = disk
	return o
}

var withDiskUsage = enginetest.WithDiskUsage

func withMapCountLimit(o Options, limit func() (int, error)) Options {
	*testhook.Hidden(&o).MapCountLimit = limit
	return o
}

func withRecoveryWorkers(o Options, workers int) Options {
	*testhook.Hidden(&o).RecoveryWorkers = workers
	return o
}

func diskOf(o Options) segment.Disk { return *testhook.Hidden(&o).Disk }
