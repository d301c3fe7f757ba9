package consumequeue

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// Put stores the entry for a queue offset. It does nothing if the entry already exists or its file
// has been deleted. An empty queue starts at the offset of its first Put. After an error no entry
// has been added, and the call may be retried; see [ConflictError] and [GapError].
//
// If the offset already has an entry, Put compares it with e, and reports a difference as a
// conflict. It ignores the field TagsCode if the existing entry keeps it in an extension file.
func (q *Queue) Put(offset int64, e Entry) error {
	_, err := q.put(offset, []Entry{e}, nil)
	return err
}

// PutRun is like Put, for the entries of consecutive messages from a queue offset on. It stores the
// first and as many others as can be written with it, and returns their number.
func (q *Queue) PutRun(offset int64, entries []Entry) (int, error) {
	return q.put(offset, entries, nil)
}

// put implements PutRun. ext is nil, or the data for the extension files of a single entry.
func (q *Queue) put(offset int64, entries []Entry, ext *ExtEntry) (stored int, err error) {
	for _, e := range entries {
		if !e.IsMessage() || offset < 0 || offset > MaxQueueOffset {
			return 0, fmt.Errorf("%w: cannot put the entry %+v at queue offset %d in %s", errInvalid, e, offset, q.dir)
		}
	}
	q.putMu.Lock()
	defer q.putMu.Unlock()
	if q.closed {
		return 0, ErrClosed
	}
	nextOffset := q.max.Load()
	switch {
	case offset < nextOffset: // the entry has been put before
		if err := q.checkExisting(offset, entries[0], ext); err != nil {
			return 0, err
		}
		return 1, nil
	case offset > nextOffset && q.maxPhysical.Load() > 0: // the queue has entries, so this would leave a gap
		return 0, &GapError{Dir: q.dir, QueueOffset: offset, Max: nextOffset}
	case offset > nextOffset: // the queue is empty, so restart it at offset
		q.writeMu.Lock()
		err := q.reset(offset)
		q.writeMu.Unlock()
		if err != nil {
			return 0, err
		}
	}
	if q.buffered.Load() {
		stored, err = len(entries), q.putBuffered(offset, entries)
	} else {
		stored, err = q.putMapped(offset, entries, ext)
	}
	if err != nil {
		return 0, err
	}
	q.markUsed()
	q.maxPhysical.Store(entries[stored-1].End())
	q.max.Store(offset + int64(stored)) // makes the entries readable
	return stored, nil
}

// putMapped appends as many entries as fit in the queue's last file through its mapping, and returns
// their number. The queue offset must be Max. The caller must hold putMu.
//
// Once ext is stored in the extension files, the entry holds its address in place of the tags code.
func (q *Queue) putMapped(offset int64, entries []Entry, ext *ExtEntry) (int, error) {
	f, err := q.fileForAppend(offset)
	if err != nil {
		return 0, err
	}
	if ext != nil {
		entries[0].TagsCode = q.appendExt(ext)
	}
	n := min(int64(len(entries)), (f.Size()-f.WritePosition())/EntryBytes)
	return int(n), q.store(f, n, entries...)
}

// MaxQueueOffset keeps byte positions in a queue from overflowing an int64.
const MaxQueueOffset = 1<<63/EntryBytes - 1<<32

// checkExisting checks that the existing entry at a queue offset equals e, and returns a
// [ConflictError] if not. If ext is not nil, it also compares the entry's data in the extension
// files with ext.
func (q *Queue) checkExisting(offset int64, e Entry, ext *ExtEntry) error {
	have, err := q.readSequential(offset)
	switch {
	case errors.Is(err, ErrNotFound):
		return nil // the entry's file has been deleted
	case err != nil:
		return fmt.Errorf("consume queue %s: read the existing entry at offset %d: %w", q.dir, offset, err)
	case have == e:
		return nil
	case have.SameRecord(e) && q.isExtAddressOf(offset, have.TagsCode, ext):
		return nil // the only difference is an extension address in place of the tags code
	}
	if _, _, err := q.locate(offset); errors.Is(err, ErrNotFound) {
		return nil // the file has been deleted since its entries were read ahead
	}
	return &ConflictError{Dir: q.dir, QueueOffset: offset, Have: have, Want: e}
}

// isExtAddressOf reports whether tagsCode, from the existing entry at a queue offset, is the
// address of want in the queue's extension files. An address at which nothing can be read also
// matches.
//
// want is nil if the caller has no extension data to compare.
func (q *Queue) isExtAddressOf(offset, tagsCode int64, want *ExtEntry) bool {
	if !IsExtAddress(tagsCode) {
		return false
	}
	if want == nil {
		return !q.isTornAddress(offset, tagsCode) // accept any completely written address
	}
	have, ok := q.ReadExt(tagsCode)
	if !ok {
		return true // losing an extension entry is harmless
	}
	return have.TagsCode == want.TagsCode && have.StoreTimestamp == want.StoreTimestamp
}

// readSequential returns the entry at a queue offset, for a caller that reads offsets in order. The
// caller must hold putMu.
func (q *Queue) readSequential(offset int64) (Entry, error) {
	if q.readAheadBatch == nil {
		q.readAheadBatch = &cursor{q: q, ascending: true}
	}
	e, err := q.readAheadBatch.readEntry(offset)
	if offset+1 == q.max.Load() { // no entry is left to read
		q.readAheadBatch = nil
	}
	return e, err
}

// isTornAddress reports whether a power failure has left the entry at a queue offset with a
// half-written address of its extension data. Such a torn address has zeros in its low 32 bits.
func (q *Queue) isTornAddress(offset, address int64) bool {
	if uint32(address) != 0 {
		return false
	}
	// A queue's first address normally refers to byte 0, so its low bits are zero even when it is
	// intact. This address therefore counts as torn only if an earlier entry also has an address.
	for earlier := q.min.Load(); earlier < offset; earlier++ {
		if e, err := q.readEntry(earlier); err == nil && IsExtAddress(e.TagsCode) {
			return true
		}
	}
	return false
}

// SkipTo fills the queue with placeholder entries up to the given queue offset, so that the next
// Put is at that offset. One call can skip at most as many entries as one file holds.
func (q *Queue) SkipTo(offset int64) error {
	q.lockFiles()
	defer q.unlockFiles()
	if err := q.beginRewrite(); err != nil {
		return err
	}
	next := q.max.Load()
	entriesPerFile := q.opt.Files.FileBytes / EntryBytes
	if offset < next || offset-next > entriesPerFile || offset > MaxQueueOffset {
		return fmt.Errorf("%w: cannot skip to queue offset %d in %s: the queue ends at offset %d and can skip forward by at most %d entries",
			errInvalid, offset, q.dir, next, entriesPerFile)
	}
	for next < offset {
		f, err := q.fileForAppend(next)
		if err != nil {
			return err
		}
		placeholders := min(offset-next, (f.Size()-f.WritePosition())/EntryBytes)
		if err := q.store(f, placeholders, prefillEntry); err != nil {
			return err
		}
		hasMessages := q.min.Load() < next
		next += placeholders
		q.max.Store(next)
		if !hasMessages {
			q.raiseMin(next) // a queue of only placeholders must still look empty
		}
	}
	return nil
}

// Reset durably removes all entries and restarts the queue at the given offset. Entries that
// readers hold stay valid. Only recovery may pass an offset below the current end, because readers
// must never see a queue shrink.
func (q *Queue) Reset(offset int64) error {
	q.lockFiles()
	defer q.unlockFiles()
	if q.closed {
		return ErrClosed
	}
	if offset < 0 || offset > MaxQueueOffset {
		return fmt.Errorf("%w: cannot reset %s to queue offset %d, which is out of range", errInvalid, q.dir, offset)
	}
	if err := q.reset(offset); err != nil {
		return err
	}
	// Create the first file now: its name and placeholders preserve the offset across a restart.
	f, err := q.fileForAppend(offset)
	if err != nil {
		return err
	}
	if err := f.SyncAll(); err != nil {
		return fmt.Errorf("reset consume queue %s: %w", q.dir, err)
	}
	return nil
}

// reset empties the queue, so that its next entry has the given queue offset.
func (q *Queue) reset(offset int64) error {
	q.raiseMin(q.max.Load()) // readers now see an empty queue
	q.rewriteCount++         // tells a concurrent syncfs that it may have missed a change
	q.readAheadBatch = nil
	if err := q.held.deleteAll(q.files); err != nil {
		return fmt.Errorf("reset consume queue %s: %w", q.dir, err)
	}
	q.discardBuffer()
	q.closeExt()
	q.needsErase = false
	q.maxPhysical.Store(0)
	// Update the bounds in an order that keeps Min ≤ Max for concurrent readers.
	if offset < q.max.Load() {
		q.min.Store(offset)
	}
	q.max.Store(offset)
	q.raiseMin(offset)
	return nil
}

// fileForAppend returns the file for the next entry to be written, which has the given queue
// offset. It creates the file if necessary. If the entry is not at the start of a new file, the
// positions before it are filled with placeholder entries.
func (q *Queue) fileForAppend(offset int64) (*segment.File, error) {
	if err := q.eraseStale(); err != nil {
		return nil, err
	}
	entryPos := offset * EntryBytes // in bytes from the start of the queue
	f := q.files.Last()
	if f == nil || f.Full() {
		create := q.files.Create
		if q.buffered.Load() {
			create = q.createUnmapped
		}
		fileBase := entryPos - entryPos%q.opt.Files.FileBytes
		var err error
		if f, err = create(fileBase); err != nil {
			return nil, fmt.Errorf("consume queue: %w", err)
		}
	}
	writtenEnd := f.Base() + f.WritePosition()
	if placeholders := (entryPos - writtenEnd) / EntryBytes; placeholders > 0 {
		if err := q.store(f, placeholders, prefillEntry); err != nil {
			return nil, err
		}
	}
	return f, nil
}

// store appends n entries to f, and starts over after the last of the given ones. If the disk cannot
// allocate a page, store returns an error and does not advance the file's write position.
func (q *Queue) store(f *segment.File, n int64, entries ...Entry) error {
	if q.buffered.Load() {
		b := make([]byte, n*EntryBytes)
		_ = encodeRepeatedly(b, entries) // only mapped memory can fault
		return appendUnmapped(f, b)
	}
	b, err := f.Reserve(n * EntryBytes)
	if err != nil {
		return err
	}
	if err := encodeRepeatedly(b, entries); err != nil {
		return fmt.Errorf("put to consume queue %s: %w", q.dir, f.ExplainFault(err))
	}
	f.Publish(n * EntryBytes)
	return nil
}

// encodeRepeatedly fills b with the entries, starting over after the last. It
// returns a memory fault as an error.
func encodeRepeatedly(b []byte, entries []Entry) (err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	for len(b) >= EntryBytes {
		for i := 0; i < len(entries) && len(b) >= EntryBytes; i++ {
			EncodeEntry(b, entries[i])
			b = b[EntryBytes:]
		}
	}
	return nil
}
