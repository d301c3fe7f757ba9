package main

import (
	"bytes"
	"errors"
	"fmt"
	"sync/atomic"

	"commitlab/bench/measure"
	"commitlab/bench/workload"
	"commitlab/engine/fsutil"
	"commitlab/engine/message"
)

// target holds the state that all scenarios share: the store and a record of what was put into it.
type target struct {
	plan *plan
	store
	generators []*workload.Generator // one per worker

	// These fields are written by one appender at a time.
	last, batches atomic.Uint64 // the last position, and the number of appends
	stored        atomic.Int64  // total bytes of all bodies
}

// scenario returns the implementation of the plan's scenario.
func (t *target) scenario() (measure.Instance, error) {
	switch t.plan.Scenario {
	case "append", "append_sync":
		return &appender{target: t}, nil
	case "get":
		return &getter{target: t}, nil
	case "lookup":
		return &lookup{target: t}, nil
	case "recover_killed":
		return &restarter{target: t}, nil
	}
	return nil, fmt.Errorf("unsupported scenario %s: want append, append_sync, get, lookup or recover_killed", t.plan.Scenario)
}

// fillRecords and fillBytes limit the size of a batch while a store is filled during setup.
const fillRecords, fillBytes = 1024, 1 << 20

// create opens a new store and fills it with size bytes of worker 0's messages. On error it closes
// the store.
func (t *target) create(size int64) (err error) {
	if t.store, err = t.plan.open(); err != nil {
		return err
	}
	for id := range t.plan.Workers {
		t.generators = append(t.generators, t.plan.data.Generator(id))
	}
	for size > 0 && err == nil {
		var batch []record
		for until := max(size-fillBytes, 0); size > until && len(batch) < fillRecords; {
			m := t.generators[0].Next()
			batch = append(batch, record{unique: bytes.Clone(uniqueKey(m)), body: bytes.Clone(m.Body)})
			size -= int64(max(len(m.Body), 1))
		}
		err = t.commit(batch)
	}
	if err == nil {
		err = t.flush()
	}
	if c, ok := t.store.(compacter); ok && err == nil && t.plan.settings.cacheBytes > 0 {
		err = c.compact()
	}
	return t.closeIf(err)
}

// uniqueKey returns the message's unique key, or nil if the workload has none.
func uniqueKey(m *message.Message) []byte {
	key, _ := m.Properties.Get(message.PropertyUniqueKey)
	return key
}

// closeIf closes the store if err is not nil, and returns err joined with any error from closing.
func (t *target) closeIf(err error) error {
	if err != nil {
		err = errors.Join(err, t.Close())
	}
	return err
}

// commit assigns positions to the records and appends them. It must not be called concurrently.
func (t *target) commit(batch []record) error {
	last, size := t.last.Load(), 0
	for i := range batch {
		last++
		batch[i].position = last
		size += len(batch[i].body)
	}
	if err := t.append(batch); err != nil {
		return fmt.Errorf("append at position %d: %w", batch[0].position, err)
	}
	t.last.Store(last)
	t.batches.Add(1)
	t.stored.Add(int64(size))
	return nil
}

// compare reads all records and compares them with the workload.
func (t *target) compare() error {
	position := uint64(0)
	generators, next := map[int]*workload.Generator{}, map[int]uint64{} // by worker
	err := t.read(position+1, endOfLog, func(body []byte) error {
		position++
		worker, sequence, ok := t.plan.data.Identify(body)
		if !ok {
			return fmt.Errorf("position %d: cannot identify a message from its %d bytes (bodies need at least 24)", position, len(body))
		}
		if generators[worker] == nil {
			generators[worker], next[worker] = t.plan.data.Generator(worker), sequence
		}
		if !bytes.Equal(body, generators[worker].At(next[worker]).Body) {
			return fmt.Errorf("position %d differs from message %d of worker %d", position, next[worker], worker)
		}
		next[worker]++
		return nil
	})
	if err == nil && position != t.last.Load() {
		err = fmt.Errorf("the log ends at position %d, want %d", position, t.last.Load())
	}
	return err
}

// Storage implements measure.StorageSource.
func (t *target) Storage() measure.Storage {
	s := measure.Storage{Stored: t.stored.Load(), Held: t.stored.Load()}
	if onDisk, err := fsutil.Allocated(t.plan.settings.dir); err == nil {
		s.OnDisk = onDisk
	}
	return s
}

// Counters implements measure.CounterSource.
func (t *target) Counters() any {
	return object{"messages": t.last.Load(), "batches": t.batches.Load()}
}
