package scenario

import (
	"fmt"

	"commitlab/bench/measure"
	"commitlab/engine"
)

// batchKeys is how many keys one operation of lookup_batch asks for.
const batchKeys = 16

// batchLookup finds several messages by key with one call, and copies them.
type batchLookup struct {
	lookup
	batches []keyBatch // by worker
}

// keyBatch is the next queries of a worker, and the offsets that they must lead to.
type keyBatch struct {
	queries [batchKeys]engine.Query
	offsets [batchKeys]int64
}

func newBatchLookup(spec Spec) measure.Instance {
	return &batchLookup{lookup: lookup{filled: filled{spec: spec}}, batches: make([]keyBatch, spec.Writers)}
}

// Prepare chooses the next keys, each with equal chance.
func (l *batchLookup) Prepare(w *measure.Worker) {
	r, b := l.readers[w.ID], &l.batches[w.ID]
	for i := range b.queries {
		r.take(chooseUniform(&l.lookup, r, w))
		b.queries[i], b.offsets[i] = engine.Query{Topic: r.asked.topic, Key: r.asked.key, Limit: 1}, r.asked.offset
	}
}

// Op asks for the keys, copies the answers, and observes the share of one key as a lookup.
func (l *batchLookup) Op(w *measure.Worker) error {
	r, b, start := l.readers[w.ID], &l.batches[w.ID], w.Now()
	err := l.store.Query(&r.found, b.queries[:]...)
	found := r.found.Messages
	for i := range b.queries {
		offset := int64(-1)
		if len(found) > 0 && found[0].QueryIndex == i {
			offset, found = r.consume(&found[0]), found[1:]
		}
		if err == nil && offset != b.offsets[i] {
			err = fmt.Errorf("%w: key %s led to offset %d, want %d", errAnswer, b.queries[i].Key, offset, b.offsets[i])
		}
	}
	r.found.Release()
	if err == nil {
		w.Observe(opLookup, (w.Now()-start)/batchKeys)
	}
	return err
}
