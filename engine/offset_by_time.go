package engine

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"sync"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/message"
)

// A Bound selects which message [Store.OffsetByTime] returns.
type Bound int

// The values of Bound.
const (
	// Lower selects the first message that was stored at or after the given time.
	Lower = Bound(consumequeue.Lower)
	// Upper selects the last message that was stored at or before the given time.
	Upper = Bound(consumequeue.Upper)
)

// OffsetByTime returns the queue offset that corresponds to a store time, given in Unix
// milliseconds. With [Lower] it is the offset of the first message stored at or after that time, or
// the end of the queue if there is none. With [Upper] it is the offset of the last message stored
// at or before that time, or the start of the queue if there is none. For an empty or deleted
// queue it is the offset of the next message, as with [Store.QueueBounds].
//
// If the system clock was set back, the store times of a queue may pass the given time more than
// once, and the result is any one of those places, so a consumer that starts there may skip
// messages.
//
// If a corrupt message could be the answer, the error is a [*CorruptionError], and the offset is
// the answer among the intact messages. Use it to skip the corrupt ones.
//
// The error is [ErrUnreadable] if a record or queue entry that could be the answer cannot be read,
// [ErrInvalidArgument] for an unknown bound, and [ErrClosing] once Close has begun.
//
// If the entry is missing because the queue ends early, as described at [Store.Get], ErrUnreadable
// comes with [ErrDispatchBehind]. If dispatch cannot continue at all, that error is
// [ErrDispatchStopped] instead.
func (s *Store) OffsetByTime(topic string, queueID int32, timeMs int64, bound Bound) (int64, error) {
	wrapErr := func(err error) error { return fmt.Errorf("search queue %s/%d by time: %w", topic, queueID, err) }
	if bound != Lower && bound != Upper {
		return 0, wrapErr(fmt.Errorf("%w: bound %d is neither Lower nor Upper", ErrInvalidArgument, bound))
	}
	// Checking the highest possible offset shows whether entries are missing at the end of the
	// queue. That error is returned only if the answer depends on them.
	incompleteErr := s.dispatch.CheckQueue(topic, queueID, math.MaxInt64)
	q := s.queues.Get(topic, queueID)
	if q == nil {
		return s.deleted.NextOffset(topic, queueID), s.reader.OrClosing(incompleteErr)
	}
	_, queueEnd := s.reader.Bounds(q)
	buffer := searchBuffers.Get().(*commitlog.Buffer)
	defer searchBuffers.Put(buffer)
	times := storeTimes{reader: &s.reader, queue: consumequeue.NamedQueue{Topic: topic, ID: queueID, Queue: q}, buffer: buffer}
	offset, err := s.searchByTime(&times, timeMs, bound)
	if err != nil {
		return 0, wrapErr(err)
	}

	// timeMs lies between the store times of the message at offset and of its neighbor. If either
	// message is missing or corrupt, the answer may be wrong.
	neighbor := offset - 1
	if bound == Upper {
		neighbor = offset + 1
	}
	dependsOnQueueEnd := offset >= queueEnd || neighbor >= queueEnd
	if incompleteErr != nil && dependsOnQueueEnd {
		return offset, wrapErr(incompleteErr)
	}
	if err := times.checkIntact(offset, neighbor); err != nil {
		return offset, wrapErr(err)
	}
	return offset, nil
}

// searchByTime returns the queue offset for a store time, considering only intact messages. It
// stops dispatch if entries are lost. The error is ErrClosing or ErrUnreadable.
func (s *Store) searchByTime(times *storeTimes, timeMs int64, bound Bound) (int64, error) {
	q := times.queue
	offset, err := q.SearchByTime(consumequeue.TimeSearch{
		Ms:        timeMs,
		Bound:     consumequeue.Bound(bound),
		StoreTime: times.readStoreTime,
	})
	if errors.Is(err, consumequeue.ErrLost) {
		s.dispatch.ReportCorruption(q, err)
		err = errors.Join(err, s.dispatch.Failure())
	}
	if s.reader.IsClosing() { // the search may have skipped records whose files were being closed
		return 0, ErrClosing
	}
	if err != nil && !errors.Is(err, ErrUnreadable) { // do not wrap it twice
		return 0, unreadable(err)
	}
	return offset, err
}

// storeTimes reads the store times of a queue's messages for one search.
type storeTimes struct {
	reader       *recordReader
	queue        consumequeue.NamedQueue
	buffer       *commitlog.Buffer
	corruptionAt map[int64]error // the corrupt messages that the search has met, by queue offset
}

var searchBuffers = sync.Pool{New: func() any { return new(commitlog.Buffer) }}

// readStoreTime returns the store time of the message with the given queue offset and entry. For a
// deleted or corrupt message it returns consumequeue.ErrNotFound, which makes the search skip the
// message. Corruption is also recorded in t.corruptionAt.
func (t *storeTimes) readStoreTime(offset int64, entry consumequeue.Entry) (ms int64, err error) {
	var rec message.Record
	_, err = t.reader.ReadQueued(&rec, t.buffer, t.queue, offset, entry)
	switch {
	case isCorruption(err):
		if t.corruptionAt == nil {
			t.corruptionAt = make(map[int64]error)
		}
		t.corruptionAt[offset] = err
		return 0, consumequeue.ErrNotFound
	case errors.Is(err, ErrNotFound):
		return 0, consumequeue.ErrNotFound
	case err != nil:
		return 0, err
	}
	return rec.StoreTimestamp, nil
}

// checkIntact returns an error if corruption makes the answer of a search by time uncertain. found
// is the queue offset of the answer. neighbor is the adjacent offset on the other side of the
// requested time, and may lie outside the queue.
func (t *storeTimes) checkIntact(found, neighbor int64) error {
	// A rebuilt queue has a placeholder entry for each message that was missing from the log.
	entry, _ := t.queue.Read(neighbor) // outside the queue, a zero entry, which is no placeholder
	if isPlaceholder := entry.IsPrefill(); isPlaceholder {
		// This call fails if the message is missing because of corruption.
		if _, err := t.reader.SkipPlaceholders(t.queue, neighbor); err != nil {
			return err
		}
	}
	return cmp.Or(t.corruptionAt[found], t.corruptionAt[neighbor]) // recorded during the search
}
