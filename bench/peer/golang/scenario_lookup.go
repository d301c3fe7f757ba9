package main

import (
	"bytes"
	"context"
	"fmt"

	"commitlab/bench/measure"
)

// lookup implements the scenario lookup. Each body is stored directly under its unique key.
type lookup struct {
	*target
	finder
	keys    [][]byte // indexed by sequence number
	queries []*query // one per worker
}

type query struct {
	sequence  uint64
	key, body []byte
	keep      visitor // copies the result into body
}

// Setup fills the store and looks up every key once to warm its cache.
func (l *lookup) Setup(context.Context) error {
	if err := l.create(l.plan.MaxBytes); err != nil {
		return err
	}
	if l.finder, _ = l.store.(finder); l.finder == nil {
		return l.closeIf(fmt.Errorf("%s does not support lookup by key", l.plan.library))
	}
	for sequence := range l.last.Load() {
		l.keys = append(l.keys, bytes.Clone(uniqueKey(l.generators[0].At(sequence))))
	}
	for range l.plan.Workers {
		q := &query{}
		q.keep = func(body []byte) error {
			q.body = append(q.body[:0], body...)
			return nil
		}
		l.queries = append(l.queries, q)
	}
	return l.closeIf(l.compareEvery(1))
}

// Prepare chooses a key outside of the measured time.
func (l *lookup) Prepare(w *measure.Worker) {
	q := l.queries[w.ID]
	q.sequence = w.Rand.Uint64N(uint64(len(l.keys)))
	q.key = append(q.key[:0], l.keys[q.sequence]...)
}

// Op looks up the key that Prepare chose and copies the message.
func (l *lookup) Op(w *measure.Worker) error {
	q := l.queries[w.ID]
	if err := l.find(q.key, q.keep); err != nil {
		return fmt.Errorf("key %s: %w", q.key, err)
	}
	if _, sequence, ok := l.plan.data.Identify(q.body); !ok || sequence != q.sequence {
		return fmt.Errorf("key %s did not return message %d", q.key, q.sequence)
	}
	return nil
}

// Verify compares a sample of the stored messages with the workload.
func (l *lookup) Verify(context.Context) error { return l.compareEvery(64) }

func (l *lookup) compareEvery(step int) error {
	q := l.queries[0]
	for i := 0; i < len(l.keys); i += step {
		if err := l.find(l.keys[i], q.keep); err != nil {
			return fmt.Errorf("key %s: %w", l.keys[i], err)
		}
		if !bytes.Equal(q.body, l.generators[0].At(uint64(i)).Body) {
			return fmt.Errorf("key %s: the body differs from message %d", l.keys[i], i)
		}
	}
	return nil
}
