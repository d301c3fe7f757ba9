package commitlog

import (
	"fmt"

	"commitlab/engine/internal/segment"
	"commitlab/engine/message"
	"commitlab/engine/mmap"
)

// Recovery of a log has three steps, and only the last changes anything: Heads and Scan
// read the files, package recovery decides where the log ends, and Settle applies that.

// A Head is the place of a file in the log, and the time of its first record.
type Head struct {
	Base, End int64 // the file's place in the log
	// StoreMs is the store time of the file's first record, epoch ms; 0 if there is none.
	StoreMs int64
	Missing bool // the file is not there
}

// Heads returns the heads of all files, oldest first. No checksum is verified.
func (l *Log) Heads() ([]Head, error) {
	files := l.queue.Files()
	heads := make([]Head, len(files))
	for i, f := range files {
		heads[i] = Head{Base: f.Base(), End: f.End(), Missing: f.Missing()}
		if f.Missing() {
			continue
		}
		var err error
		if heads[i].StoreMs, err = firstMs(f); err != nil {
			return nil, fmt.Errorf("read the first record of %s: %w", f.Path(), err)
		}
	}
	return heads, nil
}

// firstMs returns the store time of the first record of a file, 0 if there is none.
func firstMs(f *segment.File) (ms int64, err error) {
	view, err := f.View(0, f.ReadPosition())
	if err != nil {
		return 0, err
	}
	defer view.Release()
	defer mmap.Recover(&err, mmap.GuardFaults())
	rec, bad := message.Decode(view.Bytes())
	if bad != nil || rec.PhysicalOffset != f.Base() {
		return 0, nil
	}
	return rec.StoreTimestamp, nil
}

// A Settlement is how recovery ends a log.
type Settlement struct {
	// End is the log end: everything behind it is erased.
	End int64
	// Skipped are the damaged ranges below End.
	Skipped Ranges
	// Durable is the durable offset. The log behind it has to be synced: it may be in
	// the page cache only, where a killed process left it.
	Durable int64
	// Erase: the rest of the last file is erased in any case; otherwise only if there
	// are bytes just behind the end.
	Erase bool
	// Reused: as Erase, and the rest is synced even if it reads as zeros. A process may have
	// been killed between erasing older records and syncing that. See History.
	Reused bool
	// ReadOnly ends the log in memory only. Nothing may be appended to it.
	ReadOnly bool
}

// Settle ends the log as recovery has decided. It runs alone, before Start.
// SyncSettled has to follow.
func (l *Log) Settle(s Settlement) error {
	files := l.queue.Files()
	l.skipped = s.Skipped
	l.committed.Store(s.End)
	l.flushed.Store(min(s.Durable, s.End))
	if s.ReadOnly {
		l.queue.Limit(s.End)
		return nil
	}
	if err := l.queue.Truncate(s.End); err != nil {
		return fmt.Errorf("cut commit log at %d: %w", s.End, err)
	}
	if len(files) == 0 {
		return l.queue.MakeDir()
	}
	if n := len(files) - len(l.queue.Files()); n > 0 {
		l.opt.Logger.Info("removed commit log files behind the end of the log", "files", n, "end", s.End)
	}
	if tail := l.queue.Last(); tail != nil {
		err := tail.Erase(s.End-tail.Base(), s.Erase || s.Reused, &l.opt.Files)
		if err == nil && s.Reused {
			err = tail.SyncAll()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// SyncSettled syncs the log up to the end that Settle has set. Readers may run beside it.
func (l *Log) SyncSettled() error {
	durable, logEnd := l.flushed.Load(), l.committed.Load()
	for _, f := range l.queue.Files() {
		end := min(f.End(), logEnd)                      // the zeros behind need no sync
		if end <= max(durable, f.Base()) || f.Doomed() { // a doomed file has lost its bytes, and only has a name
			continue
		}
		if err := f.SyncTo(end - f.Base()); err != nil {
			return err
		}
	}
	l.flushed.Store(logEnd)
	return nil
}

// Skipped are the damaged ranges of the log that were skipped. Immutable after Settle.
func (l *Log) Skipped() Ranges { return l.skipped }
