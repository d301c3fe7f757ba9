// Package testhook gives packages enginetest and scenario access to the unexported parts of package
// engine, which sets the two functions here during initialization.
package testhook

import (
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/checkpoint"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/mmap"
)

// Hidden returns the fields of options, which must be an *engine.Options.
var Hidden func(options any) Fields

// Fields points to the unexported fields of one engine.Options.
type Fields struct {
	Mapper        *mmap.Mapper
	Disk          *segment.Disk
	DiskUsage     *func(path string) (fsutil.DiskUsage, error)
	MapCountLimit *func() (int, error)

	HeldLoops       *[]string
	RecoveryWorkers *int
}

// PartsOf returns the parts of store, which must be an *engine.Store.
var PartsOf func(store any) Parts

// Parts holds the components of one store. Those that its options disable are nil.
type Parts struct {
	Dir          storedir.Layout
	Log          *commitlog.Log
	Queues       *consumequeue.Table
	QueueFlusher *consumequeue.Flusher
	Index        *index.Set
	Dispatcher   *dispatch.Dispatcher
	Waiters      *dispatch.Waiters
	Delivery     *schedule.Service
	Checkpointer *checkpoint.Writer
	Cleaner      *retention.Cleaner
	Admission    *retention.Admission
	DiskWatch    *retention.DiskWatch
	Reaper       *segment.Reaper

	// Loop returns the loop of a background service. It panics if there is none with that name.
	Loop func(name string) *service.Loop
	// Restart replaces a stopped loop. It must not be called during Close.
	Restart func(stopped *service.Loop)
	// LogOptions returns the options with which the store opens its commit log.
	LogOptions func() commitlog.Options
	// UntilDelivery returns how long the service that delivers delayed messages may sleep.
	UntilDelivery func() time.Duration

	// These must not be called during a put or a read.
	SetPutTimeouts func(time.Duration)
	SetReadLimits  func(ReadLimits)
}

// ReadLimits limits the work of one Get: the queue entries that it examines, and the messages that
// it returns from memory or from the disk.
type ReadLimits struct {
	FilterEntries                int
	CachedMessages, ColdMessages int
	CachedBytes, ColdBytes       int64
}
