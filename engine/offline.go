package engine

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"slices"
	"sync"
	"time"

	audits "commitlab/engine/audit"
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/retention"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// Offline changes a store directory that no process has open. Each operation holds the lock of the
// directory, and examines the store before it writes anything: if the store cannot be opened or
// the request is invalid, the directory is left unchanged. No operation delivers delayed messages.
// Besides the errors of Open, each may return ErrDelayLevels, audit.ErrNoStore, or the error of its
// context.
type Offline struct {
	Dir string
	// Options are those of the store. DelayLevels is used only for delayed messages whose delivery
	// time is lost, and has no default here. Queue extensions are used if the store has any.
	Options Options
	// DryRun returns what the operation would do and writes nothing, not even the lock file.
	DryRun bool
}

// Errors of Offline.
var (
	// ErrDelayLevels reports a waiting delayed message that has no queue entry with its delivery
	// time. The log does not record the delay, so the default levels could deliver it early.
	ErrDelayLevels = errors.New("the delay levels of the store are needed")
	// ErrTopic reports a topic that cannot be deleted: it has no queue, or is a system topic.
	ErrTopic = errors.New("cannot delete this topic")
)

// DeleteTopic deletes the queues of a topic, as [Store.DeleteTopic] does, and returns their number.
// After a kill, the next Open finds the topic either complete or deleted.
func (f Offline) DeleteTopic(ctx context.Context, topic string) (queues int, err error) {
	if isSystemTopic(topic) {
		return 0, fmt.Errorf("%w: %s is a system topic", ErrTopic, topic)
	}
	err = f.run(func(j *offlineJob) error {
		return j.use(ctx, func(o *opener) error {
			if queues = o.queuesOf(topic); queues == 0 {
				return fmt.Errorf("%w: there is no queue of topic %s", ErrTopic, topic)
			}
			return nil
		}, func(s *Store) error { return s.DeleteTopic(topic) })
	})
	return queues, err
}

// DeleteExpired deletes all expired files, as [Store.DeleteExpired] does. It deletes the oldest
// file first, so a kill or an error on the way leaves a valid store that has lost only expired
// files. The result counts the files that were deleted before an error.
func (f Offline) DeleteExpired(ctx context.Context) (all Deleted, err error) {
	f.Options.DisableCleanFileForcibly, f.Options.DeleteFileInterval = true, time.Millisecond
	err = f.run(func(j *offlineJob) error {
		return j.use(ctx, func(o *opener) error {
			if f.DryRun {
				all = o.expired()
			}
			return nil
		}, func(s *Store) error {
			for ctx.Err() == nil {
				d, err := s.DeleteExpired()
				all.Files, all.Bytes = all.Files+d.Files, all.Bytes+d.Bytes
				if d.Files == 0 || err != nil {
					return err
				}
			}
			return ctx.Err()
		})
	})
	return all, err
}

// An offlineJob is an operation of Offline that holds the lock.
type offlineJob struct {
	Offline
	dir           storedir.Layout
	lock          *fsutil.DirLock
	delivered     storedir.DelayOffsets
	deliveryTimes map[int64]int64 // from the queues, by log offset
}

// run locks the directory, without writing to it, and calls do.
func (f Offline) run(do func(*offlineJob) error) (err error) {
	if err := audits.CheckStore(f.Dir); err != nil {
		return err
	}
	j := &offlineJob{Offline: f, dir: storedir.Layout(f.Dir)}
	if j.lock, err = fsutil.ReserveLock(j.dir.Lock()); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, j.lock.Release()) }()
	if !f.DryRun {
		if err := finishRepair(j.dir); err != nil {
			return err
		}
	}
	o := &j.Options
	o.manual, o.DisableDispatch, o.DisablePreallocate, o.Populate, o.Destroy = true, false, true, PopulateNone, DestroyInline
	if topics, _ := os.ReadDir(j.dir.ConsumeQueueExt()); len(topics) > 0 { // if unreadable, opening the queues says so
		o.ConsumeQueueExt = true
	}
	if _, err := j.dir.ReadCheckpoint(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w; if it is corrupt, remove it and try again", err)
	}
	if j.delivered, err = j.dir.LoadDelayOffsets(); err != nil {
		return fmt.Errorf("%w; restore %s, or remove it and its backup, in which case delayed messages may be delivered twice", err, j.dir.DelayOffset())
	}
	if j.deliveryTimes, err = audits.DeliveryTimes(f.Dir); err != nil {
		return err
	}
	err = do(j)
	if corrupt := (*CorruptionError)(nil); errors.As(err, &corrupt) && corrupt.Behind < 0 {
		return fmt.Errorf("%w; if the directory is a copy of a running store, or the loss of the last messages is acceptable, remove %s and try again", err, j.dir.Checkpoint())
	}
	return err
}

// use opens the store if check agrees, calls change and closes the store. In a dry run it stops
// after check, which is called before anything is written.
func (j *offlineJob) use(ctx context.Context, check func(*opener) error, change func(*Store) error) error {
	s, err := j.open(ctx, j.dir, j.Options, func(o *opener) error {
		if err := check(o); err != nil || !j.DryRun {
			return err
		}
		return errExamined
	})
	if errors.Is(err, errExamined) {
		return nil
	} else if err != nil {
		return err
	}
	return errors.Join(change(s), s.Close())
}

// errExamined ends an Open that was only to read.
var errExamined = errors.New("the store was only examined")

// open opens the store, or its staging directory, under the lock of the job. An error of check
// leaves the directory unchanged.
func (j *offlineJob) open(ctx context.Context, dir storedir.Layout, o Options, check func(*opener) error) (*Store, error) {
	return openLocked(string(dir), o, j.lock, &offlineOpen{job: j, ctx: ctx, staged: dir != j.dir, check: check})
}

// An offlineOpen is how one Open of an offlineJob differs from a plain one.
type offlineOpen struct {
	job    *offlineJob
	ctx    context.Context
	staged bool // the log belongs to another store, and must not be written
	check  func(*opener) error

	deleted storedir.DeletedTopics // set by approve

	mu      sync.Mutex
	waiting []waitingRecord // guarded by mu while the log is scanned
}

// isStaged reports whether the store is the staging directory of a repair.
func (s *Store) isStaged() bool { return s.offline != nil && s.offline.staged }

// A waitingRecord is a delayed message beyond the saved progress of delivery.
type waitingRecord struct {
	offset int64 // in the log
	level  int
	timed  bool // a queue entry has its delivery time
}

// visit takes a scanned record into account. It is safe for concurrent use.
func (x *offlineOpen) visit(rec *message.Record) {
	level := int(rec.QueueID) + 1
	if string(rec.Topic) != message.ScheduleTopic || rec.QueueOffset < x.job.delivered[level] || !message.TransactionOf(rec.SysFlag).Queued() {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.waiting = append(x.waiting, waitingRecord{rec.PhysicalOffset, level, rec.IsTagsCode(x.job.deliveryTimes[rec.PhysicalOffset])})
}

// approve decides, after the scan and before the first write, whether Open continues. inferred is
// the result of findDeletions.
func (x *offlineOpen) approve(o *opener, inferred storedir.DeletedTopics) error {
	if x.deleted = inferred; inferred == nil && o.store.dispatch != nil {
		x.deleted = o.store.dispatch.Deletions()
	}
	delivered := o.deliveries.Sources(o.end)
	x.waiting = slices.DeleteFunc(x.waiting, func(w waitingRecord) bool {
		_, done := slices.BinarySearch(delivered[w.level], w.offset)
		return done || w.offset >= o.end.Offset
	})
	if i := slices.IndexFunc(x.waiting, func(w waitingRecord) bool { return !w.timed }); i >= 0 && x.job.Options.DelayLevels == "" {
		return fmt.Errorf("%w: no queue entry has the delivery time of the delayed message at log offset %d", ErrDelayLevels, x.waiting[i].offset)
	}
	if err := x.ctx.Err(); err != nil || x.check == nil {
		return err
	}
	return x.check(o)
}

// queuesOf counts the queues of a topic, including those that Open is going to rebuild.
func (o *opener) queuesOf(topic string) int {
	ids := make(map[int32]bool)
	for _, q := range o.store.Queues() {
		if q.Topic == topic {
			ids[q.ID] = true
		}
	}
	for key, span := range o.end.Queues {
		if key.Topic == topic && span.To > o.store.offline.deleted[topic].BeforeIn(key.ID) {
			ids[key.ID] = true
		}
	}
	return len(ids)
}

// expired returns what DeleteExpired would delete once Open is done.
func (o *opener) expired() (d Deleted) {
	s := o.store
	now := retention.State{Now: time.Now(), Manual: true, Limit: o.end.Offset}
	now.Files = slices.DeleteFunc(s.log.FileStates(), func(f commitlog.FileState) bool { return f.Base > o.end.Offset })
	if s.opt.Replicated {
		now.Limit = min(now.Limit, o.saved.ConfirmOffset)
	}
	_, now.Delayed, _ = waitingDelayed(s.delivery, s.log.Min(), math.MaxInt64)
	for _, w := range s.offline.waiting { // some may not be in their queues yet
		if now.Delayed == 0 || w.offset < now.Delayed {
			now.Delayed = w.offset + 1
		}
	}
	policy := s.cleaner.policy
	policy.Batch = len(now.Files)
	for _, f := range policy.Plan(now) {
		d.Files, d.Bytes = d.Files+1, d.Bytes+f.End-f.Base
	}
	return d
}
