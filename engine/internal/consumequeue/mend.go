package consumequeue

import (
	"cmp"
	"fmt"

	"commitlab/engine/fsutil"
)

// Repair makes a queue ready for the units that it lacks, after a Put that failed: files
// that another process has cut or removed get their length again, with zeros in place of
// units, and a lost directory is created. Max stays. It returns the log offset from which on
// the caller has to put the units of all records again, with Replace where one differs;
// until then readers of the lost ones get ErrUnreadable.
func (q *Queue) Repair() (lacks int64, err error) {
	q.putMu.Lock()
	defer q.putMu.Unlock()
	if q.closed {
		return 0, ErrClosed
	}
	if err := fsutil.MkdirAll(q.dir); err != nil {
		return 0, fmt.Errorf("mend consume queue: %w", err)
	}
	for _, f := range q.files.Files() {
		if err := f.Restore(); err != nil {
			return 0, fmt.Errorf("mend consume queue %s: %w", q.dir, err)
		}
	}
	for at, end := q.min.Load(), q.max.Load(); at < end; {
		units, err := q.span(at, end)
		if err != nil {
			return lacks, fmt.Errorf("mend consume queue %s: %w", q.dir, err)
		}
		for _, u := range units.All() {
			if !u.Valid() {
				units.Release()
				return lacks, nil
			}
			if !u.IsPrefill() {
				lacks = u.End()
			}
		}
		at += int64(units.Len())
		units.Release()
	}
	return max(lacks, q.maxPhysical.Load()), nil
}

// Replace stores u in place of another unit below Max, after a [ConflictError]. Beside
// readers it is for a queue that is being mended.
func (q *Queue) Replace(offset int64, u Entry) error {
	q.syncMu.Lock()
	defer q.syncMu.Unlock()
	q.putMu.Lock()
	defer q.putMu.Unlock()
	f := q.files.Find(offset * EntryBytes)
	if q.closed || f == nil {
		return ErrClosed
	}
	var b [EntryBytes]byte
	EncodeEntry(b[:], u)
	if err := f.Write(b[:], offset*EntryBytes-f.Base()); err != nil {
		return fmt.Errorf("replace unit %d of consume queue %s: %w", offset, q.dir, err)
	}
	q.files.Unsync(offset * EntryBytes)
	return nil
}

// A Hole is a range of queue offsets, without To, whose units are not valid.
type Hole struct{ From, To int64 }

// Holes returns the holes between Min and Max, in order. It reads all live units.
func (q *Queue) Holes() (holes []Hole, err error) {
	for at, end := q.min.Load(), q.max.Load(); at < end; {
		units, err := q.span(at, end)
		if err != nil {
			return nil, fmt.Errorf("look for holes in consume queue %s: %w", q.dir, err)
		}
		for offset, u := range units.All() {
			switch last := len(holes) - 1; {
			case u.Valid():
			case last >= 0 && holes[last].To == offset:
				holes[last].To++
			default:
				holes = append(holes, Hole{offset, offset + 1})
			}
		}
		at += int64(units.Len())
		units.Release()
	}
	return holes, nil
}

// Fill stores pre-fill units, which readers pass over, in the rest of a hole, and returns
// their number. The caller has put the units of all records of the log since it found the
// hole. It fails at a file that was cut again meanwhile.
func (q *Queue) Fill(h Hole) (filled int, err error) {
	for offset := max(h.From, q.min.Load()); offset < h.To; offset++ {
		u, err := q.at(offset)
		if err == nil && u.Valid() {
			continue
		}
		if err := cmp.Or(err, q.Uncut(offset)); err != nil {
			return filled, fmt.Errorf("fill unit %d of consume queue %s: %w", offset, q.dir, err)
		}
		if err := q.Replace(offset, prefill); err != nil {
			return filled, err
		}
		filled++
	}
	return filled, nil
}
