package recovery

import (
	"errors"
	"log/slog"
	"sync"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/checkpoint"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/deleted"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/handover"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/storedir"
)

// Config tells an Opener what to open and how to recover it.
type Config struct {
	Dir    storedir.Layout // the directory of Lock
	Lock   *storedir.Locked
	Logger *slog.Logger

	// These configure the parts of the store. The Opener adds what it learns from the directory.
	Log      commitlog.Options
	Queues   consumequeue.Options
	Index    index.Options
	Dispatch dispatch.Config

	DisableIndex    bool
	Replicated      bool
	SearchQueueEnds bool // allows consumequeue.Options.BinarySearchEnd

	StartRule      string // see FindStart
	OnCorruption   string // see FindEnd
	OnMissingQueue string // see handover.MissingQueues.Resolve
	Workers        int    // number of CPUs that verify the log

	// UndoInferred takes back the deletions that were inferred from RocketMQ's files. The caller must
	// then rebuild the queues and the index from the whole log.
	UndoInferred bool

	// BeforeMapping is called before the first file is mapped.
	BeforeMapping func(queues *consumequeue.Table)
}

// An Opener recovers one store directory. Call Inspect, Claim and Recover in this order. The
// exported fields are its findings, which the caller only reads.
type Opener struct {
	// The caller of Load must close these parts. Index is nil if the index is disabled.
	Log        *commitlog.Log
	Queues     *consumequeue.Table
	Index      *index.Set
	Checkpoint *checkpoint.File

	DelayOffsets storedir.DelayOffsets
	SavedEnds    []storedir.QueueEnd // the contents of config/queueEnds.json
	QueueEnds    []storedir.QueueEnd // those, and the ones that Inspect has found
	End          End                 // set by Inspect

	cfg              Config
	result           Result
	loadedCheckpoint storedir.Checkpoint
	onDisk           Directory
	skippedEarlier   commitlog.Ranges          // corrupt ranges that an earlier recovery skipped
	loadedQueues     []consumequeue.NamedQueue // including those of deleted topics
	loadedSum        uint64                    // their digest
	start            Start
	found            findings
	foundMu          sync.Mutex // guards found during the scan
	entriesCorrect   bool       // see dispatch.Plan
	queuedEnd        int64      // see dispatch.Plan

	deletedFile    storedir.DeletedTopicsFile // as it was loaded
	deleted        storedir.DeletedTopics     // including those that Inspect has detected
	deletedUnsaved bool
}

// A Result says what recovery has found and done.
type Result struct {
	Dispatch       *dispatch.Dispatcher
	Deleted        *deleted.Topics
	QueuesDurable  int64               // log offset below which all queue entries are on disk
	QueuesDigest   consumequeue.Digest // the topics that the checkpoint counts
	UnrestoredEnds []storedir.QueueEnd // saved ends that could not be written to their queues
	Unmarked       bool                // there was no room for the in-use marker

	// See engine.Recovery for the other fields.
	Clean             bool
	Reason            string
	StartOffset       int64
	Files             int
	FilesScanned      int
	BytesScanned      int64
	RecordsScanned    int64
	RecordsErased     int64
	DispatchOffset    int64
	RecordsDispatched int64
	Queues            int
	Skipped           commitlog.Ranges
	NewlySkipped      int
}

// Load opens the consume queues, the commit log and the index without changing them. It also
// reads the delivery progress.
func Load(cfg Config) (*Opener, error) {
	o := &Opener{cfg: cfg}
	err := o.load()
	if err == nil {
		return o, nil
	}
	if o.Index != nil {
		err = errors.Join(err, o.Index.Close())
	}
	if o.Queues != nil {
		o.Queues.Close()
	}
	if o.Log != nil {
		err = errors.Join(err, o.Log.Close())
	}
	return nil, err
}

func (o *Opener) load() error {
	if err := o.cfg.Lock.HoldSubdirectories(); err != nil {
		return err
	}
	if err := o.loadLastState(); err != nil {
		return err
	}
	if err := o.loadQueues(); err != nil {
		return err
	}
	o.cfg.BeforeMapping(o.Queues)
	if err := o.loadLog(); err != nil {
		return err
	}

	// This only marks the incomplete queues for a rebuild.
	if lostFiles := o.Queues.DiscardIncomplete(o.Log.MinOffset(), o.deletedFile.Topics.NextOffset); lostFiles {
		o.onDisk.QueuesComplete = false
	}
	if !o.cfg.DisableIndex {
		if err := o.loadIndex(); err != nil {
			return err
		}
	}
	o.queuedEnd = o.Queues.MaxPhysical()
	return o.loadDelayOffsets()
}

// Inspect verifies the log and decides what Recover will do. It changes no file.
func (o *Opener) Inspect() error {
	o.start = FindStart(o.onDisk)
	if err := o.findEnd(); err != nil {
		return err
	}
	if err := o.checkConfig(); err != nil {
		return err
	}
	o.findLostEnds()
	if err := o.findSkippedEnds(); err != nil {
		return err
	}
	if err := o.checkDisabledIndex(); err != nil {
		return err
	}
	return o.findDeletions()
}

// Recover creates the in-use and abort markers, truncates all files to the end of the log, and
// completes the queues and the index.
func (o *Opener) Recover() (Result, error) {
	if err := o.SaveDeletions(); err != nil && !fsutil.IsDiskFull(err) { // the cleaner tries again
		return Result{}, err
	}
	if err := o.cfg.Dir.ReconcileProgress(); err != nil && !fsutil.IsDiskFull(err) {
		return Result{}, err
	}
	// From here on, a crash can leave the queues and the index incomplete.
	if err := o.cfg.Dir.MarkInUse(o.cfg.Log.Files.FileBytes); fsutil.IsDiskFull(err) {
		o.result.Unmarked = true // the spare files cannot help a log on another volume
	} else if err != nil {
		return Result{}, err
	}
	if err := o.cfg.Dir.AbortMarker().Set(); err != nil {
		return Result{}, err
	}
	if err := handover.RemoveDispatched(o.cfg.Dir); err != nil {
		return Result{}, err
	}
	if err := o.truncate(); err != nil {
		return Result{}, err
	}
	if err := o.rebuildAndFlush(); err != nil {
		return Result{}, err
	}
	o.cfg.Dir.MakeSpares()
	return o.result, nil
}

// Delivered returns the delayed messages that Inspect found to be delivered already. It maps each
// delay level to the log offsets of its messages, in ascending order.
func (o *Opener) Delivered() map[int][]int64 { return o.found.deliveries.OriginalOffsets(o.End) }
