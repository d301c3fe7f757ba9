package scenario

import (
	"context"
	"errors"
	"fmt"

	"commitlab/bench/measure"
	"commitlab/bench/workload"
	"commitlab/engine"
)

// lookup is the state shared by the scenarios that find messages by key and copy their records.
// Workers share the store and the message list read-only, and each has its own keyReader.
type lookup struct {
	filledStore
	readers []*keyReader // one per worker
}

// A keyQuery is a key to look up and the expected result.
type keyQuery struct {
	topic, key string
	offset     int64 // expected commit log offset; -1 if the key should not be found
}

// A keyReader looks up messages by key. It must be used by only one goroutine.
type keyReader struct {
	asked keyQuery
	sum   byte // keeps the compiler from removing the reads in take
	found engine.QueryResult
	copy  []byte // receives the last record found; nil to skip copying
}

func newKeyReader(body workload.Sizes) *keyReader {
	return &keyReader{copy: make([]byte, body.Max()+recordRoomBytes)}
}

// recordRoomBytes is the most by which a generated record can exceed the size of its body.
const recordRoomBytes = 4 << 10

// errWrongResult is wrapped by errors which report that the store returned incorrect data.
var errWrongResult = errors.New("the store returned a wrong result")

// take makes q the next query and loads its topic and key into the CPU cache. A real caller would
// have just received the key, so cache misses on it should not be timed.
func (r *keyReader) take(q keyQuery) {
	for i := range len(q.key) {
		r.sum ^= q.key[i]
	}
	for i := range len(q.topic) {
		r.sum ^= q.topic[i]
	}
	r.asked = q
}

// find looks up a key, copies the record and returns its physical offset, or -1 if the key is not
// found.
func (r *keyReader) find(s *engine.Store, topic, key string) (offset int64, err error) {
	if err := s.Query(&r.found, engine.Query{Topic: topic, Key: key, Limit: 1}); err != nil {
		return 0, err
	}
	offset = -1
	if len(r.found.Messages) > 0 {
		m := &r.found.Messages[0]
		copy(r.copy, m.Bytes())
		offset = m.PhysicalOffset
	}
	r.found.Release()
	return offset, nil
}

// check looks up the key of q and returns an error unless it leads to the expected offset.
func (r *keyReader) check(s *engine.Store, q keyQuery) error {
	offset, err := r.find(s, q.topic, q.key)
	if err == nil && offset != q.offset {
		err = fmt.Errorf("%w: key %s was found at offset %d, want %d (-1 means not found)", errWrongResult, q.key, offset, q.offset)
	}
	return err
}

// Setup fills the store.
func (l *lookup) Setup(ctx context.Context) error {
	if err := l.fill(ctx); err != nil {
		return err
	}
	for range l.spec.Writers {
		l.readers = append(l.readers, newKeyReader(l.data.Spec().Body))
	}
	return nil
}

func (l *lookup) keyQuery(i int) keyQuery {
	m := &l.put[i]
	return keyQuery{topic: m.topic, key: m.key, offset: m.offset}
}

// A keyLookup looks up one key per operation. The key is chosen in Prepare, so that the random
// access to the list of all messages is not timed.
type keyLookup struct {
	lookup
	choose chooser
}

type chooser func(*lookup, *keyReader, *measure.Worker) keyQuery

func newKeyLookup(spec Spec, choose chooser) *keyLookup {
	return &keyLookup{lookup: lookup{filledStore: filledStore{spec: spec}}, choose: choose}
}

// Prepare chooses the next key to look up.
func (k *keyLookup) Prepare(w *measure.Worker) {
	r := k.readers[w.ID]
	r.take(k.choose(&k.lookup, r, w))
}

// Op looks up the chosen key and copies its record.
func (k *keyLookup) Op(w *measure.Worker) error {
	r := k.readers[w.ID]
	return r.check(k.store, r.asked)
}

// chooseUniform chooses the key of a stored message uniformly at random.
func chooseUniform(l *lookup, _ *keyReader, w *measure.Worker) keyQuery {
	return l.keyQuery(w.Rand.IntN(len(l.put)))
}

// chooseMiss chooses a key that was never stored but has the same length as the stored keys.
func chooseMiss(l *lookup, r *keyReader, w *measure.Worker) keyQuery {
	q := l.keyQuery(w.Rand.IntN(len(l.put)))
	q.key, q.offset = "-"+q.key[1:], -1
	return q
}
