package engine

import (
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/recovery"
	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// An opener recovers a store directory. Package recovery makes the decisions, and the opener
// applies them:
//
//	open ─► FindStart ─► scan ─► FindEnd ─► FindDeletions ─► MakeRoom ─► settle ─► rebuild, flush
//
// The opener changes nothing until the end of the log is known, so a rejected directory is left as
// it was. It then creates missing directories, deletes expired files if the disk is full and sets
// the abort marker. Only after that does it truncate, erase or write any data.
type opener struct {
	store      *Store
	clean      bool
	saved      storedir.Checkpoint
	skipped    commitlog.Ranges // corrupt ranges that an earlier Open skipped
	delays     storedir.DelayOffsets
	start      recovery.Start
	full       bool // the disk was full before the scan
	deliveries *recovery.Deliveries
	end        recovery.End
}

// load reads and recovers the store directory. If it fails, the caller must call release.
func (s *Store) load() error {
	if err := s.holdSubdirectories(); err != nil {
		return err
	}
	marker := s.dir.AbortMarker()
	unclean, err := marker.Present()
	if err != nil {
		return err
	}
	s.prepareRetention()
	saved, err := s.dir.ReadCheckpoint()
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if s.opt.manual && saved.Replicated {
		s.opt.Replicated = true
	}
	s.checkpoint = &checkpointer{dir: s.dir, replicated: s.opt.Replicated, saved: saved}
	o := &opener{store: s, clean: !unclean, saved: saved, deliveries: new(recovery.Deliveries)}
	s.recovery.Clean = o.clean
	if o.skipped, err = s.dir.LoadSkipped(); err != nil {
		return err
	}
	d, err := o.open()
	if err != nil {
		return err
	}
	s.connect()
	if s.cleaner.Ends.Saved, err = s.dir.LoadQueueEnds(); err != nil {
		return err
	}
	o.start, o.full = recovery.FindStart(d), s.cleaner.DiskFull()
	if err := o.scan(len(d.Heads)); err != nil {
		return err
	}
	if err := o.checkDisabled(); err != nil {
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
	if s.dispatch != nil { // the cleaner must know which delayed messages are undelivered
		o.prepareDelivery()
	}
	if s.offline != nil {
		if err := s.offline.approve(o, deleted); err != nil {
			return err
		}
	}
	if err := o.claim(); err != nil {
		return err
	}
	if !s.opt.manual {
		s.cleaner.StartClock(time.Now(), storeMs...)
		limit, err := o.deletable()
		if err != nil {
			return err
		}
		s.cleaner.MakeRoom(time.Now(), limit)
	}
	if err := o.recordDeletions(deleted); err != nil {
		return err
	}
	// From here on, a crash can leave queues and index incomplete.
	if err := marker.Set(); err != nil {
		return err
	}
	if err := o.settle(); err != nil {
		return err
	}
	if err := o.complete(); err != nil {
		return err
	}
	s.dir.MakeSpares()
	return s.checkpoint.save(s.checkpoint.now())
}

// deletable returns the log offset below which Open may delete expired files. It normally keeps the
// records that the queues must be rebuilt from. On a full disk it keeps only the last record of each
// such queue, from which the queue's next offset can be recovered.
func (o *opener) deletable() (int64, error) {
	s, limit := o.store, o.end.Offset
	if s.queues == nil {
		return limit, nil
	}
	queued := min(limit, o.start.Queues)
	if !o.full {
		return queued, nil
	}
	for _, span := range o.end.Queues {
		if span.To > queued {
			limit = min(limit, span.To-1)
		}
	}
	return limit, s.log.SyncRange(queued, o.end.Offset)
}

// claim makes the first changes to a store directory, after Open has found it acceptable. It
// creates any missing subdirectories, the lock file and the checkpoint file. Their directory
// entries are synced later, when the abort marker is created.
func (o *opener) claim() error {
	s := o.store
	if !s.isStaged() { // a staging directory uses the lock of the real store
		if err := s.lock.Claim(); err != nil {
			return err
		}
	}
	if err := s.dir.FinishStaging(s.opt.disk.SyncDir); err != nil {
		s.opt.Logger.Warn("cannot remove the files of an interrupted repair", "dir", s.dir.Staging(), "err", err)
	}
	for _, dir := range s.diskPaths() {
		if err := fsutil.MkdirAll(dir); err != nil {
			return err
		}
	}
	if err := s.holdSubdirectories(); err != nil { // the commit log directory may be new
		return err
	}
	if s.index != nil {
		_ = fsutil.MkdirAll(s.dir.Index()) // not fatal; the index retries later
	}
	file, _, err := s.dir.OpenCheckpoint()
	s.checkpoint.file = file
	return err
}

// open loads the consume queues, the commit log and the index without changing them, and returns
// the facts that decide where recovery starts.
func (o *opener) open() (d recovery.Directory, err error) {
	s, p := o.store, o.saved.Positions
	d = recovery.Directory{
		Clean: o.clean, Saved: o.saved, Rule: string(s.opt.RecoverFrom),
		Dispatch: !s.opt.DisableDispatch, Index: !s.opt.DisableDispatch && !s.opt.DisableIndex, IndexEnd: -1,
	}
	if d.Dispatch {
		// Search for the ends of the queues only if the checkpoint can confirm the result.
		for search := p.Known && s.opt.MaxMappedQueues != AllQueues; ; search = false {
			if s.queues, err = o.loadQueues(search); err != nil {
				return d, err
			}
			d.QueuesComplete = s.queues.Sum(p.QueuesDurable) == p.QueuesSum
			grewAfterClose := o.clean && s.queues.MaxPhysical() > p.QueuesDurable
			if !search || d.QueuesComplete && !grewAfterClose {
				break
			}
			s.queues.Close()
		}
		s.recovery.Queues = len(s.queues.All())
	}
	s.warnMappings()
	options := s.opt.commitLog(s.optional, s.reaper)
	options.Checkpoint, options.Skipped = s.checkpoint, o.skipped
	options.Reader, options.Growth = s.wakers.dispatch, []*service.Waker{s.wakers.pageCache, s.wakers.queues}
	if s.log, err = commitlog.Open(s.dir.CommitLog(), options); err != nil {
		return d, err
	}
	if d.Heads, err = s.log.Heads(); err != nil || !d.Dispatch {
		return d, err
	}
	if s.queues.DiscardIncomplete(s.log.Min()) {
		d.QueuesComplete = false
	}
	if d.Index {
		if s.index, err = o.loadIndex(true); err != nil {
			return d, err
		}
		if d.IndexEnd, d.IndexComplete, err = s.index.RecoverableEnd(); err != nil {
			return d, err
		}
		if !o.clean || !d.IndexComplete {
			d.IndexComplete = dispatch.KeepsAllKeys(s.log, s.index, s.opt.IndexTags, d.IndexEnd)
		}
		d.Index = s.index.Unavailable() == nil
	}
	clockJumpsLost := false
	if s.dispatch, clockJumpsLost, err = dispatch.New(s.dispatchConfig()); err != nil {
		return d, err
	}
	if clockJumpsLost {
		d.QueuesComplete = false
	}
	if s.index != nil && !d.Index {
		s.dispatch.QuarantineIndex(s.log.Min(), s.index.Unavailable())
	}
	if o.delays, err = s.dir.LoadDelayOffsets(); err != nil {
		return d, err
	}
	var sum int64
	for _, offset := range o.delays {
		sum += offset
	}
	d.DelaysComplete = sum >= p.DelaysSum
	return d, nil
}

func (s *Store) dispatchConfig() dispatch.Config {
	c := dispatch.Config{
		Dir: s.dir, Log: s.log, Queues: s.queues, Index: s.index, Waiters: s.waiters, Waker: s.wakers.dispatch, Logger: s.opt.Logger,
		IndexTags: s.opt.IndexTags, Extended: s.opt.ConsumeQueueExt,
		EntriesPerFile: s.opt.ConsumeQueueFileBytes / consumequeue.EntryBytes,
		DurableOnly:    s.opt.Flush == FlushSync, Delays: s.delays, OnArrived: s.opt.OnArrived,
	}
	if s.offline != nil {
		c.DeliveryTimes = s.offline.job.deliveryTimes
	}
	return c
}

func (o *opener) loadQueues(searchEnd bool) (*consumequeue.Table, error) {
	s := o.store
	options := s.opt.consumeQueue(s.optional, s.reaper, o.clean)
	options.Durable, options.SearchEnd = o.saved.Positions.QueuesDurable, searchEnd
	if s.opt.ConsumeQueueExt {
		options.ExtRoot, options.ExtFileBytes = s.dir.ConsumeQueueExt(), s.opt.ConsumeQueueExtFileBytes
	}
	return consumequeue.LoadTable(s.dir.ConsumeQueue(), options)
}

// loadIndex loads the key index. If the parameter "complete" is true, it also checks whether an
// index file is missing.
func (o *opener) loadIndex(complete bool) (set *index.Set, err error) {
	s := o.store
	options := s.opt.index(s.optional, s.reaper, o.clean, o.saved.IndexMs, s.wakers.index.Wake)
	options.SlotsSum = o.saved.Positions.IndexSlotsSum
	if complete {
		log, tags := s.log, s.opt.IndexTags
		options.HasKeysBetween = func(from, to int64, first int32) bool {
			return dispatch.HasKeysBetween(log, set, tags, from, to, first)
		}
	}
	set, err = index.Load(s.dir.Index(), options)
	return set, err
}

// scan verifies the commit log, starting at the file chosen for recovery, and finds the end of the
// log. The parameter "files" is the total number of log files.
func (o *opener) scan(files int) error {
	s := o.store
	h := commitlog.History{Dir: s.dir.CommitLog(), Clean: o.clean, Durable: -1, DurableMs: o.saved.CommitLogMs, Skipped: o.skipped}
	if o.saved.Positions.Known {
		h.Durable = o.saved.Positions.LogDurable
	}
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
	var dropFrom int64
	if !o.clean && s.dispatch != nil { // keep what the rebuild reads first
		dropFrom = o.start.Dispatch + s.opt.ColdAfterBytes/2
	}
	scans, err := s.log.Scan(commitlog.ScanOptions{
		From: o.start.File, Offset: o.start.Offset, DropFrom: dropFrom, Workers: s.opt.recoveryWorkers,
		History: h, Unchecked: s.opt.DisableRecoverCRC, Visit: visit,
		Read: service.Progress(s.opt.Logger, "verifying the commit log", int64(files-o.start.File)*s.opt.CommitLogFileBytes),
		// Light queue offsets are collected only in the cases that use them.
		Light: s.queues == nil || !o.saved.Positions.Known || o.full,
	})
	if err != nil {
		return err
	}
	if unsupported := innerBatch.Load(); unsupported != nil {
		return unsupported
	}
	r := &s.recovery
	r.Reason, r.Files, r.FilesScanned = o.start.Reason, files, len(scans)
	for _, scan := range scans {
		for _, run := range scan.Runs {
			r.BytesScanned += run.To - run.From
			r.RecordsScanned += run.Records
		}
	}
	if len(scans) > 0 {
		r.StartOffset = scans[0].Base + scans[0].Omitted
	}
	if o.end, err = recovery.FindEnd(scans, h, string(s.opt.OnCorruption)); err != nil {
		return err
	}
	for _, d := range o.end.Corruptions {
		s.opt.Logger.Warn("the commit log is corrupt", "file", d.File, "position", d.Position, "offset", d.Offset,
			"reason", d.Reason, "nextRecord", d.NextValid, "onCorruption", s.opt.OnCorruption, "logEnd", o.end.Offset)
	}
	if s.opt.OnCorruption == CorruptionSkip {
		r.NewlySkipped = len(o.end.Corruptions)
	}
	return nil
}
