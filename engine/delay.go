package engine

import (
	"fmt"
	"math"
	"strconv"
	"time"

	"commitlab/engine/message"
)

// delayed redirects a delayed message to the schedule topic. It returns a copy of m whose
// properties name the real topic and queue. A delay level that is too high is lowered to the
// highest one. A message without a delay level, or in an uncommitted transaction, is returned
// unchanged.
//
// The parameter "timed" states that m also asks for an exact delivery time, which is not supported.
// As in RocketMQ, a delay level takes precedence over that time. Without a level, such a message is
// rejected.
func (s *Store) delayed(m *message.Message, timed bool) (*message.Message, error) {
	given := 0 // an empty property counts as absent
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
	if m.Topic == message.HalfTopic {
		return nil, fmt.Errorf("%w: a message for the system topic %s cannot be delayed", ErrIllegalMessage, m.Topic)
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

// warnDelayed logs a warning for each delay level whose waiting messages were put with a different
// delay than is now configured.
func (s *Store) warnDelayed() {
	if s.offline != nil && s.offline.job.Options.DelayLevels == "" { // no levels to compare with
		return
	}
	for _, w := range s.delivery.Waiting(0, math.MaxInt64) {
		view, err := s.At(w.First.PhysicalOffset)
		if err != nil {
			continue // delivery reports the error when the message is due
		}
		delay := w.First.DeliverAtMs - view.StoreTimestamp
		view.Release()
		if w.Level <= len(s.delays) && delay == s.delays[w.Level-1] {
			continue
		}
		s.opt.Logger.Warn("delayed messages were put with different delayLevels than are configured now; they keep their original delivery time",
			"level", w.Level, "messages", w.Messages, "delay", time.Duration(delay)*time.Millisecond, "delayLevels", s.opt.DelayLevels)
	}
}

// warnTimers logs a warning if the store has RocketMQ timer messages that may not have been
// delivered. This store does not deliver them.
func (s *Store) warnTimers() {
	first, next := s.QueueBounds(message.TimerTopic, 0)
	if first == next || s.isStaged() { // a repair opens the store itself afterwards
		return
	}
	delivered, err := s.dir.DeliveredTimers()
	if err != nil {
		s.opt.Logger.Warn("cannot read which timer messages RocketMQ has delivered", "err", err)
	}
	if pending := next - max(first, delivered); pending > 0 {
		s.opt.Logger.Warn("the store contains timer messages (with an exact delivery time); this engine has no timer, so only RocketMQ 5 can deliver those that are still pending",
			"topic", message.TimerTopic, "messages", pending)
	}
}
