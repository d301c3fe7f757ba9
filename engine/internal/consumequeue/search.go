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
	// StoreTime returns the store time of the message with the given queue offset and entry. If it
	// returns ErrNotFound, the entry is skipped. Any other error ends the search.
	StoreTime func(offset int64, e Entry) (ms int64, err error)
}

// isBeforeTarget reports whether a binary search must continue after a message with the store time
// ms. If that time equals s.Ms, only a search for the last such message (Upper) must.
func (s *TimeSearch) isBeforeTarget(ms int64) bool {
	if s.Bound == Upper {
		return ms <= s.Ms
	}
	return ms < s.Ms
}

// SearchByTime returns the queue offset for the store time s.Ms. With the Lower bound, it finds the
// first message stored at or after that time, or the end of the queue. With the Upper bound, it
// finds the last message stored at or before that time, or the start of the queue.
//
// It is a binary search, which assumes that store times never decrease. It fails if it meets an
// unreadable entry or record, because that message could be the answer. For a lost entry the error
// is ErrLost.
func (q *Queue) SearchByTime(s TimeSearch) (int64, error) {
	lo, hi := q.min.Load(), q.max.Load()
	c := q.cursor()
	defer c.close()
	isBefore := func(offset int64, e Entry) (bool, error) {
		if !e.Valid() && offset < q.min.Load() {
			return false, ErrNotFound // it has expired during the search
		}
		if !e.Valid() {
			return false, ErrLost
		}
		ms, err := s.StoreTime(offset, e)
		if err != nil {
			return false, err
		}
		return s.isBeforeTarget(ms), nil
	}
	lastBefore, firstAfter, err := c.search(lo, hi, isBefore)
	if err != nil {
		return 0, fmt.Errorf("search consume queue %s: %w", q.dir, err)
	}
	if s.Bound == Upper {
		return max(lastBefore.offset, lo), nil
	}
	return firstAfter.offset, nil
}

// MinUnexpired returns the queue offset of the first entry whose record is still in the commit log,
// given that the log starts at minPhysical. It advances Min to that entry if necessary.
func (q *Queue) MinUnexpired(minPhysical int64) int64 {
	if q.minCorrectedFor.Load() >= minPhysical { // Min is already up to date
		return q.min.Load()
	}
	first, _ := q.CorrectMin(minPhysical) // a failure gives the old Min, and the next call retries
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
	q.minCorrectedFor.Store(minPhysical)
	return q.min.Load(), nil
}

// firstUnexpired returns the first queue offset in [lo, hi) whose record may still be in a log that
// starts at logStart. It returns hi if all have expired.
func (q *Queue) firstUnexpired(lo, hi, logStart int64) (int64, error) {
	if lo >= hi || q.maxPhysical.Load() <= logStart {
		return hi, nil
	}
	c := q.cursor()
	defer c.close()
	if e, err := c.readEntry(lo); err == nil && e.IsMessage() && e.PhysicalOffset >= logStart {
		return lo, nil // the usual case: nothing has expired
	}
	lastExpired, firstLive, err := c.searchExpired(lo, hi, logStart)
	if err != nil {
		return 0, err
	}
	// Placeholders and corrupt entries may lie between lastExpired and firstLive. A corrupt entry
	// counts as unexpired, because its record may still exist.
	afterExpired := max(lastExpired+1, lo) // lastExpired is -1 if nothing has expired
	return c.skipPlaceholders(afterExpired, firstLive), nil
}

// searchExpired finds the boundary between expired and live entries among the queue offsets [lo,
// hi). An entry has expired if it points below logStart, the start of the commit log. lastExpired
// is -1 if no entry has expired. firstLive is the end of the searched range if no entry is live.
func (c *cursor) searchExpired(lo, hi, logStart int64) (lastExpired, firstLive int64, err error) {
	isExpired := func(_ int64, e Entry) (bool, error) {
		if !e.Valid() {
			return false, ErrNotFound // makes the search skip the entry
		}
		return e.PhysicalOffset < logStart, nil
	}
	for {
		expired, live, err := c.search(lo, hi, isExpired)
		if err != nil {
			return 0, 0, err
		}
		if noneExpired := expired.offset < 0; noneExpired {
			return expired.offset, live.offset, nil
		}
		// A corrupt entry that points too low would make all earlier messages look expired, so
		// check the result against its predecessor.
		previous, err := c.messageBefore(expired.offset)
		if err != nil {
			return 0, 0, err
		}
		if inLogOrder := previous.PhysicalOffset <= expired.entry.PhysicalOffset; inLogOrder {
			return expired.offset, live.offset, nil
		}
		hi = expired.offset // search again, before the corrupt entry
	}
}

// messageBefore returns the entry of the last message before a queue offset, even if it has
// expired. It returns the zero Entry if it first reaches the start of the queue, a deleted file or
// an expired placeholder.
func (c *cursor) messageBefore(offset int64) (Entry, error) {
	for at := offset - 1; at >= 0; at-- {
		e, err := c.readEntry(at)
		expiredPlaceholder := e.IsPrefill() && at < c.q.min.Load()
		if errors.Is(err, ErrNotFound) || expiredPlaceholder {
			break
		}
		if err != nil {
			return Entry{}, err
		}
		if e.IsMessage() {
			return e, nil
		}
	}
	return Entry{}, nil
}

// PlaceholderRange returns the log range that may hold the records of a series of placeholders.
// offset is the queue offset of one of them, and nextOffset is the queue offset after the series.
//
// logFrom is the end of the previous message's record, or 0 if there is none. logTo is the start of
// the next message's record, or math.MaxInt64 if no message directly follows the series.
func (q *Queue) PlaceholderRange(offset int64) (nextOffset, logFrom, logTo int64, err error) {
	c := q.cursor()
	defer c.close()
	previous, err := c.messageBefore(offset)
	if err != nil {
		return 0, 0, 0, err
	}
	for nextOffset = offset + 1; nextOffset < q.max.Load(); nextOffset++ {
		e, err := c.readEntry(nextOffset)
		if err != nil && !errors.Is(err, ErrNotFound) {
			return 0, 0, 0, err
		}
		if e.IsMessage() {
			return nextOffset, previous.End(), e.PhysicalOffset, nil
		}
		if !e.IsPrefill() { // the entry is lost, or its file has been deleted
			break
		}
	}
	return nextOffset, previous.End(), math.MaxInt64, nil
}

// An entryPredicate tests the entry at a queue offset. It returns ErrNotFound to skip the entry.
type entryPredicate func(offset int64, e Entry) (bool, error)

// search does a binary search of the queue offsets [lo, hi). All entries for which the predicate is
// true must precede those for which it is false. If no entry is true, lastTrue has the offset -1
// and a zero entry. If none is false, firstFalse has the offset hi and a zero entry.
//
// It skips placeholders, deleted files, and entries for which the predicate returns ErrNotFound.
func (c *cursor) search(lo, hi int64, predicate entryPredicate) (lastTrue, firstFalse message, err error) {
	lastTrue.offset = -1
	firstFalse.offset = hi
	for lo < hi {
		mid := lo + (hi-lo)/2
		probed, isTrue, err := c.probe(mid, hi, predicate) // tests the first usable entry from mid on
		switch {
		case err != nil:
			return message{}, message{}, err
		case probed.offset == hi: // all of [mid, hi) was skipped
			hi = mid
		case isTrue:
			lastTrue = probed
			lo = probed.offset + 1
		default:
			firstFalse = probed
			hi = mid
		}
	}
	return lastTrue, firstFalse, nil
}

// probe applies the predicate to the first entry in [from, to) that is not expired, deleted or a
// placeholder, and returns that entry and the result. If all entries are skipped, the returned
// offset is the end of the range.
func (c *cursor) probe(from, to int64, predicate entryPredicate) (probed message, isTrue bool, err error) {
	for offset := from; offset < to; offset++ {
		e, err := c.readEntry(offset)
		expired := offset < c.q.min.Load() // checked after the read, during which it may expire
		if expired || errors.Is(err, ErrNotFound) {
			continue
		}
		if err != nil {
			return message{}, false, err
		}
		if e.IsPrefill() {
			continue
		}
		isTrue, err = predicate(offset, e)
		if errors.Is(err, ErrNotFound) { // the predicate asks to skip the entry
			continue
		}
		return message{offset: offset, entry: e}, isTrue, err
	}
	return message{offset: to}, false, nil
}

// extAddressBounds returns the lowest and highest address in the extension files that the unexpired
// entries refer to. Extension data outside that range can be deleted. ok is false if none of those
// entries has an address.
func (q *Queue) extAddressBounds() (lowest, highest int64, ok bool, err error) {
	from, end := q.min.Load(), q.max.Load()
	// Addresses increase along the queue, so the first one is the lowest.
	for ; from < end && !ok; from++ {
		lowest, ok, err = q.extAddressAt(from)
		if err != nil {
			return 0, 0, false, err
		}
	}
	if !ok {
		return 0, 0, false, nil
	}
	// A power failure may have left the last address half written, so take the greater of the
	// last two.
	highest = lowest
	addressesSeen := 0
	for offset := end - 1; offset >= from && addressesSeen < 2; offset-- {
		address, found, err := q.extAddressAt(offset)
		if err != nil {
			return 0, 0, false, err
		}
		if found {
			highest = max(highest, address)
			addressesSeen++
		}
	}
	return lowest, highest, true, nil
}

// extAddressAt returns the extension address in the entry at a queue offset, if it has one.
func (q *Queue) extAddressAt(offset int64) (address int64, ok bool, err error) {
	e, err := q.readEntry(offset)
	if errors.Is(err, ErrNotFound) { // the entry's file has been deleted
		return 0, false, nil
	}
	if err != nil {
		return 0, false, fmt.Errorf("read extension addresses in consume queue %s: %w", q.dir, err)
	}
	return e.TagsCode, IsExtAddress(e.TagsCode), nil
}
