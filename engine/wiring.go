package engine

import (
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/backpressure"
	"commitlab/engine/internal/budget"
	"commitlab/engine/internal/checkpoint"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/consumer"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/optional"
	"commitlab/engine/internal/putwait"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/message"
)

// recoveryConfig translates the options for recovery, and for the parts that it opens.
func (s *Store) recoveryConfig() recovery.Config {
	cfg := recovery.Config{
		Dir:             s.dir,
		Lock:            s.lock,
		Logger:          s.opt.Logger,
		Log:             s.opt.logOptions(s.optionalCalls, s.reaper),
		Queues:          s.queueOptions(),
		Index:           s.indexOptions(),
		Dispatch:        s.dispatchConfig(),
		DisableIndex:    s.opt.DisableIndex,
		Replicated:      s.opt.Replicated,
		SearchQueueEnds: s.opt.MaxMappedQueues != AllQueues,
		StartRule:       string(s.opt.RecoverFrom),
		OnCorruption:    string(s.opt.OnCorruption),
		UndoInferred:    s.opt.undoInferred,
		OnMissingQueue:  string(s.opt.OnMissingQueue),
		Workers:         s.opt.recoveryWorkers,
		BeforeMapping:   s.expectMappings,
	}
	// The log wakes these jobs when it has new records.
	cfg.Log.DispatchWaker = s.wakers.dispatch
	cfg.Log.GrowthWakers = []*service.Waker{s.wakers.pageCache, s.wakers.queues}
	return cfg
}

// managesPageCache reports whether the store controls what enters and leaves the page cache, as
// ColdDirect asks. It then loads records with system calls or direct I/O, writes new data back
// continuously, and marks old data as cold.
func (o Options) managesPageCache() bool { return o.ColdRead != ColdFault }

// logOptions builds the configuration of the commit log from o, whose defaults must be filled in.
func (o Options) logOptions(optionalCalls *optional.Calls, reaper *segment.Reaper) commitlog.Options {
	files := segment.Options{
		FileBytes:      o.CommitLogFileBytes,
		Allocate:       segment.Allocation(o.Allocate),
		Advise:         segment.Advice(o.Advise),
		CloseFullFiles: true,
		FreeInDestroy:  true,
		Mapper:         o.mapper,
		Disk:           o.disk,
		OptionalCalls:  optionalCalls,
		Reaper:         reaper,
		ModTimes:       o.modTimes,
	}
	var windowBytes int64
	if o.Populate == PopulateWindow {
		windowBytes = o.PopulateWindowBytes
	}
	createFolios := o.Populate == PopulateWindow && o.Advise == AdviseNormal && !o.WarmUp && !o.MemoryLock
	switch {
	case o.Advise == AdviseHugePage:
		// Use huge pages only while a file is being written. Later, they would make the read of one
		// old record load 2 MiB.
		files.Advise, files.WriteAdvice = segment.AdviseNormal, segment.AdviseHugePage
	case createFolios:
		files.WriteAdvice = segment.AdviseRandom // the window takes the place of read-ahead
	}
	return commitlog.Options{
		Files:              files,
		AppendStallTimeout: o.AppendStallTimeout,

		PopulateWindowBytes: windowBytes,
		CreateFolios:        createFolios,
		WarmUp:              o.WarmUp,
		MemoryLock:          o.MemoryLock,

		SyncFlush:             o.Flush == FlushSync,
		SyncPath:              segment.SyncPath(o.SyncPath),
		FlushInterval:         o.FlushInterval,
		FlushLeastPages:       o.FlushLeastPages,
		FlushThoroughInterval: o.FlushThoroughInterval,
		MaxUnflushedFiles:     budget.UnflushedFileLimit(),

		TransientBuffers:     o.TransientBuffers,
		TransientBufferBytes: o.transientBufferBytes(),

		ManagePageCache: o.managesPageCache(),
		ColdAfterBytes:  o.ColdAfterBytes,
		ColdCacheBytes:  budget.BlockCacheBytes(o.ColdAfterBytes),
		Logger:          o.Logger,
	}
}

// derivedFileOptions returns the options for the files that are derived from the log: those of the
// consume queues and the index.
//
// Incremental allocation reserves disk blocks shortly before they are written. That wastes little
// space, and makes memory faults on a full disk rare. AdviseRandom turns read-ahead off while a file
// is being written, so the writer never waits for it. It can also get the file evicted earlier.
func (o Options) derivedFileOptions(optionalCalls *optional.Calls, reaper *segment.Reaper) segment.Options {
	return segment.Options{
		Allocate:          segment.Incremental,
		Advise:            segment.AdviseNormal,
		WriteAdvice:       segment.AdviseRandom,
		DeferMetadataSync: true,
		Mapper:            o.mapper,
		Disk:              o.disk,
		OptionalCalls:     optionalCalls,
		Reaper:            reaper,
		ModTimes:          o.modTimes,
	}
}

func (s *Store) queueOptions() consumequeue.Options {
	options := consumequeue.Options{
		Files:              s.opt.derivedFileOptions(s.optionalCalls, s.reaper),
		Logger:             s.opt.Logger,
		WriteBack:          s.opt.managesPageCache(),
		MaxMappedInProcess: budget.MaxMappedQueues(),
		// The entries of delayed messages hold delivery times, which should survive a kill.
		// A mapping keeps them in the page cache, whereas a buffer is lost with the process.
		AlwaysMappedTopic: message.ScheduleTopic,
	}
	options.Files.FileBytes = s.opt.ConsumeQueueFileBytes
	options.Files.CloseFullFiles = true
	if s.opt.MaxMappedQueues != AllQueues { // otherwise MaxMapped stays 0, which means no limit
		options.MaxMapped = s.opt.MaxMappedQueues
	}
	if s.opt.ConsumeQueueExt {
		options.ExtRoot = s.dir.ConsumeQueueExtDir()
		options.ExtFileBytes = s.opt.ConsumeQueueExtFileBytes
	}
	return options
}

func (s *Store) indexOptions() index.Options {
	files := s.opt.derivedFileOptions(s.optionalCalls, s.reaper)
	files.WriteAdvice = "" // use the madvise hint files.Advise even while a file is being written
	return index.Options{
		Slots:          s.opt.IndexSlots,
		Items:          s.opt.IndexItems,
		Files:          files,
		WatchPageCache: s.opt.managesPageCache(),
		Wake:           s.wakers.index.Wake,
		Logger:         s.opt.Logger,
	}
}

func (s *Store) dispatchConfig() dispatch.Config {
	return dispatch.Config{
		Waiters:        s.waiters,
		Waker:          s.wakers.dispatch,
		Logger:         s.opt.Logger,
		IndexTags:      s.opt.IndexTags,
		Extended:       s.opt.ConsumeQueueExt,
		EntriesPerFile: s.opt.ConsumeQueueFileBytes / consumequeue.EntryBytes,
		DurableOnly:    s.opt.Flush == FlushSync,
		Delays:         s.delayLevels,
		OnArrived:      s.opt.OnArrived,
		OnDetached:     s.removeFromCheckpoint,
	}
}

func (s *Store) consumerConfig() consumer.Config {
	return consumer.Config{Dir: s.dir, Log: s.log, Queues: s.queues, Deleted: s.deleted, Logger: s.opt.Logger}
}

// maxFilesPerPass is the maximum number of commit log files that one retention pass deletes.
const maxFilesPerPass = 10

// retentionPolicy extracts the rules of retention from resolved options.
func (o Options) retentionPolicy() retention.Policy {
	hours, err := retention.ParseHours(o.DeleteWhen)
	if err != nil {
		panic("engine: resolved options have an invalid deleteWhen: " + o.DeleteWhen)
	}
	return retention.Policy{
		FileReserved:             o.FileReserved,
		DeleteHours:              hours,
		FileBytes:                o.CommitLogFileBytes,
		MaxLogBytes:              o.MaxLogBytes,
		DiskMaxUsedPercent:       o.DiskMaxUsedPercent,
		DiskCleanForciblyPercent: o.DiskCleanForciblyPercent,
		DiskWarningPercent:       o.DiskWarningPercent,
		FilesPerPass:             maxFilesPerPass,
	}
}

func (s *Store) newReaper() *segment.Reaper {
	return segment.NewReaper(segment.ReaperOptions{
		Destroy: segment.Destruction(s.opt.Destroy),
		Observe: s.opt.destroyObserver(),
		Wake:    s.wakers.reaper.Wake,
		Gradual: s.opt.Destroy == DestroyBackground,
	})
}

// newDiskWatch returns the service that measures the disks of the log and the consume queues.
func (s *Store) newDiskWatch() *retention.DiskWatch {
	usage, reservedBytes := fsutil.Usage, s.log.ReservedBytes
	if s.opt.diskUsage != nil { // only tests set it
		usage, reservedBytes = s.opt.diskUsage, func() int64 { return 0 }
	}
	return retention.NewDiskWatch(s.opt.retentionPolicy(), usage, reservedBytes, s.dir.CommitLogDir(), s.dir.ConsumeQueueDir())
}

func (s *Store) newAdmission() *retention.Admission {
	var preallocatedDir string // the log directory, if each new file takes all its disk blocks at once
	if s.opt.WarmUp || s.opt.MemoryLock {
		preallocatedDir = s.dir.CommitLogDir()
	}
	return retention.NewAdmission(retention.AdmissionConfig{
		Policy:          s.opt.retentionPolicy(),
		Disk:            s.diskWatch,
		WakeCleaner:     s.wakers.cleaner.Wake,
		PreallocatedDir: preallocatedDir,
	})
}

func (s *Store) retentionConfig(delivery *schedule.Service, storeTimesMs []int64) retention.Config {
	cfg := retention.Config{
		Dir:            s.dir,
		Log:            s.log,
		Disk:           s.diskWatch,
		Reaper:         s.reaper,
		Admission:      s.admission,
		Queues:         s.queues,
		Dispatch:       s.dispatch,
		Delivery:       delivery,
		Logger:         s.opt.Logger,
		Closing:        s.closing,
		OnDestroy:      s.opt.destroyObserver(),
		BeforeDelete:   s.positions.SavePassed,
		Policy:         s.opt.retentionPolicy(),
		PassInterval:   s.opt.CleanInterval,
		Pause:          s.opt.DeleteFileInterval,
		WaitForReaders: s.opt.Destroy == DestroyBlocking,
		StoreTimesMs:   storeTimesMs,
	}
	if s.index != nil {
		cfg.Index = s.index
	}
	return cfg
}

// newWriter returns the writer for puts, with its back-pressure.
func (s *Store) newWriter() recordWriter {
	gate := backpressure.NewGate(backpressure.Config{
		Log:         s.log,
		Retention:   s.admission,
		Dispatch:    s.dispatch,
		VolumeBytes: s.opt.volumeOf(s.dir).CapacityBytes,
		Closing:     s.closing,
	})
	return recordWriter{
		Log:           s.log,
		Admission:     s.admission,
		Reaper:        s.reaper,
		Gate:          gate,
		Waits:         new(putwait.Counters),
		SyncFlush:     s.opt.Flush == FlushSync,
		FlushTimeout:  s.opt.PutTimeout,
		AppendTimeout: max(s.opt.PutTimeout, s.opt.AppendStallTimeout),
		Limits: message.Limits{
			MaxBodyBytes:   int(s.opt.MaxBodyBytes),
			MaxRecordBytes: int(s.opt.CommitLogFileBytes) - message.BlankBytes,
			AppendCRC:      !s.opt.DisableAppendCRC,
		},
	}
}

func (s *Store) scheduleConfig() schedule.Config {
	writer := s.writer
	// Delivery waits for back-pressure in waitWhileOverloaded, not in each put. It is not rejected
	// above DiskWarningPercent, because its messages have already been accepted.
	writer.Gate = nil
	return schedule.Config{
		Dir:          s.dir,
		Log:          s.log,
		Table:        s.queues,
		Dispatch:     s.dispatch,
		Deleted:      s.deleted,
		Reader:       &s.reader,
		Limits:       writer.Limits,
		Delays:       s.delayLevels,
		Logger:       s.opt.Logger,
		OnUnreadable: s.dispatch.ReportUnreadable,
		Put: func(m *message.Message, plan *message.Plan) (commitlog.Position, error) {
			return writer.Put(noContext, []message.Message{*m}, []message.Plan{*plan})
		},
		AwaitDurable: func(last commitlog.Position) error {
			if !writer.SyncFlush {
				return nil
			}
			return writer.AwaitDurable(noContext, last)
		},
	}
}

func (s *Store) newQueueFlusher(digest consumequeue.Digest) *consumequeue.Flusher {
	saved := s.checkpointFile.Saved().Positions
	return consumequeue.NewFlusher(s.queues, consumequeue.FlusherOptions{
		Interval:        s.opt.FlushConsumeQueueThoroughInterval,
		LogFileBytes:    s.opt.CommitLogFileBytes,
		Appended:        s.log.Appended,
		Dispatched:      s.dispatch.Progress,
		Recovered:       consumequeue.DurableEntries{Offset: saved.QueuesDurable, Sum: saved.QueuesSum},
		RecoveredDigest: digest,
		OnSynced:        s.wakers.queuesSynced,
		OnTruncated:     s.dispatch.ReportCorruption,
	})
}

func (s *Store) newQueueSyncer() *checkpoint.QueueSyncer {
	return checkpoint.NewQueueSyncer(checkpoint.SyncerConfig{
		Flusher:         s.queueFlusher,
		DurableBelow:    s.checkpointFile.Saved().Positions.QueuesDurable,
		Dispatched:      s.dispatch.CompleteBelow,
		LogBytesPerSync: s.queues.LogBytesPerSync,
		Interval:        s.opt.FlushIntervalConsumeQueue,
	})
}

func (s *Store) newCheckpointWriter() *checkpoint.Writer {
	src := checkpoint.Sources{
		Log:        s.log,
		Dispatch:   s.dispatch,
		Queues:     s.queueFlusher,
		Replicated: s.opt.Replicated,
		DelaysSaved: func() (logOffset, sum int64, known bool) {
			if c := s.delivery.Covered(); c != nil {
				return c.LogOffset, max(c.QueueOffsetSum, s.delivery.SavedSum()), true
			}
			return 0, s.delivery.SavedSum(), false
		},
	}
	if s.index != nil {
		src.Index = s.index
	}
	return checkpoint.NewWriter(s.checkpointFile, src)
}
