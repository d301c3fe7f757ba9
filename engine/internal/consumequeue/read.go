package consumequeue

import (
	"errors"
	"fmt"
	"iter"

	"commitlab/engine/internal/segment"
	"commitlab/engine/mmap"
)

// Read returns the unit of the message at a queue offset. It is false below Min,
// from Max on, where there is only a pre-fill unit, and if the file was deleted
// meanwhile or cannot be read. It allocates nothing, but for the first use of a file.
func (q *Queue) Read(offset int64) (Entry, bool) {
	if offset < q.min.Load() || offset >= q.max.Load() {
		return Entry{}, false
	}
	u, err := q.at(offset)
	return u, err == nil && u.Valid() && !u.IsPrefill()
}

// at reads the unit at an offset below Max, whether it is live or not.
func (q *Queue) at(offset int64) (Entry, error) {
	f := q.files.Find(offset * EntryBytes)
	if f == nil || !f.Available() {
		return Entry{}, ErrNotFound
	}
	if !f.Opened() { // as long as it is not, nothing in it has changed since load
		for _, known := range [...]message{q.first, q.last} {
			if known.offset == offset && known.ok() {
				return known.unit, nil
			}
		}
	}
	view, err := viewOf(f, offset*EntryBytes-f.Base(), EntryBytes)
	if err != nil {
		return Entry{}, err
	}
	u, err := decode(view.Bytes())
	view.Release()
	return u, err
}

// viewOf returns a range of f, which is opened if need be. It is ErrNotFound if the
// file is just being deleted.
func viewOf(f *segment.File, pos, n int64) (segment.View, error) {
	if err := f.Use(); err != nil && !errors.Is(err, segment.ErrClosed) {
		return segment.View{}, fmt.Errorf("consume queue: %w", err)
	}
	v, err := f.View(pos, n)
	if err != nil {
		return segment.View{}, ErrNotFound
	}
	return v, nil
}

// decode reads one unit from mapped bytes.
func decode(b []byte) (u Entry, err error) {
	defer mmap.Recover(&err, mmap.GuardFaults())
	return DecodeEntry(b), nil
}

// Entries are neighbouring units of one file, held in the mapping: they may be read
// until Release and never after. The zero Entries is empty.
type Entries struct {
	view  segment.View
	first int64
}

// Entries returns the units from a queue offset on: at most limit, as far as they
// lie in one file and below Max, at least one. Pre-fill units may be among them.
// Outside of [Min, Max), and if the file is just being deleted, it is
// ErrNotFound. The pages were touched: bytes that the disk cannot give are an
// error here, and so is a file that cannot be opened at its first use. It allocates
// nothing unless it fails or is that use.
func (q *Queue) Entries(from int64, limit int) (Entries, error) {
	end := q.max.Load()
	if from < q.min.Load() || from >= end || limit <= 0 {
		return Entries{}, ErrNotFound
	}
	return q.span(from, from+min(end-from, int64(limit)))
}

// span holds the units of [from, to), a range below Max, that lie in the file of
// from.
func (q *Queue) span(from, to int64) (Entries, error) {
	f := q.files.Find(from * EntryBytes)
	if f == nil || !f.Available() {
		return Entries{}, ErrNotFound
	}
	pos := from*EntryBytes - f.Base()
	view, err := viewOf(f, pos, min((to-from)*EntryBytes, f.ReadPosition()-pos))
	if err != nil {
		return Entries{}, err
	}
	if err := view.Touch(); err != nil {
		view.Release()
		return Entries{}, err
	}
	return Entries{view: view, first: from}, nil
}

// Uncut returns [segment.ErrCut] if another process has cut the file of a queue offset. For
// units that cannot be read.
func (q *Queue) Uncut(offset int64) error {
	f := q.files.Find(offset * EntryBytes)
	if f == nil || !f.Opened() {
		return nil
	}
	return f.Uncut()
}

// Len is the number of units.
func (u *Entries) Len() int { return len(u.view.Bytes()) / EntryBytes }

// At returns unit i, 0 being the first.
func (u *Entries) At(i int) Entry { return DecodeEntry(u.view.Bytes()[i*EntryBytes:]) }

// All yields the units with their queue offsets.
func (u *Entries) All() iter.Seq2[int64, Entry] {
	return func(yield func(int64, Entry) bool) {
		for i := range u.Len() {
			if !yield(u.first+int64(i), u.At(i)) {
				return
			}
		}
	}
}

// Revoked reports that the file was destroyed by force while it was held: units
// may read as zeros, which are not Valid.
func (u *Entries) Revoked() bool { return u.view.Revoked() }

// Release releases the entries. A second call on the same value does nothing, but a copy must not
// be released as well; see [segment.View].
func (u *Entries) Release() { u.view.Release() }

// lastMessage returns the last unit below an offset that is no pre-fill unit.
func (q *Queue) lastMessage(below int64) (offset int64, u Entry, ok bool) {
	if u, err := q.at(below - 1); below > 0 && err == nil && u.Valid() && !u.IsPrefill() {
		return below - 1, u, true // without touching the pages of all others
	}
	for below > 0 {
		f := q.files.Find((below - 1) * EntryBytes)
		if f == nil {
			break
		}
		from := f.Base() / EntryBytes
		units, err := q.span(from, below)
		if err != nil {
			break
		}
		for i := units.Len() - 1; i >= 0; i-- {
			if u := units.At(i); u.Valid() && !u.IsPrefill() {
				units.Release()
				return from + int64(i), u, true
			}
		}
		units.Release()
		below = from
	}
	return 0, Entry{}, false
}

// firstMessage returns the offset of the first unit of [from, to) that is no
// pre-fill unit, or to.
func (q *Queue) firstMessage(from, to int64) int64 {
	if u, err := q.at(from); from < to && err == nil && u.Valid() && !u.IsPrefill() {
		return from
	}
	for from < to {
		units, err := q.span(from, to)
		if err != nil {
			return to
		}
		for offset, u := range units.All() {
			if !u.IsPrefill() {
				units.Release()
				return offset
			}
		}
		from += int64(units.Len())
		units.Release()
	}
	return to
}
