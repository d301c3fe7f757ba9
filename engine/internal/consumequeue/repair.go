package consumequeue

import (
	"cmp"
	"errors"
	"fmt"
)

// Replace overwrites the entry at an offset below Max after a [ConflictError]. It may run
// concurrently with readers only while the queue is being repaired.
func (q *Queue) Replace(offset int64, e Entry) error {
	q.syncMu.Lock()
	defer q.syncMu.Unlock()
	q.lockFiles()
	defer q.unlockFiles()
	if err := q.beginRewrite(); err != nil {
		return err
	}
	f := q.files.Find(offset * EntryBytes)
	if f == nil {
		return ErrClosed
	}
	var encoded [EntryBytes]byte
	EncodeEntry(encoded[:], e)
	write := f.Write
	if q.buffered.Load() && !f.Short() && !f.Missing() {
		write = f.Overwrite // needs no mapping, but cannot restore a truncated or missing file
	}
	if err := write(encoded[:], offset*EntryBytes-f.Base()); err != nil {
		return fmt.Errorf("replace entry %d of consume queue %s: %w", offset, q.dir, err)
	}
	q.files.MarkUnsynced(offset * EntryBytes)
	return nil
}

// A Hole is a range [From, To) of queue offsets whose entries are lost or corrupt.
type Hole struct{ From, To int64 }

// Holes reads the unexpired entries within a range and returns the ranges of invalid ones, in
// order.
func (q *Queue) Holes(searchRange Hole) (holes []Hole, err error) {
	next := max(searchRange.From, q.Min())
	end := min(searchRange.To, q.Max())
	for next < end {
		entries, err := q.readRange(next, end)
		if err != nil {
			return nil, fmt.Errorf("scan consume queue %s for lost entries: %w", q.dir, err)
		}
		for offset, e := range entries.All() {
			if e.Valid() {
				continue
			}
			if last := len(holes) - 1; last >= 0 && holes[last].To == offset {
				holes[last].To++
			} else {
				holes = append(holes, Hole{offset, offset + 1})
			}
		}
		next += int64(entries.Len())
		entries.Release()
	}
	return holes, nil
}

// FillWithPlaceholders overwrites the entries in h that are still invalid,
// and returns their number. The caller must first have restored every entry whose record is still
// in the log.
func (q *Queue) FillWithPlaceholders(h Hole) (filled int, err error) {
	for offset := h.From; offset < h.To; offset++ {
		e, readErr := q.readEntry(offset)
		intact := readErr == nil && e.Valid()
		deleted := errors.Is(readErr, ErrNotFound) && offset < q.min.Load()
		if intact || deleted {
			continue
		}
		// Fail if the file has been truncated again. That may have destroyed restored entries,
		// which must be rebuilt from the log instead of becoming placeholders.
		lengthErr := q.CheckLength(offset)
		if err := cmp.Or(readErr, lengthErr); err != nil {
			return filled, fmt.Errorf("fill entry %d of consume queue %s: %w", offset, q.dir, err)
		}
		if err := q.Replace(offset, prefillEntry); err != nil {
			return filled, err
		}
		filled++
	}
	return filled, nil
}

// FillExpired writes placeholders over lost entries that expired before they were synced. No reader
// needs these entries, but Sync rejects a file with a hole, because recovery would take the hole
// for the end of the queue.
func (q *Queue) FillExpired() error {
	files := unsyncedFiles(q.files)
	if len(files) == 0 {
		return nil
	}
	firstUnsynced := (files[0].Base() + files[0].FlushedPosition()) / EntryBytes
	_, err := q.FillWithPlaceholders(Hole{From: firstUnsynced, To: q.min.Load()})
	return err
}
