package torture

import (
	"fmt"
	"io"
	"log/slog"
	"time"

	"commitlab/engine"
)

// A set is a named set of engine options.
type set struct {
	name    string
	destroy engine.DestroyMode // used where old files are deleted
	options engine.Options
}

// sets are the option sets, one for each round in turn: every flush mode, and
// every way in which files are created and filled. Queues have extensions in some.
var sets = []set{
	{"async-msync", engine.DestroyBackground, engine.Options{
		Flush: engine.FlushAsync, SyncPath: engine.SyncMsync,
		ConsumeQueueExt: true,
	}},
	{"sync-pwrite", engine.DestroyRecycle, engine.Options{Flush: engine.FlushSync, SyncPath: engine.SyncPwrite}},
	{"async-transient", engine.DestroyRecycle, engine.Options{Flush: engine.FlushAsync, SyncPath: engine.SyncPwrite}},
	{"sync-msync-crc", engine.DestroyBackground, engine.Options{Flush: engine.FlushSync, SyncPath: engine.SyncMsync, AppendCRC: true}},
	{"async-fdatasync-crc", engine.DestroyInline, engine.Options{
		Flush:      engine.FlushAsync,
		SyncPath:   engine.SyncFdatasync,
		AppendCRC:  true,
		AppendLock: engine.LockSpin,
		Clock:      engine.ClockExact,
		Populate:   engine.PopulateFile,
	}},
	{"sync-fdatasync", engine.DestroyBlocking, engine.Options{
		Flush: engine.FlushSync, SyncPath: engine.SyncFdatasync, DisablePreallocate: true,
		Populate:        engine.PopulateNone,
		ConsumeQueueExt: true,
	}},
	{"async-transient-sparse", engine.DestroyBackground, engine.Options{
		Flush: engine.FlushAsync, SyncPath: engine.SyncPwrite, AppendCRC: true,
		Allocate: engine.AllocateSparse,
	}},
	{"sync-msync-warm", engine.DestroyRecycle, engine.Options{
		Flush: engine.FlushSync, SyncPath: engine.SyncMsync, ColdRead: engine.ColdPread, ColdAfterBytes: 1 << 16,
		Allocate: engine.AllocateZeroFill, WarmUp: true, Populate: engine.PopulateNone,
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
		o.FlushInterval, o.FlushLeastPages, o.FlushThoroughInterval = 5*time.Millisecond, 2, 50*time.Millisecond
		o.CommitInterval = 5 * time.Millisecond
		o.FlushIntervalConsumeQueue, o.FlushConsumeQueueThoroughInterval = 20*time.Millisecond, 100*time.Millisecond
		o.TransientBuffers, o.TransientBufferBytes = 6, o.CommitLogFileBytes
		// A process that stands still for a while on a busy machine is no fault.
		o.PageCacheBusyTimeout, o.SyncFlushTimeout = time.Minute, time.Minute
		o.MaxLogBytes, o.Destroy = maxLogBytes, s.destroy
		o.CleanInterval, o.DeleteFileInterval = 20*time.Millisecond, time.Millisecond
		// Nothing is deleted because the disk is full.
		o.DisableCleanFileForcibly = true
		o.DiskMaxUsedPercent, o.DiskCleanForciblyPercent, o.DiskWarningPercent = 100, 100, 100
		// What the store warns of is expected here; what it does is checked.
		o.Logger = slog.New(slog.NewTextHandler(io.Discard, nil))
		return o, nil
	}
	return engine.Options{}, fmt.Errorf("torture: no option set %q", name)
}

// LargestFileBytes is the largest size that a seed gives to the files of the log.
const LargestFileBytes = 256 << 10
