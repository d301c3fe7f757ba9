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
	batch       []message.Message
	getResult   engine.GetResult
	queryResult engine.QueryResult
	filters     map[string]engine.Filter // by the payload of a get
}

func (s *store) Worker() func(request, reply *target.Frame) error {
	// An empty expression means no filter.
	w := &worker{store: s, filters: map[string]engine.Filter{"": nil}}
	return w.handle
}

// handle passes a request to the engine and fills in the reply.
func (w *worker) handle(request, reply *target.Frame) (err error) {
	if int(request.Queue) >= len(w.topics)*int(w.queuesPerTopic) {
		return fmt.Errorf("%w: got queue %d, want one below %d",
			target.ErrProtocol, request.Queue, len(w.topics)*int(w.queuesPerTopic))
	}
	topic := w.topics[request.Queue/w.queuesPerTopic]
	queueID := int32(request.Queue % w.queuesPerTopic)
	switch request.Op {
	case target.OpPut:
		return w.put(topic, queueID, request, reply)
	case target.OpGet:
		filter := w.filter(request.Payload)
		err = w.engine.Get(&w.getResult, topic, queueID, request.Offset, int(request.Count), filter)
		if _, missed := errors.AsType[*engine.MissedError](err); missed {
			err = nil // the generator sees the gap in reply.Offset
		}
		reply.Offset = w.getResult.Next
		copyRecords(reply, &w.getResult.Result)
	case target.OpQuery:
		err = w.engine.Query(&w.queryResult, engine.Query{Topic: topic, Key: unsafeString(request.Payload), Limit: 1})
		copyRecords(reply, &w.queryResult.Result)
	case target.OpHold, target.OpRelease: // a reader has copies, and holds no file
	case target.OpDelete:
		reply.Position, err = w.engine.DeleteOldest(request.Position)
	case target.OpBacklog:
		log := w.engine.Snapshot().CommitLog
		reply.Position = max(log.AppendedOffset-log.FlushedOffset, 0) // the unflushed bytes
	case target.OpStatus:
		reply.Payload, err = w.shortfallsJSON()
	default:
		err = fmt.Errorf("%w: got %v, want a request to an open store", target.ErrProtocol, request.Op)
	}
	return err
}

// put decodes and appends the messages of a request. The reply gets the queue offset and the log
// position of the first message.
func (w *worker) put(topic string, queueID int32, request, reply *target.Frame) (err error) {
	// Resize the batch without clearing it, to reuse the memory of each message's properties.
	w.batch = slices.Grow(w.batch[:0], int(request.Count))[:request.Count]
	rest := request.Payload
	bornMs := time.Now().UnixMilli()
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
			BornTimestamp: bornMs,
			Properties:    properties,
			Body:          m.Body,
		}
	}
	first, err := w.putBatch()
	if err != nil {
		return putFailure(err)
	}
	reply.Offset = first.QueueOffset
	reply.Position = first.PhysicalOffset
	return nil
}

// putBatch appends the messages in w.batch, and returns the result for the first one.
func (w *worker) putBatch() (engine.PutResult, error) {
	if len(w.batch) == 1 {
		return w.engine.Put(&w.batch[0])
	}
	results, err := w.engine.PutBatch(w.batch)
	if err != nil {
		return engine.PutResult{}, err
	}
	return results[0], nil
}

// putFailure prepares the error of a put for the reply. It removes the engine's prefix, such as
// "put: ", because the generator takes the text before the first colon as the reason. It adds
// target.ErrBusy to an overload or a flush timeout, after which a put may be retried.
func putFailure(err error) error {
	if cause := errors.Unwrap(err); cause != nil {
		err = cause
	}
	if errors.Is(err, engine.ErrOverloaded) || errors.Is(err, engine.ErrFlushTimeout) {
		return fmt.Errorf("%w: %w", err, target.ErrBusy)
	}
	return err
}

// appendProperties appends the properties that RocketMQ's client would give a message.
func appendProperties(p message.Properties, m target.Message, flags target.Flags) (_ message.Properties, err error) {
	addIf := func(wanted bool, name, value string) {
		if wanted && err == nil { // add nothing after the first error
			p, err = message.AppendProperty(p, name, value)
		}
	}
	addIf(len(m.Key) > 0, message.PropertyUniqueKey, unsafeString(m.Key))
	addIf(len(m.Tag) > 0, message.PropertyTags, unsafeString(m.Tag))
	addIf(flags&target.NoWait != 0, message.PropertyWait, "false")
	addIf(flags&target.Delayed != 0, message.PropertyDelay, "1") // delay level 1: one second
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

// copyRecords copies the messages of a result to a reply.
func copyRecords(reply *target.Frame, r *engine.Result) {
	reply.Count = uint16(len(r.Messages))
	for i := range r.Messages {
		reply.Payload = target.Record{Offset: r.Messages[i].QueueOffset, Body: r.Messages[i].Body}.Append(reply.Payload)
	}
}

// unsafeString returns b as a string without a copy. The string is valid only until b changes.
func unsafeString(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
