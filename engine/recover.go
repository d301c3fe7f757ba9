package engine

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// How recovery starts: values of Options.RecoverFrom.
const (
	RecoverDurable   = recovery.Durable
	RecoverFirst     = recovery.First
	RecoverRocketMQ  = recovery.RocketMQ
	RecoverRocketMQ5 = recovery.RocketMQ5
)

// What Open does about damage: values of Options.Damage.
const (
	DamageRefuse   = recovery.Refuse
	DamageSkip     = recovery.Skip
	DamageTruncate = recovery.Truncate
)

type (
	// A Recovery is what Open found and did.
	Recovery = recovery.Summary
	// A RecoveryProgress is how far Open is.
	RecoveryProgress = recovery.Progress
)

// An opener applies what package recovery decides about the directory of a store:
//
//	open ─► FindStart ─► scan ─► FindEnd ─► FindDeletions ─► settle ─► rebuild, while the log is synced
//
// Until the log end is known it changes nothing, so a rejected directory stays as it was. Then
// claim creates what is missing, expired files of a full disk are deleted, the abort marker is
// set, and only then is anything truncated, erased or written.
type opener struct {
	store      *Store
	clean      bool
	reused     bool // see commitlog.History
	saved      storedir.Checkpoint
	skipped    commitlog.Ranges // by an earlier Open
	delays     storedir.DelayOffsets
	start      recovery.Start
	deliveries *recovery.Deliveries
	end        recovery.End
	meter      *recovery.Meter
}

// load reads and recovers the directory. If it fails, release closes what it has opened.
func (s *Store) load() error {
	began := time.Now()
	marker := s.dir.AbortMarker()
	unclean, err := marker.Present()
	if err != nil {
		return err
	}
	reused, err := s.prepareRetention()
	if err != nil {
		return err
	}
	saved, err := s.dir.ReadCheckpoint()
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	s.checkpoint = &checkpointer{store: s, saved: saved}
	if s.opt.ByHand && saved.Replicated {
		s.opt.Replicated = true
	}
	o := &opener{
		store: s, clean: !unclean, reused: reused, saved: saved,
		deliveries: new(recovery.Deliveries), meter: recovery.NewMeter(s.opt.Progress, s.opt.Logger),
	}
	s.recovery.Clean = o.clean
	if o.skipped, err = loadSkipped(s.dir); err != nil {
		return err
	}
	d, err := o.open()
	if err != nil {
		return err
	}
	o.start = recovery.FindStart(d)
	if err := o.scan(len(d.Heads)); err != nil {
		return err
	}
	if err := o.checkUnused(); err != nil {
		return err
	}
	deleted, err := o.findDeletions()
	if err != nil {
		return err
	}
	storeMs := []int64{o.end.LatestMs}
	for _, head := range d.Heads {
		storeMs = append(storeMs, head.StoreMs)
	}
	if s.dispatch != nil { // so that the cleaner knows what waits
		s.delivery = newDelivery(s, o.delays, o.deliveries.Sources(o.end))
	}
	if s.offline != nil {
		if err := s.offline.approve(o, deleted); err != nil {
			return err
		}
	}
	if err := o.claim(); err != nil {
		return err
	}
	if !s.opt.ByHand {
		s.cleaner.begin(time.Now(), storeMs...)
		s.cleaner.makeRoom(time.Now(), o.end.Offset)
	}
	if err := o.recordDeletions(deleted); err != nil {
		return err
	}
	if err := marker.Set(); err != nil { // from here on a crash leaves queues and index behind the log
		return err
	}
	if err := o.settle(); err != nil {
		return err
	}
	if err := o.complete(); err != nil {
		return err
	}
	if s.recycler == nil && reused && !s.isStaged() { // settle has erased the bytes of earlier files
		if err := segment.EndRecycling(s.dir.Recycle(), s.dir.CommitLog(), s.opt.Disk); err != nil {
			return err
		}
	}
	s.recovery.TotalNs = time.Since(began).Nanoseconds()
	if err := s.checkpoint.save(s.checkpoint.now()); err != nil {
		return err
	}
	if s.recycler != nil { // not before: see segment.Recycler.Prepare
		return s.recycler.Prepare(s.dir.CommitLog())
	}
	return nil
}

// claim makes the first changes to a directory that is accepted: it creates the missing
// directories, the lock file and the checkpoint. Setting the abort marker makes the names durable.
func (o *opener) claim() error {
	s := o.store
	if err := s.dir.Make(); err != nil {
		return err
	}
	if !s.isStaged() { // the lock is that of the real store
		if err := s.lock.Claim(); err != nil {
			return err
		}
	}
	if err := s.dir.FinishStaging(s.opt.Disk.SyncDir); err != nil {
		s.opt.Logger.Warn("the files of an interrupted repair cannot be removed", "dir", s.dir.Staging(), "err", err)
	}
	for _, dir := range s.diskPaths() {
		if err := fsutil.MkdirAll(dir); err != nil {
			return err
		}
	}
	if s.index != nil {
		_ = fsutil.MkdirAll(s.dir.Index()) // the store works without an index, which tries again
	}
	if s.recycler != nil {
		if err := segment.RemoveRecycled(s.dir.Recycle(), s.opt.Disk); err != nil { // a killed process left them
			return err
		}
	}
	file, _, err := s.dir.OpenCheckpoint()
	s.checkpoint.file = file
	return err
}

// open loads queues, log and index, and changes none of them.
func (o *opener) open() (d recovery.Directory, err error) {
	s, p := o.store, o.saved.Positions
	d = recovery.Directory{
		Clean: o.clean, Saved: o.saved, Rule: s.opt.RecoverFrom, IndexSafe: s.opt.MessageIndexSafe == On,
		Dispatch: s.opt.Dispatch == On, Index: s.opt.Dispatch == On && s.opt.Index == On, IndexEnd: -1,
	}
	if d.Dispatch {
		began := time.Now()
		if s.queues, err = o.loadQueues(); err != nil {
			return d, err
		}
		d.QueuesWhole, d.QueuesEnd = s.queues.Sum(p.QueuesDurable) == p.QueuesSum, s.queues.MaxPhysical()
		s.recovery.Queues, s.recovery.QueuesNs = len(s.queues.All()), time.Since(began).Nanoseconds()
	}
	s.warnMappings()
	options := s.opt.commitLog(s.optional, s.reaper)
	options.Checkpoint, options.Skipped = s.checkpoint, o.skipped
	if s.log, err = commitlog.Open(s.dir.CommitLog(), options); err != nil {
		return d, err
	}
	if d.Heads, err = s.log.Heads(); err != nil || !d.Dispatch {
		return d, err
	}
	complete := d.Rule == RecoverDurable || d.Rule == RecoverFirst
	if complete && s.queues.LostFirst(s.log.Min()) {
		d.QueuesWhole = false
	}
	if d.Index {
		began := time.Now()
		if s.index, err = o.loadIndex(complete); err != nil {
			return d, err
		}
		if d.IndexEnd, d.IndexWhole, err = s.index.SoundEnd(); err != nil {
			return d, err
		}
		d.Index = s.index.Unavailable() == nil
		s.recovery.IndexNs = time.Since(began).Nanoseconds()
	}
	s.dispatch = &dispatcher{
		batchReader: batchReader{log: s.log, queues: s.queues, index: s.index, indexTags: s.opt.IndexTags == On, extended: s.opt.ConsumeQueueExt == On, delays: s.delays},
		waiters:     s.waiters, readable: s.opt.Readable, durable: s.durable, batch: newBatch(jobsAhead),
		unitsPerFile: s.opt.ConsumeQueueFileBytes / consumequeue.EntryBytes, aside: newAsides(s.opt.Logger),
	}
	if s.dispatch.steps, complete = loadClockSteps(s.dir, s.opt.Logger); !complete {
		d.QueuesWhole = false
	}
	if s.offline != nil {
		s.dispatch.deliveryTimes = s.offline.job.deliveryTimes
	}
	if s.index != nil && !d.Index {
		s.dispatch.aside.add(theIndex, s.log.Min(), s.index.Unavailable())
	}
	if s.dispatch.deleted, err = s.dir.LoadDeletedTopics(); err != nil {
		return d, err
	}
	if o.delays, err = s.dir.LoadDelayOffsets(); err != nil {
		return d, err
	}
	var sum int64
	for _, offset := range o.delays {
		sum += offset
	}
	d.DelaysWhole = sum >= p.DelaysSum
	return d, nil
}

func (o *opener) loadQueues() (*consumequeue.Table, error) {
	s := o.store
	options := s.opt.consumeQueue(s.optional, s.reaper, o.clean)
	options.Durable = o.saved.Positions.QueuesDurable
	if s.opt.ConsumeQueueExt == On {
		options.ExtRoot, options.ExtFileBytes = s.dir.ConsumeQueueExt(), s.opt.ConsumeQueueExtFileBytes
	}
	return consumequeue.LoadTable(s.dir.ConsumeQueue(), options)
}

// loadIndex loads the index. With complete it looks for missing files.
func (o *opener) loadIndex(complete bool) (*index.Set, error) {
	s := o.store
	options := s.opt.index(s.optional, s.reaper, o.clean, o.saved.IndexMs, s.wakers.index.Wake)
	if complete {
		options.Keyed = o.keyed
	}
	return index.Load(s.dir.Index(), options)
}

// keyed implements index.Options.Keyed. It looks at some thousand records at most: where so
// many have no keys, none is likely to be missing. Behind damage that no earlier Open has
// skipped there may be keys.
func (o *opener) keyed(from, to int64, first int32) bool {
	s := o.store
	r := batchReader{log: s.log, index: s.index, indexTags: s.opt.IndexTags == On, queuesFrom: math.MaxInt64}
	for at, left := max(from, s.log.Min()), 256; at < to && left > 0; left-- {
		b := newBatch(jobsAhead)
		r.read(b, at, to)
		found := slices.ContainsFunc(b.jobs, func(j job) bool { return j.record.PhysicalOffset != from && j.entry.HasKeys() })
		b.view.Release()
		if found || b.next == at {
			return found || b.err != nil
		}
		at = b.next
	}
	if to < s.log.Min() {
		return false
	}
	b := newBatch(1)
	r.read(b, to, s.log.Appended()) // before the log is settled nothing counts as committed
	defer b.view.Release()
	return len(b.jobs) > 0 && !b.jobs[0].entry.BeginsWith(first)
}

// scan verifies the log from the start of recovery and finds its end. files is the
// number of all log files.
func (o *opener) scan(files int) error {
	s := o.store
	h := commitlog.History{Dir: s.dir.CommitLog(), Clean: o.clean, Durable: -1, DurableMs: o.saved.CommitLogMs, Reused: o.reused, Skipped: o.skipped}
	if o.saved.Positions.Known {
		h.Durable = o.saved.Positions.LogDurable
	}
	o.meter.Begin("scan", files-o.start.File, int64(files-o.start.File)*s.opt.CommitLogFileBytes)
	var innerBatch atomic.Pointer[UnsupportedError]
	visit := func(rec *message.Record) {
		if rec.SysFlag&message.FlagInnerBatch != 0 {
			file := segment.FileName(rec.PhysicalOffset - (rec.PhysicalOffset-s.log.Min())%s.opt.CommitLogFileBytes)
			innerBatch.Store(&UnsupportedError{Feature: storedir.InnerBatches, Path: filepath.Join(h.Dir, file)})
		}
		o.deliveries.Visit(rec)
		if s.offline != nil {
			s.offline.visit(rec)
		}
	}
	scans, err := s.log.Scan(commitlog.ScanOptions{
		From: o.start.File, Workers: s.opt.RecoveryWorkers, History: h, Unchecked: s.opt.RecoverCRC == Off, Visit: visit, Read: o.meter.Add,
		Light: s.queues == nil || o.start.Partial || !o.saved.Positions.Known, // only then their spans are used
	})
	if err != nil {
		return err
	}
	if unsupported := innerBatch.Load(); unsupported != nil {
		return unsupported
	}
	done, took := o.meter.End()
	r := &s.recovery
	r.Reason, r.Files, r.FilesScanned, r.ScanNs = o.start.Reason, files, done.Files, took.Nanoseconds()
	for _, scan := range scans {
		for _, run := range scan.Runs {
			r.BytesScanned += run.To - run.From
			r.RecordsScanned += run.Records
		}
	}
	if len(scans) > 0 {
		r.StartOffset = scans[0].Base
	}
	if o.end, err = recovery.FindEnd(scans, h, s.opt.Damage); err != nil {
		return err
	}
	for _, d := range o.end.Corruptions {
		s.opt.Logger.Warn("commit log is damaged", "file", d.File, "position", d.Position, "offset", d.Offset,
			"reason", d.Reason, "nextRecord", d.Behind, "optionDamage", s.opt.Damage, "logEnd", o.end.Offset)
	}
	if s.opt.Damage == DamageSkip {
		r.NewlySkipped = len(o.end.Corruptions)
	}
	return nil
}

// settle ends log, queues and index at the log end. The checkpoint is lowered first, so
// that the next Open does not take what is cut here for something that was lost.
func (o *opener) settle() error {
	began := time.Now()
	s, end := o.store, o.end.Offset
	skipped := o.skipped
	for _, gap := range o.end.Skipped {
		skipped = skipped.Add(gap)
	}
	skipped = skipped.Within(s.log.Min(), end)
	if err := saveSkipped(s.dir, o.skipped, skipped); fsutil.IsDiskFull(err) {
		s.checkpoint.unsaved = skipped
	} else if err != nil {
		return err
	}
	next := s.checkpoint.saved
	next.Positions = o.end.Positions(next.Positions, o.start.Queues)
	if err := s.checkpoint.save(next); err != nil {
		return err
	}
	settlement := commitlog.Settlement{End: end, Skipped: skipped, Erase: !o.clean, Reused: o.reused, Durable: end, ReadOnly: s.isStaged()}
	if !o.clean {
		settlement.Durable = next.Positions.LogDurable
	}
	if err := s.log.Settle(settlement); err != nil {
		return err
	}
	if s.queues == nil { // otherwise the queues have the offsets, once they are complete
		o.raiseQueueOffsets()
	} else if err := cutQueues(s.queues, end); err != nil {
		return err
	}
	if s.index != nil {
		if err := cutIndex(s.index, end); err != nil {
			s.dispatch.aside.add(theIndex, s.log.Min(), err)
		}
		next.IndexMs = s.index.DurableMs()
	} else if o.cutsUnused() {
		if err := o.cutUnused(&next); err != nil {
			return err
		}
	}
	if err := s.checkpoint.save(next); err != nil {
		return err
	}
	r := &s.recovery
	r.EndOffset, r.Skipped, r.SettleNs = end, skipped, time.Since(began).Nanoseconds()
	return nil
}

// cutQueues ends all queues at the log end.
func cutQueues(queues *consumequeue.Table, end int64) error {
	if err := queues.Settle(); err != nil {
		return err
	}
	if err := queues.TruncateTo(end); err != nil {
		return fmt.Errorf("cut consume queues at log offset %d: %w", end, err)
	}
	return nil
}

// cutIndex ends the index at the log end. After an error it is empty.
func cutIndex(keys *index.Set, end int64) error {
	err := keys.Recover()
	if err == nil {
		err = keys.Truncate(end)
	}
	if err != nil {
		keys.Clear()
		return fmt.Errorf("cut index at log offset %d: %w", end, err)
	}
	return nil
}

// cutsUnused reports whether settle will call cutUnused.
func (o *opener) cutsUnused() bool {
	return o.store.index == nil && (!o.clean || len(o.end.Corruptions) > 0)
}

// checkUnused loads what cutUnused will load, so that an error comes before the first change.
func (o *opener) checkUnused() error {
	if !o.cutsUnused() || o.store.offline != nil && o.store.queues == nil { // a repair only reads the log
		return nil
	}
	keys, err := o.loadIndex(false)
	if err == nil {
		err = errors.Join(keys.Unavailable(), keys.Close())
	}
	if err != nil || o.store.queues != nil {
		return err
	}
	queues, err := o.loadQueues()
	if err != nil {
		return err
	}
	queues.Close()
	_, err = o.store.dir.LoadDeletedTopics()
	return err
}

// cutUnused does for the index, or for deletions, queues and index, what settle does where the
// options use them. The next Open may use them: by then the store was closed in order, and other
// records have the places of those that were cut.
func (o *opener) cutUnused(next *storedir.Checkpoint) error {
	s, end := o.store, o.end.Offset
	if mayExist(s.dir.Index()) {
		keys, err := o.loadIndex(false)
		if err != nil {
			return err
		}
		if err := cutIndex(keys, end); err != nil {
			s.opt.Logger.Warn("the index was removed; an Open that uses it builds it again from the log", "err", err)
		}
		next.IndexMs = keys.DurableMs()
		next.Positions.Indexed, next.Positions.IndexEnd = 0, -1 // its last record may lack keys
		if err := errors.Join(keys.Unavailable(), keys.Close()); err != nil {
			return err
		}
	}
	if s.queues != nil {
		return nil
	}
	deleted, err := s.dir.LoadDeletedTopics()
	if err != nil {
		return err
	}
	if err := (&dispatcher{deleted: deleted}).cutDeletions(end, s.dir); err != nil {
		return err
	}
	if !mayExist(s.dir.ConsumeQueue()) {
		return nil
	}
	queues, err := o.loadQueues()
	if err != nil {
		return err
	}
	defer queues.Close()
	if err := cutQueues(queues, end); err != nil {
		return err
	}
	_, err = queues.Sync(0, func(consumequeue.NamedQueue, error) {})
	return err
}

// mayExist reports whether a directory exists, or cannot be looked at.
func mayExist(dir string) bool {
	_, err := os.Stat(dir)
	return !errors.Is(err, os.ErrNotExist)
}

// complete syncs the log and meanwhile rebuilds what is derived from it: nothing relies
// on either before the checkpoint is saved again.
func (o *opener) complete() error {
	synced := make(chan error, 1)
	go func() { synced <- o.store.log.SyncSettled() }()
	err := o.derive()
	return errors.Join(err, <-synced)
}

// loadSkipped reads the ranges of the log that an earlier Open has skipped.
func loadSkipped(dir storedir.Layout) (commitlog.Ranges, error) {
	saved, err := dir.LoadSkipped()
	var ranges commitlog.Ranges
	for _, r := range saved {
		ranges = ranges.Add(commitlog.Range(r))
	}
	return ranges, err
}

// saveSkipped makes the skipped ranges durable, if they have changed.
func saveSkipped(dir storedir.Layout, before, now commitlog.Ranges) error {
	if slices.Equal(before, now) {
		return nil
	}
	saved := make([]storedir.SkippedRange, len(now))
	for i, r := range now {
		saved[i] = storedir.SkippedRange(r)
	}
	if err := dir.SaveSkipped(saved); err != nil {
		return fmt.Errorf("save the skipped ranges of the commit log: %w", err)
	}
	return nil
}
