package engine

import (
	"errors"
	"fmt"
	"log/slog"
	"time"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/internal/waits"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// Open opens the store in dir, and creates the directory if it does not exist. It locks the
// directory, recovers from a crash if there was one, and starts the store's background goroutines.
// The caller must call [Store.Close]. Options{} selects the defaults, with file sizes taken from
// the existing files. Symbolic links are followed.
//
// Until Close, the store keeps to the directory that it has locked, even if the program changes its
// working directory, or the directory is renamed, or a symbolic link to it or from it to a
// subdirectory is changed. The program may read any file of the store, including the lock file.
//
// An unknown file in dir may belong to an unsupported feature, so Open rejects it. Keep the program's
// own files elsewhere, or under a name that begins with a dot, such as dir/.myapp/.
//
// In the following cases Open fails and leaves the directory unchanged:
//
//	*LockedError       this or another process already has the directory open
//	*UnsupportedError  the directory uses a RocketMQ feature that this package does not support
//	*CorruptionError   the commit log is corrupt or incomplete
//	ErrOption          an option is invalid, or does not suit the existing files or the volume
//	any other error    the checkpoint, a consume queue or a file in config/ cannot be read
//
// The errors are wrapped, so test them with [errors.As] or [errors.Is].
func Open(dir string, o Options) (*Store, error) {
	lock, err := makeAndLock(dir, o)
	if err != nil {
		return nil, fmt.Errorf("open store %s: %w", dir, err)
	}
	if err := finishRepair(lock.dir); err != nil {
		return nil, errors.Join(fmt.Errorf("open store %s: %w", dir, err), lock.Release())
	}
	s, err := openLocked(lock.dir, o, lock, nil)
	if err != nil {
		return nil, errors.Join(err, lock.Release())
	}
	return s, nil
}

// makeAndLock locks the directory at path. If it does not exist and the options are valid, it is
// created first.
func makeAndLock(path string, o Options) (*lockedDir, error) {
	if storedir.Layout(path).Missing() {
		if _, err := o.resolveNew(volumeOf(storedir.Layout(path))); err != nil {
			return nil, err
		}
		if err := storedir.Layout(path).Make(); err != nil {
			return nil, err
		}
	}
	return lockDir(path)
}

// openLocked opens a store like Open, for a caller that already holds the directory lock.
// Store.Close releases the lock, except in an offline operation.
func openLocked(dir storedir.Layout, o Options, lock *lockedDir, offline *offlineOpen) (*Store, error) {
	opt, err := o.resolveFor(dir)
	if err != nil {
		return nil, fmt.Errorf("open store %s: %w", dir, err)
	}
	delays, err := message.ParseDelayLevels(opt.DelayLevels)
	if err != nil {
		panic("engine: resolved options have invalid delayLevels: " + opt.DelayLevels)
	}
	logger, warnings := opt.Logger, newWarningLimiter(opt.Logger.Handler())
	opt.Logger, opt.modTimes = slog.New(warnings), lock.modTimes
	s := &Store{
		logger: logger, warnings: warnings,
		dir: dir, opt: opt, delays: delays, lock: lock, offline: offline,
		reads:    rocketMQReads,
		optional: segment.NewOptionalCalls(opt.Logger),
		waiters:  new(dispatch.Waiters),
		wakers:   newWakers(),
		closing:  make(chan struct{}),
	}
	openStores.count.Add(1)
	began := time.Now()
	if err := s.load(); err != nil {
		defer s.unpinSubdirectories()
		return nil, errors.Join(fmt.Errorf("open store %s: %w", dir, err), s.release())
	}
	s.recovery.Duration = time.Since(began)
	s.logRetention()
	memory, limit := mmap.Memory()
	opt.Logger.Info("messages more than coldAfterBytes before the end of the commit log are assumed not to be in the page cache", "store", string(dir), "memoryBytes", memory, "limitedBy", limit, "coldAfterBytes", opt.ColdAfterBytes)
	if s.queues != nil {
		s.queueFlush = consumequeue.NewFlusher(s.queues, consumequeue.FlusherOptions{
			Interval: opt.FlushConsumeQueueThoroughInterval, LogFileBytes: opt.CommitLogFileBytes,
			Appended: s.log.Appended, Dispatched: s.dispatch.Progress,
			Synced:    s.wakers.queuesSynced,
			Truncated: s.dispatch.QuarantineAfterSync,
		})
		s.checkpoint.queueFlush, s.cleaner.Ends.Flusher = s.queueFlush, s.queueFlush
		if !opt.manual && s.cleaner.DiskFull() { // recovery had to keep the records whose entries can now be preserved
			s.cleaner.MakeRoom(time.Now(), s.cleaner.Limit())
		}
	}
	s.cleaner.Start(time.Now())
	s.log.Start()
	s.checkpoint.lag.start(s.log.Appended())
	s.services = newServices(s)
	s.services.start()
	return s, nil
}

// connect creates the store's log reader, log writer and background jobs, and wires them to the
// components that they use. The log, the queues, the index and the dispatcher must already be
// loaded.
func (s *Store) connect() {
	o := &s.opt
	s.reader = logReader{log: s.log, closing: s.closing}
	s.cleaner = s.newCleaner()
	s.writer = logWriter{
		log: s.log, cleaner: s.cleaner, pressure: newBackPressure(s), waits: new(waits.Counters),
		durable: o.Flush == FlushSync, flushTimeout: o.PutTimeout,
		appendTimeout: max(o.PutTimeout, o.AppendStallTimeout),
		limits: message.Limits{
			MaxBodyBytes:   int(o.MaxBodyBytes),
			MaxRecordBytes: int(o.CommitLogFileBytes) - message.BlankBytes,
			AppendCRC:      o.AppendCRC,
		},
	}
	s.checkpoint.log, s.checkpoint.dispatch, s.checkpoint.index = s.log, s.dispatch, s.index
}

func (s *Store) newDelayQueues() *delayQueues {
	writer := s.writer
	writer.pressure = nil // see beforeDelivery
	return &delayQueues{
		dir: s.dir, log: s.log, queues: s.queues, dispatch: s.dispatch,
		reader: s.reader, writer: writer, delays: s.delays, logger: s.opt.Logger,
	}
}

// prepareDelivery creates the service that delivers delayed messages. Recovery calls it again after
// rebuilding the queues, because the service only knows the queues that existed when it was
// created.
func (o *opener) prepareDelivery() {
	s := o.store
	s.delivery = newDelivery(s.newDelayQueues(), o.delays, o.deliveries.Sources(o.end))
	s.cleaner.Delivery, s.checkpoint.delivery = s.delivery, s.delivery
}
