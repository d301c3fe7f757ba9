package message

import (
	"bytes"
	"fmt"
	"iter"
	"strconv"
	"strings"
)

// LightTopicPrefix is the topic prefix of light message queues (RocketMQ's LMQ). A light queue is
// an additional consume queue, always with queue id 0, for messages that are stored under another
// topic.
//
// A producer lists a message's light queues in [PropertyLightQueues]. The store adds
// [PropertyLightOffsets], which holds the message's offset in each of those queues. Both lists are
// comma-separated.
const LightTopicPrefix = "%LMQ%"

const lightSeparator = ","

// A QueuePosition identifies one entry of a consume queue.
type QueuePosition struct {
	Topic       Topic
	QueueID     int32
	QueueOffset int64
}

// LightPositions iterates over the record's positions in light queues, which are consume queues
// that list the record in addition to its own. Two properties hold the topics and the queue offsets
// as parallel lists, such as "%LMQ%a,%LMQ%b" and "7,0". A pair with a malformed offset or an
// invalid topic is skipped.
func (r *Record) LightPositions() iter.Seq[QueuePosition] {
	properties, queueID := r.Properties, r.QueueID // capturing r would move it to the heap
	return func(yield func(QueuePosition) bool) {
		names, _ := properties.Get(PropertyLightQueues)
		remainingOffsets, _ := properties.Get(PropertyLightOffsets)
		for name := range bytes.SplitSeq(names, []byte(lightSeparator)) {
			var offsetText []byte
			offsetText, remainingOffsets, _ = bytes.Cut(remainingOffsets, []byte(lightSeparator))
			offset, err := strconv.ParseInt(string(offsetText), 10, 64)
			if err != nil || offset < 0 || checkTopicName(string(name), maxTopicBytes) != nil {
				continue
			}
			position := QueuePosition{Topic: name, QueueOffset: offset} // a light queue has id 0
			if !bytes.HasPrefix(name, []byte(LightTopicPrefix)) {
				// RocketMQ 4.9 also allows ordinary topics, which use the record's own queue id.
				position.QueueID = queueID
			}
			if !yield(position) {
				return
			}
		}
	}
}

// WithoutPadding returns p without the trailing padding that RocketMQ 5.3.0 and earlier may add, or
// p itself if there is none.
//
// In a record with [PropertyLightOffsets], those releases reserve the last 20 bytes for a CRC
// property. If the CRC is disabled, they never write these bytes (apache/rocketmq#8350), which then
// hold zeros or parts of an earlier message.
func (p Properties) WithoutPadding() Properties {
	tailStart := len(p) - crcPropertyBytes
	if tailStart <= 0 || p[tailStart-1] != propertySeparator {
		return p // padding can only follow a complete property
	}
	// A tail that starts like the CRC property is not padding. That includes a partly written
	// property, such as "__CR" followed by zeros.
	tailWithoutZeros := bytes.TrimRight(p[tailStart:], "\x00")
	tailPrefix := tailWithoutZeros[:min(len(tailWithoutZeros), crcNameBytes)]
	startsRecordCRC := len(tailPrefix) > 0 && strings.HasPrefix(crcPropertyPrefix, string(tailPrefix))
	if startsRecordCRC {
		return p
	}
	if _, hasLightQueues := p[:tailStart].Get(PropertyLightOffsets); !hasLightQueues {
		return p
	}
	return p[:tailStart:tailStart]
}

// UsesLightQueues reports whether messages of a topic are dispatched to the light message queues
// (LMQ) named in their properties. It is false for the retry, dead-letter, system and
// delayed-message topics. Such messages are dispatched later, when they are stored again under
// their real topic. RocketMQ 4.9 does not make this exception.
func UsesLightQueues[T ~string | ~[]byte](topic T) bool {
	t := string(topic)
	redelivery := strings.HasPrefix(t, RetryTopicPrefix) || strings.HasPrefix(t, "%DLQ%")
	internal := strings.HasPrefix(t, "rmq_sys_") || t == ScheduleTopic
	return !redelivery && !internal
}

// goesToLightQueues reports whether the message will be added to light queues, the additional
// consume queues that its properties may list. Messages of some internal topics never are, and
// neither are prepared or rolled-back transactional messages.
func (m *Message) goesToLightQueues() bool {
	return TransactionOf(m.SysFlag).Queued() && UsesLightQueues(m.Topic) && m.Properties.has(PropertyLightQueues)
}

// LightQueues returns the topics of the light queues that the message lists. If it lists none, the
// result is one empty name.
func (m *Message) LightQueues() []string {
	names, _ := m.Properties.Get(PropertyLightQueues)
	return strings.Split(string(names), lightSeparator)
}

// WithLightOffsets returns a copy of the message that records its offset in each of its light
// message queues (LMQ). The offsets must be in the order of [Message.LightQueues]. The encoding
// plan p is updated to match. The error is [ErrPropertiesTooLong] if the added property does not
// fit.
func (m *Message) WithLightOffsets(offsets []int64, p *Plan) (*Message, error) {
	var list []byte
	for i, offset := range offsets {
		if i > 0 {
			list = append(list, lightSeparator...)
		}
		list = strconv.AppendInt(list, offset, 10)
	}
	properties, err := m.Properties.Set(PropertyLightOffsets, string(list))
	if err != nil {
		return nil, err
	}
	withOffsets := *m
	withOffsets.Properties = properties
	return &withOffsets, p.planProperties(properties)
}

// checkLightQueues checks that every light queue that a message lists has a valid name. A name
// without LightTopicPrefix would permanently stop dispatch in RocketMQ 5.
func checkLightQueues(m *Message) error {
	for _, name := range m.LightQueues() {
		if !strings.HasPrefix(name, LightTopicPrefix) {
			return fmt.Errorf("%w: property %s lists topic %q, but light queue topics must begin with %s",
				ErrIllegal, PropertyLightQueues, name, LightTopicPrefix)
		}
		if err := checkTopicName(name, maxTopicBytes); err != nil {
			return fmt.Errorf("property %s: %w", PropertyLightQueues, err)
		}
	}
	return nil
}
