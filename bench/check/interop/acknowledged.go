package interop

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"commitlab/engine/message"
)

// errLost means that a message the store acknowledged is missing or differs from what was put.
var errLost = errors.New("acknowledged message lost or changed")

// CheckAcknowledged checks that a store dump contains every message that was acknowledged while the
// test script s ran. The parameter "results" supplies the put results that this engine or RocketMQ
// printed, as JSON lines. Each message must be at its acknowledged offset, with the fields and body
// checksum that the script specifies. Queries must find it under exactly the keys in the script, and
// under none if its topic was deleted.
//
// It returns the number of messages checked. The error identifies the first message that is missing
// or different.
func CheckAcknowledged(s *Script, results, dump io.Reader) (messages int, err error) {
	contents, err := readDump(dump)
	if err != nil {
		return 0, err
	}
	decoder := json.NewDecoder(results)
	for {
		var r Result
		err := decoder.Decode(&r)
		if err == io.EOF {
			return messages, nil
		}
		if err != nil {
			return messages, fmt.Errorf("decode the put result after %d messages: %w", messages, err)
		}
		if r.OperationNumber < 0 || r.OperationNumber >= len(s.Operations) || r.Status != "PUT_OK" {
			return messages, fmt.Errorf("invalid result for operation %d: status is %s; want PUT_OK and an operation number below %d",
				r.OperationNumber, r.Status, len(s.Operations))
		}
		intact, err := checkPut(s.Operations[r.OperationNumber].Messages, r, contents)
		messages += intact
		if err != nil {
			return messages, err
		}
	}
}

// checkPut checks that the messages of one put or batch are stored consecutively, starting at
// result.Offset. It returns the number of messages before the first missing or different one.
func checkPut(messages []Message, result Result, contents dumpContents) (intact int, err error) {
	offset := result.Offset
	for i := range messages {
		got, ok := contents.records[offset]
		if !ok {
			return i, fmt.Errorf("%w: message %d of operation %d: no record at offset %d",
				errLost, i, result.OperationNumber, offset)
		}
		want := expectedRecord(&messages[i], got)
		if diff := cmp.Diff(want, got, cmpopts.EquateComparable(Host{})); diff != "" {
			return i, fmt.Errorf("%w: message %d of operation %d, record at offset %d (-want +got):\n%s",
				errLost, i, result.OperationNumber, offset, diff)
		}
		keys := indexedKeys(&messages[i], want.Topic)
		if contents.deleted[offset] {
			keys = nil
		}
		if found := contents.keys[offset]; !slices.Equal(found, keys) {
			return i, fmt.Errorf("%w: message %d of operation %d, record at offset %d: found under the keys %q, want %q",
				errLost, i, result.OperationNumber, offset, found, keys)
		}
		offset += int64(got.Size)
	}
	return len(messages), nil
}

// indexedKeys returns, in sorted order, the keys under which queries must find m in the given topic.
func indexedKeys(m *Message, topic string) (keys []topicKey) {
	if !message.TransactionOf(m.SysFlag).Indexed() {
		return nil
	}
	properties := propertyMap(m.engineMessage().Properties)
	names := append(strings.Split(properties[message.PropertyKeys], " "), properties[message.PropertyUniqueKey])
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if name != "" {
			keys = append(keys, topicKey{topic, name})
		}
	}
	return keys
}

// dumpContents holds what a dump says about each log offset.
type dumpContents struct {
	records map[int64]recordLine
	keys    map[int64][]topicKey // the queries that returned the record, in sorted order
	deleted deletedRecords
}

func readDump(dump io.Reader) (dumpContents, error) {
	contents := dumpContents{make(map[int64]recordLine), make(map[int64][]topicKey), make(deletedRecords)}
	s := newScanner(dump)
	for s.Scan() {
		var record recordLine
		var query keyLine
		if err := errors.Join(json.Unmarshal(s.Bytes(), &record), json.Unmarshal(s.Bytes(), &query)); err != nil {
			return contents, fmt.Errorf("decode the store dump: %w", err)
		}
		contents.deleted.observe(s.Bytes())
		switch record.Kind {
		case "record":
			contents.records[record.Offset] = record
		case "key":
			for _, offset := range query.Offsets {
				contents.keys[offset] = append(contents.keys[offset], topicKey{query.Topic, query.Key})
			}
		}
	}
	return contents, s.Err()
}

// maxDelayLevel is the number of delay levels in RocketMQ's default configuration.
const maxDelayLevel = 18

// expectedRecord returns the record that a store should have written for message m. Fields that the
// store assigns, such as offsets and the store time, are copied from the record that was actually
// found. A delayed message is expected in the schedule topic, in the queue for its delay level.
func expectedRecord(m *Message, got recordLine) recordLine {
	sent := m.engineMessage()
	want := got
	want.Topic = m.Topic
	want.QueueID = m.QueueID
	want.Flag = m.Flag
	want.SysFlag = m.SysFlag
	want.BornMs = m.BornMs
	want.BornHost = m.BornHost
	want.StoreHost = m.StoreHost
	want.ReconsumeTimes = m.ReconsumeTimes
	want.PreparedOffset = m.PreparedOffset
	want.BodyBytes = len(sent.Body)
	want.BodyCRC = crc32.ChecksumIEEE(sent.Body) & 0x7fffffff // stored without the sign bit
	want.Properties = propertyMap(sent.Properties)
	if sent.BornHost.Addr().Is6() {
		want.SysFlag |= message.FlagBornHostV6
	}
	if sent.StoreHost.Addr().Is6() {
		want.SysFlag |= message.FlagStoreHostV6
	}
	if crc, ok := got.Properties[message.PropertyRecordCRC]; ok { // added if appendCRC is enabled
		want.Properties[message.PropertyRecordCRC] = crc
	}
	level, err := strconv.Atoi(want.Properties[message.PropertyDelay]) // fails if there is no delay
	delayed := err == nil && level > 0 && message.TransactionOf(want.SysFlag).Queued()
	if delayed {
		want.moveToScheduleTopic(min(level, maxDelayLevel))
	}
	return want
}

// moveToScheduleTopic changes the record as a store does for a message with the given delay level.
func (r *recordLine) moveToScheduleTopic(level int) {
	r.Properties[message.PropertyDelay] = strconv.Itoa(level)
	r.Properties[message.PropertyRealTopic] = r.Topic
	r.Properties[message.PropertyRealQueue] = strconv.Itoa(int(r.QueueID))
	r.Topic = message.ScheduleTopic
	r.QueueID = int32(level - 1) // level 1 uses queue 0
}
