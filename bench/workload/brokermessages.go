package workload

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"sort"
	"strconv"
	"time"

	"commitlab/engine/message"
)

// The body of a broker message starts with these big-endian fields, followed by noise:
//
//	0..4 CRC-32C of the rest   4..8 ordinal   8..12 producer   12..16 size   16..24 sequence
//	24..32 due time
//
// The sequence number is unique in a run and determines the message's size, queue, tag, delay and
// key. The messages that one producer sends to one queue with the same tag and delay form a stream,
// and the ordinal is the message's position in its stream, counted from 1. A consumer therefore
// notices a lost, repeated or reordered message immediately, even if it has a filter.
const (
	ordinalOffset = 4
	dueOffset     = 24
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Streams returns the number of message streams; see Stamp.Stream.
func (b Broker) Streams() int { return b.Topics * b.Queues * b.streamsPerQueue() }

func (b Broker) streamsPerQueue() int {
	n := max(b.Tags, 1) * b.Producers
	if b.Delayed > 0 {
		return 2 * n
	}
	return n
}

// BrokerMessages generates and verifies the messages of a broker workload. Queues are numbered
// from 0, topic by topic. It is immutable and safe for concurrent use.
type BrokerMessages struct {
	broker Broker
	base   *Workload // generates bodies and properties
	topics []string
	shares []float64 // cumulative share of each topic; nil without skew
}

// Messages returns the messages of b, which must have been resolved.
func (b Broker) Messages(seed uint64) (*BrokerMessages, error) {
	base, err := New(Spec{Seed: seed, Body: b.Size, Compressible: b.Compressible, Tags: b.Tags, UniqueKeys: true})
	if err != nil {
		return nil, err
	}
	m := &BrokerMessages{broker: b, base: base, topics: Spec{Topics: b.Topics}.TopicNames()}
	for i, sum := 0, 0.0; i < b.Topics && b.Skew > 0; i++ {
		sum += math.Pow(float64(i+1), -b.Skew)
		m.shares = append(m.shares, sum)
	}
	return m, nil
}

// Queue returns the topic and the queue ID of the queue with the given number.
func (m *BrokerMessages) Queue(queue int) (topic string, id int32) {
	return m.topics[queue/m.broker.Queues], int32(queue % m.broker.Queues)
}

// QueueNumber is the inverse of Queue. ok is false if the workload has no such queue.
func (m *BrokerMessages) QueueNumber(topic string, id int32) (queue int, ok bool) {
	i, err := strconv.Atoi(topic[min(len(topicPrefix), len(topic)):])
	if err != nil || i < 0 || i >= len(m.topics) || m.topics[i] != topic || int(id) >= m.broker.Queues {
		return 0, false
	}
	return i*m.broker.Queues + int(id), true
}

// TagNames returns the names of the first n tags.
func (m *BrokerMessages) TagNames(n int) (names []string) {
	for _, tag := range m.base.tags[:n] {
		names = append(names, string(tag))
	}
	return names
}

// Key returns the topic and the unique key of the message with the given sequence number.
func (m *BrokerMessages) Key(sequence uint64) (topic, key string) {
	topic, _ = m.Queue(m.queueOf(sequence))
	return topic, string(appendUniqueKey(nil, mix(m.base.stream(0)+sequence)))
}

// queueOf returns the queue of a message. All messages of a batch have the same one.
func (m *BrokerMessages) queueOf(sequence uint64) int {
	h := mix(mix(m.base.stream(0)+sequence/uint64(m.broker.Batch)) ^ 1)
	if m.shares == nil {
		return int(below(h>>32, uint64(m.broker.Topics*m.broker.Queues)))
	}
	topic := sort.SearchFloat64s(m.shares, fraction(h>>32)*m.shares[len(m.shares)-1])
	return topic*m.broker.Queues + int(below(h&math.MaxUint32, uint64(m.broker.Queues)))
}

// fraction maps 32 random bits to the range [0, 1).
func fraction(bits32 uint64) float64 { return float64(bits32) / (1 << 32) }

// A Stamp identifies a broker message.
type Stamp struct {
	Sequence uint64
	Queue    int
	// Stream numbers the messages that one producer sends to one queue with the same tag and delay.
	// The streams of a queue have consecutive numbers; see BrokerMessages.StreamsOf.
	Stream  int
	Ordinal uint32        // position in the stream, counted from 1; wraps around
	Due     time.Duration // when the put was due, on the run's clock; negative before the run
	Delayed bool
}

// identify fills in the fields of a stamp that follow from the sequence number and the producer.
func (m *BrokerMessages) identify(sequence uint64, producer int) Stamp {
	var d draw
	m.base.draw(&d, m.base.stream(0), sequence)
	s := Stamp{Sequence: sequence, Queue: m.queueOf(sequence)}
	perTag := m.broker.streamsPerQueue() / max(m.broker.Tags, 1)
	s.Stream = s.Queue*m.broker.streamsPerQueue() + d.tag*perTag + producer
	if s.Delayed = fraction(mix(d.hash^0xfd)>>32) < m.broker.Delayed; s.Delayed {
		s.Stream += m.broker.Producers
	}
	return s
}

// StreamsOf returns the range of streams that a group receives from one queue.
func (m *BrokerMessages) StreamsOf(g Group, queue int) (first, end int) {
	n := m.broker.streamsPerQueue()
	if first = queue * n; g.Tags > 0 {
		return first, first + n/m.broker.Tags*g.Tags
	}
	return first, first + n
}

// Verify checks the checksum of a body and returns its stamp.
func (m *BrokerMessages) Verify(body []byte) (Stamp, error) {
	if len(body) < MinBrokerBody || binary.BigEndian.Uint32(body) != crc32.Checksum(body[ordinalOffset:], castagnoli) {
		return Stamp{}, errors.New("the body does not match its checksum")
	}
	producer := int(binary.BigEndian.Uint32(body[workerOffset:]))
	if producer >= m.broker.Producers {
		return Stamp{}, fmt.Errorf("the body is from producer %d, which does not exist", producer)
	}
	s := m.identify(binary.BigEndian.Uint64(body[sequenceOffset:]), producer)
	s.Ordinal, s.Due = binary.BigEndian.Uint32(body[ordinalOffset:]), time.Duration(binary.BigEndian.Uint64(body[dueOffset:]))
	return s, nil
}

// A Producer generates the puts of one producer. It is not safe for concurrent use.
type Producer struct {
	messages   *BrokerMessages
	id         int
	generators []*Generator // one for each message of a batch
	batch      []message.Message
	stamps     []Stamp
}

// Producer returns the producer with the given number, counted from 0.
func (m *BrokerMessages) Producer(id int) *Producer {
	p := &Producer{messages: m, id: id, batch: make([]message.Message, m.broker.Batch), stamps: make([]Stamp, m.broker.Batch)}
	for range p.batch {
		p.generators = append(p.generators, m.base.Generator(0))
	}
	return p
}

// Prepare generates the messages of put number n, counted over all producers.
func (p *Producer) Prepare(n uint64) {
	for i, g := range p.generators {
		sequence := n*uint64(len(p.batch)) + uint64(i)
		m, s := &p.batch[i], p.messages.identify(sequence, p.id)
		*m, p.stamps[i] = *g.At(sequence), s
		m.Topic, m.QueueID = p.messages.Queue(s.Queue)
		if s.Delayed {
			g.properties = append(appendName(g.properties, message.PropertyDelay), '1', valueEnd)
			m.Properties = g.properties
		}
	}
}

// Seal completes the prepared messages and returns them with their stamps, both valid until the
// next Prepare. The slice "sent" holds the last ordinal of each stream and is updated. Producers
// may share it, because each has its own streams.
func (p *Producer) Seal(due time.Duration, sent []uint32) ([]message.Message, []Stamp) {
	for i := range p.batch {
		s, body := &p.stamps[i], p.batch[i].Body
		sent[s.Stream]++
		s.Ordinal, s.Due = sent[s.Stream], due
		binary.BigEndian.PutUint32(body[ordinalOffset:], s.Ordinal)
		binary.BigEndian.PutUint32(body[workerOffset:], uint32(p.id))
		binary.BigEndian.PutUint64(body[dueOffset:], uint64(due))
		binary.BigEndian.PutUint32(body, crc32.Checksum(body[ordinalOffset:], castagnoli))
	}
	return p.batch, p.stamps
}
