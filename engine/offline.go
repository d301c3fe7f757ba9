package engine

import (
	"context"
	"errors"
	"fmt"
	"math"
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
// The context is checked between the steps of an operation. It does not interrupt a step, such as the
// recovery of the log.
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
	ErrDelayLevels = errors.New("the store's delay levels must be specified")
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
	err = f.run(func(j *offlineJob) error {
		return j.use(ctx, func(o *opener) error {
			if queues = o.queuesOf(topic); queues == 0 && !o.awaitsDelayed(topic) {
				return fmt.Errorf("%w: topic %s has no queues", ErrTopic, topic)
			}
			if f.DryRun {
				o.store.warnDeletedTopic(topic)
			}
			return nil
		}, func(s *Store) error {
			s.warnDeletedTopic(topic)
			return s.DeleteTopic(topic)
		})
	})
	return queues, err
}

// DeleteExpired deletes all expired files, like [Store.DeleteExpired]. It deletes the oldest file
// first, so an interruption leaves a valid store that has lost only expired files. If there is an
// error, the result counts the files that were deleted before it.
func (f Offline) DeleteExpired(ctx context.Context) (all Deleted, err error) {
	f.Options.DisableCleanFileForcibly, f.Options.DeleteFileInterval = true, time.Millisecond
	err = f.run(func(j *offlineJob) error {
		return j.use(ctx, func(o *opener) error {
			if f.DryRun {
				all = o.expired()
				o.store.warnUnreadBefore(o.store.backlogs(), o.store.log.Min()+all.Bytes)
			}
			return nil
		}, func(s *Store) error {
			backlogs := s.backlogs()
			defer func() { s.warnUnreadBefore(backlogs, s.log.Min()) }()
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

// An offlineJob is an Offline operation in progress. It holds the directory lock.
type offlineJob struct {
	Offline
	dir           storedir.Layout
	lock          *lockedDir
	delivered     storedir.DelayOffsets
	deliveryTimes map[int64]int64 // read from the consume queues; keyed by log offset
}

// run locks the store directory without writing to it, and calls the given function while it holds
// the lock.
func (f Offline) run(do func(*offlineJob) error) (err error) {
	if err := audits.CheckStore(f.Dir); err != nil {
		return err
	}
	j := &offlineJob{Offline: f}
	if j.lock, err = lockDir(f.Dir); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, j.lock.Release()) }()
	j.dir = j.lock.dir
	if err := j.dir.CheckWritable(); err != nil {
		return err
	}
	if !f.DryRun {
		if err := finishRepair(j.dir); err != nil {
			return err
		}
	}
	o := &j.Options
	o.manual, o.DisableDispatch, o.disablePreallocate, o.Populate, o.Destroy = true, false, true, PopulateNone, DestroyBlocking
	// Opening the queues reports any error.
	if topics, _ := fsutil.List(j.dir.ConsumeQueueExt()); len(topics) > 0 {
		o.ConsumeQueueExt = true
	}
	// A repair would otherwise find this fault only in its copy of the file, and a dry run not at all.
	if _, err := j.dir.LoadDeletedTopics(); err != nil {
		return err
	}
	if j.delivered, err = j.dir.LoadDelayOffsets(); err != nil {
		return err
	}
	if j.deliveryTimes, err = audits.DeliveryTimes(string(j.dir)); err != nil {
		return err
	}
	err = do(j)
	if corrupt := (*CorruptionError)(nil); errors.As(err, &corrupt) && corrupt.NextValid < 0 {
		return fmt.Errorf("%w; if the directory is a copy of a running store, or the loss of the last messages is acceptable, remove %s and try again", err, j.dir.Checkpoint())
	}
	return err
}

// use opens the store, passes it to the change function and closes it. Before anything is written,
// it calls the check function. If that returns an error, or if this is a dry run, the store is left
// unchanged.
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

// errExamined stops an Open that was meant only to inspect the store, before its first write.
var errExamined = errors.New("the store was inspected but not opened")

// open opens the store in dir, which may be a repair's staging directory, using the lock that the
// job already holds. It calls the check function before the first write and stops if that returns
// an error.
func (j *offlineJob) open(ctx context.Context, dir storedir.Layout, o Options, check func(*opener) error) (*Store, error) {
	return openLocked(dir, o, j.lock, &offlineOpen{job: j, ctx: ctx, staged: dir != j.dir, check: check})
}

// An offlineOpen holds the additional state that Open needs for an offline operation.
type offlineOpen struct {
	job    *offlineJob
	ctx    context.Context
	staged bool // dir is a staging directory, whose commit log must not be written
	check  func(*opener) error

	deleted storedir.DeletedTopics // set by approve

	mu      sync.Mutex
	waiting []waitingRecord // guarded by mu while the log is scanned
}

// isStaged reports whether the store is the staging directory of a repair.
func (s *Store) isStaged() bool { return s.offline != nil && s.offline.staged }

// A waitingRecord is a delayed message that the saved delivery progress shows as undelivered.
type waitingRecord struct {
	offset int64 // commit log offset
	level  int
	timed  bool // a queue entry holds the delivery time
}

// visit remembers a scanned record if it is a delayed message that may be undelivered. It is safe
// for concurrent use.
func (x *offlineOpen) visit(rec *message.Record) {
	level := int(rec.QueueID) + 1
	if string(rec.Topic) != message.ScheduleTopic || rec.QueueOffset < x.job.delivered[level] || !message.TransactionOf(rec.SysFlag).Queued() {
		return
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	x.waiting = append(x.waiting, waitingRecord{rec.PhysicalOffset, level, rec.IsTagsCode(x.job.deliveryTimes[rec.PhysicalOffset])})
}

// approve decides whether Open may continue during an offline operation. It is called after the log
// scan and before the first write. The parameter "inferred" lists the deleted topics if Open has
// just detected a deletion by RocketMQ, and is nil otherwise.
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
		return fmt.Errorf("%w: the delivery time of the delayed message at log offset %d is unknown, because its queue entry is lost", ErrDelayLevels, x.waiting[i].offset)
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

// awaitsDelayed reports whether a delayed message waits for a topic or light queue.
func (o *opener) awaitsDelayed(topic string) bool {
	s, x := o.store, o.store.offline
	waits := func(offset int64) bool {
		var stored StoredMessage
		view, err := s.reader.at(&stored, offset, 0)
		defer view.Release()
		if err != nil || offset < x.deleted[topic].Before || stored.QueueOffset < o.delays[int(stored.QueueID)+1] {
			return false
		}
		m := stored.Message()
		destination, _ := m.Properties.Get(message.PropertyRealTopic)
		return string(destination) == topic || topic != "" && slices.Contains(m.LightQueues(), topic)
	}
	for offset := range x.job.deliveryTimes {
		if waits(offset) {
			return true
		}
	}
	return slices.ContainsFunc(x.waiting, func(w waitingRecord) bool { return waits(w.offset) })
}

// expired returns the number and size of the files that DeleteExpired would delete after Open.
func (o *opener) expired() (d Deleted) {
	s := o.store
	now := retention.State{Now: time.Now(), Request: retention.Expired, Limit: o.end.Offset, Appended: o.end.Offset}
	now.Files = slices.DeleteFunc(s.log.FileStates(math.MaxInt), func(f commitlog.FileState) bool { return f.Base > o.end.Offset })
	if s.opt.Replicated {
		now.Limit = min(now.Limit, o.saved.ConfirmOffset)
	}
	now.Delayed = retention.OldestDelayed(s.delivery, s.log.Min())
	for _, w := range s.offline.waiting { // some of these messages may not be in their queues yet
		if now.Delayed == 0 || w.offset < now.Delayed {
			now.Delayed = w.offset + 1
		}
	}
	policy := s.cleaner.Policy
	policy.Batch = len(now.Files)
	for _, f := range policy.Plan(now) {
		d.Files, d.Bytes = d.Files+1, d.Bytes+f.End-f.Base
	}
	return d
}
