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

// OffsetByTime returns the queue offset for a store time in epoch milliseconds. With Lower it is
// the first message stored at that time or later, or the next offset if there is none. With Upper
// it is the last message stored at that time or earlier, or the first offset if there is none.
// An unknown queue gives 0.
//
// The result is exact even if the clock was set back, also in a log that RocketMQ wrote, because
// the dispatcher notes where store times decrease. There are two limits, beyond which a consumer
// that starts at the result may skip messages. The store keeps at most 1,000 such places and logs
// a warning about more. And with RecoverFrom set to one of RocketMQ's rules, Open does not
// dispatch all that RocketMQ wrote, so it may not see them.
//
// If a record or queue entry that could be the answer cannot be read, the error is ErrUnreadable.
// Other errors are ErrNoDispatch and ErrClosing.
func (s *Store) OffsetByTime(topic string, queueID int32, timeMs int64, bound Bound) (int64, error) {
	if s.queues == nil {
		return 0, fmt.Errorf("offset by time in %s/%d: %w", topic, queueID, ErrNoDispatch)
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
	if s.reader.isClosing() { // records may have been skipped only because the store closes
		err = ErrClosing
	} else if err != nil && !errors.Is(err, ErrUnreadable) {
		err = fmt.Errorf("%w: %w", ErrUnreadable, err)
	}
	if err != nil {
		return 0, fmt.Errorf("offset by time in %s/%d: %w", topic, queueID, err)
	}
	return offset, nil
}

// storeTime reads the store time of a unit's record.
func (s *Store) storeTime(u consumequeue.Entry) (ms int64, err error) {
	view, err := s.At(u.PhysicalOffset)
	if errors.Is(err, ErrNotFound) {
		return 0, consumequeue.ErrNotFound
	}
	if err != nil {
		return 0, err
	}
	defer view.Release()
	return view.StoreTimestamp, nil
}
