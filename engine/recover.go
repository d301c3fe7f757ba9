package engine

import (
	"math"
	"slices"
	"time"

	"commitlab/engine/commitlog"
	"commitlab/engine/consumequeue"
	"commitlab/engine/index"
	"commitlab/engine/recovery"
	"commitlab/engine/segment"
	"commitlab/engine/storedir"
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
//	open ─► FindStart ─► scan ─► FindEnd ─► settle ─► derive, while the log is synced
//
// The last two steps have files of their own.
// Until the log end is known it changes nothing, except that it creates missing
// directories and an empty checkpoint, and removes files that waited to be recycled. Then
// expired files of a full disk go, the abort marker is set, and only then anything else is
// cut, erased or written.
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
	file, saved, err := s.dir.OpenCheckpoint()
	if err != nil {
		return err
	}
	s.checkpoint = &checkpointer{store: s, file: file, saved: saved}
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
	storeMs := []int64{o.end.LatestMs}
	for _, head := range d.Heads {
		storeMs = append(storeMs, head.StoreMs)
	}
	if s.dispatch != nil { // so that the cleaner knows what waits
		s.delivery = newDelivery(s, o.delays, o.deliveries.Sources(o.end))
	}
	if !s.opt.ByHand {
		s.cleaner.begin(time.Now(), storeMs...)
		s.cleaner.makeRoom(time.Now(), o.end.Offset)
	}
	if err := marker.Set(); err != nil { // from here on a crash leaves queues and index behind the log
		return err
	}
	if err := s.dir.RemoveQueueCatalog(); err != nil {
		return err
	}
	if err := o.settle(); err != nil {
		return err
	}
	if err := o.complete(); err != nil {
		return err
	}
	if s.recycler == nil && reused { // settle has erased the bytes of earlier files
		if err := segment.RemoveRecycled(s.dir.Recycle(), s.opt.Disk, true); err != nil {
			return err
		}
	}
	s.recovery.TotalNs = time.Since(began).Nanoseconds()
	if err := s.checkpoint.save(s.checkpoint.now()); err != nil {
		return err
	}
	if s.recycler != nil { // not before: see segment.Recycler.Prepare
		return s.recycler.Prepare()
	}
	return nil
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
	options.Checkpoint, options.Skipped = s.checkpoint.file, o.skipped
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
		unitsPerFile: s.opt.ConsumeQueueFileBytes / consumequeue.UnitBytes, aside: newAsides(s.opt.Logger),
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
	scans, err := s.log.Scan(commitlog.ScanOptions{
		From: o.start.File, Workers: s.opt.RecoveryWorkers, History: h, Unchecked: s.opt.RecoverCRC == Off, Visit: o.deliveries.Visit, Read: o.meter.Add,
		Light: s.queues == nil || o.start.Partial, // only then Next is used
	})
	if err != nil {
		return err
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
	for _, d := range o.end.Damages {
		s.opt.Logger.Warn("commit log is damaged", "file", d.File, "position", d.Position, "offset", d.Offset,
			"reason", d.Reason, "nextRecord", d.Behind, "optionDamage", s.opt.Damage, "logEnd", o.end.Offset)
	}
	if s.opt.Damage == DamageSkip {
		r.NewlySkipped = len(o.end.Damages)
	}
	return nil
}
