package checkpoint

import (
	"errors"
	"sync"
	"time"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/storedir"
)

// Sources are the parts of a store whose progress the checkpoint records.
type Sources struct {
	Log interface {
		Flushed() int64
		DurableMs() int64
	}
	Dispatch interface {
		Confirmed() int64
		FoundCorruption() bool
		Indexed() (completeBelow, lastIndexed int64)
	}
	Queues interface {
		ForCheckpoint() consumequeue.DurableEntries
	}
	// Index is nil if the index is disabled.
	Index interface {
		DurableMs() int64
		FilesSum(below int64) uint32
		SyncItems() error
	}
	// DelaysSaved returns the values of Positions.DelaysSaved and DelaysSum. Unless known is set, the
	// offset stays, and the sum can only grow.
	DelaysSaved func() (logOffset, sum int64, known bool)
	Replicated  bool // also save the confirmed offset
}

// A Writer is the service that writes the checkpoint file, which records how much of the commit
// log, the consume queues and the index is on disk. It records this as store times, for RocketMQ,
// and as log offsets. It runs every second and after each sync of all consume queues.
type Writer struct {
	mu   sync.Mutex // guards file
	file *File
	src  Sources
	// indexSyncedOffset is a log offset below which the index items are known to be durable. It is
	// just past the start of a record with keys, or 0.
	indexSyncedOffset int64
}

// NewWriter returns a Writer that saves the progress of src to an open file.
func NewWriter(file *File, src Sources) *Writer { return &Writer{file: file, src: src} }

// Name implements service.Service.
func (w *Writer) Name() string { return "checkpoint" }

// Step saves the checkpoint if it has changed.
func (w *Writer) Step(time.Time) (int, error) { return 0, w.Update() }

// Update saves the current checkpoint. First it saves the corrupt log ranges to skip, which
// recovery also needs. It also syncs the index if that is due. If the ranges cannot be saved, it
// returns that error, but still saves the checkpoint.
func (w *Writer) Update() error {
	w.syncIndexIfDue()
	w.mu.Lock()
	defer w.mu.Unlock()
	skippedErr := w.file.retrySkipped()
	return errors.Join(skippedErr, w.file.Save(w.Current()))
}

// UpdateDigest saves the checkpoint if the digest of the queues has changed. It may be called while
// the Writer runs.
func (w *Writer) UpdateDigest() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.src.Queues.ForCheckpoint().Sum == w.file.saved.Positions.QueuesSum {
		return nil
	}
	return w.file.Save(w.Current())
}

// Latest is like Current, but may be called while the Writer runs.
func (w *Writer) Latest() storedir.Checkpoint {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.Current()
}

// Current returns a checkpoint that describes the data currently on disk. It starts from the saved
// checkpoint, and updates the fields of each part of the store that is enabled and has reported
// progress.
func (w *Writer) Current() storedir.Checkpoint {
	next := w.file.saved
	if ms := w.src.Log.DurableMs(); ms > 0 {
		next.CommitLogMs = ms
	}
	positions := &next.Positions
	positions.Known = true
	positions.LogDurable = w.src.Log.Flushed()
	next.Replicated = w.src.Replicated
	if w.src.Replicated {
		next.ConfirmOffset = w.src.Dispatch.Confirmed()
	}
	durable := w.src.Queues.ForCheckpoint()
	positions.QueuesDurable, positions.QueuesSum = durable.Offset, durable.Sum
	if durable.StoreMs > 0 {
		next.ConsumeQueueMs = durable.StoreMs
	}
	if w.src.Dispatch.FoundCorruption() { // the next Open must check every queue entry
		positions.QueuesDurable, positions.QueuesSum = 0, 0
	}
	if w.src.Index != nil {
		// Overwrite IndexMs even with 0. Rebuilt index files cover the same times as the files that
		// they replace, so the old IndexMs could make them seem durable before they are synced.
		next.IndexMs = w.src.Index.DurableMs()
		positions.Indexed, positions.IndexEnd = w.src.Dispatch.Indexed()
		positions.IndexFilesSum = w.src.Index.FilesSum(positions.Indexed)
	}
	if logOffset, sum, known := w.src.DelaysSaved(); known {
		positions.DelaysSaved, positions.DelaysSum = logOffset, sum
	} else {
		positions.DelaysSum = max(positions.DelaysSum, sum)
	}
	return next
}

// indexSyncBytes is how much of the log recovery may have to read for lost index items.
const indexSyncBytes = 128 << 20

// syncIndexIfDue syncs the index to keep recovery short. If a crash loses index items, recovery
// must read the log from the last record whose keys were synced. A sync is due when that part of
// the log has reached indexSyncBytes and has new keys.
func (w *Writer) syncIndexIfDue() {
	if w.src.Index == nil {
		return
	}
	indexed, lastKeyedRecord := w.src.Dispatch.Indexed()
	hasNewItems := lastKeyedRecord >= w.indexSyncedOffset
	unsyncedBytes := indexed - w.indexSyncedOffset
	if !hasNewItems || unsyncedBytes < indexSyncBytes {
		return
	}
	if err := w.src.Index.SyncItems(); err != nil {
		// Ignore the error: the checkpoint is valid without this sync. If writes were lost, the
		// index reports that itself.
		return
	}
	w.indexSyncedOffset = lastKeyedRecord + 1 // only later records count as new in the next call
}
