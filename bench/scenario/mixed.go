package scenario

import (
	"context"
	"errors"
	"strings"
	"time"

	"commitlab/bench/measure"
	"commitlab/engine"
	"commitlab/engine/message"
)

// A mixer writes and reads concurrently. Messages are put and dispatched, a tail reader consumes
// each queue, and every lookupEvery puts a worker looks up one of its earlier messages by key.
//
//	worker         put ─────► log ─► queues ─► tail reader of each queue
//	               lookup ◄───────── index
//
// Each operation records the tail readers' latest times, puts a message, and sometimes looks one
// up.
type mixer struct {
	*appender
	lookups []*keySampler // one per worker
	tails   *tailReaders
}

// A keySampler keeps a sample of one worker's keys and looks them up.
type keySampler struct {
	*keyReader
	puts  uint64
	known sample[known]
}

// known is a message that can be looked up by key once it has been dispatched.
type known struct {
	keyQuery
	end int64 // commit log offset of the end of the record
}

// lookupEvery is the number of puts per lookup in the mixed scenario.
const lookupEvery = 16

func newMixer(spec Spec) measure.Instance {
	spec.Workload.UniqueKeys = true
	return &mixer{appender: newAppender(spec)}
}

// Setup opens the store, puts one message, starts the tail readers, and waits until that message
// has been indexed and read.
func (m *mixer) Setup(ctx context.Context) error {
	if err := m.appender.Setup(ctx); err != nil {
		return err
	}
	err := awaitDispatch(ctx, m.store)
	if err == nil {
		m.tails = followTails(m.store, m.spec.Workload)
		err = m.tails.await(ctx, 1)
	}
	if err != nil {
		return errors.Join(err, m.Close())
	}
	writer := m.writers[0]
	first := writer.written.kept[0]
	for range m.writers {
		l := &keySampler{keyReader: newKeyReader(m.spec.Workload.Body), known: newSample[known]()}
		l.remember(writer.generator.At(first.sequence), first.physicalOffset, first.physicalOffset)
		m.lookups = append(m.lookups, l)
	}
	return nil
}

// Op puts the worker's next message.
func (m *mixer) Op(w *measure.Worker) error {
	writer, l := m.writers[w.ID], m.lookups[w.ID]
	m.tails.gets.observe(w)
	if err := m.tails.failure.get(); err != nil {
		return err
	}
	start := w.Now()
	r, err := m.append(w)
	if err != nil {
		return err
	}
	w.Observe(opAppend, w.Now()-start)
	if l.puts++; l.puts%lookupEvery != 1 {
		return nil
	}
	l.remember(writer.generator.At(writer.last.sequence), r.PhysicalOffset, r.End())
	return l.lookUp(w, m.store)
}

// remember offers a message to the sample from which lookups are drawn.
func (l *keySampler) remember(m *message.Message, offset, end int64) {
	key, _ := m.Properties.Get(message.PropertyUniqueKey)
	l.known.offer(known{keyQuery{topic: m.Topic, key: string(key), offset: offset}, end})
}

// lookUp looks up a random sampled message. If that message has not been dispatched yet, it uses
// the first one, which Setup has waited for.
func (l *keySampler) lookUp(w *measure.Worker, s *engine.Store) error {
	k := &l.known.kept[w.Rand.IntN(len(l.known.kept))]
	if k.end > s.Dispatched() {
		k = &l.known.kept[0]
	}
	q := k.keyQuery
	q.key = strings.Clone(q.key) // a real caller would have the key in the CPU cache
	start := w.Now()
	if err := l.check(s, q); err != nil {
		return err
	}
	w.Observe(opLookup, w.Now()-start)
	return nil
}

// tailTimeout is how long Verify waits for the tail readers to catch up.
const tailTimeout = 10 * time.Second

// Verify checks that the tail readers have received every message, and compares a sample of the
// commit log with the generated workload.
func (m *mixer) Verify(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, tailTimeout)
	defer cancel()
	err := awaitDispatch(ctx, m.store)
	if err == nil {
		err = m.tails.await(ctx, m.store.Snapshot().CommitLog.Appends)
	}
	return errors.Join(err, m.appender.Verify(ctx))
}

// Close stops the tail readers and closes the store.
func (m *mixer) Close() error {
	if m.tails != nil {
		m.tails.stop()
	}
	return m.appender.Close()
}
