package consumequeue

import (
	"errors"
	"fmt"
	"iter"
	"path/filepath"
	"slices"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// Read returns the entry of the message at a queue offset. It returns false if the offset is
// outside [Min, Max), the entry is a pre-fill entry, or the file has been deleted or cannot be
// read. A mapped queue allocates only when it opens a file.
func (q *Queue) Read(offset int64) (Entry, bool) {
	e, err := q.Entry(offset)
	return e, err == nil && e.IsMessage()
}

// Entry is like Read, but also returns an entry that is no message, and says why it cannot read one.
func (q *Queue) Entry(offset int64) (Entry, error) {
	if offset < q.min.Load() || offset >= q.max.Load() {
		return Entry{}, ErrNotFound
	}
	return q.readEntry(offset)
}

// readEntry reads the entry at an offset below Max, even if the entry has expired.
func (q *Queue) readEntry(offset int64) (Entry, error) {
	e, f, err := q.locate(offset)
	if f == nil { // the entry is in memory or does not exist
		return e, err
	}
	posInFile := offset*EntryBytes - f.Base()
	copied := q.buffered.Load() // a buffered queue has no mapping to read from
	view, err := viewOf(f, posInFile, EntryBytes, copied)
	if err != nil {
		return Entry{}, err
	}
	e, err = decode(view.Bytes())
	view.Release()
	return e, err
}

// locate finds the entry at a queue offset below Max, without any I/O. It returns one of three
// results:
//
//   - the entry itself, if the queue has a copy in memory;
//   - the file from which the caller must read the entry;
//   - ErrNotFound, if that file has been deleted.
func (q *Queue) locate(offset int64) (inMemory Entry, fileToRead *segment.File, err error) {
	if b := q.unwrittenFrom(offset); b != nil {
		return DecodeEntry(b), nil, nil
	}
	f := q.files.Find(offset * EntryBytes)
	if f == nil || !f.Available() {
		return Entry{}, nil, ErrNotFound
	}
	if !f.Opened() { // the cached entries may be stale while the file is mapped
		if e, ok := q.buffer.cachedEntry(offset); ok {
			return e, nil, nil
		}
	}
	return Entry{}, f, nil
}

// These are the values of a parameter named copied, which selects how a file is read.
const (
	asCopy    = true // with pread
	asMapping = false
)

// viewOf returns a view of n bytes of f. If copied is set, it reads them into a new buffer.
// Otherwise it uses the mapping, and opens the file if necessary. It returns ErrNotFound if the
// file is being deleted.
func viewOf(f *segment.File, pos, n int64, copied bool) (segment.View, error) {
	if copied && n >= 0 { // f.View below rejects a negative n
		b := make([]byte, n)
		err := readFile(f, b, pos)
		return segment.HeapView(b), err
	}
	// Ignore ErrClosed here: f.View then fails too, which gives ErrNotFound.
	if err := f.EnsureOpen(); err != nil && !errors.Is(err, segment.ErrClosed) {
		return segment.View{}, fmt.Errorf("consume queue: %w", err)
	}
	v, err := f.View(pos, n)
	if err != nil {
		return segment.View{}, ErrNotFound
	}
	return v, nil
}

// decode decodes one entry from mapped memory and converts a memory fault into an error.
func decode(b []byte) (e Entry, err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	return DecodeEntry(b), nil
}

// Entries is a view of consecutive entries of one queue file, written or not. It must not be
// used after Release. The zero value is empty.
type Entries struct {
	view  segment.View
	first int64
}

// Entries returns a view of between one and limit entries starting at a queue offset. The view
// stops at the end of the file or at Max, and may include pre-fill entries.
//
// It returns ErrNotFound if from is outside [Min, Max) or the file is being deleted. It touches
// every page of the view, so that a disk read error is returned here and does not fault later. A
// mapped queue allocates only when it fails or opens a file.
func (q *Queue) Entries(from int64, limit int) (Entries, error) {
	return q.entries(from, limit, q.buffered.Load())
}

// ColdEntries is like Entries, for entries that may not be in the page cache. It copies them with a
// system call instead of using the mapping. The Go scheduler can run another goroutine while a
// system call waits for the disk, but not while a page fault does.
func (q *Queue) ColdEntries(from int64, limit int) (Entries, error) {
	return q.entries(from, limit, asCopy)
}

// entries returns up to limit entries from a queue offset on, or ErrNotFound if there are none. If
// copied is set, they are a copy of at most one page. Otherwise they are a view of the mapping.
func (q *Queue) entries(from int64, limit int, copied bool) (Entries, error) {
	end := q.max.Load()
	if from < q.min.Load() || from >= end || limit <= 0 {
		return Entries{}, ErrNotFound
	}
	q.markUsed()
	count := min(end-from, int64(limit))
	if copied {
		return q.copyRange(from, from+min(count, pageBytes/EntryBytes))
	}
	return q.readRangeAs(from, from+count, asMapping)
}

// fileEnd returns the queue offset at which the file for the given queue offset ends.
func (q *Queue) fileEnd(offset int64) int64 {
	perFile := q.opt.Files.FileBytes / EntryBytes
	return offset - offset%perFile + perFile
}

// copyRange returns a copy of the entries at the queue offsets [from, to), or fewer if their file
// ends earlier. If the range starts in the file and continues in the buffer, it joins the two
// parts.
func (q *Queue) copyRange(from, to int64) (Entries, error) {
	to = min(to, q.fileEnd(from))
	result, err := q.readRangeAs(from, to, asCopy)
	if err != nil {
		return Entries{}, err
	}
	for from+int64(result.Len()) < to {
		more, err := q.readRangeAs(from+int64(result.Len()), to, asCopy)
		if err != nil || more.Len() == 0 {
			break // the next call reports the error
		}
		result.view = segment.HeapView(slices.Concat(result.view.Bytes(), more.view.Bytes()))
	}
	return result, nil
}

// readRange returns a view of the entries at the queue offsets [from, to), or fewer if their file
// ends earlier. The range must not extend past the end of the queue.
func (q *Queue) readRange(from, to int64) (Entries, error) {
	return q.readRangeAs(from, to, q.buffered.Load())
}

// readRangeAs returns the entries at the queue offsets [from, to), either from the buffer or from
// one file. It returns fewer if that source ends earlier. A file is read with pread if copied is
// set. Otherwise its mapping is used, and the pages are faulted in before readRangeAs returns.
func (q *Queue) readRangeAs(from, to int64, copied bool) (Entries, error) {
	wantBytes := (to - from) * EntryBytes
	if unwritten := q.unwrittenFrom(from); unwritten != nil {
		unwritten = unwritten[:min(int64(len(unwritten)), wantBytes)]
		return Entries{view: segment.HeapView(unwritten), first: from}, nil
	}
	f := q.files.Find(from * EntryBytes)
	if f == nil || !f.Available() {
		return Entries{}, ErrNotFound
	}
	pos := from*EntryBytes - f.Base()
	readableBytes := f.WritePosition() - pos
	view, err := viewOf(f, pos, min(wantBytes, readableBytes), copied)
	if err != nil {
		return Entries{}, err
	}
	if !copied {
		n := int64(len(view.Bytes()))
		readAheadLimit := pos + n // load only the pages of the view
		new(segment.ReadAhead).Load(f, pos, n, readAheadLimit)
	}
	if err := view.Touch(); err != nil { // report a disk error now, not as a fault in the caller
		view.Release()
		return Entries{}, err
	}
	return Entries{view: view, first: from}, nil
}

// CheckLength returns an error if another process has truncated the file that holds a queue offset.
// Callers use it to diagnose an entry that cannot be read.
func (q *Queue) CheckLength(offset int64) error {
	f := q.files.Find(offset * EntryBytes)
	if f == nil {
		return nil
	}
	// Check only a file that a read may have used, either through its mapping or with pread.
	usesPread := f.Available() && q.opt.limitsMappings()
	if f.Opened() || usesPread {
		return missingAsTruncated(f.CheckLength())
	}
	return nil
}

// FilePosition returns the path of the file for the entry at a queue offset, and the entry's byte
// position in that file.
func (q *Queue) FilePosition(offset int64) (path string, position int64) {
	position = offset * EntryBytes % q.opt.Files.FileBytes
	return filepath.Join(q.dir, segment.FileName(offset*EntryBytes-position)), position
}

// Len returns the number of entries in the view.
func (e *Entries) Len() int { return len(e.view.Bytes()) / EntryBytes }

// At returns the entry with index i in the view, counting from 0.
func (e *Entries) At(i int) Entry { return DecodeEntry(e.view.Bytes()[i*EntryBytes:]) }

// All iterates over the entries and their queue offsets.
func (e *Entries) All() iter.Seq2[int64, Entry] {
	return func(yield func(int64, Entry) bool) {
		for i := range e.Len() {
			if !yield(e.first+int64(i), e.At(i)) {
				return
			}
		}
	}
}

// Release releases the entries. A second call on the same value does nothing, but a copy must not
// be released as well; see [segment.View].
func (e *Entries) Release() { e.view.Release() }

// lastMessageBefore returns the last entry before the given queue offset that refers to a message.
// It skips invalid entries and placeholders. It returns a zero entry and false if there is no such
// message, or if it first reaches a deleted or unreadable file.
func (q *Queue) lastMessageBefore(end int64) (offset int64, e Entry, ok bool) {
	c := q.cursor()
	defer c.close()
	if e, err := c.readEntry(end - 1); end > 0 && err == nil && e.IsMessage() {
		return end - 1, e, true // fast path that touches only one page
	}
	for end > 0 { // search backward, one file at a time
		f := q.files.Find((end - 1) * EntryBytes)
		if f == nil {
			break
		}
		fileStart := f.Base() / EntryBytes
		entries, err := q.readRange(fileStart, end)
		if err != nil {
			break
		}
		for i := entries.Len() - 1; i >= 0; i-- {
			if e := entries.At(i); e.IsMessage() {
				entries.Release()
				return fileStart + int64(i), e, true
			}
		}
		entries.Release()
		end = fileStart
	}
	return 0, Entry{}, false
}

// skipPlaceholders returns the first queue offset in [from, to) whose entry is not a placeholder.
// If there is none, or a file cannot be read, it returns the end of that range.
func (q *Queue) skipPlaceholders(from, to int64) int64 {
	c := q.cursor()
	defer c.close()
	return c.skipPlaceholders(from, to)
}

// skipPlaceholders returns the first queue offset in [from, to) whose entry is not a placeholder.
// It returns the end of that range if there is none, or if a file cannot be read.
func (c *cursor) skipPlaceholders(from, to int64) int64 {
	q := c.q
	if from >= to {
		return to
	}
	if e, err := c.readEntry(from); err == nil && e.IsMessage() {
		return from // fast path that touches only one page
	}
	for from < to {
		entries, err := q.readRange(from, to)
		if err != nil {
			return to
		}
		for offset, e := range entries.All() {
			if !e.IsPrefill() {
				entries.Release()
				return offset
			}
		}
		from += int64(entries.Len())
		entries.Release()
	}
	return to
}

// IsEntryLost reports whether e, the entry at a queue offset, is lost and must be rebuilt.
//
// A lost entry reads as zeros, for example because its file was truncated. Zeros are no loss if the
// entry has expired.
func (q *Queue) IsEntryLost(offset int64, e Entry) bool {
	return !e.Valid() && offset >= q.Min()
}
