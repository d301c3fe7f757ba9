package torture

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"commitlab/engine"
	"commitlab/engine/audit"
	"commitlab/engine/enginetest"
	"commitlab/engine/message"
)

const (
	topicToDelete    = "doomed"
	fixtureFileBytes = 16 << 10
	fixtureRetention = time.Hour
	storeTimeAt      = 56 // byte position of the store timestamp in a record with IPv4 hosts
)

// A fixture is a test store on which a maintenance command is run and killed. It includes the list
// of the store's acknowledged messages. The older half of the messages has expired, including all
// messages of one topic.
type fixture struct {
	dir, command      string
	messages          []fixtureMessage
	unexpiredLogStart int64           // log offset of the first unexpired commit log file
	deliveryTimes     map[int64]int64 // of the delayed messages, by log offset
}

type fixtureMessage struct {
	engine.QueueName
	engine.PutResult
	body []byte
	key  string
}

// operatorOptions returns the options with which maintenance commands open a fixture. They
// deliberately omit the fixture's file sizes and delay levels, which an operator may not know.
func operatorOptions() engine.Options {
	o := enginetest.Manual(engine.Options{Logger: slog.New(slog.DiscardHandler)})
	o = enginetest.WithoutPreallocation(o)
	o.FileReserved = fixtureRetention
	// Disk usage must not cause any deletion.
	o.DiskMaxUsedPercent, o.DiskCleanForciblyPercent, o.DiskWarningPercent = 100, 100, 100
	return o
}

// writeFixture replaces dir with a new store of random messages: first expired ones, then recent
// and delayed ones. If the command is repair, it also corrupts one queue entry and one index item.
func writeFixture(dir, command string, rng *rand.Rand) (*fixture, error) {
	f := &fixture{dir: dir, command: command}
	options := operatorOptions()
	options.CommitLogFileBytes = fixtureFileBytes
	options.ConsumeQueueFileBytes = 400
	options.ConsumeQueueExtFileBytes = 1000
	options.IndexSlots = 50
	options.IndexItems = 150
	options.DelayLevels = "1h 2h"
	options.AppendCRC = false // backdate changes records without updating a checksum
	options.DisableDispatch = true
	options.ConsumeQueueExt = rng.IntN(2) == 1
	if err := errors.Join(os.RemoveAll(dir), f.openAndPut(options, rng, "old", "kept", topicToDelete)); err != nil {
		return nil, err
	}
	// Nothing is dispatched yet, so the queues and the index will get the changed store times.
	if err := f.backdate(); err != nil {
		return nil, err
	}
	options.DisableDispatch = false
	err := f.openAndPut(options, rng, "kept", topicToDelete, message.ScheduleTopic)
	if err != nil {
		return nil, err
	}
	f.deliveryTimes, err = audit.DeliveryTimes(dir)
	if err != nil {
		return nil, err
	}
	if command == repair {
		return f, f.corrupt(options.IndexSlots)
	}
	return f, nil
}

// backdate makes all messages so far expire, by overwriting their store times in the log files. It
// sets f.unexpiredLogStart to the start of the last log file. That file must not be deleted,
// because recent messages will be appended to it.
func (f *fixture) backdate() error {
	for _, m := range f.messages {
		expiredMs := time.Now().Add(-2 * fixtureRetention).UnixMilli()
		storeTime := binary.BigEndian.AppendUint64(nil, uint64(expiredMs))
		posInFile := m.PhysicalOffset % fixtureFileBytes
		fileLogOffset := m.PhysicalOffset - posInFile
		if err := overwrite(logFile(f.dir, fileLogOffset), posInFile+storeTimeAt, storeTime); err != nil {
			return err
		}
		f.unexpiredLogStart = fileLogOffset // the last iteration sets the final value
	}
	return nil
}

// corrupt gives the repair command something to fix. It overwrites the tags code of a queue entry
// and the key hash of an index item. Open detects neither change.
func (f *fixture) corrupt(indexSlots int) error {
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
	queueFile := filepath.Join(f.dir, "consumequeue", "kept", "0", fileName(0))
	thirdItemAt := int64(indexHeaderBytes + indexSlots*indexSlotBytes + 2*indexItemBytes)
	return errors.Join(
		overwrite(queueFile, tagsCodeAt, []byte("\x00corrupt")),
		overwrite(indexFiles[0], thirdItemAt, []byte("\x00bad")),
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

// check opens the store after a maintenance command was killed, and reports whether the command
// took full effect. The test fails unless the store is in the state from either before or after the
// command. For delete-expired, a partial deletion counts as the state before.
func (f *fixture) check(ctx context.Context, v *violations, counts *Checks) (tookEffect bool, err error) {
	o := operatorOptions()
	if exists(enginetest.Layout(f.dir).ConsumeQueueExtDir()) {
		o.ConsumeQueueExt = true
	}
	s, err := engine.Open(f.dir, o)
	if err != nil {
		v.failf("cannot open the store: %v", err)
		return false, nil
	}
	logMin := s.Snapshot().CommitLog.MinOffset
	topicDeleted := !hasTopic(s, topicToDelete)
	f.checkDeletions(v, logMin, topicDeleted)
	unindexed := f.checkMessages(v, counts, s, logMin, topicDeleted)
	if err := s.Close(); err != nil {
		v.failf("cannot close the store: %v", err)
	}
	if staging := string(enginetest.Layout(f.dir).Staging()); exists(staging) {
		v.failf("the repair's staging directory %s still exists after the store was reopened", staging)
	}
	if err := f.checkDeliveryTimes(v); err != nil {
		return false, err
	}
	report, err := audit.Verify(ctx, f.dir, audit.Options{})
	if err != nil {
		return false, err
	}
	counts.Audits++
	// Before a repair, writeFixture corrupted one queue entry and the index item of one message.
	// If both faults remain, the store is still in its old state, which is allowed.
	unrepaired := hasFaultIn(report, audit.ConsumeQueue) && hasFaultIn(report, audit.Index) && unindexed == 1
	if f.command == repair && unrepaired {
		return false, nil
	}
	if !report.Clean() || unindexed > 0 {
		v.failf("the killed command left the store partly changed: %d messages are not found by key; problems found by the file audit: %v",
			unindexed, report.Faults)
	}
	repaired := f.command == repair // the unrepaired case has returned above
	expiredFilesDeleted := logMin == f.unexpiredLogStart
	return repaired || topicDeleted || expiredFilesDeleted, nil
}

func hasFaultIn(report *audit.Report, part audit.Part) bool {
	for _, fault := range report.Faults {
		if fault.Part == part {
			return true
		}
	}
	return false
}

// hasTopic reports whether the store has a queue of the topic.
func hasTopic(s *engine.Store, topic string) bool {
	for _, q := range s.Queues() {
		if q.Topic == topic {
			return true
		}
	}
	return false
}

// checkDeletions checks that the maintenance command has not deleted too much. Only delete-expired
// may delete log files, and these must have expired. Only delete-topic may delete the topic. logMin
// is the offset at which the log now starts.
func (f *fixture) checkDeletions(v *violations, logMin int64, topicDeleted bool) {
	lostFiles := logMin > 0 && f.command != deleteExpired
	lostUnexpired := logMin > f.unexpiredLogStart
	lostTopic := topicDeleted && f.command != deleteTopic
	if lostFiles || lostUnexpired || lostTopic {
		v.failf("the command deleted too much: "+
			"the commit log starts at offset %d, unexpired files start at %d, topic %s deleted: %t",
			logMin, f.unexpiredLogStart, topicToDelete, topicDeleted)
	}
}

// checkDeliveryTimes checks that every delayed message is still due at its original time.
func (f *fixture) checkDeliveryTimes(v *violations) error {
	times, err := audit.DeliveryTimes(f.dir)
	if err != nil {
		return err
	}
	for offset, want := range f.deliveryTimes {
		if times[offset] != want {
			v.failf("the delayed message at log offset %d has delivery time %d, want %d", offset, times[offset], want)
		}
	}
	return nil
}

// checkMessages checks that every message at or after the given log offset can be read from its
// queue. It also checks the next offset of every queue. It returns the number of messages that a
// query by key does not find.
func (f *fixture) checkMessages(
	v *violations, counts *Checks, s *engine.Store, logMin int64, topicDeleted bool,
) (unindexed int) {
	nextOffsets := make(map[engine.QueueName]int64)
	for _, m := range f.messages {
		if topicDeleted && m.Topic == topicToDelete {
			continue
		}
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
		got.Release()
		var found engine.QueryResult
		err = s.Query(&found, engine.Query{Topic: m.Topic, Key: m.key, Limit: 1})
		if err != nil || len(found.Messages) != 1 {
			unindexed++
		}
		found.Release()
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
