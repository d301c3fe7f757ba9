package consumequeue

import (
	"errors"
	"fmt"
	"math"
)

// A Bound selects which message a search by time returns.
type Bound int

const (
	// Lower selects the first message stored at or after the given time.
	Lower Bound = iota
	// Upper selects the last message stored at or before the given time.
	Upper
)

// A TimeSearch holds the arguments of [Queue.SearchByTime].
type TimeSearch struct {
	Ms    int64 // store time to search for, in Unix milliseconds
	Bound Bound
	// Runs lists, in ascending order, the log offsets at which the store time decreases. They
	// divide the log into parts that are each sorted by store time and are searched separately.
	Runs []int64
	// StoreTime returns the store time of the message with the given queue offset and entry. If it
	// returns ErrNotFound, the entry is skipped. Any other error ends the search.
	StoreTime func(offset int64, e Entry) (ms int64, err error)
}

// run returns the log range [from, to) of the sorted part with index i.
func (s *TimeSearch) run(i int) (from, to int64) {
	to = math.MaxInt64
	if i > 0 {
		from = s.Runs[i-1]
	}
	if i < len(s.Runs) {
		to = s.Runs[i]
	}
	return from, to
}

// isBefore reports whether a store time lies before the boundary that the search looks for.
func (s *TimeSearch) isBefore(ms int64) bool {
	if s.Bound == Upper {
		return ms <= s.Ms
	}
	return ms < s.Ms
}

// SearchByTime returns the queue offset for the store time s.Ms. With the Lower bound, it finds the
// first message stored at or after that time, or the end of the queue. With the Upper bound, it
// finds the last message stored at or before that time, or the start of the queue.
//
// It does one binary search for each part of the log that is sorted by store time. It fails if it
// meets an unreadable entry or record, because that message could be the answer. For a lost entry
// the error is ErrLost.
func (q *Queue) SearchByTime(s TimeSearch) (int64, error) {
	lo, hi := q.min.Load(), q.max.Load()
	for i := range len(s.Runs) + 1 {
		if s.Bound == Upper {
			i = len(s.Runs) - i // start with the last run
		}
		from, to := s.run(i)
		offset, found, err := q.searchRun(lo, hi, from, to, &s)
		if err != nil {
			return 0, fmt.Errorf("search consume queue %s: %w", q.dir, err)
		}
		if found {
			return offset, nil
		}
	}
	if s.Bound == Upper {
		return lo, nil
	}
	return hi, nil
}

// searchRun does a binary search by time over the queue offsets [lo, hi). It considers only records
// in the log range [from, to), in which store times never decrease.
func (q *Queue) searchRun(lo, hi, from, to int64, s *TimeSearch) (offset int64, found bool, err error) {
	var lastInRun, firstInRun bool // whether each result of search lies in this run
	c := q.cursor()
	defer c.close()
	last, first, err := c.search(lo, hi, func(offset int64, e Entry) (bool, error) {
		if !e.Valid() {
			return false, ErrLost
		}
		before := e.PhysicalOffset < from
		inRun := from <= e.PhysicalOffset && e.PhysicalOffset < to
		if inRun {
			ms, err := s.StoreTime(offset, e)
			if err != nil {
				return false, err
			}
			before = s.isBefore(ms)
		}
		if before {
			lastInRun = inRun
		} else {
			firstInRun = inRun
		}
		return before, nil
	})
	if s.Bound == Upper {
		return last, lastInRun, err
	}
	return first, firstInRun, err
}

// MinIn returns the queue offset of the first unexpired entry, given that the commit log starts at
// minPhysical. It calls CorrectMin if the start of the log has advanced. If that fails, it returns
// the previous offset, and the next call tries again.
func (q *Queue) MinIn(minPhysical int64) int64 {
	if q.correctedFor.Load() >= minPhysical {
		return q.min.Load()
	}
	first, _ := q.CorrectMin(minPhysical)
	return first
}

// CorrectMin advances the queue's first offset past the entries whose records have been deleted,
// and returns the new offset. The parameter "minPhysical" is the start of the commit log. The
// offset never decreases, and is unchanged if an entry cannot be read.
func (q *Queue) CorrectMin(minPhysical int64) (int64, error) {
	lo, hi := q.min.Load(), q.max.Load()
	first, err := q.firstUnexpired(lo, hi, minPhysical)
	if err != nil {
		return lo, fmt.Errorf("find the first unexpired entry of consume queue %s: %w", q.dir, err)
	}
	q.raiseMin(first)
	q.correctedFor.Store(minPhysical)
	return q.min.Load(), nil
}

// firstUnexpired returns the first queue offset in [lo, hi) whose record may still be in a log that
// starts at minPhysical. It returns hi if all have expired.
func (q *Queue) firstUnexpired(lo, hi, minPhysical int64) (int64, error) {
	if lo >= hi || q.maxPhysical.Load() <= minPhysical {
		return hi, nil
	}
	c := q.cursor()
	defer c.close()
	if e, err := c.at(lo); err == nil && e.IsMessage() && e.PhysicalOffset >= minPhysical {
		return lo, nil // the usual case
	}
	lastExpired, live, err := c.searchExpired(lo, hi, minPhysical)
	if err != nil {
		return 0, err
	}
	// The log may still have the records of lost entries between the two.
	return c.firstMessage(max(lastExpired+1, lo), live), nil
}

// searchExpired returns the queue offsets in [lo, hi) of the last entry that points below
// minPhysical and of the first that does not, like search.
//
// A corrupt entry that points too low would make all earlier messages look expired. So if the last
// expired entry points below its predecessor, the search is repeated among the earlier entries.
func (c *cursor) searchExpired(lo, hi, minPhysical int64) (last, live int64, err error) {
	for {
		var lastPhysical int64
		last, live, err = c.search(lo, hi, func(_ int64, e Entry) (bool, error) {
			if !e.Valid() {
				return false, ErrNotFound
			}
			if e.PhysicalOffset >= minPhysical {
				return false, nil
			}
			lastPhysical = e.PhysicalOffset
			return true, nil
		})
		if err != nil || last < 0 {
			return last, live, err
		}
		previous, err := c.messageBefore(last)
		if err != nil || previous.PhysicalOffset <= lastPhysical {
			return last, live, err
		}
		hi = last
	}
}

// messageBefore returns the entry of the last message before a queue offset, even if it has
// expired. It returns the zero Entry if there is none.
func (c *cursor) messageBefore(offset int64) (Entry, error) {
	for at := offset - 1; at >= 0; at-- {
		e, err := c.at(at)
		expiredPlaceholder := e.IsPrefill() && at < c.q.min.Load()
		if errors.Is(err, ErrNotFound) || expiredPlaceholder {
			break
		}
		if err != nil || e.IsMessage() {
			return e, err
		}
	}
	return Entry{}, nil
}

// Gap describes the consecutive placeholders around a queue offset. It returns the queue offset
// after them, and the log range [from, to) between the records of the neighboring messages.
func (q *Queue) Gap(offset int64) (next, from, to int64, err error) {
	c := q.cursor()
	defer c.close()
	previous, err := c.messageBefore(offset)
	if err != nil {
		return 0, 0, 0, err
	}
	for next = offset + 1; next < q.max.Load(); next++ {
		e, err := c.at(next)
		if err != nil && !errors.Is(err, ErrNotFound) {
			return 0, 0, 0, err
		}
		if e.IsMessage() {
			return next, previous.End(), e.PhysicalOffset, nil
		}
		if !e.IsPrefill() {
			break
		}
	}
	return next, previous.End(), math.MaxInt64, nil
}

// search does a binary search of the queue offsets [lo, hi), using the given predicate. All entries
// for which the predicate is true must precede those for which it is false. The results are the
// offset of the last true entry (or -1) and of the first false entry (or hi).
//
// It skips placeholders, deleted files, and entries for which the predicate returns ErrNotFound.
func (c *cursor) search(lo, hi int64, before func(int64, Entry) (bool, error)) (last, first int64, err error) {
	last, first = -1, hi
	for lo < hi {
		mid := lo + (hi-lo)/2
		at, isBefore, err := c.probe(mid, hi, before)
		switch {
		case err != nil:
			return 0, 0, err
		case at == hi: // all of [mid, hi) was skipped
			hi = mid
		case isBefore:
			last = at
			lo = at + 1
		default:
			first = at
			hi = mid
		}
	}
	return last, first, nil
}

// probe is one step of a binary search. It applies the predicate to the first usable entry in
// [from, to), and returns that entry's offset and the result. If no entry is usable, it returns the
// end of the range.
func (c *cursor) probe(from, to int64, before func(int64, Entry) (bool, error)) (at int64, isBefore bool, err error) {
	for at = from; at < to; at++ {
		e, err := c.at(at)
		placeholder := err == nil && e.IsPrefill()
		if at < c.q.min.Load() || placeholder {
			continue
		}
		if err == nil {
			isBefore, err = before(at, e)
		}
		if !errors.Is(err, ErrNotFound) {
			return at, isBefore, err
		}
	}
	return to, false, nil
}

// addressBounds returns the lowest and highest extension file address that the unexpired entries
// refer to. Extension data outside that range can be deleted. It fails if a file cannot be opened.
//
// Addresses increase along the queue, but a power failure may have left the last one half written.
// The greater of the last two is therefore taken as the highest.
func (q *Queue) addressBounds() (lowest, highest int64, ok bool, err error) {
	from, end := q.min.Load(), q.max.Load()
	for ; from < end && !ok; from++ {
		lowest, ok, err = q.addressAt(from)
		if err != nil {
			return 0, 0, false, err
		}
	}
	if !ok {
		return 0, 0, false, nil
	}
	highest = lowest
	seen := 0
	for at := end - 1; at >= from && seen < 2; at-- {
		address, found, err := q.addressAt(at)
		if err != nil {
			return 0, 0, false, err
		}
		if found {
			highest = max(highest, address)
			seen++
		}
	}
	return lowest, highest, true, nil
}

// addressAt returns the extension address in the entry at a queue offset, if it has one.
func (q *Queue) addressAt(offset int64) (address int64, ok bool, err error) {
	e, err := q.at(offset)
	if err != nil && !errors.Is(err, ErrNotFound) {
		return 0, false, fmt.Errorf("read extension addresses in consume queue %s: %w", q.dir, err)
	}
	return e.TagsCode, IsExtAddress(e.TagsCode), nil
}
