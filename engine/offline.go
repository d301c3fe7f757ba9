package engine

import (
	"context"
	"errors"
	"fmt"
	"time"

	"commitlab/engine/audit"
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/offline"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/storedir"
)

// Offline performs maintenance on a store directory that no process has open. Each operation locks
// the directory and inspects the store before it writes anything. If the store cannot be opened or
// written, or the request is invalid, the directory is left unchanged. No operation delivers
// delayed messages.
//
// The files of a RocketMQ broker's topics and consumer groups are never changed. The operations log
// a warning if they delete messages that a group has not read, or a topic that the broker lists.
//
// Each operation may return the errors of [Open], [ErrDelayLevels], audit.ErrNoStore, or the error
// of its context.
//
// The context is checked between the steps of an operation. It does not interrupt a step, such as
// the recovery of the log.
type Offline struct {
	Dir string
	// Options are the store's options. DelayLevels has no default here, and is needed only for
	// delayed messages whose delivery time has been lost. Queue extension files are used if the
	// store has any.
	Options Options
	// DryRun makes an operation report what it would do without writing anything, not even the lock
	// file.
	DryRun bool
}

// Errors of the [Offline] operations.
var (
	// ErrDelayLevels means that Options.DelayLevels must be set, because an undelivered delayed
	// message has lost the queue entry with its delivery time. The commit log does not record the
	// delay, and the default levels could deliver the message too early.
	ErrDelayLevels = offline.ErrDelayLevels
	// ErrTopic means that a topic cannot be deleted because it is a system topic, or has neither
	// queues nor waiting delayed messages.
	ErrTopic = errors.New("cannot delete this topic")
)

// DeleteTopic deletes the queues of a topic, like [Store.DeleteTopic], and returns their number. If
// the process is killed during the call, the next Open finds the topic either intact or completely
// deleted.
func (f Offline) DeleteTopic(ctx context.Context, topic string) (queues int, err error) {
	if isSystemTopic(topic) {
		return 0, fmt.Errorf("%w: %s is a system topic", ErrTopic, topic)
	}
	check := func(s *Store, inspection *offline.Inspection) error {
		queues = inspection.CountQueues(topic)
		if queues == 0 && !inspection.AwaitsDelayed(topic) {
			return fmt.Errorf("%w: topic %s has no queues", ErrTopic, topic)
		}
		if f.DryRun { // change is not called, so warn here
			s.loadBroker().WarnDeletedTopic(topic)
		}
		return nil
	}
	change := func(s *Store) error {
		s.loadBroker().WarnDeletedTopic(topic)
		return s.DeleteTopic(topic)
	}
	err = f.runLocked(func(j *offlineJob) error { return j.checkAndChange(ctx, check, change) })
	return queues, err
}

// DeleteExpired deletes all expired files, like [Store.DeleteExpired]. It deletes the oldest file
// first, so an interruption leaves a valid store that has lost only expired files. If there is an
// error, the result counts the files that were deleted before it.
func (f Offline) DeleteExpired(ctx context.Context) (total Deleted, err error) {
	f.Options.DisableCleanFileForcibly = true       // keep unexpired files even on a full disk
	f.Options.DeleteFileInterval = time.Millisecond // the minimum; 0 would select the default
	// A dry run calls only check, which predicts what change would delete.
	check := func(s *Store, inspection *offline.Inspection) error {
		if f.DryRun {
			total.Files, total.Bytes = inspection.CountExpired(s.cleaner.Policy, s.delivery)
			s.loadBroker().WarnUnreadBefore(s.log.MinOffset() + total.Bytes) // the log's new start
		}
		return nil
	}
	change := func(s *Store) error {
		broker := s.loadBroker()
		defer func() { broker.WarnUnreadBefore(s.log.MinOffset()) }()
		for ctx.Err() == nil { // one call deletes only a limited number of files
			deleted, err := s.DeleteExpired()
			total.Files += deleted.Files
			total.Bytes += deleted.Bytes
			if deleted.Files == 0 || err != nil {
				return err
			}
		}
		return ctx.Err()
	}
	err = f.runLocked(func(j *offlineJob) error { return j.checkAndChange(ctx, check, change) })
	return total, err
}

// loadBroker reads the consumer offsets that a RocketMQ broker may have left in the directory. The
// result warns about deletions that affect that broker. Call it before deleting anything.
func (s *Store) loadBroker() *offline.Broker {
	return offline.LoadBroker(s.dir, s.queues, s.log.MinOffset(), s.opt.Logger)
}

// An offlineJob is an Offline operation in progress. It holds the directory lock.
type offlineJob struct {
	Offline
	lock   *storedir.Locked
	delays offline.Delays
}

// runLocked locks the store directory, prepares a job, and calls operation while it holds the lock.
// If the end of the log is corrupt, it adds advice to the error.
func (f Offline) runLocked(operation func(*offlineJob) error) (err error) {
	if err := audit.CheckStore(f.Dir); err != nil {
		return err
	}
	lock, err := storedir.Lock(f.Dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Release()) }()

	j := &offlineJob{Offline: f, lock: lock}
	if err := j.prepare(); err != nil {
		return err
	}
	err = operation(j)
	corrupt, isCorrupt := errors.AsType[*CorruptionError](err)
	if isCorrupt && corrupt.NextValid < 0 { // no valid record follows the corruption
		return fmt.Errorf("%w; if the directory is a copy of a running store, or the loss of the last messages is acceptable, remove %s and try again",
			err, lock.Dir.CheckpointPath())
	}
	return err
}

// prepare readies the directory and j for an operation. It checks that the directory is writable,
// and finishes an interrupted repair unless this is a dry run. It then adapts j.Options to offline
// use, and loads the state of the delayed messages.
func (j *offlineJob) prepare() (err error) {
	dir := j.lock.Dir
	if err := dir.CheckWritable(); err != nil {
		return err
	}
	if !j.DryRun {
		if err := j.lock.FinishRepair(); err != nil {
			return err
		}
	}
	j.Options = j.Options.forOffline(dir)
	// Only check that the list of deleted topics is readable. Without this check, a dry run would
	// miss the error, and a repair would report it for a temporary copy of the file.
	if _, err := dir.LoadDeletedTopics(); err != nil {
		return err
	}
	j.delays.LevelsGiven = j.Options.DelayLevels != ""
	j.delays.FirstUndelivered, err = dir.LoadDelayOffsets()
	if err != nil {
		return err
	}
	j.delays.DeliveryTimes, err = audit.DeliveryTimes(string(dir))
	return err
}

// forOffline returns the options with which an offline operation opens the store in dir.
func (o Options) forOffline(dir storedir.Layout) Options {
	o.manualMaintenance = true // no automatic deletion or delivery
	o.disablePreallocate = true
	o.DisableDispatch = false
	o.Populate = PopulateNone
	o.Destroy = DestroyBlocking
	extendedTopics, _ := fsutil.List(dir.ConsumeQueueExtDir()) // opening the queues reports any error
	if len(extendedTopics) > 0 {
		o.ConsumeQueueExt = true
	}
	return o
}

// An offlineCheck examines a store that is loaded but not yet recovered. If it returns an error,
// the store is not opened and nothing is written.
type offlineCheck func(s *Store, found *offline.Inspection) error

// checkAndChange loads the store and calls check. Unless this is a dry run, it then recovers the
// store, calls change and closes the store.
func (j *offlineJob) checkAndChange(ctx context.Context, check offlineCheck, change func(*Store) error) error {
	if j.DryRun {
		return j.checkOnly(ctx, j.Options, check)
	}
	s, err := j.open(ctx, j.lock.Dir, j.Options, check)
	if err != nil {
		return err
	}
	err = change(s)
	return errors.Join(err, s.Close())
}

// errCheckedOnly stops an Open that was meant only to inspect the store, before its first write.
var errCheckedOnly = errors.New("the store was inspected but not opened")

// checkOnly loads the store and calls check, but stops before recovery writes anything.
func (j *offlineJob) checkOnly(ctx context.Context, o Options, check offlineCheck) error {
	checkAndStop := func(s *Store, inspection *offline.Inspection) error {
		if err := check(s, inspection); err != nil {
			return err
		}
		return errCheckedOnly
	}
	_, err := j.open(ctx, j.lock.Dir, o, checkAndStop)
	if errors.Is(err, errCheckedOnly) {
		return nil
	}
	return err
}

// open opens the store in dir, which may be a repair's staging directory. check may be nil.
func (j *offlineJob) open(ctx context.Context, dir storedir.Layout, o Options, check offlineCheck) (*Store, error) {
	return openLocked(dir, o, j.lock, &offlineOpen{
		ctx:        ctx,
		delays:     j.delays,
		inspection: offline.NewInspection(j.delays),
		check:      check,
	})
}

// An offlineOpen holds the additional state that Open needs for an offline operation.
type offlineOpen struct {
	ctx        context.Context
	delays     offline.Delays
	inspection *offline.Inspection
	check      offlineCheck // may be nil
}

// approveOffline decides whether an [Offline] operation may continue. It is called while the store
// opens, after the log has been inspected and before recovery writes anything. It completes the
// inspection, and passes the findings to the operation's own check. Any error aborts the opening.
func (s *Store) approveOffline(opener *recovery.Opener) error {
	if err := s.offline.inspection.Conclude(opener); err != nil {
		return err
	}
	if err := s.offline.ctx.Err(); err != nil {
		return err
	}
	if s.offline.check == nil {
		return nil
	}
	return s.offline.check(s, s.offline.inspection)
}
