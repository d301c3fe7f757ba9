package commitlog

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/internal/waits"
)

// syncCounts holds the sync counters since the log was opened. The two group commit
// counters are written by the flush service, and the other under Log.syncMu.
type syncCounts struct {
	syncs   waits.Counter
	groups  atomic.Int64
	grouped atomic.Int64 // appends completed by a group sync
}

// Flush makes all records appended before the call durable, and records the new durable offset in
// the checkpoint. Once a sync has failed, every later Flush fails too.
func (l *Log) Flush() error { return l.flushTo(endOfLog) }

// flushTo is like Flush, but leaves out the records after a point.
func (l *Log) flushTo(limit flushPoint) error {
	l.syncMu.Lock()
	defer l.syncMu.Unlock()
	if err := l.Failure(); err != nil {
		if l.pool != nil {
			l.pool.Fail(err)
		}
		return err
	}
	// Another flush may already have passed the limit.
	durableMs := min(l.publishedMs(), max(limit.ms, l.DurableMs()))
	if _, err := l.commit(); err != nil {
		return err
	}
	before := l.flushed.Load()
	err := l.syncFiles(limit.offset)
	if err == nil {
		l.durableMs.Store(durableMs)
	}
	after := l.flushed.Load()
	if after != before && l.opt.Checkpoint != nil {
		err = errors.Join(err, l.opt.Checkpoint.NoteLogDurable(after))
	}
	return err
}

// syncFiles syncs the committed data before the log offset limit, and advances the flushed offset
// after each file. The caller holds syncMu.
func (l *Log) syncFiles(limit int64) error {
	end := min(l.Committed(), limit) // fixed, or a fast writer could keep the loop going forever
	for l.flushed.Load() < end {
		f := l.queue.Find(l.flushed.Load())
		if f == nil {
			break
		}
		began := time.Now()
		n, err := f.SyncBefore(limit-f.Base(), l.opt.SyncPath)
		if err != nil {
			return l.syncFailed(err)
		}
		if n > 0 {
			l.syncs.syncs.AddSince(began)
		}
		l.commitMu.Lock() // the sync may have covered a commit that has not been published yet
		l.flushed.Store(f.Base() + f.Flushed())
		l.commitMu.Unlock()
		if l.opt.SyncFlush {
			l.opt.Reader.Wake() // it does not poll
		}
		if f.Flushed() < f.Size() {
			break
		}
	}
	return nil
}

// syncFailed returns the error to report for a failed sync. If data may be lost, it makes all later
// appends and flushes fail. The caller holds syncMu.
func (l *Log) syncFailed(err error) error {
	if !segment.WritesLost(err) && !errors.Is(err, segment.ErrTruncated) {
		return err
	}
	l.opt.Logger.Error(ErrSyncFailed.Error(), "err", err)
	failure := fmt.Errorf("%w: %w", ErrSyncFailed, err)
	l.rejected.Store(&failure) // overrides ErrClosing, so that the final flush fails too
	return failure
}

// publishedMs returns a Unix time in milliseconds such that all records stored before that time are
// completely written. This is normally the current time. While an append is in progress, it is the
// store time of the last completed record, because that append may have read the clock long ago.
func (l *Log) publishedMs() int64 {
	if l.lock.TryLock() {
		defer l.lock.Unlock()
		return time.Now().UnixMilli()
	}
	return l.storedMs.Load()
}

// flusher is the one background service that syncs the commit log. It applies the flushPolicy.
type flusher struct {
	log      *Log
	next     time.Time // end of the flush interval
	thorough time.Time // time of the last flush that ignored FlushLeastPages
}

// Name implements service.Service.
func (f *flusher) Name() string { return "flush" }

// idle implements service.Options.Idle.
func (f *flusher) idle() time.Duration { return time.Until(f.next) }

// flushState returns the part of the state that does not depend on the time or on waiting appends.
func (l *Log) flushState() flushState {
	return flushState{flushed: l.Flushed(), appended: l.Appended(), mostFiles: l.opt.UnflushedFiles()}
}

// Step flushes the log if a flush is due. If appends were waiting for the flush, it returns their
// number. Otherwise it returns the number of bytes flushed.
func (f *flusher) Step(now time.Time) (int, error) {
	l := f.log
	if l.pool == nil { // otherwise see groupReady
		l.group.gather()
	}
	starved := l.pool != nil && l.pool.Starved()
	if !l.groupReady() && !starved {
		return 0, nil // the last writer to leave wakes the loop
	}
	s := l.flushState()
	if l.opt.SyncFlush {
		s.awaited = starved || l.group.waiting() > 0
	}
	s.sinceThorough = now.Sub(f.thorough)
	if !now.Before(f.next) {
		f.next = service.NextMultiple(now, l.opt.FlushInterval)
		s.periodic = s.appended > s.flushed || l.DurableMs() <= l.storedMs.Load()
	}
	if !l.policy.due(s) {
		return 0, nil
	}
	if l.Failure() != nil && !s.awaited {
		return 0, nil // the failure has already been reported
	}
	return f.flush(s, now)
}

// flush serves the waiting appends with a group commit or, if there are none, flushes the log in
// the background. Its results are those of Step.
func (f *flusher) flush(s flushState, now time.Time) (int, error) {
	l := f.log
	members, err := l.group.sync(l.Flush)
	if members > 0 {
		l.syncs.groups.Add(1)
		l.syncs.grouped.Add(int64(members))
		f.next = now.Add(l.opt.FlushInterval)
		return members, err
	}
	if s.sinceThorough >= l.policy.thorough {
		f.thorough = now
	}
	limit := l.awaitEndOfHugePage()
	err = l.flushTo(limit)
	return int(l.Flushed() - s.flushed), err
}

// WaitDurable blocks until the log is durable up to the given offset, which must already have been
// appended. It returns ErrFlushTimeout if the deadline passes, ErrSyncFailed if the sync fails, or
// an I/O error if buffered data cannot be written. All callers must use the same timeout. Use it
// only in synchronous flush mode.
func (l *Log) WaitDurable(end int64, d segment.Deadline) (err error) {
	if l.flushed.Load() >= end {
		return nil
	}
	defer d.Waited(waits.Flush, time.Now())
	r := l.group.join(d.Timeout)
	if l.groupReady() {
		l.services.Flush.Waker.Wake()
	}
	if d.Context != nil {
		err = r.waitContext(d.Context)
	} else {
		err = r.wait(d.Timeout)
	}
	lastToLeave := r.leave()
	if lastToLeave && l.pool != nil {
		l.services.Flush.Waker.Wake()
	}
	return err
}

// groupReady reports whether the next group commit may begin.
func (l *Log) groupReady() bool { return l.pool == nil || l.group.dispersed() }
