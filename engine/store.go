package engine

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	"commitlab/engine/internal/budget"
	"commitlab/engine/internal/checkpoint"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/consumer"
	"commitlab/engine/internal/deleted"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/logging"
	"commitlab/engine/internal/optional"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// A Store is an open store directory. It appends messages to a commit log and makes them readable
// by queue, by key and by time. Create one with [Open] and end its use with [Store.Close]. All
// methods are safe for concurrent use.
type Store struct {
	dir            storedir.Layout
	opt            Options // with defaults filled in
	delayLevels    message.DelayLevels
	readLimits     readLimits              // not modified once the store is in use
	userLogger     *slog.Logger            // as it was passed to Open
	warningLimiter *logging.WarningLimiter // the handler of opt.Logger
	optionalCalls  *optional.Calls

	lock        *storedir.Locked
	budgetShare *budget.Share
	reaper      *segment.Reaper
	diskWatch   *retention.DiskWatch
	admission   *retention.Admission
	queueEnds   *retention.QueueEnds
	cleaner     *retention.Cleaner
	log         *commitlog.Log
	queues      *consumequeue.Table
	index       *index.Set // nil if the index is disabled
	waiters     *dispatch.Waiters
	reader      recordReader
	knownCodes  *knownCodes
	positions   *consumer.Positions
	writer      recordWriter

	dispatch       *dispatch.Dispatcher
	deleted        *deleted.Topics
	queueFlusher   *consumequeue.Flusher
	delivery       *schedule.Service
	checkpointFile *checkpoint.File
	checkpoint     *checkpoint.Writer
	wakers         wakers
	services       services
	recovery       Recovery // not modified after Open

	// indexIncomplete is set if the index is missing keys at Close. The next Open adds them.
	indexIncomplete bool
	// unmarked is set while the in-use marker is missing. After Open, only the watch loop uses it.
	unmarked bool
	// These belong to saveMemory. After Open, only the watch loop and then Close call it.
	memorySaved, memoryWarned bool

	closing    chan struct{} // closed when Close begins
	closeBegun atomic.Bool   // set just after that, for a check that must be cheaper
	closeOnce  sync.Once
	closeErr   error
}

// Options returns the store's options, with all defaults filled in.
func (s *Store) Options() Options {
	o := s.opt
	// Undo what newStore has set up for this store alone, so that o can be passed to Open again.
	o.Logger = s.userLogger
	o.modTimes = nil
	o.memory = memoryChange{}
	return o
}

// Flush blocks until every message that was put before the call is on disk. It fails with
// [ErrSyncFailed] or [ErrDiskFull] if the messages cannot be written, and with [ErrClosing] once
// Close has begun. If it returns [ErrDispatchStopped], the messages are on disk, but some may not
// be readable.
func (s *Store) Flush() error {
	if s.reader.IsClosing() {
		return fmt.Errorf("flush: %w", ErrClosing)
	}
	if err := s.log.Flush(); err != nil {
		return classify(err)
	}
	if err := s.dispatch.Failure(); err != nil {
		return fmt.Errorf("flush: %w", err)
	}
	return nil
}

// Close stops accepting puts, flushes all data to disk and unlocks the directory. Waiting readers
// fail with [ErrClosing]. Messages that have been read remain valid.
//
// If some data cannot be flushed or dispatched, Close returns an error, and the next Open recovers
// as it would after a crash. If only the flush of the index fails, Close logs a warning instead.
// Later calls return the same result as the first.
func (s *Store) Close() error {
	s.closeOnce.Do(func() { s.closeErr = s.close() })
	return s.closeErr
}

// close implements Close.
func (s *Store) close() error {
	if err := errors.Join(s.shutDown(), s.lock.Release()); err != nil {
		return fmt.Errorf("close store %s: %w", s.dir, err)
	}
	return nil
}

// shutDown stops the background jobs, which flushes all data, and closes the files. It keeps the
// directory lock.
func (s *Store) shutDown() error {
	close(s.closing)
	s.closeBegun.Store(true)
	// Let file deletion and the syncs of the queues run at full speed from now on.
	s.reaper.StopPacing()
	s.queues.StopPacing()
	// An error does not end the shutdown: the files must be closed in any case.
	stopErr := s.services.stop()
	err := errors.Join(stopErr, s.closeFiles())
	s.advanceModTimes()
	if clean := err == nil && !s.indexIncomplete && s.readyForRocketMQ(); clean {
		s.dir.SignLockFile(s.log.MinOffset())
		// Without the abort marker, the next Open knows that there was no crash.
		err = s.dir.AbortMarker().Clear()
		s.dir.MakeSpares() // lets the next Open write its small files even on a full disk
	}
	s.lock.UnpinSubdirectories()
	return err
}

// finishQueues syncs the consume queues during Close.
func (s *Store) finishQueues() error {
	if err := s.queueFlusher.SyncAll(); err != nil {
		return err
	}
	// Retention saves the next offsets of unsynced queues in a separate file. Remove the saved
	// offsets that the sync has made unnecessary.
	return s.queueEnds.Prune()
}

// finishIndex flushes the index during Close. A failure is only logged, because the next Open can
// complete the index from the log.
func (s *Store) finishIndex() error {
	s.markIndexIncomplete(s.index.Sync())
	return nil
}

// markIndexIncomplete records that the index is missing keys and logs the first such error. It does
// nothing if err is nil.
func (s *Store) markIndexIncomplete(err error) {
	if err == nil || s.indexIncomplete {
		return
	}
	s.indexIncomplete = true
	s.opt.Logger.Warn("the index is missing keys at shutdown; the next Open adds them", "err", err)
}

// closeFiles closes all files and components of the store that are open, without flushing them.
func (s *Store) closeFiles() error {
	defer s.warningLimiter.Flush()
	s.budgetShare.Release()
	var errs []error
	if s.index != nil {
		s.markIndexIncomplete(s.index.Close()) // not an error: the next Open completes the index
	}
	if s.queues != nil {
		s.queues.Close()
	}
	if s.log != nil {
		errs = append(errs, s.log.Close())
	}
	s.reaper.Stop()
	if s.checkpointFile != nil {
		errs = append(errs, s.checkpointFile.Close())
	}
	return errors.Join(errs...)
}

// advanceModTimes updates the modification times of files during Close, so that backup programs
// notice the last changes. A failure is recorded, but does not fail Close.
func (s *Store) advanceModTimes() {
	// The log, the queues and the index update the times of the files that they have changed.
	dirs := []string{s.dir.ConfigDir()}
	if !s.recovery.Clean {
		// The previous process crashed, and may have changed any file without updating its time.
		dirs = s.dir.Subdirectories()
	}
	for _, dir := range dirs {
		s.optionalCalls.RecordModTime(s.opt.modTimes.AdvanceAll(dir))
	}
	// The marker is the checkpoint file. Its modification time tells the next Open the latest time
	// given to any file.
	s.optionalCalls.RecordModTime(s.opt.modTimes.AdvanceMarker())
}
