// Gostore shows how to measure a Go library with target.Serve. The library here is a single file
// that only grows. Replace the bodies of put and get with calls of yours.
package main

import (
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"commitlab/bench/target"
)

func main() {
	if err := target.Serve(os.Stdin, os.Stdout, open); err != nil {
		log.Fatal(err)
	}
}

type store struct {
	file *os.File

	mu     sync.Mutex
	end    int64     // guarded by mu
	queues [][]entry // guarded by mu; an entry never changes
}

// An entry locates the body of a message in the file.
type entry struct {
	position int64
	length   int
	tag      string
}

func open(setup target.Setup, _ *target.Events) (target.Store, target.Opened, error) {
	opened := target.Opened{
		Store:       "Go example",
		Durability:  "never flushed; cannot be reopened",
		Unsupported: []string{"dispatch", "lookup", "destroy"},
	}
	if setup.Sync || len(setup.Settings) > 0 {
		return nil, opened, errors.New("this store has no synchronous flush and no settings")
	}
	file, err := os.Create(filepath.Join(setup.Dir, "log"))
	if err != nil {
		return nil, opened, err
	}
	return &store{file: file, queues: make([][]entry, setup.Topics*setup.Queues)}, opened, nil
}

func (s *store) Worker() func(request, reply *target.Frame) error {
	return func(request, reply *target.Frame) error {
		switch request.Op {
		case target.OpPut:
			return s.put(request, reply)
		case target.OpGet:
			return s.get(request, reply)
		}
		return fmt.Errorf("this store has no %v", request.Op)
	}
}

// put appends the messages of a request. The reply gets the queue offset and the log position of
// the first one.
func (s *store) put(request, reply *target.Frame) error {
	if request.Flags&target.Delayed != 0 {
		return errors.New("this store has no delayed messages")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	reply.Offset = int64(len(s.queues[request.Queue]))
	reply.Position = s.end
	payload := request.Payload
	for range request.Count {
		m, rest, err := target.CutMessage(payload)
		if err != nil {
			return err
		}
		if _, err := s.file.WriteAt(m.Body, s.end); err != nil {
			return err
		}
		s.queues[request.Queue] = append(s.queues[request.Queue], entry{s.end, len(m.Body), string(m.Tag)})
		s.end += int64(len(m.Body))
		payload = rest
	}
	return nil
}

// get reads up to request.Count messages that have one of the tags in the request's payload. An
// empty payload accepts every tag. The reply gets the offset at which the next get starts.
func (s *store) get(request, reply *target.Frame) error {
	s.mu.Lock()
	queue := s.queues[request.Queue]
	s.mu.Unlock()
	tags := strings.Split(string(request.Payload), "||")
	reply.Offset = request.Offset
	for ; reply.Offset < int64(len(queue)) && reply.Count < request.Count; reply.Offset++ {
		e := queue[reply.Offset]
		if len(request.Payload) > 0 && !slices.Contains(tags, e.tag) {
			continue
		}
		body := make([]byte, e.length)
		if _, err := s.file.ReadAt(body, e.position); err != nil {
			return err
		}
		reply.Payload = target.Record{Offset: reply.Offset, Body: body}.Append(reply.Payload)
		reply.Count++
	}
	return nil
}

func (s *store) Close() error { return s.file.Close() }
