package consumequeue

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"sort"
	"sync/atomic"

	"commitlab/engine/internal/segment"
)

// recentEntries is the number of entries at the end of a queue that EndBelow checks before it
// searches the whole queue. In a queue with little traffic, the answer is among them.
const recentEntries = 32

// EndBelow returns the length that the queue had when the commit log ended at the given offset.
// That is the queue offset after the last entry whose record ends at or before that log offset.
// Expired entries count too.
//
// If there is no such entry, the result is normally 0. But if the queue's first file starts after
// offset 0, earlier files are assumed to have been deleted, and the result is the offset of the
// first message. A wrong assumption only makes the next recovery read more of the log.
//
// The result is also 0 if a required file is truncated or cannot be opened.
func (q *Queue) EndBelow(physical int64) int64 {
	files := q.files.Files()
	last, e, ok := q.lastMessage(q.max.Load())
	if !ok || len(files) == 0 {
		return 0
	}
	if e.End() <= physical {
		return last + 1
	}
	if !q.prepareSearch(files, last) {
		return 0
	}
	first := files[0].Base() / EntryBytes
	return q.searchEndBelow(physical, first, last)
}

// prepareSearch opens the files up to the queue offset last, if a cursor needs that. It reports
// whether they can be searched.
func (q *Queue) prepareSearch(files []*segment.File, last int64) bool {
	for _, f := range files {
		if f.Base() > last*EntryBytes {
			break
		}
		if f.Short() { // opening would extend the truncated file, but Open may still reject the store
			return false
		}
		if q.opt.limited() {
			continue // the cursor needs no mapping
		}
		if err := f.EnsureOpen(); err != nil && !errors.Is(err, segment.ErrClosed) {
			return false
		}
	}
	return true
}

// searchEndBelow finds the result of EndBelow among the queue offsets [first, last). The record of
// the entry at last must end past the log offset physical.
func (q *Queue) searchEndBelow(physical, first, last int64) int64 {
	c := q.cursor()
	defer c.close()
	for at := last - 1; at >= max(first, last-recentEntries); at-- {
		e, err := c.at(at)
		if err != nil || !e.IsMessage() {
			break
		}
		if e.End() <= physical {
			return at + 1
		}
	}
	// For the binary search, treat a pre-fill entry like the last message before it.
	n := sort.Search(int(last-first), func(i int) bool {
		at := first + int64(i)
		if e, err := c.at(at); err == nil && e.IsMessage() {
			return e.End() > physical
		}
		_, previous, ok := q.lastMessage(at)
		return ok && previous.End() > physical
	})
	if before, _, ok := q.lastMessage(first + int64(n)); ok {
		return before + 1
	}
	if first == 0 {
		return 0
	}
	return q.firstMessage(first, last+1)
}

// Sum returns a digest of the length that each queue had when the commit log ended at the given
// offset; see [Queue.EndBelow]. Recovery compares it with the saved digest to detect missing queues
// or entries. It does not cover the contents of the entries.
//
// The digest is a sum of SHA-256 hashes. With a linear hash, errors in two queues could cancel out.
func (t *Table) Sum(physical int64) uint64 {
	var sum atomic.Uint64
	eachPaced(t, t.All(), func(e *NamedQueue) error {
		if n := e.EndBelow(physical); n > 0 {
			text := binary.BigEndian.AppendUint32([]byte(e.Topic), uint32(e.ID))
			text = binary.BigEndian.AppendUint64(text, uint64(n))
			digest := sha256.Sum256(text)
			sum.Add(binary.BigEndian.Uint64(digest[:]))
		}
		return nil
	})
	return sum.Load()
}
