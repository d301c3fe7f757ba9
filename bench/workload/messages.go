package workload

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math"
	"sort"
	"strconv"
	"time"
)

// Messages generates the messages of a workload. A message's sequence number determines its queue,
// size, tag, delay, key and content. Queues are numbered from 0, topic by topic. Messages is
// immutable and safe for concurrent use.
type Messages struct {
	spec              Spec
	seed              uint64
	noise             noise
	tags              [][]byte
	cumulativeWeights []float64 // running sum of the topics' Zipf weights; nil without skew
}

// Messages returns the messages of s, which must have been resolved.
func (s Spec) Messages(seed uint64) *Messages {
	m := &Messages{spec: s, seed: mix(seed), noise: newNoise(seed, s.Compressible)}
	for i := range s.Tags {
		m.tags = append(m.tags, []byte("tag-"+strconv.Itoa(i)))
	}
	if s.Skew > 0 {
		sum := 0.0
		for i := range s.Topics {
			sum += math.Pow(float64(i+1), -s.Skew) // the Zipf weight of topic i
			m.cumulativeWeights = append(m.cumulativeWeights, sum)
		}
	}
	return m
}

// randomBits returns 64 pseudo-random bits that decide one attribute of a message, such as its size
// (attrSize). The same seed, sequence number and attribute always give the same bits.
func (m *Messages) randomBits(sequence, attribute uint64) uint64 {
	return mix(mix(m.seed+sequence) ^ attribute)
}

// The attributes of a message, each of which has its own random bits.
const (
	attrQueue = iota + 1
	attrSize
	attrTag
	attrDelay
	attrKey
	attrBody
)

// Queue returns the queue of a message. All messages of a batch have the same queue.
func (m *Messages) Queue(sequence uint64) int {
	batch := sequence / uint64(m.spec.BatchSize)
	bits := m.randomBits(batch, attrQueue)
	highBits, lowBits := bits>>32, bits&math.MaxUint32
	if m.cumulativeWeights == nil { // no skew, so all queues are equally likely
		return int(randomBelow(highBits, uint64(m.spec.Topics*m.spec.QueuesPerTopic)))
	}
	// Choose a topic in proportion to its weight, and then one of its queues uniformly.
	totalWeight := m.cumulativeWeights[len(m.cumulativeWeights)-1]
	topic := sort.SearchFloat64s(m.cumulativeWeights, randomFraction(highBits)*totalWeight)
	queueInTopic := int(randomBelow(lowBits, uint64(m.spec.QueuesPerTopic)))
	return topic*m.spec.QueuesPerTopic + queueInTopic
}

// randomFraction maps 32 random bits to the range [0, 1).
func randomFraction(bits32 uint64) float64 { return float64(bits32) / (1 << 32) }

// Tag returns the number of a message's tag, counted from 0.
func (m *Messages) Tag(sequence uint64) int {
	bits32 := m.randomBits(sequence, attrTag) >> 32
	return int(randomBelow(bits32, uint64(len(m.tags))))
}

// TagName returns the name of a tag, or nil if the workload has no tags. The caller must not
// change it.
func (m *Messages) TagName(tag int) []byte {
	if len(m.tags) == 0 {
		return nil
	}
	return m.tags[tag]
}

// Delayed reports whether a message is sent with a delay.
func (m *Messages) Delayed(sequence uint64) bool {
	return m.spec.DelayedShare > 0 && randomFraction(m.randomBits(sequence, attrDelay)>>32) < m.spec.DelayedShare
}

// AppendKey appends the unique key of a message to b.
func (m *Messages) AppendKey(b []byte, sequence uint64) []byte {
	return appendUniqueKey(b, m.randomBits(sequence, attrKey))
}

// A body starts with these big-endian fields, followed by noise:
//
//	0                     4                 12         20
//	│ CRC-32C of the rest │ sequence number │ due time │ noise …
const (
	sequenceOffset = 4
	dueOffset      = 12
	noiseOffset    = 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Body writes the body of a message to the start of buffer, and returns that part of buffer. The
// buffer must have room for the workload's largest body. due is the scheduled time of the put.
func (m *Messages) Body(buffer []byte, sequence uint64, due time.Duration) []byte {
	size := m.spec.BodySizes.pick(m.randomBits(sequence, attrSize))
	body := buffer[:size]
	binary.BigEndian.PutUint64(body[sequenceOffset:], sequence)
	binary.BigEndian.PutUint64(body[dueOffset:], uint64(due))
	m.noise.fill(body[noiseOffset:], m.randomBits(sequence, attrBody))
	binary.BigEndian.PutUint32(body, crc32.Checksum(body[sequenceOffset:], castagnoli))
	return body
}

// ReadBody verifies the checksum of a body that [Messages.Body] wrote. It returns the message's
// sequence number and the scheduled time of its put.
func ReadBody(body []byte) (sequence uint64, due time.Duration, err error) {
	if len(body) < noiseOffset || binary.BigEndian.Uint32(body) != crc32.Checksum(body[sequenceOffset:], castagnoli) {
		return 0, 0, errors.New("the body does not match its checksum")
	}
	sequence = binary.BigEndian.Uint64(body[sequenceOffset:])
	due = time.Duration(binary.BigEndian.Uint64(body[dueOffset:]))
	return sequence, due, nil
}
