package recovery

import (
	"log/slog"

	"commitlab/engine/internal/checkpoint"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/retention"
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

	StartRule    string // see FindStart
	OnCorruption string // see FindEnd
	Workers      int    // number of log files that are verified in parallel

	// BeforeMapping is called before the first file is mapped.
	BeforeMapping func(queues *consumequeue.Table)
}

// An Opener recovers one store directory. Call Load, Inspect, Recover and Finish in this order.
type Opener struct {
	// Load sets these parts, except a disabled index. The caller must close those that are not
	// nil, even after an error.
	Log        *commitlog.Log
	Queues     *consumequeue.Table
	Index      *index.Set
	Dispatch   *dispatch.Dispatcher
	Checkpoint *checkpoint.Writer

	LoadedCheckpoint storedir.Checkpoint   // as Load found it
	DelayOffsets     storedir.DelayOffsets // as Load found them
	End              End                   // set by Inspect
	Report           Report

	cfg            Config
	onDisk         Directory
	skippedEarlier commitlog.Ranges // corrupt ranges that an earlier recovery skipped
	cleaner        *retention.Cleaner
	diskFull       bool // before the scan
	start          Start
	deliveries     Deliveries

	// inferredDeletions holds all deleted topics if Inspect has detected a new one, or else nil.
	inferredDeletions storedir.DeletedTopics
}

// A Report says what an Opener has found and done. See engine.Recovery for the fields.
type Report struct {
	Clean             bool
	Reason            string
	StartOffset       int64
	Files             int
	FilesScanned      int
	BytesScanned      int64
	RecordsScanned    int64
	DispatchOffset    int64
	RecordsDispatched int64
	Queues            int
	Skipped           commitlog.Ranges
	NewlySkipped      int
}

// NewOpener returns an Opener that has not touched the directory yet.
func NewOpener(cfg Config) *Opener { return &Opener{cfg: cfg} }

// Load opens the consume queues, the commit log and the index without changing them. It also
// creates the dispatcher and reads the delivery progress.
func (o *Opener) Load() error {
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
	if lostFiles := o.Queues.DiscardIncomplete(o.Log.MinOffset()); lostFiles {
		o.onDisk.QueuesComplete = false
	}
	if !o.cfg.DisableIndex {
		if err := o.loadIndex(); err != nil {
			return err
		}
	}
	if err := o.loadDispatcher(); err != nil {
		return err
	}
	return o.loadDelayOffsets()
}

// Inspect verifies the log and decides what Recover will do. It changes no file. The cleaner must
// be connected to the parts that Load has opened.
func (o *Opener) Inspect(cleaner *retention.Cleaner) (err error) {
	o.cleaner = cleaner
	cleaner.QueueEnds.Saved, err = o.cfg.Dir.LoadQueueEnds()
	if err != nil {
		return err
	}
	o.start = FindStart(o.onDisk)
	o.diskFull = cleaner.DiskFull()
	if err := o.findEnd(); err != nil {
		return err
	}
	if err := o.checkDisabledIndex(); err != nil {
		return err
	}
	return o.findDeletions()
}

// Recover truncates all files to the end of the log, and completes the queues and the index. The
// cleaner must already know which delayed messages are undelivered.
func (o *Opener) Recover() error {
	if err := o.claimDirectory(); err != nil {
		return err
	}
	if !o.cleaner.Manual {
		if err := o.makeRoom(); err != nil {
			return err
		}
	}
	if err := o.saveInferredDeletions(); err != nil {
		return err
	}
	// From here on, a crash can leave the queues and the index incomplete.
	if err := o.cfg.Dir.AbortMarker().Set(); err != nil {
		return err
	}
	if err := o.truncate(); err != nil {
		return err
	}
	return o.rebuildAndFlush()
}

// Finish creates any missing spare files, and saves the first checkpoint of the recovered store.
func (o *Opener) Finish() error {
	o.cfg.Dir.MakeSpares()
	return o.Checkpoint.Save(o.Checkpoint.Current())
}

// Delivered returns the delayed messages that Inspect found to be delivered already. It maps each
// delay level to the log offsets of its messages, in ascending order.
func (o *Opener) Delivered() map[int][]int64 { return o.deliveries.OriginalOffsets(o.End) }
