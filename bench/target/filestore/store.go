// Package filestore is the lab's configuration "file": a segmented log without mmap. It appends with
// pwrite, reads with pread and syncs with fdatasync.
//
// It does less work than the engine. It keeps its queues and keys in memory, computes no checksums,
// and cannot be reopened.
//
// It is also the example of a store in Go. store.go connects the log to [target.Serve], and is the
// file to adapt for your own library.
package filestore

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"commitlab/bench/machine"
	"commitlab/bench/target"
)

type store struct {
	log     *log
	sync    bool
	evictor *machine.Evictor // nil unless Setup.Evict is set
}

// Open creates a store in the empty directory setup.Dir. Pass it to [target.Serve].
func Open(setup target.Setup, events *target.Events) (target.Store, target.Opened, error) {
	opened := target.Opened{
		Store:       "log without mmap",
		Durability:  fmt.Sprintf("flushed every %v; cannot be reopened", flushInterval),
		Unsupported: []string{"dispatch"},
		Backlog:     true,
		Status:      setup.Evict,
	}
	if setup.Sync {
		opened.Durability = "on disk when acknowledged; cannot be reopened"
	}
	if len(setup.Settings) > 0 {
		return nil, opened, errors.New("this store has no settings")
	}
	s := &store{log: newLog(setup, events.Destroyed), sync: setup.Sync}
	if setup.Evict {
		s.evictor = machine.StartEvictor(setup.Dir, setup.MemoryBytes)
	}
	return s, opened, nil
}

func (s *store) Close() error {
	if s.evictor != nil {
		s.evictor.Stop()
	}
	return s.log.close()
}

// A worker handles the requests of one goroutine. It reuses its memory for each of them.
type worker struct {
	*store
	batch []target.Message
	body  []byte
}

func (s *store) Worker() func(request, reply *target.Frame) error {
	w := &worker{store: s}
	return w.handle
}

func (w *worker) handle(request, reply *target.Frame) (err error) {
	switch request.Op {
	case target.OpPut:
		err = w.put(request, reply)
	case target.OpGet:
		err = w.get(request, reply)
	case target.OpQuery:
		if e, ok := w.log.find(request.Payload); ok {
			err = w.addRecord(reply, e)
		}
	case target.OpDelete:
		reply.Position = w.log.deleteOldest(request.Position)
	case target.OpBacklog:
		reply.Position = w.log.unflushed()
	case target.OpStatus:
		reply.Payload, err = json.Marshal(w.evictor.Shortfalls())
	case target.OpHold, target.OpRelease:
		// A reader has its own copy of a message, so it holds nothing of the log.
	default:
		err = fmt.Errorf("%w: got %v, want a request to an open store", target.ErrProtocol, request.Op)
	}
	return err
}

// put appends the messages of a request. The reply gets the queue offset and the log position of
// the first one.
func (w *worker) put(request, reply *target.Frame) error {
	if request.Flags&target.Delayed != 0 {
		return errors.New("this store has no delayed messages")
	}
	w.batch = w.batch[:0]
	payload := request.Payload
	for range request.Count {
		m, rest, err := target.CutMessage(payload)
		if err != nil {
			return err
		}
		w.batch = append(w.batch, m)
		payload = rest
	}
	first, end, err := w.log.append(request.Queue, w.batch)
	if err != nil {
		return err
	}
	reply.Offset, reply.Position = first.offset, first.position
	if w.sync && request.Flags&target.NoWait == 0 {
		return w.log.flush(end)
	}
	return w.log.flush(end - w.log.maxUnflushed) // waits only if the disk has fallen behind
}

// get reads up to request.Count messages that have one of the tags in the request's payload. An
// empty payload accepts every tag. The reply gets the offset at which the next get starts.
func (w *worker) get(request, reply *target.Frame) error {
	var tags []uint64
	if len(request.Payload) > 0 {
		for tag := range strings.SplitSeq(string(request.Payload), "||") {
			tags = append(tags, hash([]byte(tag)))
		}
	}
	var entries []entry
	entries, reply.Offset = w.log.entriesFrom(request.Queue, request.Offset)
	for _, e := range entries {
		if reply.Count == request.Count {
			break
		}
		if tags == nil || slices.Contains(tags, e.tag) {
			if err := w.addRecord(reply, e); err != nil {
				return err
			}
		}
		reply.Offset++
	}
	return nil
}

// addRecord adds the message of e to the reply, unless it has been deleted.
func (w *worker) addRecord(reply *target.Frame, e entry) error {
	w.body = slices.Grow(w.body[:0], e.length)[:e.length]
	found, err := w.log.read(w.body, e.position)
	if found {
		reply.Payload = target.Record{Offset: e.offset, Body: w.body}.Append(reply.Payload)
		reply.Count++
	}
	return err
}
