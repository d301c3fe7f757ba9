package generator

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// A fakeBroker speaks as much of RocketMQ's remoting protocol as single puts, gets and queries
// need. It shares no code with the client.
type fakeBroker struct {
	listener net.Listener
	// onSend, if not nil, is called for each send with mu held. It returns nil to store the
	// message.
	onSend func(filling bool) *fakeHeader

	mu      sync.Mutex
	conns   []*net.TCPConn
	ignored int                     // the first connections, which get no more responses
	names   map[string]bool         // of the topics and groups that exist
	queues  map[string][]fakeRecord // by topic and queue ID
}

type fakeHeader struct {
	Code   int               `json:"code"`
	ID     int               `json:"opaque"`
	Flag   int               `json:"flag"`
	Remark string            `json:"remark,omitempty"`
	Fields map[string]string `json:"extFields,omitempty"`
}

type fakeRecord struct {
	key, tag string
	encoded  []byte
}

var be = binary.BigEndian

// listen returns a broker that accepts connections, but reads none until serve is called.
func listen(t *testing.T) *fakeBroker {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	b := &fakeBroker{listener: listener, names: map[string]bool{}, queues: map[string][]fakeRecord{}}
	t.Cleanup(func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.exit()
	})
	return b
}

// These three methods are the faults of a broker. The caller must hold mu.

func (b *fakeBroker) fallSilent() { b.ignored = len(b.conns) }

func (b *fakeBroker) reset() {
	for _, conn := range b.conns {
		_, _ = conn.SetLinger(0), conn.Close()
	}
}

func (b *fakeBroker) exit() {
	_ = b.listener.Close()
	b.reset()
}

// leftovers returns the number of topics and groups that exist.
func (b *fakeBroker) leftovers() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.names)
}

func (b *fakeBroker) serve() {
	for number := 0; ; number++ {
		conn, err := b.listener.Accept()
		if err != nil {
			return
		}
		b.mu.Lock()
		b.conns = append(b.conns, conn.(*net.TCPConn))
		b.mu.Unlock()
		go b.read(conn, number)
	}
}

func (b *fakeBroker) read(conn net.Conn, number int) {
	defer conn.Close()
	for prefix := make([]byte, 8); ; {
		if _, err := io.ReadFull(conn, prefix); err != nil {
			return
		}
		rest, headerBytes := make([]byte, be.Uint32(prefix)-4), be.Uint32(prefix[4:])
		var request fakeHeader
		if _, err := io.ReadFull(conn, rest); err != nil || json.Unmarshal(rest[:headerBytes], &request) != nil {
			return
		}
		respond := func() {
			b.mu.Lock()
			response, body := b.answer(request, rest[headerBytes:])
			silent := number < b.ignored || request.Flag != 0 // a one-way request
			b.mu.Unlock()
			response.ID, response.Flag = request.ID, 1
			if !silent {
				header, _ := json.Marshal(response)
				lengths := be.AppendUint32(be.AppendUint32(nil, uint32(4+len(header)+len(body))), uint32(len(header)))
				_, _ = conn.Write(slices.Concat(lengths, header, body))
			}
		}
		if request.Code == 11 { // a pull is held for a moment, and later requests overtake it
			time.AfterFunc(2*time.Millisecond, respond)
		} else {
			respond()
		}
	}
}

func (b *fakeBroker) answer(request fakeHeader, body []byte) (response fakeHeader, _ []byte) {
	switch f := request.Fields; request.Code {
	case 26:
		return response, []byte("flushDiskType=ASYNC_FLUSH\nsecretKey=" + brokerSecret)
	case 17:
		b.names["topic "+f["topic"]] = true
	case 215:
		delete(b.names, "topic "+f["topic"])
	case 200:
		var group struct{ GroupName string }
		_ = json.Unmarshal(body, &group)
		b.names["group "+group.GroupName] = true
	case 207:
		delete(b.names, "group "+f["groupName"])
	case 310:
		return b.store(f, body), nil
	case 11:
		return b.pull(f)
	case 12:
		for _, queue := range b.queues {
			if i := slices.IndexFunc(queue, func(r fakeRecord) bool { return r.key == f["key"] }); i >= 0 {
				return response, queue[i].encoded
			}
		}
		response.Code = 22
	}
	return response, nil
}

func (b *fakeBroker) store(f map[string]string, body []byte) fakeHeader {
	properties := map[string]string{}
	for property := range strings.SplitSeq(f["i"], "\x02") {
		name, value, _ := strings.Cut(property, "\x01")
		properties[name] = value
	}
	if !b.names["topic "+f["b"]] {
		return fakeHeader{Code: 17}
	}
	if b.onSend != nil {
		if response := b.onSend(properties["WAIT"] == "false"); response != nil {
			return *response
		}
	}
	queue := f["b"] + "/" + f["e"]
	offset, record := len(b.queues[queue]), slices.Concat(make([]byte, 88), body, []byte(f["i"]))
	be.PutUint32(record, uint32(len(record)))
	be.PutUint64(record[20:], uint64(offset))
	be.PutUint32(record[84:], uint32(len(body)))
	b.queues[queue] = append(b.queues[queue], fakeRecord{properties["UNIQ_KEY"], properties["TAGS"], record})
	// Other clients have filled most of the log.
	fields := map[string]string{"queueOffset": strconv.Itoa(offset), "msgId": fmt.Sprintf("%032X", 1<<50)}
	return fakeHeader{Fields: fields}
}

func (b *fakeBroker) pull(f map[string]string) (response fakeHeader, body []byte) {
	if !b.names["group "+f["consumerGroup"]] {
		return fakeHeader{Code: 26}, nil
	}
	queue, tags := b.queues[f["topic"]+"/"+f["queueId"]], strings.Split(f["subscription"], "||")
	offset, _ := strconv.Atoi(f["queueOffset"])
	for end := min(offset+32, len(queue)); offset < end; offset++ {
		if tags[0] == "*" || slices.Contains(tags, queue[offset].tag) {
			body = append(body, queue[offset].encoded...)
		}
	}
	response.Fields = map[string]string{"nextBeginOffset": strconv.Itoa(offset)}
	if len(body) == 0 {
		response.Code = 19
	}
	return response, body
}
