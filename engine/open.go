package engine

import (
	"errors"
	"fmt"
	"log/slog"
	"math/bits"
	"runtime"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/budget"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/consumer"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/logging"
	"commitlab/engine/internal/optional"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// Open opens the store in dir, and creates the directory if it does not exist. It locks the
// directory, recovers from a crash if there was one, and starts the store's background goroutines.
// The caller must call [Store.Close]. Options{} selects the defaults, or what an existing store
// remembers; see [Options]. Symbolic links are followed.
//
// Run the program as the user who owns the store's files. Open rejects other users, including root,
// with fs.ErrPermission and without a change. A user other than root is accepted if one group can
// write both the existing files and new ones. DESIGN.md has the details.
//
// New files get the mode 0660 and new directories 0770, before the umask. Existing ones keep theirs.
// To read messages from a directory that you cannot write, use [commitlab/engine/audit.Query].
//
// Until Close, the store keeps to the directory that it has locked, even if the program changes its
// working directory, or the directory is renamed, or a symbolic link to the directory or to one of
// its subdirectories is changed. The program may read any file of the store, even the lock file.
//
// An unknown file in dir may belong to an unsupported feature, so Open rejects it. Keep the
// program's own files elsewhere, or under a name that begins with a dot, such as dir/.myapp/.
//
// In the following cases Open fails and leaves the directory unchanged:
//
//	*LockedError           this or another process already has the directory open
//	*UnsupportedError      the directory uses a RocketMQ feature that this package does not support
//	*CorruptionError       the commit log is corrupt or incomplete
//	ErrLostOrDeleted       the files do not show whether RocketMQ has deleted a topic
//	ErrOption              an option is invalid, or does not suit the existing files or the volume
//	ErrInvalidArgument     dir is ""
//	errors.ErrUnsupported  the build is 32-bit, or the system has no open file description locks
//	any other error        the checkpoint, a queue, the index or a file in config/ cannot be read
//
// The errors are wrapped, so test them with [errors.As] or [errors.Is].
func Open(dir string, o Options) (*Store, error) {
	if err := checkPathAndBuild(dir); err != nil {
		return nil, fmt.Errorf("open store %q: %w", dir, err)
	}
	lock, err := makeAndLock(dir, o)
	if err != nil {
		return nil, fmt.Errorf("open store %s: %w", dir, err)
	}
	s, err := openLocked(lock, o)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open store %s: %w", dir, storedir.ExplainPermission(err)), lock.Release())
	}
	return s, nil
}

// checkPathAndBuild makes the checks of Open and Repair that need no file access.
func checkPathAndBuild(dir string) error {
	if dir == "" {
		return fmt.Errorf(`%w: the path is empty; expected a directory, or "." for the working directory`, ErrInvalidArgument)
	}
	if bits.UintSize < 64 {
		return fmt.Errorf("%w: mapping the commit log needs a 64-bit build, but GOARCH is %s",
			errors.ErrUnsupported, runtime.GOARCH)
	}
	return nil
}

// makeAndLock locks the directory at path. If it does not exist and the options are valid, it is
// created first.
func makeAndLock(path string, o Options) (*storedir.Locked, error) {
	dir := storedir.Layout(path)
	if dir.Missing() {
		if _, err := o.resolveNew(o.volumeOf(dir)); err != nil {
			return nil, err
		}
		if err := dir.Make(); err != nil {
			return nil, err
		}
	}
	return storedir.Lock(path)
}

// openLocked opens a store like Open, for a caller that already holds the directory lock.
func openLocked(lock *storedir.Locked, o Options) (*Store, error) {
	opt, err := o.resolveForDir(lock.Dir())
	if err != nil {
		return nil, err
	}
	_, repairing, err := lock.Dir().ReadRebuildMarker()
	if err != nil {
		return nil, err
	}
	var s *Store
	switch {
	case lostQueuesWithInferredDeletions(lock.Dir()):
		opt.Logger.Warn("all consume queues are missing and are rebuilt, including those that RocketMQ seemed to have deleted")
		opt.undoInferred = true
		s, err = rebuildStore(lock, opt, nil)
	case repairing:
		opt.Logger.Warn("finishing an interrupted repair", "marker", lock.Dir().RebuildPath())
		s, err = rebuildStore(lock, opt, nil)
	default:
		s, err = recoverStore(lock, opt)
	}
	if err != nil {
		return nil, err
	}
	s.logSettings()
	s.warnOfMemory()
	s.log.Start()
	s.services.start(opt.heldLoops)
	return s, nil
}

// recoverStore returns a recovered store whose loops have not started. The options must be resolved.
func recoverStore(lock *storedir.Locked, opt Options) (*Store, error) {
	s := newStore(lock, opt)
	if err := s.loadAndRecover(); err != nil {
		return nil, errors.Join(err, s.abandon())
	}
	s.services = newServices(s.jobs(), s.opt.Logger)
	return s, nil
}

// abandon closes the files of a store that could not be opened. It keeps the directory lock.
func (s *Store) abandon() error {
	defer s.lock.UnpinSubdirectories()
	return s.closeFiles()
}

// newStore returns a store that has not opened any file yet. The options must be resolved.
func newStore(lock *storedir.Locked, opt Options) *Store {
	delayLevels, err := message.ParseDelayLevels(opt.DelayLevels)
	if err != nil {
		panic("engine: resolved options have invalid delayLevels: " + opt.DelayLevels)
	}
	s := &Store{
		dir:            lock.Dir(),
		opt:            opt,
		delayLevels:    delayLevels,
		readLimits:     defaultReadLimits,
		userLogger:     opt.Logger,
		warningLimiter: logging.NewWarningLimiter(opt.Logger.Handler()),
		lock:           lock,
		budgetShare:    budget.NewShare(),
		waiters:        new(dispatch.Waiters),
		knownCodes:     new(knownCodes),
		wakers:         newWakers(),
		closing:        make(chan struct{}),
	}
	s.opt.Logger = slog.New(s.warningLimiter)
	s.opt.modTimes = fsutil.NewModTimes(s.dir.CheckpointPath())
	s.optionalCalls = optional.NewCalls(s.opt.Logger)
	s.reaper = s.newReaper()
	return s
}

// loadAndRecover takes the steps of Open that DESIGN.md lists, from after the lock to before the
// background loops. If it fails, the caller must call abandon.
func (s *Store) loadAndRecover() error {
	began := time.Now()
	opener, err := s.load()
	if err != nil {
		return err
	}
	diskFull := s.opt.retentionPolicy().DiskFull(s.diskWatch)
	if err := opener.Inspect(); err != nil {
		return err
	}
	if err := opener.Claim(); err != nil { // the first change to the directory
		return err
	}
	if err := s.dropOutdatedMemory(); err != nil {
		return err
	}
	if err := s.makeRoom(opener, diskFull); err != nil {
		return err
	}
	recovered, err := opener.Recover()
	if err != nil {
		return err
	}
	s.recovery = newRecovery(recovered, opener.End.Offset, time.Since(began))

	return s.buildServices(opener, recovered)
}

// load opens the store's files, and creates the parts that read them. It changes nothing.
func (s *Store) load() (*recovery.Opener, error) {
	opener, err := recovery.Load(s.recoveryConfig())
	if err != nil {
		return nil, err
	}
	s.log = opener.Log
	s.queues = opener.Queues
	s.index = opener.Index
	s.checkpointFile = opener.Checkpoint
	s.diskWatch = s.newDiskWatch()
	s.admission = s.newAdmission()
	s.reader = recordReader{log: s.log, closing: s.closing}
	return opener, nil
}

// makeRoom deletes expired files that recovery does not need, if the disk is short of space.
func (s *Store) makeRoom(opener *recovery.Opener, diskFull bool) error {
	limit, err := opener.DeletionLimit(diskFull)
	if err != nil {
		return err
	}
	// This service never runs. It only shows which delayed messages wait in the unrecovered queues.
	delivery := schedule.New(schedule.Config{
		Log:          s.log,
		Table:        s.queues,
		Reader:       &s.reader,
		Delays:       s.delayLevels,
		Logger:       s.opt.Logger,
		OnUnreadable: func(consumequeue.NamedQueue, int64) {}, // recovery may yet rebuild the entry
	}, opener.DelayOffsets, opener.Delivered())
	retention.MakeRoom(s.retentionConfig(delivery, opener.StoreTimesMs()), limit)
	return nil
}

// buildServices creates the parts that need a recovered store, and saves the first checkpoint.
func (s *Store) buildServices(opener *recovery.Opener, recovered recovery.Result) error {
	s.dispatch = recovered.Dispatch
	s.deleted = recovered.Deleted
	positions, err := s.dir.LoadConsumers()
	if err != nil {
		return err
	}
	s.positions = consumer.Resume(s.consumerConfig(), positions)
	s.unmarked = recovered.Unmarked
	s.writer = s.newWriter()
	s.delivery = schedule.New(s.scheduleConfig(), opener.DelayOffsets, opener.Delivered())
	s.delivery.SaveIfLowered(s.opt.Logger)
	s.warnDelayed()
	s.queueFlusher = s.newQueueFlusher(recovered.QueuesDigest)
	s.checkpoint = s.newCheckpointWriter()
	if err := s.checkpointFile.Save(s.checkpoint.Current()); err != nil {
		return err
	}
	s.queueEnds = retention.NewQueueEnds(s.dir, s.log, s.queues, s.queueFlusher, retention.QueueEndsState{
		DurableBelow: recovered.QueuesDurable,
		Saved:        opener.SavedEnds,
		Unrestored:   recovered.UnrestoredEnds,
	})
	s.cleaner = retention.NewCleaner(s.retentionConfig(s.delivery, opener.StoreTimesMs()), s.queueEnds)
	s.saveMemory() // after the cleaner has made room on a full disk
	return nil
}

// expectMappings estimates how many memory mappings the store needs, and adds them to the total of
// the process. It logs a warning if the total is near the system's limit. It does nothing if the
// limit is unknown.
func (s *Store) expectMappings(queues *consumequeue.Table) {
	limit := s.mappingLimit()
	if limit == 0 {
		return
	}
	need := s.mappingNeed(queues)
	s.budgetShare.ExpectMappings(need)
	need.WarnIfNear(limit, s.dir, s.opt.Logger)
}

// mappingLimit returns how many memory mappings the process may have, or 0 if that is unknown.
func (s *Store) mappingLimit() int {
	readLimit := s.opt.mapCountLimit // nil except in tests
	if readLimit == nil {
		readLimit = fsutil.MapCountLimit
	}
	if limit, err := readLimit(); err == nil {
		return max(limit, 0)
	}
	return 0
}

func (s *Store) mappingNeed(queues *consumequeue.Table) budget.MappingNeed {
	queueFiles, mappedQueues := queues.Files()
	return budget.EstimateMappings(budget.StoreFiles{
		Dir:          s.dir,
		LogFileBytes: s.opt.CommitLogFileBytes,
		MaxLogBytes:  s.opt.MaxLogBytes,
		MappedQueues: mappedQueues,
		QueueFiles:   queueFiles,
		Indexed:      !s.opt.DisableIndex,
	})
}

// warnDelayed warns about messages that will not be delivered when the user expects. These are
// delayed messages that were put before Options.DelayLevels changed, and RocketMQ's timer messages,
// which this store never delivers.
func (s *Store) warnDelayed() {
	config := s.scheduleConfig()
	config.WarnChangedLevels(s.delivery, s.opt.DelayLevels)
	config.WarnTimers()
}

// logSettings logs the settings for retention and memory, and warns if the existing files are too
// large for them.
func (s *Store) logSettings() {
	o := &s.opt
	if err := o.checkLogFilesFit(s.opt.volumeOf(s.dir)); err != nil {
		o.Logger.Warn("the existing commit log files are too large for maxLogBytes or the volume, because the log needs room for two of them; raise the limit or enlarge the volume, or start a new directory, since the file size of this one cannot change",
			"store", string(s.dir), "commitLogFileBytes", o.CommitLogFileBytes, "maxLogBytes", o.MaxLogBytes)
	}
	o.Logger.Info("commit log retention settings",
		"store", string(s.dir),
		"fileReserved", o.FileReserved,
		"deleteWhen", o.DeleteWhen,
		"maxLogBytes", o.MaxLogBytes,
		"diskMaxUsedPercent", o.DiskMaxUsedPercent,
		"diskCleanForciblyPercent", o.DiskCleanForciblyPercent,
		"diskWarningPercent", o.DiskWarningPercent,
		"destroy", string(o.Destroy))
	memory, limitedBy := mmap.Memory()
	o.Logger.Info("messages more than coldAfterBytes before the end of the commit log are assumed not to be in the page cache",
		"store", string(s.dir), "memoryBytes", memory, "limitedBy", limitedBy, "coldAfterBytes", o.ColdAfterBytes)
}
