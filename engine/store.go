package engine

import (
	"errors"
	"fmt"
	"sync"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/stats"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// A Store is an open store directory. All methods are safe for concurrent use.
type Store struct {
	dir      storedir.Layout
	opt      Options // resolved
	delays   message.DelayLevels
	reads    readLimits // immutable once the store is used
	optional *stats.Optional

	lock     *fsutil.DirLock
	offline  *offlineOpen      // nil unless an operation of Offline has opened the store
	recycler *segment.Recycler // nil unless destroy is recycle
	reaper   *segment.Reaper
	disk     *diskWatch
	cleaner  *cleaner
	log      *commitlog.Log
	queues   *consumequeue.Table // nil with dispatch off
	index    *index.Set          // nil with dispatch or index off
	waiters  *dispatch.Waiters
	reader   logReader
	writer   logWriter

	dispatch   *dispatch.Dispatcher  // nil with dispatch off
	queueFlush *consumequeue.Flusher // nil with dispatch off
	delivery   *schedule.Service     // nil with dispatch off
	lagWatch   *lagWatch
	checkpoint *checkpointer
	wakers     wakers
	services   services
	recovery   Recovery // immutable after Open

	// indexLacks: the next Open has to complete the index.
	indexIncomplete bool

	closing   chan struct{} // closed when Close begins
	closeOnce sync.Once
	closeErr  error
}

// release closes what load has opened. It syncs nothing.
func (s *Store) release() error {
	var errs []error
	if s.index != nil {
		s.warnIndexIncomplete(s.index.Close())
	}
	if s.queues != nil {
		s.queues.Close()
	}
	if s.log != nil {
		errs = append(errs, s.log.Close())
	}
	if s.reaper != nil {
		s.reaper.Stop()
	}
	if s.recycler != nil {
		errs = append(errs, s.recycler.Close())
	}
	if s.checkpoint != nil && s.checkpoint.file != nil {
		errs = append(errs, s.checkpoint.file.Close())
	}
	return errors.Join(errs...)
}

// diskPaths are the directories whose disks can become full.
func (s *Store) diskPaths() []string {
	if s.opt.DisableDispatch {
		return []string{s.dir.CommitLog()}
	}
	return []string{s.dir.CommitLog(), s.dir.ConsumeQueue()}
}

// Options are the options as resolved in Open.
func (s *Store) Options() Options { return s.opt }

// Flush makes every message that was put before the call durable. It fails with ErrSyncFailed or
// ErrDiskFull if that is not possible, and with ErrClosing once Close has begun.
func (s *Store) Flush() error {
	if s.reader.isClosing() {
		return fmt.Errorf("flush: %w", ErrClosing)
	}
	return classify(s.log.Flush())
}

// Close refuses further puts, makes everything durable and releases the
// directory. Views that are still held stay valid until their Release. If something
// could not be made durable the error names it and the abort marker stays, so
// that the next Open recovers with care. For the index alone there is a warning in place
// of the error. Further calls return the same error.
func (s *Store) Close() error {
	s.closeOnce.Do(func() { s.closeErr = s.close() })
	return s.closeErr
}

func (s *Store) close() error {
	close(s.closing)
	err := s.services.stop()
	err = errors.Join(err, s.release())
	if err == nil && s.recycler != nil {
		err = segment.EndRecycling(s.dir.Recycle(), s.dir.CommitLog(), s.opt.disk)
	}
	if err == nil && !s.indexIncomplete {
		err = s.dir.AbortMarker().Clear()
	}
	if s.offline == nil {
		err = errors.Join(err, s.lock.Release())
	}
	if err != nil {
		return fmt.Errorf("close store %s: %w", s.dir, err)
	}
	return nil
}

// finishIndex makes the index durable, as far as that is possible.
func (s *Store) finishIndex() error {
	s.warnIndexIncomplete(errors.Join(s.dispatch.IndexErr(), s.index.Sync()))
	return nil
}

// noteIndex logs why the index lacks keys at the end, once.
func (s *Store) warnIndexIncomplete(err error) {
	if err == nil || s.indexIncomplete {
		return
	}
	s.indexIncomplete = true
	s.opt.Logger.Warn("the index is closed without all keys; the next Open completes it", "err", err)
}
