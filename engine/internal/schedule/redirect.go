package schedule

import (
	"errors"
	"fmt"
	"strconv"

	"commitlab/engine/message"
)

// ErrNoTimer means that a message asks for an exact delivery time.
var ErrNoTimer = errors.New("exact delivery times (TIMER_* properties) are not supported; use a delay level (the DELAY property)")

// Redirect addresses a delayed message to the schedule topic, where it waits until it is due. It
// returns a copy of m whose properties hold the real topic and queue. A delay level that is too
// high is lowered to the highest one.
//
// It returns m unchanged if m has no delay level, is in an uncommitted transaction, or is already
// addressed to the schedule topic.
//
// wantsExactTime means that m asks for an exact delivery time, which is not supported. If m has a
// delay level, that time is dropped, as in RocketMQ. Otherwise m is rejected, unless it is already
// addressed to the topic of RocketMQ's timer.
func Redirect(m *message.Message, levels message.DelayLevels, wantsExactTime bool) (*message.Message, error) {
	requested, err := requestedLevel(m)
	if err != nil {
		return nil, err
	}
	if !message.TransactionOf(m.SysFlag).Queued() || m.Topic == message.ScheduleTopic {
		return m, nil
	}
	level := levels.Cap(requested)
	if level <= 0 { // no delay
		if wantsExactTime && m.Topic != message.TimerTopic {
			return nil, ErrNoTimer
		}
		return m, nil
	}
	if m.Topic == message.HalfTopic {
		return nil, fmt.Errorf("%w: a message for the system topic %s cannot be delayed", message.ErrIllegal, m.Topic)
	}

	delayed := *m
	if wantsExactTime {
		deleteProperties(&delayed, message.PropertyDeliverMs, message.PropertyDelaySec, message.PropertyDelayMs)
	}
	if level != requested {
		if err := setProperty(&delayed, message.PropertyDelay, strconv.Itoa(level)); err != nil {
			return nil, err
		}
	}
	if err := setProperty(&delayed, message.PropertyRealTopic, m.Topic); err != nil {
		return nil, err
	}
	if err := setProperty(&delayed, message.PropertyRealQueue, strconv.Itoa(int(m.QueueID))); err != nil {
		return nil, err
	}
	delayed.Topic, delayed.QueueID = message.ScheduleTopic, queueID(level)
	return &delayed, nil
}

// requestedLevel returns the delay level that m asks for, or 0 if it has none.
func requestedLevel(m *message.Message) (int, error) {
	value, ok := m.Properties.Get(message.PropertyDelay)
	if !ok {
		return 0, nil
	}
	level, err := strconv.Atoi(string(value))
	if err != nil {
		return 0, fmt.Errorf("%w: delay level %q is not a number", message.ErrIllegal, value)
	}
	return level, nil
}

// restoreDestination undoes Redirect: it addresses m to its real topic and queue.
func restoreDestination(m *message.Message) error {
	topic, ok := m.Properties.Get(message.PropertyRealTopic)
	if !ok {
		return errors.New("no " + message.PropertyRealTopic)
	}
	queue, _ := m.Properties.Get(message.PropertyRealQueue) // if it is missing, ParseInt fails
	id, err := strconv.ParseInt(string(queue), 10, 32)
	if err != nil {
		return err
	}
	if string(topic) == message.HalfTopic || string(topic) == message.ScheduleTopic {
		return errors.New("the destination is the system topic " + string(topic))
	}
	m.Topic, m.QueueID = string(topic), int32(id)
	return nil
}

func setProperty(m *message.Message, name, value string) error {
	properties, err := m.Properties.Set(name, value)
	if err != nil {
		return fmt.Errorf("%w: %w", message.ErrIllegal, err)
	}
	m.Properties = properties
	return nil
}

func deleteProperties(m *message.Message, names ...string) {
	for _, name := range names {
		m.Properties = m.Properties.Delete(name)
	}
}
