package scenario

import (
	"context"
	"fmt"
	"strings"

	"commitlab/bench/measure"
)

// baselineMap measures the lowest possible cost of a lookup by key. It finds the record's offset in
// a Go map and copies the record as the lookup scenario does.
type baselineMap struct {
	keyLookup
	places map[string]int64 // commit log offset by key
}

func newBaselineMap(spec Spec) measure.Instance {
	return &baselineMap{keyLookup: *newKeyLookup(spec, chooseUniform)}
}

// Setup fills the store and the map.
func (b *baselineMap) Setup(ctx context.Context) error {
	if err := b.lookup.Setup(ctx); err != nil {
		return err
	}
	b.places = make(map[string]int64, len(b.put))
	for i := range b.put {
		b.places[b.put[i].key] = b.put[i].offset
	}
	return nil
}

// Prepare chooses the next key.
func (b *baselineMap) Prepare(w *measure.Worker) {
	b.keyLookup.Prepare(w)
	q := &b.readers[w.ID].asked
	q.key = strings.Clone(q.key) // a real caller's key would not share memory with the map
}

// Op looks up the chosen key and copies its record.
func (b *baselineMap) Op(w *measure.Worker) error {
	r := b.readers[w.ID]
	offset, ok := b.places[r.asked.key]
	if !ok || offset != r.asked.offset {
		return fmt.Errorf("%w: key %s", errWrongResult, r.asked.key)
	}
	view, err := b.store.At(offset)
	if err != nil {
		return err
	}
	copy(r.copy, view.Bytes())
	view.Release()
	return nil
}
