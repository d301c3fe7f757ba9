package engine

import (
	"errors"
	"fmt"

	"commitlab/engine/internal/consumequeue"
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
// at or before that time, or the start of the queue if there is none. For an unknown queue it is 0.
//
// The result is exact even if the system clock was set back, also in a log that RocketMQ wrote. For
// this purpose the store keeps a list of the backward clock steps in config/clockSteps.json.
//
// If that list is incomplete, a consumer that starts at the result may skip messages. This happens
// if the log has more than 1,000 steps, in which case a warning is logged. It also happens if the
// file was deleted, or if a log written by RocketMQ is opened with [RecoverRocketMQ] or
// [RecoverRocketMQ5], which do not read the whole log.
//
// The error is [ErrUnreadable] if a record or queue entry that could be the answer cannot be read,
// [ErrNoDispatch] if dispatch is disabled, [ErrInvalidArgument] for an unknown bound, and
// [ErrClosing] once Close has begun.
func (s *Store) OffsetByTime(topic string, queueID int32, timeMs int64, bound Bound) (int64, error) {
	if bound != Lower && bound != Upper {
		return 0, fmt.Errorf("search queue %s/%d by time: %w: bound %d is neither Lower nor Upper", topic, queueID, ErrInvalidArgument, bound)
	}
	if s.queues == nil {
		return 0, fmt.Errorf("search queue %s/%d by time: %w", topic, queueID, ErrNoDispatch)
	}
	q := s.queue(topic, queueID)
	if q == nil {
		return 0, s.reader.orClosing(nil)
	}
	q.MinIn(s.log.Min())
	offset, err := q.SearchByTime(consumequeue.TimeSearch{Ms: timeMs, Bound: consumequeue.Bound(bound), Runs: s.dispatch.ClockSteps(), StoreTime: s.storeTime})
	if errors.Is(err, consumequeue.ErrLost) {
		s.dispatch.QuarantineQueue(topic, queueID, err)
	}
	if s.reader.isClosing() { // the search may have skipped records whose files were being closed
		err = ErrClosing
	} else if err != nil && !errors.Is(err, ErrUnreadable) {
		err = fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	if err != nil {
		return 0, fmt.Errorf("search queue %s/%d by time: %w", topic, queueID, err)
	}
	return offset, nil
}

// storeTime returns the store time of the record that a queue entry points to.
func (s *Store) storeTime(u consumequeue.Entry) (ms int64, err error) {
	var m StoredMessage
	view, err := s.reader.at(&m, u.PhysicalOffset, 0)
	if errors.Is(err, ErrNotFound) {
		return 0, consumequeue.ErrNotFound
	}
	if err != nil {
		return 0, err
	}
	defer view.Release()
	return m.StoreTimestamp, nil
}
