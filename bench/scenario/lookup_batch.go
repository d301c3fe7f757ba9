package scenario

import (
	"fmt"
	"math"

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
	queries [batchKeys]engine.KeyQuery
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
		b.queries[i].Topic, b.queries[i].Key, b.offsets[i] = r.asked.topic, r.asked.key, r.asked.offset
	}
}

// Op asks for the keys, copies the answers, and observes the share of one key as a lookup.
func (l *batchLookup) Op(w *measure.Worker) error {
	r, b, start := l.readers[w.ID], &l.batches[w.ID], w.Now()
	err := l.store.QueryBatch(b.queries[:], 1, 0, math.MaxInt64)
	for i := range b.queries {
		q := &b.queries[i]
		if offset := r.consume(q.Messages); err == nil && offset != b.offsets[i] {
			err = fmt.Errorf("%w: key %s led to offset %d, want %d", errAnswer, q.Key, offset, b.offsets[i])
		}
	}
	if err == nil {
		w.Observe(opLookup, (w.Now()-start)/batchKeys)
	}
	return err
}
