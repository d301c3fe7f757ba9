package message

import (
	"bytes"
	"fmt"
	"iter"
	"strconv"
	"strings"
)

// LightTopicPrefix begins the topic of a light queue: a queue, always with the number 0, of
// messages that are in the log under another topic. A message names its light queues in
// PropertyLightQueues, and the store adds PropertyLightOffsets with its queue offset in each.
// Both are lists separated by commas.
const LightTopicPrefix = "%LMQ%"

const lightSeparator = ","

// A Place is the queue offset of a record in a queue.
type Place struct {
	Topic       []byte
	QueueID     int32
	QueueOffset int64
}

// LightPlaces iterates over the places of the record in queues beside its own, as its
// properties have them; names that no directory can have are left out. With a topic that
// is no light queue, which RocketMQ 4.9 allows, the number of the queue is that of the record.
func (r *Record) LightPlaces() iter.Seq[Place] {
	return func(yield func(Place) bool) {
		names, _ := r.Properties.Get(PropertyLightQueues)
		offsets, _ := r.Properties.Get(PropertyLightOffsets)
		for name := range bytes.SplitSeq(names, []byte(lightSeparator)) {
			var text []byte
			text, offsets, _ = bytes.Cut(offsets, []byte(lightSeparator))
			offset, err := strconv.ParseInt(string(text), 10, 64)
			if err != nil || offset < 0 || checkName(string(name), maxTopicBytes) != nil {
				continue
			}
			place := Place{Topic: name, QueueOffset: offset}
			if !bytes.HasPrefix(name, []byte(LightTopicPrefix)) {
				place.QueueID = r.QueueID
			}
			if !yield(place) {
				return
			}
		}
	}
}

// WithoutPadding returns p without the padding of RocketMQ up to 5.3.0, or p itself if it has none.
// Those releases reserve room for the record CRC at the end of every record for light queues, and
// never write it if the CRC is disabled (apache/rocketmq#8350). It holds zeros, or bytes of an
// earlier message. The beginning of a record CRC followed by zeros is not padding but a torn write.
func (p Properties) WithoutPadding() Properties {
	n := len(p) - crcTailBytes
	if n <= 0 || p[n-1] != propertySeparator {
		return p
	}
	written := bytes.TrimRight(p[n:], "\x00")
	if name := written[:min(len(written), crcNameBytes)]; len(name) > 0 && strings.HasPrefix(crcTailPrefix, string(name)) {
		return p
	}
	if _, light := p[:n].Get(PropertyLightOffsets); !light {
		return p
	}
	return p[:n]
}

// TakesLightPlaces reports whether records of a topic get places in light queues. Messages
// that wait for a retry, or until they are due, do not: they get their places when they are
// put under their real topic, and offsets in their properties are from an earlier put.
// RocketMQ 4.9 gives them places all the same.
func TakesLightPlaces[T ~string | ~[]byte](topic T) bool {
	t := string(topic)
	return !strings.HasPrefix(t, RetryTopicPrefix) && !strings.HasPrefix(t, "%DLQ%") && !strings.HasPrefix(t, "rmq_sys_") && t != ScheduleTopic
}

// LightQueues returns the topics of the light queues that a message with Plan.Light names.
func (m *Message) LightQueues() []string {
	names, _ := m.Properties.Get(PropertyLightQueues)
	return strings.Split(string(names), lightSeparator)
}

// WithLightOffsets returns the message with its next queue offset in each of LightQueues, and
// changes its plan p accordingly. It fails with ErrPropertiesTooLong.
func (m *Message) WithLightOffsets(offsets []int64, p *Plan) (*Message, error) {
	var list []byte
	for i, offset := range offsets {
		if i > 0 {
			list = append(list, lightSeparator...)
		}
		list = strconv.AppendInt(list, offset, 10)
	}
	light := *m
	var err error
	if light.Properties, err = m.Properties.Set(PropertyLightOffsets, string(list)); err != nil {
		return nil, err
	}
	return &light, p.layProperties(light.Properties)
}

// checkLight demands that each light queue of a message can exist. A message that names
// another topic would stop the dispatch of RocketMQ 5 for good.
func checkLight(m *Message) error {
	for _, name := range m.LightQueues() {
		if !strings.HasPrefix(name, LightTopicPrefix) {
			return fmt.Errorf("%w: property %s names %q, expected a topic that begins with %s", ErrIllegal, PropertyLightQueues, name, LightTopicPrefix)
		}
		if err := checkName(name, maxTopicBytes); err != nil {
			return fmt.Errorf("property %s: %w", PropertyLightQueues, err)
		}
	}
	return nil
}
