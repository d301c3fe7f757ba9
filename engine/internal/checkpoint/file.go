package checkpoint

import (
	"commitlab/engine/fsutil"
	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/storedir"
)

// A File saves checkpoints, first for recovery and then for the Writer. Only NoteLogDurable is safe
// for concurrent use.
type File struct {
	dir   storedir.Layout
	file  *storedir.CheckpointFile // nil until Open
	saved storedir.Checkpoint      // the file's contents, apart from NoteLogDurable
	// unsavedSkippedRanges holds the corrupt log ranges that recovery skipped but could not save
	// because the disk was full. Until they are saved, the next recovery detects the corruption
	// again.
	unsavedSkippedRanges commitlog.Ranges
}

// NewFile returns a File that continues from the saved checkpoint. It touches nothing on disk,
// because recovery may still reject the directory.
func NewFile(dir storedir.Layout, saved storedir.Checkpoint) *File {
	return &File{dir: dir, saved: saved}
}

// Open opens the checkpoint file, and creates it if necessary.
func (f *File) Open() (err error) {
	f.file, _, err = f.dir.OpenCheckpoint()
	return err
}

// NoteLogDurable records the flushed offset. The commit log calls it after each flush.
func (f *File) NoteLogDurable(offset int64) error { return f.file.NoteLogDurable(offset) }

// Saved returns the checkpoint that was saved last.
func (f *File) Saved() storedir.Checkpoint { return f.saved }

// Save writes a checkpoint to disk if it differs from the last one. It ignores a disk-full error if
// no checkpoint has ever been saved, because recovery is safe without one.
func (f *File) Save(next storedir.Checkpoint) error {
	if len(f.unsavedSkippedRanges) > 0 {
		// The queues omit records that nothing on disk marks as skipped. If no entry counts as
		// durable, the next recovery verifies the whole log and finds the corruption again.
		next.Positions.QueuesDurable, next.Positions.QueuesSum = 0, 0
	}
	if next == f.saved {
		return nil
	}
	if err := f.file.Save(next); err != nil {
		neverSaved := f.saved == storedir.Checkpoint{}
		if neverSaved && fsutil.IsDiskFull(err) {
			return nil
		}
		return err
	}
	f.saved = next
	return nil
}

// SaveSkipped saves the corrupt log ranges that recovery has skipped. If the disk is full, it
// leaves that to the Writer.
func (f *File) SaveSkipped(skipped commitlog.Ranges) error {
	err := f.dir.SaveSkipped(skipped)
	if fsutil.IsDiskFull(err) {
		f.unsavedSkippedRanges = skipped
		return nil
	}
	return err
}

// Close closes the checkpoint file if it is open. It saves nothing.
func (f *File) Close() error {
	if f.file == nil {
		return nil
	}
	return f.file.Close()
}

// retrySkipped saves the ranges that SaveSkipped could not, if there are any.
func (f *File) retrySkipped() error {
	if len(f.unsavedSkippedRanges) == 0 {
		return nil
	}
	if err := f.dir.SaveSkipped(f.unsavedSkippedRanges); err != nil {
		return err
	}
	f.unsavedSkippedRanges = nil
	return nil
}
