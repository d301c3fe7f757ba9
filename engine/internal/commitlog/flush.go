package commitlog

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/putwait"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/internal/timing"
)

// syncCounts holds the sync counters since the log was opened. The two group commit
// counters are written by the flush service, and the other under Log.syncMu.
type syncCounts struct {
	durations      timing.Counter
	groups         atomic.Int64
	groupedAppends atomic.Int64 // appends completed by a group sync
}

// Flush makes all records appended before the call durable, and records the new durable offset in
// the checkpoint. Once a sync has failed, every later Flush fails too.
func (l *Log) Flush() error { return l.flushTo(endOfLog) }

// flushTo commits the transient buffers, syncs the log up to limit, and records the new durable
// offset in the checkpoint.
func (l *Log) flushTo(limit flushPoint) error {
	l.syncMu.Lock()
	defer l.syncMu.Unlock()
	if err := l.SyncFailure(); err != nil {
		if l.buffers != nil {
			l.buffers.failWaiters(err)
		}
		return err
	}
	// Choose a time durableMs such that all older records will be durable after this flush. A
	// record qualifies if it is completely written before the commit below, and precedes the limit.
	writtenBeforeMs := l.writtenBeforeMs()
	limitMs := max(limit.storedBeforeMs, l.DurableMs()) // another flush may already have passed the limit
	durableMs := min(writtenBeforeMs, limitMs)
	if _, err := l.commit(); err != nil {
		return err
	}
	return l.syncAndCheckpoint(limit.offset, durableMs)
}

// syncAndCheckpoint syncs the log up to the offset limit. On success, it publishes durableMs as the
// store time before which all records are durable. It records any progress in the checkpoint, even
// after a failure, because some files may have been synced. The caller holds syncMu.
func (l *Log) syncAndCheckpoint(limit, durableMs int64) error {
	flushedBefore := l.flushedOffset.Load()
	syncErr := l.syncFiles(limit)
	if syncErr == nil {
		l.durableMs.Store(durableMs)
	}
	flushedAfter := l.flushedOffset.Load()
	if flushedAfter == flushedBefore || l.opt.Checkpoint == nil {
		return syncErr
	}
	return errors.Join(syncErr, l.opt.Checkpoint.NoteLogDurable(flushedAfter))
}

// syncFiles syncs the committed data before the log offset limit, and advances the flushed offset
// after each file. The caller holds syncMu.
func (l *Log) syncFiles(limit int64) error {
	end := min(l.Committed(), limit) // read once, or a fast writer could keep the loop going forever
	for {
		f := l.files.Find(l.flushedOffset.Load())
		if f == nil {
			break
		}
		if err := f.CheckPath(); err != nil { // even with nothing to sync, so that Close reports it
			return l.handleSyncError(err)
		}
		if l.flushedOffset.Load() >= end {
			break
		}
		began := time.Now()
		syncedBytes, err := f.SyncBefore(limit-f.Base(), l.opt.SyncPath)
		if err != nil {
			return l.handleSyncError(err)
		}
		if syncedBytes > 0 {
			l.syncs.durations.AddSince(began)
		}
		// The sync may have covered the data of a commit that is still running. Wait for that
		// commit, so that Flushed never exceeds Committed.
		l.commitMu.Lock()
		l.flushedOffset.Store(f.Base() + f.FlushedPosition())
		l.commitMu.Unlock()
		if l.opt.SyncFlush {
			l.opt.DispatchWaker.Wake() // the dispatcher sees only flushed records
		}
		if f.FlushedPosition() < f.Size() { // the data to sync ends in this file
			break
		}
	}
	return nil
}

// handleSyncError returns the error to report for a failed sync. If data may be lost, it makes all
// later appends and flushes fail. The caller holds syncMu.
func (l *Log) handleSyncError(err error) error {
	dataMayBeLost := segment.WritesLost(err) || errors.Is(err, segment.ErrTruncated) || errors.Is(err, segment.ErrRemoved)
	if !dataMayBeLost {
		return err
	}
	l.opt.Logger.Error(ErrSyncFailed.Error(), "err", err)
	failure := fmt.Errorf("%w: %w", ErrSyncFailed, err)
	l.rejectErr.Store(&failure) // overrides ErrClosing, so that the final flush fails too
	return failure
}

// writtenBeforeMs returns a Unix time in milliseconds such that all records stored before that time
// are completely written. This is normally the current time. While an append is in progress, it is
// the store time of the last completed record, because that append may have read the clock long
// ago.
func (l *Log) writtenBeforeMs() int64 {
	if l.lock.TryLock() {
		defer l.lock.Unlock()
		return time.Now().UnixMilli()
	}
	return l.lastStoreMs.Load()
}

// flusher is the one background service that syncs the commit log. It applies the flushPolicy.
type flusher struct {
	log            *Log
	nextFlushAt    time.Time // end of the flush interval
	restUntil      time.Time // before this, a finished stride causes no flush
	lastThoroughAt time.Time // time of the last flush that ignored FlushLeastPages
}

// Name implements service.Service.
func (f *flusher) Name() string { return "flush" }

// idleDuration implements service.Options.Idle.
func (f *flusher) idleDuration() time.Duration { return time.Until(f.nextFlushAt) }

// flushState returns the log's offsets and file limit as input for the flush policy. The fields
// about time and waiting appends are left zero.
func (l *Log) flushState() flushState {
	return flushState{flushed: l.Flushed(), appended: l.Appended(), maxUnflushedFiles: l.opt.MaxUnflushedFiles()}
}

// Step flushes the log if a flush is due. If appends were waiting for the flush, it returns their
// number. Otherwise it returns the number of bytes flushed.
func (f *flusher) Step(now time.Time) (int, error) {
	l := f.log
	// Let more writers join the next group commit. Without transient buffers, yield the CPU once.
	// With them, wait until the writers of the previous group commit have resumed.
	if l.buffers == nil {
		l.group.yieldToWriters()
	}
	outOfBuffers := l.buffers != nil && l.buffers.hasWaiters()
	if !l.canStartGroupCommit() && !outOfBuffers {
		return 0, nil // the last member of the previous group commit will wake the flusher
	}

	state := f.pollState(now, outOfBuffers)
	if !l.policy.due(state) {
		return 0, nil
	}
	if l.SyncFailure() != nil && !state.hasWaiters {
		return 0, nil // the failure has already been reported, and no append waits for it
	}
	return f.flush(state, now)
}

// pollState returns the input for the flush policy. If the flush interval has ended, it also starts
// the next one.
func (f *flusher) pollState(now time.Time, outOfBuffers bool) flushState {
	l := f.log
	state := l.flushState()
	if l.opt.SyncFlush {
		state.hasWaiters = outOfBuffers || l.group.waiterCount() > 0
	}
	if !now.Before(f.restUntil) {
		_, state.strideDue = l.finishedStride()
	}
	state.sinceThorough = now.Sub(f.lastThoroughAt)
	if intervalEnded := !now.Before(f.nextFlushAt); intervalEnded {
		f.nextFlushAt = service.NextMultiple(now, l.opt.FlushInterval)
		state.periodicDue = state.appended > state.flushed || l.durableMsIsStale()
	}
	return state
}

// durableMsIsStale reports whether a flush is needed to advance DurableMs past the store time of
// the last record. That can be so even if all records are durable: a flush in the same millisecond
// as the last append leaves the two times equal.
func (l *Log) durableMsIsStale() bool { return l.DurableMs() <= l.lastStoreMs.Load() }

// flush performs a group commit if appends are waiting, and returns their number. Otherwise it
// performs a background flush, and returns the number of bytes flushed.
func (f *flusher) flush(state flushState, now time.Time) (int, error) {
	l := f.log
	servedAppends, err := l.group.sync(l.Flush)
	if servedAppends > 0 { // otherwise nothing was flushed, and err is nil
		l.syncs.groups.Add(1)
		l.syncs.groupedAppends.Add(int64(servedAppends))
		f.nextFlushAt = now.Add(l.opt.FlushInterval)
		return servedAppends, err
	}
	limit := endOfLog
	if strideEnd, ok := l.finishedStride(); ok {
		limit = strideEnd
		f.nextFlushAt = strideEnd.seenAt.Add(l.opt.FlushInterval) // for the records that are left out
	} else if state.sinceThorough >= l.policy.thoroughInterval {
		f.lastThoroughAt = now // a thorough flush is one that ignores FlushLeastPages
	}
	began := time.Now()
	err = l.flushTo(limit)
	if limit == endOfLog {
		l.services.Window.Waker.Wake() // the writer's page is now write-protected
	}
	f.restUntil = now.Add(flushSpacing * time.Since(began))
	flushedBytes := l.Flushed() - state.flushed // a failed flush may have synced a part
	return int(flushedBytes), err
}

// WaitDurable blocks until the log is durable up to the given offset, which must already have been
// appended. It returns ErrFlushTimeout if the deadline passes, ErrSyncFailed if the sync fails, or
// an I/O error if buffered data cannot be written. All callers must use the same timeout. Use it
// only in synchronous flush mode.
func (l *Log) WaitDurable(end int64, d putwait.Deadline) (err error) {
	if l.flushedOffset.Load() >= end {
		return nil
	}
	defer d.RecordWait(putwait.Flush, time.Now())
	groupCommit := l.group.join(d.Timeout)
	if l.canStartGroupCommit() {
		l.services.Flush.Waker.Wake()
	}
	if d.Context != nil {
		err = groupCommit.waitContext(d.Context)
	} else {
		err = groupCommit.wait(d.Timeout)
	}
	// Leave even after an error, or the next group commit could not begin.
	lastToLeave := groupCommit.leave()
	// With transient buffers, the flusher delays the next group commit until all writers have left.
	if lastToLeave && l.buffers != nil {
		l.services.Flush.Waker.Wake()
	}
	return err
}

// canStartGroupCommit reports whether the next group commit may begin. With transient buffers, it
// is delayed until all writers of the previous one have resumed, so that their next appends can
// join it.
func (l *Log) canStartGroupCommit() bool {
	return l.buffers == nil || l.group.previousMembersLeft()
}
