package audit

import (
	"errors"
	"iter"
	"slices"
	"sort"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/segment"
)

// queueChunk is the read size for consume queue files, in bytes. It is small because every queue
// has its own buffer.
const queueChunk = 4 << 10

// A queue describes one consume queue on disk.
type queue struct {
	topic        string
	id           int32
	dir          string // path relative to the store directory
	listed       chain  // all files in the directory
	files        chain  // same as listed, or nil if a file is misaligned
	first, limit int64  // range of queue offsets that the files cover
	src          window
	seen         [][]uint64      // for each file, a bitmap of the entries matched with a record
	end          int64           // offset after the last entry, or first; set by queueWalk
	covers       commitlog.Range // log range that the entries refer to; set by queueWalk
	trusted      int64           // engine.Open does not verify entries below this offset

	ext        chain // extension files; listed on first use
	extSrc     window
	extListed  bool
	extMissing bool // a missing extension entry has been reported
}

// offsets iterates over the queue offsets that the files cover, in ascending order. Of the empty
// entries in a hole of a file, it yields only the first. It skips the gaps between files, which a
// stray file can make arbitrarily large.
func (q *queue) offsets() iter.Seq[int64] {
	const size = consumequeue.EntryBytes
	return func(yield func(int64) bool) {
		var next int64
		for _, f := range q.files {
			extents, err := dataExtents(f.path, 0, f.size)
			if err != nil { // reading the entries reports the error
				extents = []segment.Extent{{To: f.size}}
			}
			extents = slices.Insert(extents, 0, segment.Extent{}) // the file may start with a hole
			for _, e := range extents {
				next = max(next, (f.base+e.From)/size)
				end := f.base + min(e.To+size, f.size) // includes the first entry of the next hole
				for ; next*size < end; next++ {
					if !yield(next) {
						return
					}
				}
			}
		}
	}
}

// seenBit returns the word of q.seen and the mask for a queue offset, which a file must cover.
func (q *queue) seenBit(offset int64) (word *uint64, mask uint64) {
	i := q.files.at(offset * consumequeue.EntryBytes)
	f := q.files[i]
	if q.seen[i] == nil {
		q.seen[i] = make([]uint64, (f.size/consumequeue.EntryBytes+63)/64)
	}
	n := offset - f.base/consumequeue.EntryBytes
	return &q.seen[i][n/64], 1 << (n % 64)
}

func (q *queue) mark(offset int64) {
	word, mask := q.seenBit(offset)
	*word |= mask
}

func (q *queue) marked(offset int64) bool {
	word, mask := q.seenBit(offset)
	return *word&mask != 0
}

// fileOf returns the file that covers a queue offset, and the entry's position in it.
func (q *queue) fileOf(offset int64) (f numberedFile, position int64, ok bool) {
	i := q.files.at(offset * consumequeue.EntryBytes)
	if i < 0 || offset < q.first || offset >= q.limit {
		return f, 0, false
	}
	f = q.files[i]
	return f, offset*consumequeue.EntryBytes - f.base, true
}

// place returns where a fault of the entry at a queue offset is reported: in its file if there is
// one, and otherwise in the queue's directory.
func (q *queue) place(offset int64) (name string, position int64) {
	if f, position, ok := q.fileOf(offset); ok {
		return f.name, position
	}
	return q.dir, 0
}

// read returns the entry at a queue offset. It is empty if no file covers the offset.
func (q *queue) read(offset int64) (consumequeue.Entry, error) {
	f, position, ok := q.fileOf(offset)
	if !ok {
		return consumequeue.Entry{}, nil
	}
	b, err := q.src.view(f, position, consumequeue.EntryBytes)
	if err != nil || len(b) < consumequeue.EntryBytes {
		return consumequeue.Entry{}, err
	}
	return consumequeue.DecodeEntry(b), nil
}

func isEmpty(e consumequeue.Entry) bool { return e == consumequeue.Entry{} }

// search does a binary search for the first queue offset in [from, to) whose entry has reached some
// point. If there is none, it returns the end of that range.
func (q *queue) search(from, to int64, reached func(int64, consumequeue.Entry) (bool, error)) (int64, error) {
	var failure error
	n := sort.Search(int(to-from), func(i int) bool {
		offset := from + int64(i)
		e, readErr := q.read(offset)
		ok, err := reached(offset, e)
		failure = errors.Join(failure, readErr, err)
		return ok || failure != nil
	})
	return from + int64(n), failure
}

// find returns the queue offset of the entry that points to the given log offset. It first checks
// the queue offset in the parameter "guess", and then does a binary search. A nil queue has no
// entries.
func (q *queue) find(physical, guess int64) (offset int64, found bool, err error) {
	if q == nil {
		return 0, false, nil
	}
	if found, err := q.pointsTo(guess, physical); found || err != nil {
		return guess, found, err
	}
	offset, err = q.search(q.first, q.limit, func(_ int64, e consumequeue.Entry) (bool, error) {
		return isEmpty(e) || e.PhysicalOffset >= physical, nil
	})
	if err != nil {
		return 0, false, err
	}
	found, err = q.pointsTo(offset, physical)
	return offset, found, err
}

// pointsTo reports whether the entry at a queue offset points to the given log offset.
func (q *queue) pointsTo(offset, physical int64) (bool, error) {
	e, err := q.read(offset)
	return !isEmpty(e) && e.PhysicalOffset == physical, err
}
