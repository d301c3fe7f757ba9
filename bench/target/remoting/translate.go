package remoting

import (
	"bytes"
	"cmp"
	"math"
	"time"

	"commitlab/bench/target"
)

// longPoll is how long the broker may hold a pull for which there is no message. It checks this
// only every 5 s. RocketMQ's consumers allow 15 s, for which Stop would have to wait.
const longPoll = time.Second

// appendSend appends the request for a put to b.
func (c *Broker) appendSend(b []byte, put *target.Frame) []byte {
	code, properties, body := codeSend, c.properties[:0], c.batch[:0]
	for rest := put.Payload; len(rest) > 0; {
		var m target.Message
		m, rest, _ = target.CutMessage(rest) // the generator has encoded it
		if properties = appendProperty(properties[:0], "UNIQ_KEY", m.Key); len(m.Tag) > 0 {
			properties = appendProperty(properties, "TAGS", m.Tag)
		}
		if put.Count == 1 {
			body = m.Body
		} else {
			body = appendBatched(body, m.Body, properties)
			code, properties, c.batch = codeSendBatch, properties[:0], body
		}
	}
	if put.Flags&target.NoWait != 0 {
		properties = appendProperty(properties, "WAIT", []byte("false"))
	} else {
		properties = appendProperty(properties, "WAIT", []byte("true"))
	}
	if put.Flags&target.Delayed != 0 {
		properties = appendProperty(properties, "DELAY", []byte("1"))
	}
	c.properties = properties

	topic, queue := c.locate(put)
	r := begin(b, code, put.ID, 0)
	r.text("a", c.groups[0]) // the producer's group
	r.text("b", topic)
	r.text("c", topic) // the template for a missing topic; with this one, a late send creates nothing
	r.number("d", int64(c.Queues))
	r.number("e", queue)
	r.number("f", 0) // system flag
	r.number("g", time.Now().UnixMilli())
	r.number("h", 0) // user flag
	r.text("i", string(properties))
	if code == codeSendBatch {
		r.text("m", "true")
	}
	return r.end(body)
}

// appendPull appends the request for a get to b.
func (c *Broker) appendPull(b []byte, get *target.Frame) []byte {
	const commit, suspend, subscription = 1, 2, 4
	flag := int64(commit | subscription)
	if get.Flags&target.Old == 0 {
		flag |= suspend
	}
	topic, queue := c.locate(get)
	r := begin(b, codePull, get.ID, 0)
	r.text("consumerGroup", c.groups[get.Position])
	r.text("topic", topic)
	r.number("queueId", queue)
	r.number("queueOffset", get.Offset)
	r.number("commitOffset", get.Offset)
	r.number("maxMsgNums", int64(get.Count))
	r.number("sysFlag", flag)
	r.number("suspendTimeoutMillis", longPoll.Milliseconds())
	r.text("subscription", cmp.Or(string(get.Payload), "*"))
	r.text("expressionType", "TAG")
	r.number("subVersion", 0)
	return r.end(nil)
}

// appendQuery appends the request for a query to b.
func (c *Broker) appendQuery(b []byte, query *target.Frame) []byte {
	topic, _ := c.locate(query)
	r := begin(b, codeQuery, query.ID, 0)
	r.text("topic", topic)
	r.text("key", string(query.Payload))
	r.number("maxNum", 32) // the index compares only hashes, so there may be other messages
	r.number("beginTimestamp", 0)
	r.number("endTimestamp", math.MaxInt64)
	return r.end(nil)
}

func (c *Broker) locate(f *target.Frame) (topic string, queue int64) {
	return c.topics[int(f.Queue)/c.Queues], int64(int(f.Queue) % c.Queues)
}

// A call is what the client remembers of a request.
type call struct {
	op    target.Op // 0 if the ID is free
	queue uint32
	bytes int    // of a put
	key   string // of a query
}

// translate sets reply to the frame that a response to the call stands for. It reuses the memory of
// the payload.
func (c call) translate(r *response, reply *target.Frame) (err error) {
	*reply = target.Frame{Op: c.op, Queue: c.queue, ID: r.ID, Payload: reply.Payload[:0]}
	switch code := r.Code; {
	case c.op == target.OpPut && code == codeSuccess:
		reply.Offset = r.Fields.QueueOffset
		reply.Position, err = r.position()
	case c.op == target.OpGet && (code == codeSuccess || code == codePullNotFound || code == codePullRetry || code == codePullMoved):
		reply.Offset = r.Fields.NextOffset
		err = addRecords(reply, r.body, "")
	case c.op == target.OpQuery && (code == codeSuccess || code == codeQueryNotFound):
		err = addRecords(reply, r.body, c.key)
	default:
		reply.Flags, reply.Payload = target.Failed, append(reply.Payload, r.failure()...)
		if r.busy() {
			reply.Flags |= target.Busy
		}
	}
	return err
}

// addRecords adds the records in a response's body to a reply. With a key, it adds only the first
// that has this key.
func addRecords(reply *target.Frame, body []byte, key string) error {
	for len(body) > 0 && (key == "" || reply.Count == 0) {
		record, trailer, rest, err := cutRecord(body)
		if err != nil {
			return err
		}
		if body = rest; bytes.Contains(trailer, []byte(key)) {
			reply.Payload = record.Append(reply.Payload)
			reply.Count++
		}
	}
	return nil
}
