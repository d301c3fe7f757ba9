package consumequeue

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"sort"
	"sync/atomic"

	"commitlab/engine/internal/segment"
)

// Below returns the queue offset behind the last unit of a record that ends at or
// below a log offset. Without such a unit it is 0, or, if the first file of the queue
// does not begin at 0, the offset of the first message: such units may have been in
// files that were deleted. It does not depend on Min. A queue with a file that
// has to be read and cannot be opened, or was cut, counts as none.
//
// Note: a queue may also start in a later file, where a deleted topic comes back, which
// looks the same as a deletion of files. It then counts for log offsets below its first
// record too: a sum from before its creation differs, and the next recovery reads more
// than necessary.
func (q *Queue) Below(physical int64) int64 {
	files := q.files.Files()
	last, u, ok := q.lastMessage(q.max.Load())
	if !ok || len(files) == 0 {
		return 0
	}
	if u.End() <= physical {
		return last + 1
	}
	for _, f := range files {
		if f.Base() > last*EntryBytes {
			break
		}
		if f.Short() { // it was cut, and Use would give it its length: the store may yet be refused
			return 0
		}
		if err := f.Use(); err != nil && !errors.Is(err, segment.ErrClosed) {
			return 0
		}
	}
	first := files[0].Base() / EntryBytes
	// Pre-fill units count as the last message before them.
	n := sort.Search(int(last-first), func(i int) bool {
		u, err := q.at(first + int64(i))
		if err != nil || !u.Valid() || u.IsPrefill() {
			if _, u, ok = q.lastMessage(first + int64(i)); !ok {
				return false
			}
		}
		return u.End() > physical
	})
	if before, _, ok := q.lastMessage(first + int64(n)); ok {
		return before + 1
	}
	if first == 0 {
		return 0
	}
	return q.firstMessage(first, last+1)
}

// Sum is a digest of how far each queue holds the records that end at or below a log
// offset: a table that lacks a queue or such units has another one. What was put behind
// does not change it, but for the queues of the note at Below. It does not cover the
// content of units.
//
// Note: a simple hash will not do. Two queues that lack one unit each must not
// cancel out in the sum.
func (t *Table) Sum(physical int64) uint64 {
	var sum atomic.Uint64
	eachParallel(t.All(), func(e *NamedQueue) error {
		if n := e.Below(physical); n > 0 {
			text := binary.BigEndian.AppendUint32([]byte(e.Topic), uint32(e.ID))
			text = binary.BigEndian.AppendUint64(text, uint64(n))
			digest := sha256.Sum256(text)
			sum.Add(binary.BigEndian.Uint64(digest[:]))
		}
		return nil
	})
	return sum.Load()
}
