package consumequeue

import (
	"fmt"
	"slices"
	"sync"

	"commitlab/engine/internal/segment"
)

// A cursor reads single entries. It reads their neighbors too, with pread, and keeps them. A fault in
// a mapping would instead read the device's whole read-ahead window, and block one of the Go
// scheduler's Ps meanwhile. It must be discarded when the queue is changed by anything but an append.
type cursor struct {
	q *Queue
	// ascending is set for a caller that needs the entries in order. Otherwise the cursor serves a
	// search, and reads the page around an entry.
	ascending bool
	from      int64 // queue offset of the first kept entry
	entries   []byte
}

// These limit how much an ascending cursor reads at once. There may be very many buffered queues, and
// recovery holds a cursor for each of them at the same time.
const (
	bufferedBatchBytes = 64 * EntryBytes
	mappedBatchBytes   = 1024 * EntryBytes
)

var cursors = sync.Pool{New: func() any { return new(cursor) }}

// cursor returns a cursor for a search of the queue, which the caller must close.
func (q *Queue) cursor() *cursor {
	c := cursors.Get().(*cursor)
	c.q = q
	return c
}

func (c *cursor) close() {
	c.q = nil
	c.entries = c.entries[:0]
	cursors.Put(c)
}

// readEntry returns the entry at a queue offset below Max, even if the entry has expired. It returns
// ErrNotFound if its file has been deleted.
func (c *cursor) readEntry(offset int64) (Entry, error) {
	q := c.q
	if !c.ascending && !q.opt.limitsMappings() { // all queues are mapped, so search the mapping as RocketMQ does
		return q.readEntry(offset)
	}
	if i := offset - c.from; i >= 0 && i < int64(len(c.entries)/EntryBytes) {
		return DecodeEntry(c.entries[i*EntryBytes:]), nil
	}
	e, f, err := q.locate(offset)
	if f == nil { // the entry is in memory or does not exist
		return e, err
	}
	entryPos := offset*EntryBytes - f.Base() // in bytes from the start of f
	fromPos, toPos := c.rangeFor(entryPos, f)
	b := slices.Grow(c.entries[:0], int(toPos-fromPos))[:toPos-fromPos]
	c.entries = b[:0] // even a failed read may overwrite the kept entries
	if err := readFile(f, b, fromPos); err != nil {
		return Entry{}, err
	}
	c.from, c.entries = (f.Base()+fromPos)/EntryBytes, b
	return DecodeEntry(b[entryPos-fromPos:]), nil
}

// rangeFor returns the bytes [from, to) of f to read for the entry at byte entryPos.
func (c *cursor) rangeFor(entryPos int64, f *segment.File) (from, to int64) {
	if !c.ascending {
		return pageAround(entryPos, f.WritePosition())
	}
	batchBytes := int64(mappedBatchBytes)
	if c.q.buffered.Load() {
		batchBytes = bufferedBatchBytes
	}
	queueEndPos := c.q.max.Load()*EntryBytes - f.Base()
	return entryPos, max(min(entryPos+batchBytes, queueEndPos, f.WritePosition()), entryPos+EntryBytes)
}

// pageAround returns the byte range [from, to) of a file to read for the entry at byte entryPos.
// The range holds that entry and its neighbors in the same page, up to readableEnd. It consists of
// whole entries, and is never longer than a page.
//
// Entries have 20 bytes, so they are not aligned with pages. For example, entryPos 5000 is in the
// page [4096, 8192), which gives the range [4100, 8180).
func pageAround(entryPos, readableEnd int64) (from, to int64) {
	pageStart := entryPos - entryPos%pageBytes
	pageEnd := min(pageStart+pageBytes, readableEnd)
	from = entryPos - roundDownToEntry(entryPos-pageStart) // the first entry that starts in the page
	to = max(roundDownToEntry(pageEnd), entryPos+EntryBytes)
	if maxBytes := roundDownToEntry(pageBytes); to-from > maxBytes { // the entry crosses pageEnd
		from = to - maxBytes
	}
	return from, to
}

// roundDownToEntry rounds a number of bytes down to a multiple of EntryBytes.
func roundDownToEntry(bytes int64) int64 { return bytes / EntryBytes * EntryBytes }

// readFile fills p from byte pos of f with pread. It returns ErrNotFound if the file is being
// deleted or does not hold the range.
func readFile(f *segment.File, p []byte, pos int64) error {
	if pos+int64(len(p)) > f.WritePosition() {
		return ErrNotFound
	}
	_, err := f.ReadWithoutMapping(p, pos)
	// Check after the read: if f was deleted meanwhile, the bytes may be from a new file at its
	// path.
	if !f.Available() || f.Destroying() {
		return ErrNotFound
	}
	if err != nil {
		return fmt.Errorf("consume queue: read %d bytes at byte %d of %s: %w", len(p), pos, f.Path(), err)
	}
	return nil
}
