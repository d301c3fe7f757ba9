package enginestore

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"commitlab/bench/internal/configs"
	"commitlab/bench/machine"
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
	queuesPerTopic uint32
	requested      []string           // the techniques that the settings select explicitly
	missingAtOpen  []result.Shortfall // what the engine cannot report itself
	finishProfiles func() error
	evictor        *machine.Evictor // nil unless Setup.Evict is set

	mu             sync.Mutex
	lastTechniques map[string]engine.Technique // guarded by mu; as of the last OpStatus, or nil before it
}

// forever is a retention time that no run reaches.
const forever = 10 * 365 * 24 * time.Hour

// open opens the engine for a setup, and prepares to record profiles on request.
func open(setup target.Setup, events *target.Events) (target.Store, target.Opened, error) {
	s := &store{queuesPerTopic: uint32(setup.Queues)}
	s.requested = techniquesIn(setup.Settings)
	for i := range setup.Topics {
		s.topics = append(s.topics, "topic-"+strconv.Itoa(i))
	}
	o, err := s.options(setup, events)
	if err != nil {
		return nil, target.Opened{}, err
	}
	s.missingAtOpen, err = probeHugePages(setup.Dir, o)
	if err != nil {
		return nil, target.Opened{}, fmt.Errorf("test for huge pages: %w", err)
	}
	s.engine, err = engine.Open(setup.Dir, o)
	if err != nil {
		return nil, target.Opened{}, err
	}
	s.finishProfiles, err = profileOnSignal()
	if err != nil {
		return nil, target.Opened{}, errors.Join(err, s.engine.Close())
	}
	if setup.Evict {
		s.evictor = machine.StartEvictor(filepath.Join(setup.Dir, "commitlog"), setup.MemoryBytes)
	}
	return s, openedReply(s.engine.Options()), nil
}

// options returns the engine's options for a setup, with callbacks that send the events. Deletion
// by age is turned off, because the generator decides when files are deleted.
func (s *store) options(setup target.Setup, events *target.Events) (engine.Options, error) {
	// The engine numbers the queues within each topic, but events number them across all topics.
	firstQueueByTopic := make(map[string]uint32)
	for i, topic := range s.topics {
		firstQueueByTopic[topic] = uint32(i) * s.queuesPerTopic
	}
	deletions := &deletionTimer{onDeleted: events.Destroyed, workByFile: make(map[int64]time.Duration)}
	o := engine.Options{
		CommitLogFileBytes: setup.FileBytes,
		MemoryBytes:        setup.MemoryBytes,
		FileReserved:       forever,
		OnDestroy:          deletions.addPhase,
		OnArrived: func(topic message.Topic, queueID int32, offset int64) {
			// Ignore the internal topic in which delayed messages wait.
			if first, ok := firstQueueByTopic[string(topic)]; ok {
				queueEnd := offset + 1
				events.Arrived(first+uint32(queueID), queueEnd)
			}
		},
	}
	o = configs.IgnoreDiskUsage(o)
	if setup.Sync {
		o.Flush = engine.FlushSync
	}
	if err := setOptions(&o, setup.Settings); err != nil {
		return o, err
	}
	// Fill in the defaults now. Otherwise the sizes of queue and index files would depend on the
	// volume that holds the store.
	return o.Resolve()
}

// openedReply returns the reply to the request to open a store, given the options in use.
func openedReply(o engine.Options) target.Opened {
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

// durability says in words which failures an acknowledged message survives with the options o.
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

// shortfallsJSON returns a JSON list of the engine's techniques, such as mlock, that are not in
// effect.
//
// Huge pages and prefaulting may fail while the generator fills the log at full speed, and still
// work during the measurement. The first call just saves their counters, and does not list them.
func (s *store) shortfallsJSON() ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	shortfalls := append([]result.Shortfall{}, s.missingAtOpen...) // so that JSON has [] instead of null
	currentTechniques := map[string]engine.Technique{}
	for _, t := range s.engine.Techniques() {
		currentTechniques[t.Name] = t
		dependsOnRate := t.Name == engine.TechniqueHugePages || t.Name == engine.TechniquePrefaulting
		if dependsOnRate {
			isFirstCall := s.lastTechniques == nil
			t.InEffect = isFirstCall || workedSince(s.lastTechniques[t.Name], t)
		}
		if !t.InEffect {
			shortfalls = append(shortfalls, result.Shortfall{Feature: t.Name, Reason: t.Reason, Remedy: t.Remedy})
		}
	}
	if s.lastTechniques != nil {
		shortfalls = append(shortfalls, s.unusedTechniques(currentTechniques)...)
	}
	s.lastTechniques = currentTechniques
	if s.evictor != nil {
		shortfalls = append(shortfalls, s.evictor.Shortfalls()...)
	}
	return json.Marshal(shortfalls)
}

// workedSince reports whether a technique has passed at least half of the engine's checks between
// two moments. There may be no such check, so the technique must also have worked at some time.
func workedSince(before, now engine.Technique) bool {
	return now.Worked > 0 && now.Worked-before.Worked >= now.Failed-before.Failed
}

// unusedTechniques lists the requested techniques that the load has given the engine no reason to use.
func (s *store) unusedTechniques(now map[string]engine.Technique) (unused []result.Shortfall) {
	// Only a store that prefaults just ahead of its writer checks its pages all the time.
	o := s.engine.Options()
	checksPages := o.Populate == engine.PopulateWindow && !o.WarmUp && !o.MemoryLock
	for _, name := range s.requested {
		switch name {
		case engine.TechniqueHugePages, engine.TechniquePrefaulting:
			t := now[name]
			alwaysFailed := t.Failed > 0 && t.Worked == 0 // and is listed with that reason
			if checksPages && t == s.lastTechniques[name] && !alwaysFailed {
				unused = append(unused, result.Shortfall{Feature: name, Reason: "the store wrote too little", Remedy: "raise --rate"})
			}
		case engine.TechniqueDirectIO:
			if _, used := now[name]; !used {
				unused = append(unused, result.Shortfall{Feature: name, Reason: "no backlog exceeded the memory", Remedy: "lower --memory"})
			}
		}
	}
	return unused
}

// Close writes the profiles and closes the engine, even if the profiles could not be written.
func (s *store) Close() error {
	if s.evictor != nil {
		s.evictor.Stop()
	}
	err := s.finishProfiles()
	return errors.Join(err, s.engine.Close())
}
