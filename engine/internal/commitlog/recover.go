package commitlog

import (
	"fmt"

	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// Recovery has three phases. Heads and package logscan read the files, package recovery decides where
// the log ends, and ApplyRecovery applies that decision. Only the last phase modifies anything.

// Files returns the files of the log, oldest first. The caller must not modify them or the slice.
func (l *Log) Files() []*segment.File { return l.files.Files() }

// A Head holds the offset range of a commit log file and the store time of its first record.
type Head struct {
	Base, End int64 // range of log offsets that the file covers
	// StoreMs is the store time of the file's first record in Unix milliseconds, or 0 if the file
	// has no record.
	StoreMs int64
	Missing bool // the file does not exist
}

// Heads returns the offset range and the first store time of each commit log file, oldest first. It
// does not verify checksums.
func (l *Log) Heads() ([]Head, error) {
	files := l.files.Files()
	heads := make([]Head, len(files))
	for i, f := range files {
		heads[i] = Head{Base: f.Base(), End: f.End(), Missing: f.Missing()}
		if f.Missing() {
			continue
		}
		storeMs, err := readFirstStoreMs(f)
		if err != nil {
			return nil, fmt.Errorf("read the first record of %s: %w", f.Path(), err)
		}
		heads[i].StoreMs = storeMs
	}
	return heads, nil
}

// readFirstStoreMs returns the store time of the first record in f, or 0 if there is none.
func readFirstStoreMs(f *segment.File) (ms int64, err error) {
	view, err := f.View(0, f.WritePosition())
	if err != nil {
		return 0, err
	}
	defer view.Release()
	defer mmap.Recover(&err, mmap.GuardFaults())
	// Prefetch only the header and then the record. A page fault would read ahead by several MiB.
	const headerBytes = message.BlankBytes // a blank record is only a header
	f.StartLoading(0, headerBytes)
	f.StartLoading(0, min(message.PeekSize(view.Bytes()), f.Size()))
	rec, decodeErr := message.Decode(view.Bytes())
	if decodeErr != nil || rec.PhysicalOffset != f.Base() {
		return 0, nil // invalid or stale bytes count as no record
	}
	return rec.StoreTimestamp, nil
}

// A RecoveryPlan is recovery's decision on where the commit log ends and how to clean up its tail.
type RecoveryPlan struct {
	// End is the log offset at which the log ends. All data after it is erased.
	End int64
	// Skipped lists the corrupt ranges before End that readers must skip.
	Skipped Ranges
	// DurableOffset is the offset up to which the log is known to be on disk. Later data must be
	// synced, because a killed process may have left it only in the page cache.
	DurableOffset int64
	// CheckWholeTail searches the whole rest of the last file for stale data to erase, instead of
	// only the bytes just after End.
	CheckWholeTail bool
	// TailIsClean means that such a search has already found nothing.
	TailIsClean bool
}

// ApplyRecovery truncates the log as the plan specifies. It must be called before Start, with no
// concurrent use of the log, and be followed by SyncRecovered. It deletes the files after the new
// end and erases the rest of the last file.
func (l *Log) ApplyRecovery(plan RecoveryPlan) error {
	filesBefore := l.files.Files()
	l.skippedRanges = plan.Skipped
	l.committedOffset.Store(plan.End)
	l.flushedOffset.Store(min(plan.DurableOffset, plan.End))
	if err := l.files.Truncate(plan.End); err != nil {
		return fmt.Errorf("truncate the commit log at offset %d: %w", plan.End, err)
	}
	if len(filesBefore) == 0 { // a new log, whose directory may not exist
		return l.files.MakeDir()
	}
	if removedFiles := len(filesBefore) - len(l.files.Files()); removedFiles > 0 {
		l.opt.Logger.Info("removed commit log files past the end of the log", "files", removedFiles, "end", plan.End)
	}
	if tail := l.files.Last(); tail != nil && !plan.TailIsClean {
		return tail.Erase(plan.End-tail.Base(), plan.CheckWholeTail)
	}
	return nil
}

// SyncRecovered syncs the log up to the end that ApplyRecovery set. Reads may run concurrently.
func (l *Log) SyncRecovered() error {
	end := l.committedOffset.Load()
	if err := l.SyncRange(l.flushedOffset.Load(), end); err != nil {
		return err
	}
	l.flushedOffset.Store(end)
	return nil
}

// SyncRange syncs the files that hold the log offsets [from, to), even if they are believed to be
// durable. It is for recovery, and may be called before ApplyRecovery.
func (l *Log) SyncRange(from, to int64) error {
	for _, f := range l.files.Files() {
		end := min(f.End(), to) // the zeros after the end need no sync
		start := max(f.Base(), from)
		if end <= start || f.Destroying() || f.Missing() {
			continue
		}
		if err := f.SyncTo(end - f.Base()); err != nil {
			return err
		}
	}
	return nil
}

// SkippedRanges returns the corrupt ranges of the log that recovery has skipped. They do not change
// after ApplyRecovery.
func (l *Log) SkippedRanges() Ranges { return l.skippedRanges }
