package torture

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"

	"commitlab/bench/internal/configs"
	"commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/enginetest"
	"commitlab/engine/message"
)

const fixtureFileBytes = 16 << 10

// A fixture is a test store on which a repair is run and killed. It includes the list
// of the store's acknowledged messages. The older half of the messages has expired, including all
// messages of one topic.
type fixture struct {
	dir      string
	options  engine.Options // with which it was written
	messages []fixtureMessage
	logMin   int64 // log offset of the first record that has not expired
}

type fixtureMessage struct {
	engine.QueueName
	engine.PutResult
	body []byte
	key  string
}

// operatorOptions returns the options with which a fixture is repaired. They deliberately omit the
// fixture's file sizes, which an operator may not know.
func operatorOptions() engine.Options {
	o := engine.Options{Logger: slog.New(slog.DiscardHandler)}
	o.DelayLevels = "1h 2h"
	return configs.IgnoreDiskUsage(o)
}

// writeFixture replaces dir with a new store of random messages: first expired ones, then recent
// and delayed ones. It also corrupts one queue entry and one index item.
func writeFixture(dir string, rng *rand.Rand) (*fixture, error) {
	f := &fixture{dir: dir}
	options := operatorOptions()
	options.CommitLogFileBytes = fixtureFileBytes
	options.ConsumeQueueFileBytes = 400
	options.ConsumeQueueExtFileBytes = 1000
	options.IndexSlots = 50
	options.IndexItems = 150
	options.ConsumeQueueExt = rng.IntN(2) == 1
	f.options = options
	if err := errors.Join(os.RemoveAll(dir), f.openAndPut(options, rng, "old", "kept", "other")); err != nil {
		return nil, err
	}
	f.logMin = f.messages[len(f.messages)-1].PhysicalOffset/fixtureFileBytes*fixtureFileBytes + fixtureFileBytes
	if err := f.openAndPut(options, rng, "kept", "other", message.ScheduleTopic); err != nil {
		return nil, err
	}
	for base := int64(0); base < f.logMin; base += fixtureFileBytes {
		if err := os.Remove(logFile(dir, base)); err != nil {
			return nil, err
		}
	}
	return f, f.corrupt(options)
}

// corrupt gives the repair command something to fix. It overwrites the tags code of a queue entry
// and the key hash of an index item. Open detects neither change.
func (f *fixture) corrupt(o engine.Options) error {
	const (
		tagsCodeAt       = 12
		indexHeaderBytes = 40
		indexSlotBytes   = 4
		indexItemBytes   = 20
	)
	indexFiles, err := filepath.Glob(filepath.Join(f.dir, "index", "*"))
	if err != nil {
		return err
	}
	// Choose a recent message, because the entries of expired ones are not checked.
	var m fixtureMessage
	for _, candidate := range f.messages[:len(f.messages)-10] {
		if candidate.Topic == "kept" {
			m = candidate
		}
	}
	entryAt := m.QueueOffset * queueEntryBytes
	inFile := entryAt % o.ConsumeQueueFileBytes
	queueFile := filepath.Join(f.dir, "consumequeue", m.Topic, fmt.Sprint(m.ID), fileName(entryAt-inFile))
	item, itemsPerFile := len(f.messages)-10, o.IndexItems-1 // item 0 of each file is unused
	itemAt := int64(indexHeaderBytes + o.IndexSlots*indexSlotBytes + (1+item%itemsPerFile)*indexItemBytes)
	return errors.Join(
		overwrite(queueFile, inFile+tagsCodeAt, []byte("\x00corrupt")),
		overwrite(indexFiles[item/itemsPerFile], itemAt, []byte("\x00bad")),
	)
}

// openAndPut opens the store and appends messages to two queues of each topic. Messages for the
// schedule topic are put as delayed messages.
func (f *fixture) openAndPut(o engine.Options, rng *rand.Rand, topics ...string) error {
	s, err := engine.Open(f.dir, o)
	if err != nil {
		return err
	}
	for i := range 150 + rng.IntN(150) {
		queue := engine.QueueName{Topic: topics[i%len(topics)], ID: int32(i % 2)}
		if err := f.putOne(s, queue, rng); err != nil {
			return errors.Join(err, s.Close())
		}
	}
	return s.Close()
}

// putOne puts a message of random size with a key of its own, and adds it to the list.
func (f *fixture) putOne(s *engine.Store, queue engine.QueueName, rng *rand.Rand) (err error) {
	key := fmt.Sprint("key", len(f.messages))
	body := bytes.Repeat([]byte(key), 1+rng.IntN(60))
	m := message.Message{Topic: queue.Topic, QueueID: queue.ID, Body: body}
	m.Properties, err = m.Properties.Set(message.PropertyKeys, key)
	if err != nil {
		return err
	}
	if queue.Topic == message.ScheduleTopic {
		// The store itself moves a message with delay level n+1 to queue n of the schedule topic.
		m.Topic = "kept"
		m.Properties, err = m.Properties.Set(message.PropertyDelay, fmt.Sprint(queue.ID+1))
		if err != nil {
			return err
		}
	}
	result, err := s.Put(&m)
	if err != nil {
		return err
	}
	f.messages = append(f.messages, fixtureMessage{QueueName: queue, PutResult: result, body: body, key: key})
	return nil
}

func overwrite(path string, at int64, b []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(b, at)
	return errors.Join(err, f.Close())
}

// check opens the store after a repair was killed, and checks that the repair took full effect.
func (f *fixture) check(ctx context.Context, v *violations, counts *Checks) error {
	o := operatorOptions()
	if exists(enginetest.Layout(f.dir).ConsumeQueueExtDir()) {
		o.ConsumeQueueExt = true
	}
	s, err := engine.Open(f.dir, o)
	if err != nil {
		v.failf("cannot open the store: %v", err)
		return nil
	}
	if got, want := s.Options(), f.options; got.ConsumeQueueFileBytes != want.ConsumeQueueFileBytes || got.IndexItems != want.IndexItems {
		v.failf("queue files have %d bytes and index files %d items, want %d and %d",
			got.ConsumeQueueFileBytes, got.IndexItems, want.ConsumeQueueFileBytes, want.IndexItems)
	}
	logMin := s.Snapshot().CommitLog.MinOffset
	if logMin != f.logMin {
		v.failf("the commit log starts at offset %d, want %d", logMin, f.logMin)
	}
	unindexed := f.checkMessages(v, counts, s, logMin)
	if err := s.Close(); err != nil {
		v.failf("cannot close the store: %v", err)
	}
	report, err := audit.Verify(ctx, f.dir, audit.Options{})
	if err != nil {
		return err
	}
	counts.Audits++
	if !report.Clean() || unindexed > 0 {
		v.failf("the killed command left the store partly changed: %d messages are not found by key; problems found by the file audit: %v",
			unindexed, report.Faults)
	}
	return nil
}

// checkMessages checks that every message at or after the given log offset can be read from its
// queue. It also checks the next offset of every queue. It returns the number of messages that a
// query by key does not find.
func (f *fixture) checkMessages(v *violations, counts *Checks, s *engine.Store, logMin int64) (unindexed int) {
	nextOffsets := make(map[engine.QueueName]int64)
	for _, m := range f.messages {
		nextOffsets[m.QueueName] = m.QueueOffset + 1 // expired messages count too
		if m.PhysicalOffset < logMin {
			continue
		}
		var got engine.GetResult
		err := s.Get(&got, m.Topic, m.ID, m.QueueOffset, 1, nil)
		intact := len(got.Messages) == 1 &&
			got.Messages[0].PhysicalOffset == m.PhysicalOffset &&
			bytes.Equal(got.Messages[0].Body, m.body)
		if err != nil || !intact {
			v.failf("queue %v does not return the expected message at queue offset %d: status %v, error %v",
				m.QueueName, m.QueueOffset, got.Status, err)
		}
		var found engine.QueryResult
		err = s.Query(&found, engine.Query{Topic: m.Topic, Key: m.key, Limit: 1})
		if err != nil || len(found.Messages) != 1 {
			unindexed++
		}
		counts.ByQueue++
		counts.ByKey++
	}
	for q, want := range nextOffsets {
		if _, got := s.QueueBounds(q.Topic, q.ID); got != want {
			v.failf("the next offset of queue %v is %d, want %d", q, got, want)
		}
	}
	return unindexed
}
