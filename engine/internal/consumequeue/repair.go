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
	var b [EntryBytes]byte
	EncodeEntry(b[:], e)
	write := f.Write
	if q.buffered.Load() && !f.Short() && !f.Missing() {
		write = f.Overwrite
	}
	if err := write(b[:], offset*EntryBytes-f.Base()); err != nil {
		return fmt.Errorf("replace entry %d of consume queue %s: %w", offset, q.dir, err)
	}
	q.files.MarkUnsynced(offset * EntryBytes)
	return nil
}

// A Hole is a range [From, To) of queue offsets whose entries are lost or corrupt.
type Hole struct{ From, To int64 }

// Holes reads the unexpired entries within a range and returns the ranges of invalid ones, in
// order.
func (q *Queue) Holes(within Hole) (holes []Hole, err error) {
	at := max(within.From, q.Min())
	end := min(within.To, q.Max())
	for at < end {
		entries, err := q.span(at, end)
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
		at += int64(entries.Len())
		entries.Release()
	}
	return holes, nil
}

// Fill writes placeholders over the entries in h that are still invalid. It returns the number
// written. The caller must first have restored every entry whose record is still in the log. Fill
// fails if a file has been truncated again.
func (q *Queue) Fill(h Hole) (filled int, err error) {
	for offset := h.From; offset < h.To; offset++ {
		e, err := q.at(offset)
		intact := err == nil && e.Valid()
		deleted := errors.Is(err, ErrNotFound) && offset < q.min.Load()
		if intact || deleted {
			continue
		}
		if err := cmp.Or(err, q.CheckLength(offset)); err != nil {
			return filled, fmt.Errorf("fill entry %d of consume queue %s: %w", offset, q.dir, err)
		}
		if err := q.Replace(offset, prefill); err != nil {
			return filled, err
		}
		filled++
	}
	return filled, nil
}

// FillExpired is like Fill for the entries that expired before they were synced. Nobody reads them,
// but Sync rejects a file that has lost any, because the queue would seem to end there.
func (q *Queue) FillExpired() (err error) {
	if files := unsyncedFiles(q.files); len(files) > 0 {
		firstUnsynced := (files[0].Base() + files[0].Flushed()) / EntryBytes
		_, err = q.Fill(Hole{From: firstUnsynced, To: q.min.Load()})
	}
	return err
}
