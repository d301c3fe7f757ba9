package engine

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"commitlab/engine/internal/schedule"
	"commitlab/engine/message"
)

// delayed returns what is stored for a message with a delay level: the same
// under the schedule topic, with its destination in properties. A level beyond the table
// counts as the highest, and is stored as that. A message without a level, or of a
// transaction that is not committed, stays as it is. An exact time of delivery gives way to
// a level, as in RocketMQ, and is refused without one.
func (s *Store) delayed(m *message.Message, timed bool) (*message.Message, error) {
	given := 0 // also of an empty property, which counts as absent
	if value, ok := m.Properties.Get(message.PropertyDelay); ok {
		var err error
		if given, err = strconv.Atoi(string(value)); err != nil {
			return nil, fmt.Errorf("%w: delay level %q is not a number", ErrIllegalMessage, value)
		}
	}
	level := s.delays.Cap(given)
	if !message.TransactionOf(m.SysFlag).Queued() || m.Topic == message.ScheduleTopic {
		return m, nil
	}
	if level <= 0 {
		if timed && m.Topic != message.TimerTopic {
			return nil, ErrNoTimer
		}
		return m, nil
	}
	d, err := *m, error(nil)
	if timed {
		d.Properties = d.Properties.Delete(message.PropertyDeliverMs).Delete(message.PropertyDelaySec).Delete(message.PropertyDelayMs)
	}
	if level != given {
		d.Properties, err = d.Properties.Set(message.PropertyDelay, strconv.Itoa(level))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrIllegalMessage, err)
	}
	if d.Properties, err = d.Properties.Set(message.PropertyRealTopic, m.Topic); err == nil {
		d.Properties, err = d.Properties.Set(message.PropertyRealQueue, strconv.Itoa(int(m.QueueID)))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrIllegalMessage, err)
	}
	d.Topic, d.QueueID = message.ScheduleTopic, int32(level-1)
	return &d, nil
}

// waitingDelayed counts the delayed messages that wait in a part of the log, [from, to).
// behind is one more than the log offset of the first, and dueMs the earliest time at which
// one is due.
func waitingDelayed(delivery *schedule.Service, from, to int64) (n, firstPlusOne, dueMs int64) {
	if delivery == nil {
		return 0, 0, 0
	}
	for i, w := range delivery.Waiting(from, to) {
		n += w.Messages
		if i == 0 || w.First.PhysicalOffset < firstPlusOne {
			firstPlusOne = w.First.PhysicalOffset + 1
		}
		if i == 0 || w.DueMs < dueMs {
			dueMs = w.DueMs
		}
	}
	return n, firstPlusOne, dueMs
}

// warnDelayed names the levels in which messages wait for another time than the table of
// delays has for them, and messages that wait for a timer.
func (s *Store) warnDelayed() {
	if first, next := s.QueueBounds(message.TimerTopic, 0); first < next {
		s.opt.Logger.Warn("the store has messages with an exact time of delivery; those that still wait are delivered by RocketMQ 5 only: this engine has no timer",
			"topic", message.TimerTopic, "messages", next-first)
	}
	if s.offline != nil && s.offline.job.Options.DelayLevels == "" { // there is no table to compare with
		return
	}
	for _, w := range s.delivery.Waiting(0, math.MaxInt64) {
		view, err := s.At(w.First.PhysicalOffset)
		if err != nil {
			continue // met when it is due
		}
		delay := w.First.DeliverAtMs - view.StoreTimestamp
		view.Release()
		if w.Level <= len(s.delays) && delay == s.delays[w.Level-1] {
			continue
		}
		s.opt.Logger.Warn("delayed messages were put under another table of delays; they are delivered at the time stored with them",
			"level", w.Level, "messages", w.Messages, "delay", time.Duration(delay)*time.Millisecond, "delayLevels", s.opt.DelayLevels)
	}
}
