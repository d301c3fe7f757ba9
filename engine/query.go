package engine

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"commitlab/engine/internal/index"
	"commitlab/engine/message"
)

// A Query selects messages of a topic by key. A message is found under its unique key and under
// each word of its keys.
type Query struct {
	Topic, Key string
	// Limit is the maximum number of messages and must be positive. The option maxQueryMessages
	// can lower it.
	Limit int
	// BeginMs and EndMs bound the store time, in epoch milliseconds and both inclusive.
	// Zero means no bound.
	BeginMs, EndMs int64
}

// A QueryResult is the result of Query. Its messages are in the order of the queries, and newest
// first for each query.
type QueryResult struct {
	Result
	// IndexLastUpdateMs and IndexLastUpdateOffset are the store time and physical offset of the
	// last record in the index when the query began, or 0 and -1 if there was none. Later messages
	// may not be found yet.
	IndexLastUpdateMs, IndexLastUpdateOffset int64
}

// queriesAtOnce is the number of queries whose cache misses overlap.
const queriesAtOnce = 16

// Query finds messages by key and stores them in r, which it releases first. The caller must
// release r; see [Result] for the lifetime of the bytes.
//
// Several queries in one call are faster than one call for each: a lookup has three cache misses
// (index slot, index item and record), and those of different queries overlap.
// [StoredMessage.QueryIndex] says which query found a message. No query finds a message twice.
//
// Every candidate from the index is compared with the record itself, so keys with the same hash do
// not see each other's messages. Records that are no longer in the log are skipped.
//
// After an error r has no messages. The error is ErrInvalidArgument for a limit below 1, and
// ErrUnreadable if a candidate cannot be read from the disk.
func (s *Store) Query(r *QueryResult, queries ...Query) (err error) {
	r.reset()
	r.IndexLastUpdateMs, r.IndexLastUpdateOffset = 0, -1
	for i := range queries {
		if q := &queries[i]; q.Limit < 1 {
			return fmt.Errorf("query %s by key %q: %w", q.Topic, q.Key, limitError(q.Limit))
		}
	}
	if s.index == nil {
		return fmt.Errorf("query by key: %w", ErrNoDispatch)
	}
	r.IndexLastUpdateMs, r.IndexLastUpdateOffset = s.index.EndMs(), s.index.EndPhysical()
	if len(queries) == 1 { // nothing to overlap
		cursor := s.search(&queries[0])
		err = s.answer(&r.Result, &cursor, &queries[0], 0)
		cursor.Release()
	} else {
		for first := 0; first < len(queries) && err == nil; first += queriesAtOnce {
			err = s.queryAtOnce(&r.Result, queries[first:min(first+queriesAtOnce, len(queries))], first)
		}
	}
	if err != nil {
		r.reset()
	}
	return err
}

// queryAtOnce takes each step for all queries before the next one. first is the QueryIndex of
// queries[0].
func (s *Store) queryAtOnce(r *Result, queries []Query, first int) (err error) {
	var cursors [queriesAtOnce]index.Cursor
	for i := range queries {
		cursors[i] = s.search(&queries[i])
		cursors[i].PrefetchSlot()
	}
	for i := range queries {
		cursors[i].PrefetchItem()
	}
	for i := range queries {
		if c := &cursors[i]; c.Peek() {
			s.log.Prefetch(c.Physical(), c.Reach())
		}
	}
	for i := range queries {
		if err == nil {
			err = s.answer(r, &cursors[i], &queries[i], first+i)
		}
		cursors[i].Release()
	}
	return err
}

// search returns a cursor over the candidates for q.
func (s *Store) search(q *Query) index.Cursor {
	beginMs, endMs := q.bounds()
	return s.index.Search(message.KeyHash(q.Topic, q.Key), beginMs, endMs)
}

// answer adds to r those of the cursor's candidates that match q.
func (s *Store) answer(r *Result, cursor *index.Cursor, q *Query, queryIndex int) error {
	limit := q.Limit
	if most := s.opt.MaxQueryMessages; most > 0 {
		limit = int(min(int64(limit), most))
	}
	first, oldest := len(r.Messages), int64(math.MaxInt64)
	for len(r.Messages)-first < limit && cursor.Next() {
		m := r.next()
		view, err := s.reader.at(m, cursor.Physical(), cursor.Reach())
		if errors.Is(err, ErrUnreadable) {
			return fmt.Errorf("query %s by key: %w", q.Topic, err)
		}
		if err != nil {
			continue // deleted with its file
		}
		// An intact index yields decreasing offsets, so only a corrupt one needs the search.
		at := m.PhysicalOffset
		if !q.matches(m) ||
			at >= oldest && slices.ContainsFunc(r.Messages[first:], func(m StoredMessage) bool { return m.PhysicalOffset == at }) {
			discard(m, view)
			continue
		}
		m.QueryIndex, oldest = queryIndex, min(oldest, at)
		r.keep(view)
	}
	// While the store closes, a skipped record may still be in the log.
	if err := s.reader.orClosing(cursor.Err()); err != nil {
		return fmt.Errorf("query %s by key: %w", q.Topic, err)
	}
	return nil
}

// bounds returns the inclusive range of store times that q selects.
func (q *Query) bounds() (beginMs, endMs int64) {
	return cmp.Or(q.BeginMs, math.MinInt64), cmp.Or(q.EndMs, math.MaxInt64)
}

func (q *Query) matches(m *StoredMessage) bool {
	beginMs, endMs := q.bounds()
	return string(m.Topic) == q.Topic && m.StoreTimestamp >= beginMs && m.StoreTimestamp <= endMs && m.Properties.HasKey(q.Key)
}
