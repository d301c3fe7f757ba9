package enginestore

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unsafe"

	"commitlab/bench/target"
	"commitlab/engine"
	"commitlab/engine/message"
)

// A worker handles the requests of one goroutine. It reuses its memory for each of them.
type worker struct {
	*store
	batch   []message.Message
	got     engine.GetResult
	found   engine.QueryResult
	filters map[string]engine.Filter // by the payload of a get
}

func (s *store) Worker() func(request, reply *target.Frame) error {
	w := &worker{store: s, filters: map[string]engine.Filter{"": nil}}
	return w.handle
}

func (w *worker) handle(request, reply *target.Frame) (err error) {
	if int(request.Queue) >= len(w.topics)*int(w.queues) {
		return fmt.Errorf("%w: got queue %d, want one below %d",
			target.ErrProtocol, request.Queue, len(w.topics)*int(w.queues))
	}
	topic := w.topics[request.Queue/w.queues]
	queueID := int32(request.Queue % w.queues)
	switch request.Op {
	case target.OpPut:
		return w.put(topic, queueID, request, reply)
	case target.OpGet:
		err = w.engine.Get(&w.got, topic, queueID, request.Offset, int(request.Count), w.filter(request.Payload))
		reply.Offset = w.got.Next
		moveRecords(reply, &w.got.Result)
	case target.OpQuery:
		err = w.engine.Query(&w.found, engine.Query{Topic: topic, Key: borrow(request.Payload), Limit: 1})
		moveRecords(reply, &w.found.Result)
	case target.OpHold:
		err = w.hold(request.ID, request.Position)
	case target.OpRelease:
		err = w.release(request.ID)
	case target.OpDelete:
		reply.Position, err = w.engine.DeleteOldest(request.Position)
	case target.OpBacklog:
		log := w.engine.Snapshot().CommitLog
		reply.Position = max(log.AppendedOffset-log.FlushedOffset, 0)
	case target.OpStatus:
		reply.Payload, err = w.status()
	default:
		err = fmt.Errorf("%w: got %v, want a request to an open store", target.ErrProtocol, request.Op)
	}
	return err
}

func (w *worker) put(topic string, queueID int32, request, reply *target.Frame) (err error) {
	w.batch = slices.Grow(w.batch[:0], int(request.Count))[:request.Count]
	rest := request.Payload
	born := time.Now().UnixMilli()
	for i := range w.batch {
		var m target.Message
		m, rest, err = target.CutMessage(rest)
		if err != nil {
			return err
		}
		properties, err := appendProperties(w.batch[i].Properties[:0], m, request.Flags)
		if err != nil {
			return err
		}
		w.batch[i] = message.Message{
			Topic:         topic,
			QueueID:       queueID,
			BornTimestamp: born,
			Properties:    properties,
			Body:          m.Body,
		}
	}
	var first engine.PutResult
	if len(w.batch) == 1 {
		first, err = w.engine.Put(&w.batch[0])
	} else {
		var all []engine.PutResult
		all, err = w.engine.PutBatch(w.batch)
		if err == nil {
			first = all[0]
		}
	}
	reply.Offset = first.QueueOffset
	reply.Position = first.PhysicalOffset
	return markBusy(err)
}

// markBusy adds target.ErrBusy to the error of a put that only ran out of time.
func markBusy(err error) error {
	if errors.Is(err, engine.ErrOverloaded) || errors.Is(err, engine.ErrFlushTimeout) {
		return fmt.Errorf("%w: %w", err, target.ErrBusy)
	}
	return err
}

// appendProperties appends the properties that RocketMQ's client would give a message.
func appendProperties(p message.Properties, m target.Message, flags target.Flags) (_ message.Properties, err error) {
	add := func(wanted bool, name, value string) {
		if wanted && err == nil {
			p, err = message.AppendProperty(p, name, value)
		}
	}
	add(len(m.Key) > 0, message.PropertyUniqueKey, borrow(m.Key))
	add(len(m.Tag) > 0, message.PropertyTags, borrow(m.Tag))
	add(flags&target.NoWait != 0, message.PropertyWait, "false")
	add(flags&target.Delayed != 0, message.PropertyDelay, "1")
	return p, err
}

// filter returns the filter for an expression such as "tag-0||tag-1".
func (w *worker) filter(expression []byte) engine.Filter {
	f, ok := w.filters[string(expression)]
	if !ok {
		f = engine.Tags(strings.Split(string(expression), "||")...)
		w.filters[string(expression)] = f
	}
	return f
}

// moveRecords copies the messages of a result to a reply, and releases the result.
func moveRecords(reply *target.Frame, r *engine.Result) {
	reply.Count = uint16(len(r.Messages))
	for i := range r.Messages {
		reply.Payload = target.Record{Offset: r.Messages[i].QueueOffset, Body: r.Messages[i].Body}.Append(reply.Payload)
	}
	r.Release()
}

// borrow returns b as a string without a copy, for a call that does not keep it.
func borrow(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
