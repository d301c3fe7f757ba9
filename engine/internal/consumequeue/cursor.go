package consumequeue

import (
	"fmt"
	"sync"

	"commitlab/engine/internal/segment"
)

// A cursor reads the single entries that a search needs. It reads one page at a time with pread and
// keeps the last one. A fault in a mapping would instead read the device's whole read-ahead window,
// and block one of the Go scheduler's Ps meanwhile. If the number of mapped queues is not limited, a
// cursor reads through the mapping, as RocketMQ does.
type cursor struct {
	q       *Queue
	from    int64  // queue offset of the first entry in the page
	entries []byte // part of room
	room    [pageBytes]byte
}

var cursors = sync.Pool{New: func() any { return new(cursor) }}

// cursor returns a cursor for the queue, which the caller must close.
func (q *Queue) cursor() *cursor {
	c := cursors.Get().(*cursor)
	c.q = q
	return c
}

func (c *cursor) close() {
	c.q, c.entries = nil, nil
	cursors.Put(c)
}

// at is like [Queue.at].
func (c *cursor) at(offset int64) (Entry, error) {
	q := c.q
	if !q.opt.limited() {
		return q.at(offset)
	}
	if i := offset - c.from; i >= 0 && i < int64(len(c.entries)/EntryBytes) {
		return DecodeEntry(c.entries[i*EntryBytes:]), nil
	}
	e, f, err := q.locate(offset)
	if f == nil {
		return e, err
	}
	// Read the entries that lie entirely in the same page. The wanted one may cross its end.
	pos := offset*EntryBytes - f.Base()
	page := pos - pos%pageBytes
	from := pos - (pos-page)/EntryBytes*EntryBytes
	to := max(min(page+pageBytes, f.ReadPosition())/EntryBytes*EntryBytes, pos+EntryBytes)
	from = max(from, to-pageBytes/EntryBytes*EntryBytes)
	c.entries = nil
	if err := readFile(f, c.room[:to-from], from); err != nil {
		return Entry{}, err
	}
	c.from, c.entries = (f.Base()+from)/EntryBytes, c.room[:to-from]
	return DecodeEntry(c.entries[pos-from:]), nil
}

// readFile fills p from byte pos of f with pread. It returns ErrNotFound if the file is being
// deleted or does not hold the range.
func readFile(f *segment.File, p []byte, pos int64) error {
	if pos+int64(len(p)) > f.ReadPosition() {
		return ErrNotFound
	}
	_, err := f.Peek(p, pos)
	if !f.Available() || f.Destroying() { // checked afterwards, because a newer file may have the name
		return ErrNotFound
	}
	if err != nil {
		return fmt.Errorf("consume queue: read %d bytes at byte %d of %s: %w", len(p), pos, f.Path(), err)
	}
	return nil
}
