package consumequeue

import (
	"errors"
	"fmt"
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// Put stores the unit of a queue offset. If it is there already, or its file
// was deleted, there is nothing to do. A queue without any message starts at the
// offset of the first one. On an error nothing has changed, and the same Put may
// be tried again; see [ConflictError] and [GapError].
//
// A unit that is there already counts as u if it points at the same record and has an
// extension address for its tags code: the caller does not know the address.
func (q *Queue) Put(offset int64, u Entry) error { return q.put(offset, u, nil) }

// put is Put, and with ext PutExtended.
func (q *Queue) put(offset int64, u Entry, ext *ExtEntry) error {
	if !u.Valid() || u.IsPrefill() || offset < 0 || offset > maxQueueOffset {
		return fmt.Errorf("%w: %+v at queue offset %d of %s", ErrEntry, u, offset, q.dir)
	}
	q.putMu.Lock()
	defer q.putMu.Unlock()
	if q.closed {
		return ErrClosed
	}
	if next := q.max.Load(); offset != next {
		switch {
		case offset < next:
			return q.compare(offset, u, ext)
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
		u.TagsCode = q.extend(ext)
	}
	if err := q.store(f, u, 1); err != nil {
		return err
	}
	q.maxPhysical.Store(u.End())
	q.max.Store(offset + 1)
	return nil
}

// maxQueueOffset keeps positions in bytes within an int64.
const maxQueueOffset = 1<<63/EntryBytes - 1<<32

// compare returns a [ConflictError] unless u is the unit at its place, and ext, if not nil, its
// extension unit.
func (q *Queue) compare(offset int64, u Entry, ext *ExtEntry) error {
	have, err := q.at(offset)
	switch {
	case errors.Is(err, ErrNotFound):
		return nil // in a file that was deleted
	case err != nil:
		return fmt.Errorf("consume queue %s: compare offset %d: %w", q.dir, offset, err)
	case have == u:
		return nil
	case have.PhysicalOffset != u.PhysicalOffset || have.Size != u.Size || !IsExtAddress(have.TagsCode):
	case ext == nil:
		if !q.isTorn(offset, have.TagsCode) {
			return nil
		}
	default:
		if x, ok := q.Extended(have.TagsCode); !ok || x.TagsCode == ext.TagsCode && x.StoreTimestampMs == ext.StoreTimestampMs {
			return nil
		}
	}
	return &ConflictError{Dir: q.dir, QueueOffset: offset, Have: have, Want: u}
}

// isTorn reports whether an extension address may have lost its lower half in a power cut. It
// is then the address of the first extension unit, which an earlier unit has already.
func (q *Queue) isTorn(offset, address int64) bool {
	if uint32(address) != 0 {
		return false
	}
	for at := q.min.Load(); at < offset; at++ {
		if u, err := q.at(at); err == nil && IsExtAddress(u.TagsCode) {
			return true
		}
	}
	return false
}

// Skip passes over the offsets from Max to offset: they are filled with pre-fill
// units, and the next Put goes to offset. At most as many as a file holds.
func (q *Queue) Skip(offset int64) error {
	q.putMu.Lock()
	defer q.putMu.Unlock()
	if q.closed {
		return ErrClosed
	}
	next := q.max.Load()
	if perFile := q.opt.Files.FileBytes / EntryBytes; offset < next || offset-next > perFile || offset > maxQueueOffset {
		return fmt.Errorf("%w: skip to queue offset %d of %s, which ends at %d: expected at most %d ahead", ErrEntry, offset, q.dir, next, perFile)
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

// Reset drops all units and lets the queue start at offset, with Min and Max
// there, durably. Readers that hold units keep them. An offset below Max is for
// recovery, since readers would see Max go back.
func (q *Queue) Reset(offset int64) error {
	q.putMu.Lock()
	defer q.putMu.Unlock()
	if q.closed {
		return ErrClosed
	}
	if offset < 0 || offset > maxQueueOffset {
		return fmt.Errorf("%w: reset %s to queue offset %d", ErrEntry, q.dir, offset)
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

// reset takes the queue to offset, without any file.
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

// tail returns the file that holds the place of Max, created if need be and filled
// up to there, with zeros behind.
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

// store writes u n times behind what f holds. A page that the disk cannot back is
// an error, and the end of f stays where it was.
func (q *Queue) store(f *segment.File, u Entry, n int64) error {
	b, err := f.Reserve(n * EntryBytes)
	if err != nil {
		return err
	}
	if err := encodeTimes(b, u); err != nil {
		return fmt.Errorf("put to consume queue %s: %w", q.dir, errors.Join(err, f.Backed(n*EntryBytes)))
	}
	f.Publish(n * EntryBytes)
	return nil
}

// encodeTimes fills b with copies of u.
func encodeTimes(b []byte, u Entry) (err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	for ; len(b) >= EntryBytes; b = b[EntryBytes:] {
		EncodeEntry(b, u)
	}
	return nil
}
