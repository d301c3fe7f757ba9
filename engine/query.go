package engine

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/index"
	"commitlab/engine/message"
)

// A Query selects the messages of a topic that have a given key. A message's keys are its UNIQ_KEY
// property and each space-separated word of its KEYS property.
type Query struct {
	Topic, Key string
	// Limit is the maximum number of messages to return and must be positive.
	Limit int
	// BeginMs and EndMs restrict the store time, in Unix milliseconds. Both are inclusive, and zero
	// means no bound.
	BeginMs, EndMs int64
	// Before, if not nil, selects only the messages with a lower PhysicalOffset. To read a key in
	// pages, repeat the query with the offset of its last result until it finds nothing:
	//
	//	q.Before = new(r.Messages[len(r.Messages)-1].PhysicalOffset)
	Before *int64
}

// A QueryResult receives the result of [Store.Query]. The zero value is ready for use. The embedded
// [Result] holds the messages. They are grouped in the order of the queries,
// newest first within each query.
type QueryResult struct {
	Result
	// IndexLastUpdateMs and IndexLastUpdateOffset are the store time and the commit log offset of
	// the last indexed message when the query began, or 0 and -1 if the index was empty. Later
	// messages may be missing from the result.
	IndexLastUpdateMs, IndexLastUpdateOffset int64
}

// queryGroupSize is the number of queries that are interleaved so that their cache misses overlap.
// That saves about 8 % of their time.
const queryGroupSize = 16

// Query finds messages by key and stores them in r. It overwrites the previous messages of r; see
// [Result]. Finding nothing is not an error. A message can be found only after it has been dispatched;
// see [Store.Wait]. A delayed message is not found before it is due.
//
// Passing several queries to one call is faster than making one call for each, because their CPU
// cache misses overlap. [StoredMessage.QueryIndex] identifies the query that found a message. A
// single query never returns a message twice.
//
// Every match in the index is checked against the message itself, so a hash collision never returns
// a wrong message. Messages that were deleted, by retention or with their topic, are not found.
//
// If a possible match or a part of the index is corrupt, the error is a [*CorruptionError] for the
// first such place, and r holds all intact matches that were found. Use them to skip the
// corruption.
//
// If a fault such as a full disk keeps messages out of the index, the error is [ErrDispatchBehind],
// and r holds the matches that were found. The store completes the index by itself, so a retry may
// succeed, unless the error is also [ErrDispatchStopped].
//
// The error is [ErrInvalidArgument] for a limit below 1, [ErrUnreadable] if a possible match cannot
// be read from the disk, [ErrNoIndex] if the index is disabled, and [ErrClosing] once Close has
// begun. After these errors r has no messages.
func (s *Store) Query(r *QueryResult, queries ...Query) (err error) {
	r.IndexLastUpdateMs, r.IndexLastUpdateOffset = 0, -1 // as for an empty index

	var behindErr error

	// Note the end of the index before searching, so that the search covers all that r reports.
	if s.index != nil {
		behindErr = s.dispatch.CheckComplete()
		r.IndexLastUpdateMs, r.IndexLastUpdateOffset = s.index.EndMs(), s.index.EndPhysical()
	}
	// A lookup mostly waits for CPU cache misses. Start loading a single query's hash slot now, so
	// that the checks below run during that wait.
	var cursor index.Cursor
	if len(queries) == 1 && s.index != nil {
		cursor = s.indexCursor(&queries[0])
		cursor.PrefetchSlot()
	}
	r.reset()
	if err := checkQueryLimits(queries); err != nil {
		return err
	}
	if s.index == nil {
		return fmt.Errorf("query by key: %w", ErrNoIndex)
	}

	var firstCorruption error // does not end the search
	if len(queries) == 1 {    // a single query gains nothing from interleaving
		cursor.PrefetchItem()
		err = s.addMatches(&r.Result, &cursor, &queries[0], 0, &firstCorruption)
		cursor.Release()
	} else {
		err = s.queryInGroups(&r.Result, queries, &firstCorruption)
	}
	if err != nil {
		r.reset()
		return err
	}
	if behindErr != nil {
		return fmt.Errorf("query by key: %w", behindErr)
	}
	return firstCorruption
}

func checkQueryLimits(queries []Query) error {
	for i := range queries {
		if q := &queries[i]; q.Limit < 1 {
			return fmt.Errorf("query %s by key %q: %w", q.Topic, q.Key, limitError(q.Limit))
		}
	}
	return nil
}

// queryInGroups runs any number of queries, queryGroupSize at a time, and adds their matches to r.
// The first corruption that they find is stored in *firstCorruption.
func (s *Store) queryInGroups(r *Result, queries []Query, firstCorruption *error) error {
	for first := 0; first < len(queries); first += queryGroupSize {
		end := min(first+queryGroupSize, len(queries))
		if err := s.queryInterleaved(r, queries[first:end], first, firstCorruption); err != nil {
			return err
		}
	}
	return nil
}

// queryInterleaved runs several key queries together, so that their CPU cache misses overlap. It
// prefetches the index slots of all queries, then their index items, then their records. firstIndex
// is the QueryIndex of queries[0]. Corruption is stored in *firstCorruption if that is still nil.
func (s *Store) queryInterleaved(r *Result, queries []Query, firstIndex int, firstCorruption *error) (err error) {
	var cursors [queryGroupSize]index.Cursor
	for i := range queries {
		cursors[i] = s.indexCursor(&queries[i])
		cursors[i].PrefetchSlot()
	}
	for i := range queries {
		cursors[i].PrefetchItem()
	}
	for i := range queries {
		if c := &cursors[i]; c.Peek() {
			logOffset, sizeHint := c.Physical(), c.SizeHint()
			s.log.Prefetch(logOffset, sizeHint)
		}
	}
	for i := range queries {
		if err == nil { // after an error, the loop continues only to release the cursors
			err = s.addMatches(r, &cursors[i], &queries[i], firstIndex+i, firstCorruption)
		}
		cursors[i].Release()
	}
	return err
}

// indexCursor returns a cursor over the index items that may match q, without those of deleted
// messages.
func (s *Store) indexCursor(q *Query) index.Cursor {
	// In a Query, a time of 0 means no bound.
	beginMs, endMs := cmp.Or(q.BeginMs, math.MinInt64), cmp.Or(q.EndMs, math.MaxInt64)
	cursor := s.index.Search(message.KeyHash(q.Topic, q.Key), beginMs, endMs)
	cursor.From(max(s.log.MinOffset(), s.deleted.Before(q.Topic)))
	if q.Before != nil {
		cursor.Below(*q.Before)
	}
	return cursor
}

// addMatches runs one query. It reads each record that the index cursor points to, and adds up to
// q.Limit matches to r, labeled with queryIndex. It skips deleted records, hash collisions and
// duplicates.
//
// A corrupt record or a wrong index item does not end the search. It is reported in
// *firstCorruption if that is still nil.
func (s *Store) addMatches(r *Result, cursor *index.Cursor, q *Query, queryIndex int, firstCorruption *error) error {
	firstMatch := len(r.Messages)
	lowestOffset := int64(math.MaxInt64) // lowest log offset among the matches
	for len(r.Messages)-firstMatch < q.Limit && cursor.Next() {
		m := r.nextSlot()
		record, err := s.reader.ReadRecord(&m.Record, &r.records, cursor.Physical(), cursor.SizeHint())
		if err != nil {
			if errors.Is(err, ErrUnreadable) {
				return q.wrapErr(err)
			}
			s.reportIfCorrupt(cursor, q, err, firstCorruption)
			continue
		}
		if !q.matches(m) || s.deleted.Hides(&m.Record) {
			// A mismatch is normal if the record has a key with the same hash. Otherwise the index item is wrong.
			if !index.HasHash(&m.Record, message.KeyHash(q.Topic, q.Key)) {
				cursor.ReportCorruptItem("but that record has no such key")
			}
			continue
		}
		// The index normally yields decreasing offsets. Only a record that breaks this order can be
		// a duplicate.
		outOfOrder := m.PhysicalOffset >= lowestOffset
		if outOfOrder && containsRecord(r.Messages[firstMatch:], m.PhysicalOffset) {
			continue
		}
		lowestOffset = min(lowestOffset, m.PhysicalOffset)
		m.QueryIndex, m.bytes = queryIndex, record
		r.records.Keep(len(record))
		r.keepSlot()
	}
	return s.checkSearch(cursor, q, firstCorruption)
}

// reportIfCorrupt handles a failed read of the record that the index cursor points to. A corrupt
// record is reported in *firstCorruption if that is still nil, and a wrong index item is reported
// to the cursor. It ignores deleted and skipped records, and leaves ErrClosing to checkSearch.
func (s *Store) reportIfCorrupt(cursor *index.Cursor, q *Query, readErr error, firstCorruption *error) {
	switch {
	case isCorruption(readErr):
		*firstCorruption = cmp.Or(*firstCorruption, q.wrapErr(readErr))
	case errors.Is(readErr, ErrNotFound) && !s.isDeletedOrSkipped(cursor.Physical()):
		cursor.ReportCorruptItem("where no record starts")
	}
}

// checkSearch returns an error if a finished search may have missed a match, because the store is
// closing or the index was unreadable. A corrupt index does not fail the search, because the
// intact matches are still useful. It is reported in *firstCorruption if that is still nil.
func (s *Store) checkSearch(cursor *index.Cursor, q *Query, firstCorruption *error) error {
	// During Close, a record may have been skipped although it is still in the log.
	if s.reader.IsClosing() {
		return q.wrapErr(ErrClosing)
	}
	if err := cursor.Err(); err != nil {
		return q.wrapErr(unreadable(err))
	}
	if fault := cursor.Fault(); fault != nil {
		err := commitlog.Corruption(fault.Path, fault.Position, fault.Reason)
		*firstCorruption = cmp.Or(*firstCorruption, q.wrapErr(err))
	}
	return nil
}

// isDeletedOrSkipped reports whether a log offset lies in a deleted file, or in a corrupt range
// that recovery has skipped.
func (s *Store) isDeletedOrSkipped(logOffset int64) bool {
	return logOffset < s.log.MinOffset() || s.reader.IsSkipped(logOffset)
}

func containsRecord(messages []StoredMessage, logOffset int64) bool {
	return slices.ContainsFunc(messages, func(m StoredMessage) bool { return m.PhysicalOffset == logOffset })
}

// wrapErr adds the query's topic to err.
func (q *Query) wrapErr(err error) error {
	return fmt.Errorf("query %s by key: %w", q.Topic, err)
}

func (q *Query) matches(m *StoredMessage) bool {
	tooEarly := q.BeginMs != 0 && m.StoreTimestamp < q.BeginMs
	tooLate := q.EndMs != 0 && m.StoreTimestamp > q.EndMs
	if tooEarly || tooLate {
		return false
	}
	return m.Topic.Is(q.Topic) && m.Properties.HasKey(q.Key)
}
