package message

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// checkMessage enforces RocketMQ 5's rules for new messages, and additional rules that keep every
// stored record readable.
func checkMessage(m *Message, l *Limits) error {
	if limit := l.maxBodyBytes(); len(m.Body) > limit {
		return fmt.Errorf("%w: the body has %d bytes, but the limit is %d", ErrIllegal, len(m.Body), limit)
	}
	if m.QueueID < 0 {
		return fmt.Errorf("%w: queue id %d is negative", ErrIllegal, m.QueueID)
	}
	if err := checkTopic(m.Topic); err != nil {
		return err
	}
	if !utf8.Valid(m.Properties) {
		return fmt.Errorf("%w: properties are not valid UTF-8", ErrIllegal)
	}
	// Inner batches need batch consume queues, which this store does not implement.
	if m.SysFlag&FlagInnerBatch != 0 {
		return fmt.Errorf("%w: RocketMQ inner batches are not supported", ErrIllegal)
	}
	// A malformed delay level would make RocketMQ fail when it dispatches or recovers the record.
	if m.Topic == ScheduleTopic {
		level, hasLevel := m.Properties.Get(PropertyDelay)
		if _, err := strconv.ParseInt(string(level), 10, 32); hasLevel && err != nil {
			return fmt.Errorf("%w: delay level %q is not a number", ErrIllegal, level)
		}
	}
	return nil
}

// checkTopic checks that a topic is a valid directory name. Only a retry topic may exceed the V1
// format's length.
func checkTopic(topic string) error {
	maxBytes := maxTopicBytesV1
	if strings.HasPrefix(topic, RetryTopicPrefix) {
		maxBytes = maxTopicBytes
	}
	if len(topic) > maxBytes {
		return fmt.Errorf("%w: the topic has %d bytes, but the limit is %d", ErrIllegal, len(topic), maxBytes)
	}
	usable := topic != "" && topic != "." && topic != ".."
	var allBits byte            // the OR of all bytes; its top bit shows whether any is not ASCII
	for i := range len(topic) { // a single pass, because this runs for every message
		c := topic[i]
		allBits |= c
		usable = usable && c != '/' && c != 0
	}
	if !usable {
		return fmt.Errorf("%w: topic %q is not a valid directory name", ErrIllegal, topic)
	}
	ascii := allBits < utf8.RuneSelf
	if !ascii && !utf8.ValidString(topic) {
		return fmt.Errorf("%w: topic %q is not valid UTF-8", ErrIllegal, topic)
	}
	return nil
}
