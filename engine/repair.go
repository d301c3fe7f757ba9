package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"commitlab/engine/audit"
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/queuemap"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// ErrDelayLevels means that [Repair] needs Options.DelayLevels, because delayed messages are
// waiting and the store remembers no levels. The log does not record their delays, and the default
// could deliver them too early.
var ErrDelayLevels = errors.New("the store's delay levels must be specified")

// Repair rebuilds the consume queues and the index of a closed store from its commit log, and
// returns the number of records in the log. Like [Open], it rejects the store of another user.
//
// Repair neither deletes nor delivers messages, and every queue keeps its next offset. Delivery
// times are computed again from the delay levels. The filter bitmaps of RocketMQ's queue extensions are
// lost. Like every Open, Repair truncates a partly written last record. It uses the store's remembered
// options, and does not change them.
//
// With [MissingQueueRebuild], Repair also brings back the topics that RocketMQ has deleted, or that
// Open has mistaken for such. It never undoes [Store.DeleteTopic].
//
// Repair first verifies the whole log. It leaves the directory unchanged if it rejects it, with an
// error of [Open], [ErrDelayLevels], audit.ErrNoStore or fs.ErrPermission. The same holds if ctx has
// ended by then; later, ctx is ignored. If Repair is killed or fails after its first change,
// the next Open finishes the work, with its own options.
func Repair(ctx context.Context, dir string, o Options) (records int64, err error) {
	if err := checkPathAndBuild(dir); err != nil {
		return 0, fmt.Errorf("repair store %q: %w", dir, err)
	}
	if err := audit.CheckStore(dir); err != nil {
		return 0, err
	}
	lock, err := storedir.Lock(dir)
	if err != nil {
		return 0, fmt.Errorf("repair store %s: %w", dir, err)
	}
	records, err = repairLocked(ctx, lock, o)
	if corrupt, ok := errors.AsType[*CorruptionError](err); ok && corrupt.NextValid < 0 { // at the end of the log
		err = fmt.Errorf("%w; if the directory is a copy of a running store, or the loss of the last messages is acceptable, remove %s and try again",
			err, lock.Dir().CheckpointPath())
	}
	if err := errors.Join(storedir.ExplainPermission(err), lock.Release()); err != nil {
		return 0, fmt.Errorf("repair store %s: %w", dir, err)
	}
	return records, nil
}

func repairLocked(ctx context.Context, lock *storedir.Locked, o Options) (records int64, err error) {
	dir := lock.Dir()
	if err := dir.CheckRepairable(); err != nil {
		return 0, err
	}
	opt, err := o.forRepair(dir).resolveForDir(dir)
	if err != nil {
		return 0, err
	}
	delayLevelsKnown := o.DelayLevels != "" || opt.memory.to.DelayLevels != ""
	opt.memory.to = opt.memory.from
	// Recovery must not delete log files to make room.
	opt.FileReserved = 0
	opt.MaxLogBytes = 0
	opt.DiskCleanForciblyPercent = 0
	s, err := rebuildStore(lock, opt, func(opener *recovery.Opener) error {
		if !delayLevelsKnown && hasWaitingMessages(opener) {
			return ErrDelayLevels
		}
		return errors.Join(checkRestarts(opener), ctx.Err())
	})
	if err != nil {
		return 0, err
	}
	if err := s.shutDown(); err != nil {
		return 0, err
	}
	if s.indexIncomplete {
		return 0, errors.New("the index could not be written completely; the next Open completes it")
	}
	return s.recovery.RecordsScanned, nil
}

// forRepair returns the options with which Repair opens the store in dir. It ignores read errors,
// which opening the store reports.
func (o Options) forRepair(dir storedir.Layout) Options {
	o.DisableIndex, o.ForgetOptions = false, false
	o.undoInferred = o.OnMissingQueue == MissingQueueRebuild
	if topics, _ := fsutil.List(dir.ConsumeQueueExtDir()); len(topics) > 0 {
		o.ConsumeQueueExt = true
	}
	return o
}

// rebuildStore is like recoverStore, but removes the queues and the index first. If it is
// interrupted, the rebuild marker makes the next Open call it again. check, unless it is nil, can
// reject the directory before anything is changed.
func rebuildStore(lock *storedir.Locked, opt Options, check func(*recovery.Opener) error) (*Store, error) {
	opt.RecoverFrom = RecoverFirst
	old := newStore(lock, opt)
	if err := errors.Join(old.beginRebuild(check), old.abandon()); err != nil {
		return nil, err
	}
	opt.undoInferred = false // beginRebuild has saved the result
	// On a full disk, removing the queues may make room for these files. Recovery tries again.
	if err := lock.Dir().ReconcileProgress(); err != nil && !fsutil.IsDiskFull(err) {
		return nil, err
	}
	if err := lock.Dir().MarkInUse(opt.CommitLogFileBytes); err != nil && !fsutil.IsDiskFull(err) {
		return nil, err
	}
	if err := lock.Dir().RemoveQueuesAndIndex(opt.disk.SyncDir); err != nil {
		return nil, err
	}
	s, err := recoverStore(lock, opt)
	if err != nil {
		return nil, err
	}
	if err := fsutil.Remove(lock.Dir().RebuildPath()); err != nil {
		return nil, errors.Join(err, s.abandon())
	}
	return s, nil
}

// beginRebuild verifies the log and sets the rebuild marker. It then saves the deleted topics, and
// the ends of the queues that cannot be rebuilt from the log.
func (s *Store) beginRebuild(check func(*recovery.Opener) error) error {
	opener, err := s.load()
	if err != nil {
		return err
	}
	if err := opener.Inspect(); err != nil {
		return err
	}
	ends, err := s.queueEndsNotInLog(opener)
	if err != nil {
		return err
	}
	if check != nil {
		if err := check(opener); err != nil {
			return err
		}
	}
	_, resumed, err := s.dir.ReadRebuildMarker()
	if err != nil {
		return err
	}
	if err := s.lock.Claim(); err != nil {
		return err
	}
	if err := s.dropOutdatedMemory(); err != nil {
		return err
	}
	err = s.dir.SetRebuildMarker(storedir.RebuildSizes{
		QueueFileBytes: s.opt.ConsumeQueueFileBytes,
		ExtFileBytes:   s.opt.ConsumeQueueExtFileBytes,
		IndexSlots:     int64(s.opt.IndexSlots),
		IndexItems:     int64(s.opt.IndexItems),
	})
	if err != nil {
		return err
	}
	if len(ends) > 0 && slices.Equal(ends, opener.SavedEnds) { // there may be no room to save them again
		err = fsutil.SyncDir(s.dir.ConfigDir())
	} else {
		err = s.dir.SaveQueueEnds(ends)
	}
	if err == nil { // after the marker, because a deletion that is undone needs the rebuild
		err = opener.SaveDeletions()
	}
	if err != nil && !resumed { // with the marker, every Open would fail here too
		return errors.Join(err, fsutil.Remove(s.dir.RebuildPath()))
	}
	return err
}

// checkRestarts rejects a record that has queue offset 0 in the middle of its queue. Without the old
// queue, recovery would conclude that the topic was created again, and drop the earlier messages.
func checkRestarts(opener *recovery.Opener) error {
	for _, q := range opener.Queues.All() {
		span := opener.End.QueueSpans[queuemap.Key{Topic: q.Topic, ID: q.ID}]
		if span.EndBeforeRestart > 0 && q.FirstPhysical() < span.From && span.From < q.MaxPhysical() {
			return fmt.Errorf("the record at commit log offset %d is corrupt: it has queue offset 0, but is not the first of queue %s/%d",
				span.From, q.Topic, q.ID)
		}
	}
	return nil
}

// hasWaitingMessages reports whether the log has delayed messages past the saved delivery progress.
func hasWaitingMessages(opener *recovery.Opener) bool {
	for queue, span := range opener.End.QueueSpans {
		if queue.Topic == message.ScheduleTopic && span.NextQueueOffset > opener.DelayOffsets[schedule.LevelOf(queue.ID)] {
			return true
		}
	}
	return false
}

// queueEndsNotInLog returns the queue ends that are already saved, and the ends of all queues whose
// last record has expired or is skipped. If a queue is listed twice, recovery uses the higher offset.
func (s *Store) queueEndsNotInLog(opener *recovery.Opener) ([]storedir.QueueEnd, error) {
	entries, err := audit.LastExpired(string(s.dir), s.log.MinOffset())
	if err != nil {
		return nil, err
	}
	ends := slices.Clone(opener.QueueEnds)
	saved := make(map[storedir.QueueEnd]bool)
	for _, end := range ends {
		saved[end] = true
	}
	for _, e := range entries {
		if span := opener.End.QueueSpans[queuemap.Key{Topic: e.Topic, ID: e.QueueID}]; span.To > 0 {
			continue
		}
		end := storedir.QueueEnd{Topic: e.Topic, ID: e.QueueID, NextOffset: e.QueueOffset + 1, LogEnd: e.End()}
		if !saved[end] {
			ends = append(ends, end)
		}
	}
	for _, q := range opener.Queues.All() {
		end := storedir.QueueEnd{Topic: q.Topic, ID: q.ID, NextOffset: q.Max(), LogEnd: q.MaxPhysical()}
		if opener.End.Skipped.Overlaps(end.LogEnd-1, end.LogEnd) && !saved[end] {
			ends = append(ends, end)
		}
	}
	return ends, nil
}
