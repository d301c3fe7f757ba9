package scenario

import (
	"context"
	"errors"
	"fmt"

	"commitlab/bench/measure"
	"commitlab/bench/workload"
	"commitlab/engine"
)

// lookup finds messages by key and copies the records, which the store has compared
// with their key.
//
// Concurrency: the store and the messages are shared and only read; each worker has
// a reader of its own.
type lookup struct {
	filled
	readers []*keyReader // by worker
}

// question is a key and the record that it must lead to.
type question struct {
	topic, key string
	offset     int64 // of the record; -1 if there is none
}

// keyReader asks a store for messages by key. Owned by one goroutine.
type keyReader struct {
	asked question
	sum   byte // see take
	found engine.QueryResult
	copy  []byte // the last record found; nothing is copied if it has no room
}

func newKeyReader(body workload.Sizes) *keyReader {
	return &keyReader{copy: make([]byte, body.Max()+recordRoomBytes)}
}

// recordRoomBytes is how much larger than its body a record of a workload may be.
const recordRoomBytes = 4 << 10

// errAnswer is wrapped by errors about a store that returned something wrong.
var errAnswer = errors.New("wrong answer")

// take makes q the next question and reads its bytes: the caller of a store has just
// got the key from somewhere, so the store need not wait for the generator's memory.
func (r *keyReader) take(q question) {
	for i := range len(q.key) {
		r.sum ^= q.key[i]
	}
	for i := range len(q.topic) {
		r.sum ^= q.topic[i]
	}
	r.asked = q
}

// find looks a key up, copies the record and returns its physical offset; -1 if
// there is none.
func (r *keyReader) find(s *engine.Store, topic, key string) (offset int64, err error) {
	if err := s.Query(&r.found, engine.Query{Topic: topic, Key: key, Limit: 1}); err != nil {
		return 0, err
	}
	offset = -1
	if len(r.found.Messages) > 0 {
		offset = r.consume(&r.found.Messages[0])
	}
	r.found.Release()
	return offset, nil
}

// consume copies a record and returns its physical offset.
func (r *keyReader) consume(m *engine.StoredMessage) (offset int64) {
	copy(r.copy, m.Bytes())
	return m.PhysicalOffset
}

// answer looks the key of a question up and compares the offset.
func (r *keyReader) answer(s *engine.Store, q question) error {
	offset, err := r.find(s, q.topic, q.key)
	if err == nil && offset != q.offset {
		err = fmt.Errorf("%w: key %s led to offset %d, want %d", errAnswer, q.key, offset, q.offset)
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

func (l *lookup) question(i int) question {
	m := &l.put[i]
	return question{topic: m.topic, key: m.key, offset: m.offset}
}

// keyLookup is a lookup of keys that a chooser chooses. The choice is not part of the
// operation: it goes to a random place in a list of all messages.
type keyLookup struct {
	lookup
	choose chooser
}

type chooser func(*lookup, *keyReader, *measure.Worker) question

func newKeyLookup(spec Spec, choose chooser) *keyLookup {
	return &keyLookup{lookup: lookup{filled: filled{spec: spec}}, choose: choose}
}

// Prepare chooses the next question.
func (k *keyLookup) Prepare(w *measure.Worker) {
	r := k.readers[w.ID]
	r.take(k.choose(&k.lookup, r, w))
}

// Op asks the question and copies the answer.
func (k *keyLookup) Op(w *measure.Worker) error {
	r := k.readers[w.ID]
	return r.answer(k.store, r.asked)
}

// chooseUniform chooses a stored message, each with equal chance.
func chooseUniform(l *lookup, _ *keyReader, w *measure.Worker) question {
	return l.question(w.Rand.IntN(len(l.put)))
}

// chooseMiss chooses a key that was never stored, as long as the others.
func chooseMiss(l *lookup, r *keyReader, w *measure.Worker) question {
	q := l.question(w.Rand.IntN(len(l.put)))
	q.key, q.offset = "-"+q.key[1:], -1
	return q
}
