package enginestore

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/target"
	"commitlab/engine"
	"commitlab/engine/message"
)

// Serve runs the engine behind the protocol of package target, until its input ends.
func Serve(in io.Reader, out io.Writer) error { return target.Serve(in, out, open) }

// A store implements target.Store.
type store struct {
	engine         *engine.Store
	topics         []string
	queues         uint32 // per topic
	finishProfiles func() error

	mu         sync.Mutex
	held       map[uint32]engine.View      // guarded by mu; by the ID of the request
	techniques map[string]engine.Technique // guarded by mu; as of the last status, or nil before it
}

// forever is a retention time that no run reaches.
const forever = 10 * 365 * 24 * time.Hour

func open(setup target.Setup, events *target.Events) (target.Store, target.Opened, error) {
	s := &store{queues: uint32(setup.Queues), held: make(map[uint32]engine.View)}
	for i := range setup.Topics {
		s.topics = append(s.topics, "topic-"+strconv.Itoa(i))
	}
	o, err := s.options(setup, events)
	if err != nil {
		return nil, target.Opened{}, err
	}
	s.engine, err = engine.Open(setup.Dir, o)
	if err != nil {
		return nil, target.Opened{}, err
	}
	s.finishProfiles, err = awaitProfiles()
	if err != nil {
		return nil, target.Opened{}, errors.Join(err, s.engine.Close())
	}
	return s, describe(s.engine.Options()), nil
}

// options returns the engine's options for a setup, with callbacks that send the events.
func (s *store) options(setup target.Setup, events *target.Events) (engine.Options, error) {
	firstQueues := make(map[string]uint32)
	for i, topic := range s.topics {
		firstQueues[topic] = uint32(i) * s.queues
	}
	deletions := &deletionTimer{done: events.Destroyed, work: make(map[int64]time.Duration)}
	o := engine.Options{
		CommitLogFileBytes:       setup.FileBytes,
		MemoryBytes:              setup.MemoryBytes,
		FileReserved:             forever,
		DisableCleanFileForcibly: true,
		OnDestroy:                deletions.add,
		OnArrived: func(topic message.Topic, queueID int32, offset int64) {
			if first, ok := firstQueues[string(topic)]; ok { // otherwise a delayed message that is not due
				events.Arrived(first+uint32(queueID), offset+1)
			}
		},
	}
	if setup.Sync {
		o.Flush = engine.FlushSync
	}
	if err := apply(&o, setup.Settings); err != nil {
		return o, err
	}
	return o.Resolve() // so that the sizes of queue and index files do not depend on the volume
}

// describe returns the reply to the request to open a store, given the options in use.
func describe(o engine.Options) target.Opened {
	opened := target.Opened{
		Store:      "commitlab engine",
		Durability: durability(o),
		Settings:   settingsOf(o),
		Status:     true,
		Backlog:    true,
	}
	if o.DisableIndex {
		opened.Unsupported = []string{string(result.Lookup)}
	}
	return opened
}

func durability(o engine.Options) string {
	switch {
	case o.Flush == engine.FlushSync:
		return "on disk when acknowledged"
	case o.SyncPath == engine.SyncPwrite:
		return fmt.Sprintf("lost in a crash of the process until written, every %v; flushed every %v",
			o.CommitInterval, o.FlushInterval)
	}
	return fmt.Sprintf("survives a crash of the process; flushed every %v", o.FlushInterval)
}

// status returns the techniques that are not in effect, as JSON. Those that depend on the write
// rate are evaluated for the time since the previous call, because the fill is faster than the
// steps.
func (s *store) status() ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	missing := []result.Shortfall{}
	now := map[string]engine.Technique{}
	for _, t := range s.engine.Techniques() {
		now[t.Name] = t
		dependsOnRate := t.Name == engine.TechniqueHugePages || t.Name == engine.TechniquePrefaulting
		if dependsOnRate {
			before := s.techniques[t.Name]
			mostlyWorked := t.Failed-before.Failed <= t.Worked-before.Worked
			t.InEffect = s.techniques == nil || mostlyWorked
		}
		if !t.InEffect {
			missing = append(missing, result.Shortfall{What: t.Name, Reason: t.Reason, Remedy: t.Remedy})
		}
	}
	s.techniques = now
	return json.Marshal(missing)
}

func (s *store) Close() error {
	err := s.finishProfiles()
	for _, view := range s.held {
		view.Release()
	}
	return errors.Join(err, s.engine.Close())
}

func (s *store) hold(id uint32, position int64) error {
	view, err := s.engine.At(position)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held[id] = view
	return nil
}

func (s *store) release(id uint32) error {
	s.mu.Lock()
	view, ok := s.held[id]
	delete(s.held, id)
	s.mu.Unlock()
	if !ok {
		return fmt.Errorf("no record is held with the ID %d", id)
	}
	view.Release()
	return nil
}
