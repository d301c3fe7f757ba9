package target

import (
	"encoding/binary"
	"fmt"
)

// An Op says what a frame asks for or reports. PROTOCOL.md describes the fields of each.
type Op uint8

// Requests of the generator. A reply has the Op and the ID of its request.
const (
	OpOpen Op = iota + 1
	OpPut
	OpGet
	OpQuery
	OpHold
	OpRelease
	OpDelete
	OpStatus
	OpBacklog
)

// Events that a store sends without a request.
const (
	OpArrived Op = iota + 16
	OpDestroyed
)

var opNames = map[Op]string{
	OpOpen:      "open",
	OpPut:       "put",
	OpGet:       "get",
	OpQuery:     "query",
	OpHold:      "hold",
	OpRelease:   "release",
	OpDelete:    "delete",
	OpStatus:    "status",
	OpBacklog:   "backlog",
	OpArrived:   "arrived",
	OpDestroyed: "destroyed",
}

func (o Op) String() string {
	if name, ok := opNames[o]; ok {
		return name
	}
	return fmt.Sprintf("operation %d", uint8(o))
}

func (o Op) known() bool {
	isRequest := o >= OpOpen && o <= OpBacklog
	return isRequest || o == OpArrived || o == OpDestroyed
}

// Flags modify a frame.
type Flags uint8

const (
	// Failed marks the reply to a request that failed. Its payload is the reason, as text.
	Failed Flags = 1 << iota
	// NoWait marks a put that need not wait for the disk, even if the store flushes synchronously.
	NoWait
	// Delayed marks a put whose message is delivered to its queue one second later.
	Delayed
	// Old marks a get of a lagging consumer, which the workers for old data must serve.
	Old
	// Busy marks a failed put that may succeed later. It does not end the filling of the log.
	Busy
)

// A Frame is one request, reply or event. On the wire, its fields are big-endian:
//
//	0        4    5       6       8       12   16       24         32        40     48
//	│ length │ op │ flags │ count │ queue │ id │ offset │ position │ service │ time │ payload …
//
// The length is that of the payload.
type Frame struct {
	Op       Op
	Flags    Flags
	Count    uint16 // number of messages
	Queue    uint32
	ID       uint32
	Offset   int64 // in the queue, counted in messages from 0
	Position int64 // in the log, counted in bytes from 0
	// ServiceNs is the duration of the call inside the store's process, and TimeNs is the time of
	// its end on any monotonic clock of that process.
	ServiceNs, TimeNs int64
	Payload           []byte
}

const (
	// HeaderBytes is the size of a frame without its payload.
	HeaderBytes = 48
	// MaxPayloadBytes is the size of the largest payload.
	MaxPayloadBytes = 64 << 20
)

var be = binary.BigEndian

// Failed reports whether f is the reply to a request that failed.
func (f *Frame) Failed() bool { return f.Flags&Failed != 0 }

// Append appends the encoding of f to b.
func (f *Frame) Append(b []byte) []byte {
	b = be.AppendUint32(b, uint32(len(f.Payload)))
	b = append(b, byte(f.Op), byte(f.Flags))
	b = be.AppendUint16(b, f.Count)
	b = be.AppendUint32(b, f.Queue)
	b = be.AppendUint32(b, f.ID)
	b = be.AppendUint64(b, uint64(f.Offset))
	b = be.AppendUint64(b, uint64(f.Position))
	b = be.AppendUint64(b, uint64(f.ServiceNs))
	b = be.AppendUint64(b, uint64(f.TimeNs))
	return append(b, f.Payload...)
}

// Decode sets f to the frame at the start of b, and returns the size of that frame. If the size
// exceeds len(b), the frame is incomplete and f is not valid. The payload points into b. The error
// wraps ErrProtocol if the bytes are not a frame.
func (f *Frame) Decode(b []byte) (size int, err error) {
	const lengthAndOpBytes = 5
	if len(b) < lengthAndOpBytes {
		return HeaderBytes, nil // incomplete; a frame has at least this size
	}
	length := be.Uint32(b)
	op := Op(b[4])
	if !op.known() || length > MaxPayloadBytes {
		return 0, fmt.Errorf("%w: want a frame, got the bytes %q", ErrProtocol, b[:min(len(b), HeaderBytes)])
	}
	size = HeaderBytes + int(length)
	if size > len(b) {
		return size, nil
	}
	*f = Frame{
		Op:        op,
		Flags:     Flags(b[5]),
		Count:     be.Uint16(b[6:]),
		Queue:     be.Uint32(b[8:]),
		ID:        be.Uint32(b[12:]),
		Offset:    int64(be.Uint64(b[16:])),
		Position:  int64(be.Uint64(b[24:])),
		ServiceNs: int64(be.Uint64(b[32:])),
		TimeNs:    int64(be.Uint64(b[40:])),
		Payload:   b[HeaderBytes:size],
	}
	return size, nil
}

// A Message is one message in the payload of a put. It is encoded as three lengths (1, 1 and 4
// bytes), followed by the key, the tag and the body.
type Message struct{ Key, Tag, Body []byte }

// Append appends the encoding of m to b.
func (m Message) Append(b []byte) []byte {
	b = append(b, byte(len(m.Key)), byte(len(m.Tag)))
	b = be.AppendUint32(b, uint32(len(m.Body)))
	b = append(b, m.Key...)
	b = append(b, m.Tag...)
	return append(b, m.Body...)
}

// CutMessage decodes the first message in the payload of a put. The results point into payload.
func CutMessage(payload []byte) (m Message, rest []byte, err error) {
	const keyAt = 6 // after the three lengths
	if len(payload) >= keyAt {
		keyBytes, tagBytes, bodyBytes := int(payload[0]), int(payload[1]), int(be.Uint32(payload[2:]))
		tagAt := keyAt + keyBytes
		bodyAt := tagAt + tagBytes
		end := bodyAt + bodyBytes
		if end <= len(payload) {
			m = Message{Key: payload[keyAt:tagAt], Tag: payload[tagAt:bodyAt], Body: payload[bodyAt:end]}
			return m, payload[end:], nil
		}
	}
	return m, nil, fmt.Errorf("%w: the last %d bytes of a put are not a whole message", ErrProtocol, len(payload))
}

// A Record is one message in the reply to a get or a query. It is encoded as its offset (8 bytes)
// and the length of its body (4 bytes), followed by the body.
type Record struct {
	Offset int64 // in the queue
	Body   []byte
}

// Append appends the encoding of r to b.
func (r Record) Append(b []byte) []byte {
	b = be.AppendUint64(b, uint64(r.Offset))
	b = be.AppendUint32(b, uint32(len(r.Body)))
	return append(b, r.Body...)
}

// CutRecord decodes the first record in the payload of a reply. The results point into payload.
func CutRecord(payload []byte) (r Record, rest []byte, err error) {
	const lengthAt, bodyAt = 8, 12
	if len(payload) >= bodyAt {
		end := bodyAt + int(be.Uint32(payload[lengthAt:]))
		if end <= len(payload) {
			r = Record{Offset: int64(be.Uint64(payload)), Body: payload[bodyAt:end]}
			return r, payload[end:], nil
		}
	}
	return r, nil, fmt.Errorf("%w: the last %d bytes of a reply are not a whole record", ErrProtocol, len(payload))
}

// Setup is the payload of the request OpOpen, encoded as JSON.
type Setup struct {
	Dir string `json:"dir"`
	// Queue number q is queue q % Queues of the topic "topic-<q / Queues>".
	Topics int `json:"topics"`
	Queues int `json:"queues"`
	// Sync makes a put wait until its messages are on disk.
	Sync      bool  `json:"sync"`
	FileBytes int64 `json:"file_bytes"`
	// MemoryBytes is the memory for the store and its page cache, or 0 if it is not limited.
	MemoryBytes int64 `json:"memory_bytes"`
	// Evict says that no cgroup enforces MemoryBytes, so the process must evict the old part of its
	// log from the page cache. It is set only for the built-in Go stores.
	Evict bool `json:"evict,omitempty"`
	// These are the numbers of threads for puts, for the gets of tailing consumers, and for all
	// other requests.
	PutWorkers  int `json:"put_workers"`
	TailWorkers int `json:"tail_workers"`
	OldWorkers  int `json:"old_workers"`
	// Settings are specific to the store. It must refuse a setting that it does not know.
	Settings map[string]string `json:"settings,omitempty"`
}

// Opened is the payload of the reply to OpOpen, encoded as JSON.
type Opened struct {
	Store string `json:"store"` // name and version
	// Durability says in a few words what an acknowledged message survives.
	Durability string `json:"durability"`
	// Settings are the values that the store uses, for the record of the run.
	Settings map[string]string `json:"settings,omitempty"`
	// Unsupported lists the operations that the store does not have: "dispatch", "lookup" or
	// "destroy". PROTOCOL.md says what each changes.
	Unsupported []string `json:"unsupported,omitempty"`
	// Status says that the store answers OpStatus.
	Status bool `json:"status,omitempty"`
	// Backlog says that the store answers OpBacklog.
	Backlog bool `json:"backlog,omitempty"`
	// Address, if not empty, is the HOST:PORT of a RocketMQ broker that takes the puts, gets and
	// queries.
	Address string `json:"address,omitempty"`
}
