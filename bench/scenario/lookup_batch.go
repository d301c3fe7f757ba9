package scenario

import (
	"fmt"

	"commitlab/bench/measure"
	"commitlab/engine"
)

// batchKeys is the number of keys in each call of the lookup_batch scenario.
const batchKeys = 16

// A batchLookup looks up several keys with one Query call and copies the records.
type batchLookup struct {
	lookup
	batches []keyBatch // one per worker
}

// A keyBatch holds a worker's next queries and the commit log offsets that they should return.
type keyBatch struct {
	queries [batchKeys]engine.Query
	offsets [batchKeys]int64
}

func newBatchLookup(spec Spec) measure.Instance {
	return &batchLookup{lookup: lookup{filledStore: filledStore{spec: spec}}, batches: make([]keyBatch, spec.Writers)}
}

// Prepare chooses the next batch of keys uniformly at random.
func (l *batchLookup) Prepare(w *measure.Worker) {
	r, b := l.readers[w.ID], &l.batches[w.ID]
	for i := range b.queries {
		r.take(chooseUniform(&l.lookup, r, w))
		b.queries[i], b.offsets[i] = engine.Query{Topic: r.asked.topic, Key: r.asked.key, Limit: 1}, r.asked.offset
	}
}

// Op looks up the batch and copies the records. It records the average time per key as the lookup
// operation.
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
			err = fmt.Errorf("%w: key %s was found at offset %d, want %d (-1 means not found)", errWrongResult, b.queries[i].Key, offset, b.offsets[i])
		}
	}
	r.found.Release()
	if err == nil {
		w.Observe(opLookup, (w.Now()-start)/batchKeys)
	}
	return err
}
