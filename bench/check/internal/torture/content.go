package torture

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"commitlab/engine"
	"commitlab/engine/message"
)

// A messageID identifies a generated message. Together with the test's random seed, it determines
// every byte of the message.
type messageID struct {
	Worker   uint32
	Sequence uint64
}

func (id messageID) String() string {
	return fmt.Sprintf("message %d of worker %d", id.Sequence, id.Worker)
}

// Every generated message has a unique key, a tag, and one or two keys shared with other messages.
const (
	topicCount     = 4
	queuesPerTopic = 3
	tagCount       = 5
	sharedKeyCount = 3000
	// Topics from this index on have long names, which need the version 2 record format. They are
	// retry topics, because only those may have such names.
	firstLongTopic = 2
	longTopicBytes = 150
)

// content generates the messages for the crash test. It is immutable and safe for concurrent use.
type content struct {
	seed   uint64
	large  bool // the messages are for large rounds
	expiry bool // or for expiry rounds
}

// bodyScale returns the factor by which bodies are longer than bodySizes says.
func (c *content) bodyScale() int {
	if c.large {
		return largeScale
	}
	return 1
}

// A body starts with these big-endian fields, and the rest is random. In large rounds, all of that
// is repeated, which is cheaper to generate.
//
//	0      8        12       16         24
//	│ seed │ worker │ length │ sequence │
const (
	workerAt      = 8
	lengthAt      = 12
	sequenceAt    = 16
	bodyHeadBytes = 24
)

const hugeBodyBytes = 64 << 10

// bodySizes holds equally likely ranges of body sizes, each including both ends. Large rounds leave
// out the last range.
var bodySizes = slices.Concat(
	slices.Repeat([][2]int{{32, 300}}, 24),
	slices.Repeat([][2]int{{300, 2 << 10}}, 18),
	slices.Repeat([][2]int{{2 << 10, 8 << 10}}, 6),
	slices.Repeat([][2]int{{8 << 10, 20 << 10}}, 3),
	[][2]int{{hugeBodyBytes, largeBodyLimit}},
)

// The hosts and the born timestamp are fixed, so that a message depends on neither the machine nor
// the clock.
var (
	bornHost  = netip.MustParseAddrPort("127.0.0.1:54321")
	storeHost = netip.MustParseAddrPort("127.0.0.1:10911")
)

const bornTimestampMs = 1_700_000_000_000

// baseMessage generates the message with the given ID. The same seed and ID always give the same
// message, so that a check can generate it again for comparison. The optional properties (delay,
// WAIT and padding) are left for c.message to add.
func (c *content) baseMessage(id messageID) *message.Message {
	// head seeds the random choices below. It also starts the body, so that a stored body reveals
	// its ID.
	var head [32]byte
	binary.BigEndian.PutUint64(head[:], c.seed)
	binary.BigEndian.PutUint32(head[workerAt:], id.Worker)
	binary.BigEndian.PutUint64(head[sequenceAt:], id.Sequence)
	source := rand.NewChaCha8(head)
	random := rand.New(source)

	sizes := bodySizes
	if c.large {
		sizes = sizes[:len(sizes)-1]
	}
	sizeRange := sizes[random.IntN(len(sizes))]
	minBytes, maxBytes := sizeRange[0], sizeRange[1]
	size := minBytes + random.IntN(maxBytes-minBytes+1)
	if round, _ := sessionOf(id.Worker); c.large && isBulkRound(round) {
		size = max(size, minBulkBodyBytes/largeScale)
	}
	body := make([]byte, size)
	binary.BigEndian.PutUint32(head[lengthAt:], uint32(len(body)*c.bodyScale()))
	copy(body, head[:bodyHeadBytes])
	_, _ = source.Read(body[bodyHeadBytes:]) // never fails
	body = bytes.Repeat(body, c.bodyScale()) // the scale is 1, except with Options.Large

	topic := topicName(random.IntN(topicCount))
	properties := randomProperties(random)
	queue := random.Int32N(queuesPerTopic)
	if c.expiry { // many queues, most of which are rarely written
		queue = int32(logUniform(random, expiryQueues))
	}
	return &message.Message{
		Topic:         topic,
		QueueID:       queue,
		Body:          body,
		Properties:    properties,
		BornTimestamp: bornTimestampMs,
		BornHost:      bornHost,
		StoreHost:     storeHost,
	}
}

// topicName returns the name of the topic with the given index. From firstLongTopic on, it is a
// retry topic whose name is padded to longTopicBytes.
func topicName(index int) string {
	name := "topic-" + strconv.Itoa(index)
	if index < firstLongTopic {
		return name
	}
	name = message.RetryTopicPrefix + name
	return name + strings.Repeat("v", longTopicBytes-len(name))
}

// randomProperties returns a unique key, two shared keys and a tag.
func randomProperties(random *rand.Rand) message.Properties {
	unique := fmt.Sprintf("%016X%016X", random.Uint64(), random.Uint64())
	keys := fmt.Sprintf("key-%d key-%d", random.IntN(sharedKeyCount), random.IntN(sharedKeyCount))
	tag := fmt.Sprintf("tag-%d", random.IntN(tagCount))
	return slices.Concat(
		property(message.PropertyUniqueKey, unique),
		property(message.PropertyKeys, keys),
		property(message.PropertyTags, tag),
	)
}

// property encodes one property of a message.
func property(name, value string) []byte { return []byte(name + "\x01" + value + "\x02") }

// idOf returns the ID in the head of a body. ok is false if the seed or the length there is wrong.
func (c *content) idOf(body []byte) (id messageID, ok bool) {
	if len(body) < bodyHeadBytes {
		return id, false
	}
	seed := binary.BigEndian.Uint64(body)
	length := binary.BigEndian.Uint32(body[lengthAt:])
	if seed != c.seed || length != uint32(len(body)) {
		return id, false
	}
	id.Worker = binary.BigEndian.Uint32(body[workerAt:])
	id.Sequence = binary.BigEndian.Uint64(body[sequenceAt:])
	return id, true
}

// traits are the optional features of a generated message.
type traits struct {
	delayLevel     int  // 0 if not delayed
	noWait         bool // the put does not wait for a sync
	longProperties bool // the properties span whole disk sectors
}

// traits chooses the optional features of a message from a hash of its ID. One message in 32 is
// delayed, one in 8 does not wait for a sync, and one in 8 has long properties. With
// Options.Expiry, no message is delayed.
func (c *content) traits(id messageID) (t traits) {
	hash := rand.NewPCG(c.seed^uint64(id.Worker)<<32, id.Sequence).Uint64()
	hashBytes := binary.LittleEndian.AppendUint64(nil, hash)
	delayRoll, levelRoll, waitRoll, longRoll := hashBytes[0], hashBytes[1], hashBytes[2], hashBytes[3]
	round, _ := sessionOf(id.Worker)
	if delayRoll%32 == 0 && !c.expiry {
		t.delayLevel = 1
		if hasRealDelays(c.seed, round) {
			t.delayLevel += int(levelRoll % 2) // level 1 or 2
		}
	}
	t.noWait = waitRoll%8 == 0
	t.longProperties = longRoll%8 == 0
	return t
}

// longProperty is a message property longer than two disk sectors. A power failure can lose a
// sector in its middle, which the body checksum does not cover.
var longProperty = property("padding", strings.Repeat("p", 1200))

// message generates the message with the given ID. The caller owns the result.
func (c *content) message(id messageID) *message.Message {
	m := c.baseMessage(id)
	t := c.traits(id)
	if t.longProperties {
		m.Properties = append(m.Properties, longProperty...)
	}
	if t.noWait {
		m.Properties = append(m.Properties, property(message.PropertyWait, "false")...)
	}
	if t.delayLevel > 0 {
		m.Properties = append(m.Properties, property(message.PropertyDelay, strconv.Itoa(t.delayLevel))...)
	}
	return m
}

// A kind says what a commit log record holds: an ordinary message, a delayed message that is
// waiting, or a delayed message that has been delivered.
type kind byte

const (
	kindPlain     kind = 'p' // a message without a delay
	kindScheduled kind = 'w' // a delayed message waiting in the schedule topic
	kindDelivered kind = 'd' // a delayed message after delivery to its real topic
)

// A storedRecord describes one record found in the commit log.
type storedRecord struct {
	ID          messageID
	Kind        kind
	Queue       engine.QueueName
	Offset      int64
	Size        int64
	QueueOffset int64
	StoreMs     int64
	Source      int64 // if delivered, the log offset of the record in the schedule topic
}

func (r storedRecord) end() int64 { return r.Offset + r.Size }

// verifyRecord finds the generated message that a commit log record holds. It returns an error if
// the record's queue, body or properties differ from that message.
func (c *content) verifyRecord(rec *message.Record) (storedRecord, error) {
	r := storedRecord{
		Kind:        kindPlain,
		Queue:       engine.QueueName{Topic: string(rec.Topic), ID: rec.QueueID},
		Offset:      rec.PhysicalOffset,
		Size:        int64(rec.Size),
		QueueOffset: rec.QueueOffset,
		StoreMs:     rec.StoreTimestamp,
		Source:      rec.PreparedOffset,
	}
	id, ok := c.idOf(rec.Body)
	if !ok {
		return r, fmt.Errorf("the record's body (%d bytes) matches no generated message", len(rec.Body))
	}
	r.ID = id
	want := c.message(r.ID)
	wantQueue := engine.QueueName{Topic: want.Topic, ID: want.QueueID}
	if t := c.traits(r.ID); t.delayLevel > 0 {
		// A delayed message is stored twice: in the schedule topic, and later in its real topic.
		r.Kind = kindDelivered
		if r.Queue.Topic == message.ScheduleTopic {
			r.Kind = kindScheduled
			// The schedule topic has one queue per delay level, and level 1 is queue 0.
			wantQueue = engine.QueueName{Topic: message.ScheduleTopic, ID: int32(t.delayLevel - 1)}
		}
	}
	// The store may append properties of its own to those that were put.
	addedProperties, keepsProperties := bytes.CutPrefix(rec.Properties, want.Properties)
	switch {
	case r.Queue != wantQueue:
		return r, fmt.Errorf("%v is in queue %v, but was put to queue %v", r.ID, r.Queue, wantQueue)
	case !bytes.Equal(rec.Body, want.Body):
		return r, fmt.Errorf("%v has a different body from the one that was put", r.ID)
	case !keepsProperties:
		return r, fmt.Errorf("%v has properties %q, but was put with %q", r.ID, rec.Properties, want.Properties)
	}
	for name := range message.Properties(addedProperties).All() {
		if !storeMayAdd(string(name), r.Kind) {
			return r, fmt.Errorf("%v has the unexpected property %s", r.ID, name)
		}
	}
	return r, nil
}

// storeMayAdd reports whether the store may add the named property to a record of the given kind.
func storeMayAdd(name string, k kind) bool {
	// Only a delayed message needs to record its destination.
	return k != kindPlain && (name == message.PropertyRealTopic || name == message.PropertyRealQueue)
}
