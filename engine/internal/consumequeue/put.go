package consumequeue

import (
	"errors"
	"fmt"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// Put stores the entry for a queue offset. It does nothing if the entry already exists or its file
// has been deleted. A queue that has no messages starts at the offset of its first Put. After an
// error the queue is unchanged and the call may be retried; see [ConflictError] and [GapError].
//
// An existing entry with an extension address in place of the tags code is considered equal if it
// points at the same record, because the caller does not know the address.
func (q *Queue) Put(offset int64, e Entry) error { return q.put(offset, e, nil) }

// put implements Put and, if ext is not nil, PutExtended.
func (q *Queue) put(offset int64, e Entry, ext *ExtEntry) error {
	if !e.Valid() || e.IsPrefill() || offset < 0 || offset > maxQueueOffset {
		return fmt.Errorf("%w: %+v at queue offset %d of %s", errInvalid, e, offset, q.dir)
	}
	q.putMu.Lock()
	defer q.putMu.Unlock()
	if q.closed {
		return ErrClosed
	}
	if next := q.max.Load(); offset != next {
		switch {
		case offset < next:
			return q.compare(offset, e, ext)
		case q.maxPhysical.Load() > 0:
			return &GapError{Dir: q.dir, QueueOffset: offset, Max: next}
		}
		if err := q.reset(offset); err != nil {
			return err
		}
	}
	f, err := q.tail()
	if err != nil {
		return err
	}
	if ext != nil {
		e.TagsCode = q.extend(ext)
	}
	if err := q.store(f, e, 1); err != nil {
		return err
	}
	q.maxPhysical.Store(e.End())
	q.max.Store(offset + 1)
	return nil
}

// maxQueueOffset keeps byte positions in a queue from overflowing an int64.
const maxQueueOffset = 1<<63/EntryBytes - 1<<32

// compare returns a [ConflictError] unless the existing entry at offset matches the given entry
// and, if ext is not nil, its extension entry matches ext.
func (q *Queue) compare(offset int64, e Entry, ext *ExtEntry) error {
	have, err := q.at(offset)
	switch {
	case errors.Is(err, ErrNotFound):
		return nil // the entry's file has been deleted
	case err != nil:
		return fmt.Errorf("consume queue %s: read the existing entry at offset %d: %w", q.dir, offset, err)
	case have == e:
		return nil
	case have.PhysicalOffset != e.PhysicalOffset || have.Size != e.Size || !IsExtAddress(have.TagsCode):
	case ext == nil:
		if !q.isTorn(offset, have.TagsCode) {
			return nil
		}
	default:
		if x, ok := q.Extended(have.TagsCode); !ok || x.TagsCode == ext.TagsCode && x.StoreTimestampMs == ext.StoreTimestampMs {
			return nil
		}
	}
	return &ConflictError{Dir: q.dir, QueueOffset: offset, Have: have, Want: e}
}

// isTorn reports whether an extension address appears to have lost its low 32 bits in a power
// failure. Such an address refers to the first extension entry, although an earlier queue entry
// already has an extension address.
func (q *Queue) isTorn(offset, address int64) bool {
	if uint32(address) != 0 {
		return false
	}
	for at := q.min.Load(); at < offset; at++ {
		if e, err := q.at(at); err == nil && IsExtAddress(e.TagsCode) {
			return true
		}
	}
	return false
}

// Skip writes pre-fill entries from Max up to offset, so that the next Put goes to offset. It can
// skip at most as many entries as one file holds.
func (q *Queue) Skip(offset int64) error {
	q.putMu.Lock()
	defer q.putMu.Unlock()
	if q.closed {
		return ErrClosed
	}
	next := q.max.Load()
	if perFile := q.opt.Files.FileBytes / EntryBytes; offset < next || offset-next > perFile || offset > maxQueueOffset {
		return fmt.Errorf("%w: cannot skip to offset %d in %s: the queue ends at %d and can skip forward by at most %d", errInvalid, offset, q.dir, next, perFile)
	}
	for next < offset {
		f, err := q.tail()
		if err != nil {
			return err
		}
		n := min(offset-next, (f.Size()-f.Wrote())/EntryBytes)
		if err := q.store(f, prefill, n); err != nil {
			return err
		}
		live := q.min.Load() < next
		next += n
		q.max.Store(next)
		if !live {
			q.raiseMin(next)
		}
	}
	return nil
}

// Reset durably removes all entries and sets Min and Max to offset. Entries that readers hold stay
// valid. Only recovery may pass an offset below Max, because readers must not see Max decrease.
func (q *Queue) Reset(offset int64) error {
	q.putMu.Lock()
	defer q.putMu.Unlock()
	if q.closed {
		return ErrClosed
	}
	if offset < 0 || offset > maxQueueOffset {
		return fmt.Errorf("%w: cannot reset %s to queue offset %d, which is out of range", errInvalid, q.dir, offset)
	}
	if err := q.reset(offset); err != nil {
		return err
	}
	f, err := q.tail()
	if err != nil {
		return err
	}
	if err := f.SyncAll(); err != nil {
		return fmt.Errorf("reset consume queue %s: %w", q.dir, err)
	}
	return nil
}

// reset deletes all files of the queue and sets Min and Max to offset.
func (q *Queue) reset(offset int64) error {
	q.raiseMin(q.max.Load())
	if err := q.held.dropAll(q.files, time.Now()); err != nil {
		return fmt.Errorf("reset consume queue %s: %w", q.dir, err)
	}
	q.closeExt()
	q.unerased = false
	q.maxPhysical.Store(0)
	if offset < q.max.Load() {
		q.min.Store(offset)
	}
	q.max.Store(offset)
	q.raiseMin(offset)
	return nil
}

// tail returns the file in which the entry at Max belongs. If necessary, it creates the file and
// writes pre-fill entries up to Max. The rest of the file is zero.
func (q *Queue) tail() (*segment.File, error) {
	if err := q.erase(); err != nil {
		return nil, err
	}
	end := q.max.Load() * EntryBytes
	f := q.files.Last()
	if f == nil || f.Full() {
		var err error
		if f, err = q.files.Create(end - end%q.opt.Files.FileBytes); err != nil {
			return nil, fmt.Errorf("consume queue: %w", err)
		}
	}
	if missing := (end - f.Base() - f.Wrote()) / EntryBytes; missing > 0 {
		if err := q.store(f, prefill, missing); err != nil {
			return nil, err
		}
	}
	return f, nil
}

// store appends n copies of an entry to f. If the disk cannot allocate a page, store returns an
// error and does not advance the file's write position.
func (q *Queue) store(f *segment.File, e Entry, n int64) error {
	b, err := f.Reserve(n * EntryBytes)
	if err != nil {
		return err
	}
	if err := encodeTimes(b, e); err != nil {
		return fmt.Errorf("put to consume queue %s: %w", q.dir, errors.Join(err, f.DiagnoseFault(n*EntryBytes)))
	}
	f.Publish(n * EntryBytes)
	return nil
}

// encodeTimes fills b with copies of e.
func encodeTimes(b []byte, e Entry) (err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	for ; len(b) >= EntryBytes; b = b[EntryBytes:] {
		EncodeEntry(b, e)
	}
	return nil
}
