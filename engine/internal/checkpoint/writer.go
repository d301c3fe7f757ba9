package checkpoint

import (
	"errors"
	"time"

	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/index"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/storedir"
)

// A Writer is the service that writes the checkpoint file, which records how much of the commit
// log, the consume queues and the index is on disk. It records this as store times, for RocketMQ,
// and as log offsets. It runs every second and after each sync of all consume queues.
//
// Only NoteLogDurable is safe for concurrent use.
type Writer struct {
	// These are the parts of the store whose progress the checkpoint records. Each is set when the
	// part has been created. Index stays nil if the options disable it.
	Log        *commitlog.Log
	Dispatch   *dispatch.Dispatcher
	QueueFlush *consumequeue.Flusher
	Index      *index.Set
	Delivery   *schedule.Service

	dir        storedir.Layout
	replicated bool                     // also save the confirmed offset
	file       *storedir.CheckpointFile // nil until Open
	saved      storedir.Checkpoint      // the file's contents, apart from NoteLogDurable
	// unsavedSkippedRanges holds the corrupt log ranges that recovery skipped but could not save
	// because the disk was full. Until they are saved, the next recovery detects the corruption
	// again.
	unsavedSkippedRanges commitlog.Ranges
	// indexSyncedOffset is a log offset below which the index items are known to be durable. It is
	// just past the start of a record with keys, or 0.
	indexSyncedOffset int64
}

// NewWriter returns a Writer that continues from the saved checkpoint. It touches no file yet.
func NewWriter(dir storedir.Layout, saved storedir.Checkpoint, replicated bool) *Writer {
	return &Writer{dir: dir, saved: saved, replicated: replicated}
}

// Open opens the checkpoint file, and creates it if necessary.
func (w *Writer) Open() (err error) {
	w.file, _, err = w.dir.OpenCheckpoint()
	return err
}

// Name implements service.Service.
func (w *Writer) Name() string { return "checkpoint" }

// NoteLogDurable records the flushed offset. The commit log calls it after each flush.
func (w *Writer) NoteLogDurable(offset int64) error { return w.file.NoteLogDurable(offset) }

// Step saves the checkpoint if it has changed.
func (w *Writer) Step(time.Time) (int, error) { return 0, w.Update() }

// Update saves the current checkpoint. First it saves the corrupt log ranges to skip, which
// recovery also needs. It also syncs the index if that is due. If the ranges cannot be saved, it
// returns that error, but still saves the checkpoint.
func (w *Writer) Update() error {
	var skippedErr error
	if len(w.unsavedSkippedRanges) > 0 {
		if skippedErr = w.dir.SaveSkipped(w.unsavedSkippedRanges); skippedErr == nil {
			w.unsavedSkippedRanges = nil
		}
	}
	next := w.Current()
	w.syncIndexIfDue(next.Positions)
	return errors.Join(skippedErr, w.Save(next))
}

// Current returns a checkpoint that describes the data currently on disk. It starts from the saved
// checkpoint, and updates the fields of each part of the store that is enabled and has reported
// progress.
func (w *Writer) Current() storedir.Checkpoint {
	next := w.saved
	if ms := w.Log.DurableMs(); ms > 0 {
		next.CommitLogMs = ms
	}
	positions := &next.Positions
	positions.Known = true
	positions.LogDurable = w.Log.Flushed()
	next.Replicated = w.replicated
	if w.replicated {
		next.ConfirmOffset = w.Dispatch.Confirmed()
	}
	if w.QueueFlush != nil {
		if durable := w.QueueFlush.Durable(); durable != nil {
			positions.QueuesDurable, positions.QueuesSum = durable.Offset, durable.Sum
			if durable.StoreMs > 0 {
				next.ConsumeQueueMs = durable.StoreMs
			}
		}
	}
	if w.Index != nil {
		// Overwrite IndexMs even with 0. Rebuilt index files cover the same times as the files that
		// they replace, so the old IndexMs could make them seem durable before they are synced.
		next.IndexMs = w.Index.DurableMs()
		positions.Indexed, positions.IndexEnd = w.Dispatch.Indexed()
		positions.IndexFilesSum = w.Index.FilesSum(positions.Indexed)
	}
	if w.Delivery != nil {
		if covered := w.Delivery.Covered(); covered != nil {
			positions.DelaysSaved, positions.DelaysSum = covered.LogOffset, covered.QueueOffsetSum
		}
	}
	return next
}

// Saved returns the checkpoint that was saved last.
func (w *Writer) Saved() storedir.Checkpoint { return w.saved }

// Save writes a checkpoint to disk if it differs from the last one. It ignores a disk-full error if
// no checkpoint has ever been saved, because recovery is safe without one.
func (w *Writer) Save(next storedir.Checkpoint) error {
	if len(w.unsavedSkippedRanges) > 0 {
		// The queues omit records that nothing on disk marks as skipped. If no entry counts as
		// durable, the next recovery verifies the whole log and finds the corruption again.
		next.Positions.QueuesDurable, next.Positions.QueuesSum = 0, 0
	}
	if next == w.saved {
		return nil
	}
	if err := w.file.Save(next); err != nil {
		neverSaved := w.saved == storedir.Checkpoint{}
		if neverSaved && fsutil.IsDiskFull(err) {
			return nil
		}
		return err
	}
	w.saved = next
	return nil
}

// SaveSkipped saves the corrupt log ranges that recovery has skipped. If the disk is full, it
// leaves that to a later Update.
func (w *Writer) SaveSkipped(skipped commitlog.Ranges) error {
	err := w.dir.SaveSkipped(skipped)
	if fsutil.IsDiskFull(err) {
		w.unsavedSkippedRanges = skipped
		return nil
	}
	return err
}

// indexSyncBytes is how much of the log recovery may have to read for lost index items.
const indexSyncBytes = 128 << 20

// syncIndexIfDue syncs the index to keep recovery short. If a crash loses index items, recovery
// must read the log from the last record whose keys were synced. A sync is due when that part of
// the log has reached indexSyncBytes and has new keys.
func (w *Writer) syncIndexIfDue(p storedir.Positions) {
	lastKeyedRecord := p.IndexEnd // log offset of the last indexed record that has keys, or -1
	hasNewItems := w.Index != nil && lastKeyedRecord >= w.indexSyncedOffset
	unsyncedBytes := p.Indexed - w.indexSyncedOffset
	if !hasNewItems || unsyncedBytes < indexSyncBytes {
		return
	}
	if err := w.Index.SyncItems(); err != nil {
		// Ignore the error: the checkpoint is valid without this sync. If writes were lost, the
		// index reports that itself.
		return
	}
	w.indexSyncedOffset = lastKeyedRecord + 1 // only later records count as new in the next call
}

// Close closes the checkpoint file if it is open. It saves nothing.
func (w *Writer) Close() error {
	if w.file == nil {
		return nil
	}
	return w.file.Close()
}
