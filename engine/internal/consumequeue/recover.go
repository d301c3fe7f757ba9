package consumequeue

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"commitlab/engine/internal/segment"
)

// recover finds the end of the units. Files whose units are durable are trusted:
// all but the last used one of a queue that was closed in order, else those whose
// records lie below Options.Durable. Of the others a power cut may have taken
// pages in any order. Runs alone, changes nothing on disk, and leaves the files
// unopened, but where there are fillers in place of messages.
func (q *Queue) recover() error {
	files := q.files.Files()
	if len(files) == 0 {
		return nil
	}
	if base := files[0].Base(); base%EntryBytes != 0 {
		return fmt.Errorf("%s starts within a unit of %d bytes", files[0].Path(), EntryBytes)
	}
	if i := slices.IndexFunc(files, (*segment.File).Short); i >= 0 { // the queue may end there
		files = files[:i+1]
	}
	durable := q.opt.Durable
	if q.opt.Clean {
		durable = math.MaxInt64
	}
	if i := slices.IndexFunc(files, (*segment.File).Missing); i >= 0 { // the queue ends there
		files = files[:i+1]
	}
	from, err := lastTrusted(files, durable)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(files, func(f *segment.File) bool { return f.Short() || f.Missing() }) {
		from = 0 // otherwise the files may be opened below, which would extend or create this one
	}
	s, err := scan(files, from, q.opt.Logger)
	if err != nil {
		return err
	}
	if from > 0 {
		u, err := peekEntry(files[0])
		if err != nil {
			return err
		}
		s.first = message{offset: files[0].Base() / EntryBytes, unit: u}
	}
	q.first, q.last, q.unerased = s.first, s.last, !q.opt.Clean && !s.zeros
	end := s.end / EntryBytes
	if from > 0 && (!s.first.ok() || !s.last.ok()) { // they are where nothing was read
		if err := q.files.Use(); err != nil {
			return err
		}
		q.min.Store(files[0].Base() / EntryBytes)
		q.place(end)
		if u, err := q.at(q.min.Load()); err == nil {
			q.firstPhysical = u.PhysicalOffset
		}
		return nil
	}
	q.firstPhysical = s.first.unit.PhysicalOffset
	q.max.Store(end)
	q.maxPhysical.Store(s.last.unit.End())
	if q.min.Store(end); s.first.ok() {
		q.min.Store(s.first.offset)
	}
	return nil
}

// settle cuts off what lies behind the end of the units, durably: files at once, the end
// of the last one with erase. What a killed process left in the page cache
// counts as not yet synced.
func (q *Queue) settle() error {
	if q.discard {
		return q.reset(0)
	}
	end := q.max.Load() * EntryBytes
	if err := q.files.Truncate(end); err != nil {
		return fmt.Errorf("cut consume queue %s at byte %d: %w", q.dir, end, err)
	}
	if !q.opt.Clean {
		q.files.Unsync(q.Below(q.opt.Durable) * EntryBytes)
	}
	return nil
}

// erase makes zeros, durably, of what an abnormal exit left behind the end in the
// last file, which load has not opened for that. It must be done before a unit is
// stored: stale units must not follow it. putMu is held.
func (q *Queue) erase() error {
	last := q.files.Last()
	if !q.unerased || last == nil {
		return nil
	}
	if err := last.Use(); err != nil {
		return fmt.Errorf("consume queue: %w", err)
	}
	if err := last.Erase(q.max.Load()*EntryBytes-last.Base(), true, &q.opt.Files); err != nil {
		err = fmt.Errorf("erase behind the end of consume queue %s: %w", q.dir, err)
		q.eraseErr = cmp.Or(q.eraseErr, err)
		return err
	}
	q.unerased = false
	return nil
}

// place sets the watermarks of a queue that ends at an offset, keeping Min as far
// as there are messages.
func (q *Queue) place(end int64) {
	q.max.Store(end)
	_, last, _ := q.lastMessage(end)
	q.maxPhysical.Store(last.End())
	q.min.Store(q.firstMessage(min(q.min.Load(), end), end))
}

// TruncateTo drops the units of records that do not lie wholly below a log
// offset, the end of a log that was cut. What is dropped is erased durably. The
// pre-fill units below the first message stay. For recovery.
func (q *Queue) TruncateTo(physical int64) error {
	q.putMu.Lock()
	defer q.putMu.Unlock()
	if q.maxPhysical.Load() <= physical {
		return nil
	}
	if err := q.files.Use(); err != nil {
		return fmt.Errorf("cut consume queue %s: %w", q.dir, err)
	}
	keep := q.max.Load()
	for {
		offset, u, ok := q.lastMessage(keep)
		if ok && u.End() <= physical {
			return q.cut(offset + 1)
		}
		if !ok {
			return q.cut(keep)
		}
		keep = offset
	}
}

// CutAt drops the units from a queue offset on, and erases them durably, so that
// they can be put again. For recovery, after a [ConflictError].
func (q *Queue) CutAt(offset int64) error {
	q.putMu.Lock()
	defer q.putMu.Unlock()
	if offset >= q.max.Load() {
		return nil
	}
	if err := q.files.Use(); err != nil {
		return fmt.Errorf("cut consume queue %s: %w", q.dir, err)
	}
	return q.cut(offset)
}

// cut makes offset the end of the queue, whose files are open; putMu is held.
func (q *Queue) cut(offset int64) error {
	files := q.files.Files()
	if q.closed {
		return ErrClosed
	}
	if len(files) == 0 || offset*EntryBytes < files[0].Base() {
		return fmt.Errorf("%w: cut %s at queue offset %d: no file reaches back that far", ErrEntry, q.dir, offset)
	}
	if err := q.files.Truncate(offset * EntryBytes); err != nil {
		return fmt.Errorf("cut consume queue %s at offset %d: %w", q.dir, offset, err)
	}
	last := q.files.Last()
	q.closeExt()
	q.place(offset)
	if err := last.Erase(offset*EntryBytes-last.Base(), true, &q.opt.Files); err != nil {
		return fmt.Errorf("cut consume queue %s at offset %d: %w", q.dir, offset, err)
	}
	q.unerased = false
	return nil
}
