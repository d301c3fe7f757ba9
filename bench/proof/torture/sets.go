package torture

import (
	"fmt"
	"io"
	"log/slog"

	"commitlab/engine"
)

// A set is a named set of engine options.
type set struct {
	name    string
	destroy engine.Destruction // used where old files are deleted
	options engine.Options
}

// sets are the option sets, one for each round in turn: every flush mode, and
// every way in which files are created and filled. Queues have extensions in some.
var sets = []set{
	{"async-msync", engine.DestroyBackground, engine.Options{
		LogSettings:   engine.LogSettings{Flush: engine.FlushAsync, SyncPath: engine.SyncMsync},
		QueueSettings: engine.QueueSettings{ConsumeQueueExt: engine.On},
	}},
	{"sync-pwrite", engine.DestroyRecycle, engine.Options{LogSettings: engine.LogSettings{Flush: engine.FlushSync, SyncPath: engine.SyncPwrite}}},
	{"async-transient", engine.DestroyRecycle, engine.Options{LogSettings: engine.LogSettings{Flush: engine.FlushAsync, SyncPath: engine.SyncPwrite}}},
	{"sync-msync-crc", engine.DestroyBackground, engine.Options{LogSettings: engine.LogSettings{Flush: engine.FlushSync, SyncPath: engine.SyncMsync, AppendCRC: engine.On}}},
	{"async-fdatasync-crc", engine.DestroyInline, engine.Options{
		LogSettings: engine.LogSettings{
			Flush:      engine.FlushAsync,
			SyncPath:   engine.SyncFdatasync,
			AppendCRC:  engine.On,
			AppendLock: engine.LockSpin,
			Clock:      engine.ClockExact,
		},
		FileSettings: engine.FileSettings{Populate: engine.PopulateFile},
	}},
	{"sync-fdatasync", engine.DestroyBlocking, engine.Options{
		LogSettings:   engine.LogSettings{Flush: engine.FlushSync, SyncPath: engine.SyncFdatasync, Preallocate: engine.Off},
		FileSettings:  engine.FileSettings{Populate: engine.PopulateNone},
		QueueSettings: engine.QueueSettings{ConsumeQueueExt: engine.On},
	}},
	{"async-transient-sparse", engine.DestroyBackground, engine.Options{
		LogSettings:  engine.LogSettings{Flush: engine.FlushAsync, SyncPath: engine.SyncPwrite, AppendCRC: engine.On},
		FileSettings: engine.FileSettings{Allocate: engine.Sparse},
	}},
	{"sync-msync-warm", engine.DestroyRecycle, engine.Options{
		LogSettings:  engine.LogSettings{Flush: engine.FlushSync, SyncPath: engine.SyncMsync, ColdRead: engine.ColdPread, ColdAfterBytes: 1 << 16},
		FileSettings: engine.FileSettings{Allocate: engine.ZeroFill, WarmUp: engine.WarmUpTouch, Populate: engine.PopulateNone},
	}},
}

// optionsOf returns the options of a set. The sizes of files are the seed's,
// because a directory keeps them: small, so that files roll all the time. With
// maxLogBytes old files are deleted, in the way of the set.
func optionsOf(name string, seed uint64, maxLogBytes int64, l Limits) (engine.Options, error) {
	for _, s := range sets {
		if s.name != name {
			continue
		}
		o := s.options
		o.CommitLogFileBytes = LargestFileBytes / 4 << (seed % 3)
		l.apply(&o)
		o.ConsumeQueueFileBytes = 20 * int64(100+seed%50) // bytes of a unit
		o.ConsumeQueueExtFileBytes = 3000 + int64(seed%50)
		o.IndexSlots, o.IndexItems = 500, 2000+int(seed%1000)
		o.FlushIntervalMs, o.FlushLeastPages, o.FlushThoroughIntervalMs = 5, 2, 50
		o.CommitIntervalMs = 5
		o.FlushIntervalConsumeQueueMs, o.FlushConsumeQueueThoroughIntervalMs = 20, 100
		o.TransientBuffers, o.TransientBufferBytes = 6, o.CommitLogFileBytes
		// A process that stands still for a while on a busy machine is no fault.
		o.PageCacheBusyMs, o.SyncFlushTimeoutMs = 60_000, 60_000
		o.MaxLogBytes, o.Destroy = maxLogBytes, s.destroy
		o.CleanIntervalMs, o.DeleteFileIntervalMs = 20, 1
		// Nothing is deleted because the disk is full.
		o.CleanFileForcibly = engine.Off
		o.DiskMaxUsedPercent, o.DiskCleanForciblyPercent, o.DiskWarningPercent = 100, 100, 100
		// What the store warns of is expected here; what it does is checked.
		o.Logger = slog.New(slog.NewTextHandler(io.Discard, nil))
		return o, nil
	}
	return engine.Options{}, fmt.Errorf("torture: no option set %q", name)
}

// LargestFileBytes is the largest size that a seed gives to the files of the log.
const LargestFileBytes = 256 << 10
