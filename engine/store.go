package engine

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/stats"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// A Store is an open store directory. All methods are safe for concurrent use.
type Store struct {
	dir      storedir.Layout
	opt      Options // resolved
	limits   message.Limits
	delays   message.DelayLevels
	durable  bool // Flush is FlushSync: puts wait for the disk
	timeout  time.Duration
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
	waiters  *waiters

	dispatch   *dispatcher           // nil with dispatch off
	queueFlush *consumequeue.Flusher // nil with dispatch off
	delivery   *schedule.Service     // nil with dispatch off
	lagging    lagWatch
	checkpoint *checkpointer
	wakers     wakers
	services   services
	recovery   Recovery // immutable after Open

	// undispatched is how many records Open has left to the dispatcher; immutable after Open.
	undispatched int64
	// indexLacks: the next Open has to complete the index.
	indexLacks bool

	closing   chan struct{} // closed when Close begins
	closeOnce sync.Once
	closeErr  error
}

// Open opens the store in dir, which is created if absent. It takes the directory lock, inspects
// and recovers what is there, and then accepts messages. File sizes that o leaves zero are taken
// from the existing files. Symbolic links are followed.
//
// Open rejects a directory, and leaves it exactly as it was, with
//   - a *LockedError if it is open already,
//   - an *UnsupportedError if it uses a feature of RocketMQ that this store does not have,
//   - a *CorruptionError if its commit log is corrupt or incomplete,
//   - an error that wraps ErrOption if an option is invalid or contradicts the size of the files,
//   - another error if the checkpoint, a file in config or a queue cannot be read.
func Open(dir string, o Options) (*Store, error) {
	lock, err := fsutil.ReserveLock(storedir.Layout(dir).Lock())
	if err != nil {
		return nil, fmt.Errorf("open store %s: %w", dir, err)
	}
	if err := finishRepair(storedir.Layout(dir)); err != nil {
		return nil, errors.Join(fmt.Errorf("open store %s: %w", dir, err), lock.Release())
	}
	s, err := openLocked(dir, o, lock, nil)
	if err != nil {
		return nil, errors.Join(err, lock.Release())
	}
	return s, nil
}

// openLocked is Open for a caller that has reserved the lock. Close releases the lock, unless
// offline is set.
func openLocked(dir string, o Options, lock *fsutil.DirLock, offline *offlineOpen) (*Store, error) {
	opt, err := o.ResolveFor(dir)
	if err != nil {
		return nil, fmt.Errorf("open store %s: %w", dir, err)
	}
	delays, err := message.ParseDelayLevels(opt.DelayLevels)
	if err != nil {
		panic("engine: resolved options with delayLevels " + opt.DelayLevels)
	}
	s := &Store{
		dir: storedir.Layout(dir), opt: opt, delays: delays, lock: lock, offline: offline,
		limits: message.Limits{
			MaxBodyBytes:   int(opt.MaxBodyBytes),
			MaxRecordBytes: int(opt.CommitLogFileBytes) - message.BlankBytes,
			AppendCRC:      opt.AppendCRC == On,
		},
		durable:  opt.Flush == FlushSync,
		timeout:  time.Duration(opt.SyncFlushTimeoutMs) * time.Millisecond,
		reads:    rocketMQReads,
		optional: stats.NewOptional(opt.Logger),
		waiters:  &waiters{},
		wakers:   newWakers(),
		closing:  make(chan struct{}),
	}
	if err := s.load(); err != nil {
		return nil, errors.Join(fmt.Errorf("open store %s: %w", dir, err), s.release())
	}
	s.logRetention(o.Destroy)
	memory, limit := mmap.Memory()
	opt.Logger.Info("messages further than coldAfterBytes behind the end of the log are taken to be on the disk, not in memory", "store", dir, "memoryBytes", memory, "limitedBy", limit, "coldAfterBytes", opt.ColdAfterBytes)
	if s.queues != nil {
		s.queueFlush = consumequeue.NewFlusher(s.queues, consumequeue.FlusherOptions{
			Interval: ms(opt.FlushConsumeQueueThoroughIntervalMs), LogFileBytes: opt.CommitLogFileBytes, Dispatched: s.dispatch.dispatched,
			Synced: s.wakers.checkpoint.Wake,
			Cut:    func(e consumequeue.NamedQueue, err error) { s.dispatch.suspect(e.Topic, e.ID, err) },
		})
	}
	// A full disk must reject the very first put. The service logs a disk that it cannot measure.
	_, _ = s.disk.Step(time.Now())
	s.lagging.store = s
	s.services = newServices(s)
	s.services.start()
	return s, nil
}

// release closes what load has opened. It syncs nothing.
func (s *Store) release() error {
	var errs []error
	if s.index != nil {
		s.noteIndex(s.index.Close())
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
	if s.opt.Dispatch == Off {
		return []string{s.dir.CommitLog()}
	}
	return []string{s.dir.CommitLog(), s.dir.ConsumeQueue()}
}

// isClosing reports whether Close has begun, so that what cannot be read may
// still be in the store.
func (s *Store) isClosing() bool {
	select {
	case <-s.closing:
		return true
	default:
		return false
	}
}

// orClosing returns err, or ErrClosing in its place once Close has begun.
func (s *Store) orClosing(err error) error {
	if s.isClosing() {
		return ErrClosing
	}
	return err
}

// Options are the options as resolved in Open.
func (s *Store) Options() Options { return s.opt }

// Flush makes every message that was put before the call durable. It fails with ErrSyncFailed or
// ErrDiskFull if that is not possible, and with ErrClosing once Close has begun.
func (s *Store) Flush() error {
	if s.isClosing() {
		return fmt.Errorf("flush: %w", ErrClosing)
	}
	return classify(s.log.Flush())
}

// EvictLog makes the commit log durable and asks the system to drop its files from the
// page cache, so that what is read next comes from the disk. It is for measurements;
// files that other processes have mapped stay cached. LogCache returns what has stayed.
func (s *Store) EvictLog() error {
	if s.isClosing() {
		return fmt.Errorf("evict the commit log: %w", ErrClosing)
	}
	return s.log.Evict()
}

// LogCache counts the pages of the commit log's files in the page cache. Where the
// system has no such call, the error wraps errors.ErrUnsupported.
func (s *Store) LogCache() (mmap.CacheStat, error) { return s.log.CacheStat() }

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
		err = segment.EndRecycling(s.dir.Recycle(), s.dir.CommitLog(), s.opt.Disk)
	}
	if err == nil && !s.indexLacks {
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
	s.noteIndex(errors.Join(s.dispatch.aside.reason(theIndex), s.index.Sync()))
	return nil
}

// noteIndex logs why the index lacks keys at the end, once.
func (s *Store) noteIndex(err error) {
	if err == nil || s.indexLacks {
		return
	}
	s.indexLacks = true
	s.opt.Logger.Warn("the index is closed without all keys; the next Open completes it", "err", err)
}
