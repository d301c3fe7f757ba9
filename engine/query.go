package engine

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"commitlab/engine/index"
	"commitlab/engine/message"
)

// A QueryResult is the result of Query.
type QueryResult struct {
	Messages []View // newest first; the caller releases each
	// IndexLastUpdateMs and IndexLastUpdateOffset are store time and physical offset of the
	// last record that the index had when the query began, 0 and -1 for none: messages
	// behind it may not be found yet.
	IndexLastUpdateMs, IndexLastUpdateOffset int64
}

// Query finds messages of a topic by key, newest first: at most limit of them,
// stored at beginMs or later and at endMs or earlier (epoch milliseconds, both
// inclusive). A message is found under its unique key and each word of its
// keys, once.
//
// The index only proposes: every answer was compared with the record itself.
// Two keys with the same hash do not see each other's messages, and a record
// that is no longer in the log is passed over. If a record that may be an answer
// cannot be read from the disk, Query returns no messages and ErrUnreadable.
func (s *Store) Query(topic, key string, limit int, beginMs, endMs int64) (r QueryResult, err error) {
	if s.index != nil {
		r.IndexLastUpdateMs, r.IndexLastUpdateOffset = s.index.EndMs(), s.index.EndPhysical()
	}
	r.Messages, err = s.AppendQuery(nil, topic, key, limit, beginMs, endMs)
	return r, err
}

// AppendQuery is Query for the messages alone. It appends them to dst, so that a caller in
// a loop need not allocate.
func (s *Store) AppendQuery(dst []View, topic, key string, limit int, beginMs, endMs int64) ([]View, error) {
	if s.index == nil {
		return dst, fmt.Errorf("query %s by key: %w", topic, ErrNoDispatch)
	}
	cursor := s.index.Search(message.KeyHash(topic, key), beginMs, endMs)
	defer cursor.Release()
	return s.appendAnswers(dst, &cursor, topic, key, limit, beginMs, endMs)
}

// A KeyQuery is one key of a QueryBatch, and its answer.
type KeyQuery struct {
	Topic, Key string
	// Messages is overwritten with the answer, newest first, and its capacity is used again.
	// The caller releases each.
	Messages []View
}

// queriesAtOnce is how many queries of a batch wait for the memory together.
const queriesAtOnce = 16

// QueryBatch is AppendQuery for several keys; limit holds for each. A single query waits
// for the memory three times: for a slot, for an item and for a record. A batch overlaps
// these waits. If it fails, no query has messages.
func (s *Store) QueryBatch(queries []KeyQuery, limit int, beginMs, endMs int64) error {
	for i := range queries {
		queries[i].Messages = queries[i].Messages[:0]
	}
	if s.index == nil {
		return fmt.Errorf("query %d keys: %w", len(queries), ErrNoDispatch)
	}
	for some := range slices.Chunk(queries, queriesAtOnce) {
		if err := s.queryAtOnce(some, limit, beginMs, endMs); err != nil {
			for i := range queries {
				releaseAll(queries[i].Messages)
				queries[i].Messages = queries[i].Messages[:0]
			}
			return err
		}
	}
	return nil
}

// queryAtOnce takes each step for all queries before the next one.
func (s *Store) queryAtOnce(queries []KeyQuery, limit int, beginMs, endMs int64) (err error) {
	var cursors [queriesAtOnce]index.Cursor
	for i, q := range queries {
		cursors[i] = s.index.Search(message.KeyHash(q.Topic, q.Key), beginMs, endMs)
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
		if q := &queries[i]; err == nil {
			q.Messages, err = s.appendAnswers(q.Messages, &cursors[i], q.Topic, q.Key, limit, beginMs, endMs)
		}
		cursors[i].Release()
	}
	return err
}

// appendAnswers appends those of the cursor's candidates that answer a query.
func (s *Store) appendAnswers(dst []View, cursor *index.Cursor, topic, key string, limit int, beginMs, endMs int64) ([]View, error) {
	if most := s.opt.MaxQueryMessages; most > 0 {
		limit = int(min(int64(limit), most))
	}
	found, oldest := dst, int64(math.MaxInt64)
	for len(found)-len(dst) < limit && cursor.Next() {
		known := found[len(dst):]
		// Read in its place in the slice: a view is too large to be handed on by value.
		found = append(found, View{})
		view := &found[len(found)-1]
		if err := s.at(view, cursor.Physical(), cursor.Reach()); err != nil {
			found = found[:len(found)-1]
			if errors.Is(err, ErrUnreadable) {
				releaseAll(known)
				return dst, fmt.Errorf("query %s by key: %w", topic, err)
			}
			continue // removed with its file
		}
		// A sound index proposes only what is older than all before.
		at := view.PhysicalOffset
		if !view.answers(topic, key, beginMs, endMs) ||
			at >= oldest && slices.ContainsFunc(known, func(v View) bool { return v.PhysicalOffset == at }) {
			view.Release()
			found = found[:len(found)-1]
			continue
		}
		oldest = min(oldest, at)
	}
	// In a store that closes, what was passed over may have gone with it.
	if err := s.orClosing(cursor.Err()); err != nil {
		releaseAll(found[len(dst):])
		return dst, fmt.Errorf("query %s by key: %w", topic, err)
	}
	return found, nil
}

// answers reports whether the record is what a query asks for.
func (v *View) answers(topic, key string, beginMs, endMs int64) bool {
	return string(v.Topic) == topic && v.StoreTimestamp >= beginMs && v.StoreTimestamp <= endMs && v.Properties.HasKey(key)
}

func releaseAll(views []View) {
	for i := range views {
		views[i].Release()
	}
}
