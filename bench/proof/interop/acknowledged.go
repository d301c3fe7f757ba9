package interop

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"strconv"

	"commitlab/engine/message"
)

// ErrLost: a store acknowledged a message but does not have it as it was put.
var ErrLost = errors.New("acknowledged message lost or changed")

// CheckAcknowledged compares answers with what was put before: for every result that
// Apply or RocketMQ's side wrote, each message of the operation must be among the
// records, at its place, with every field and the body checksum of the script. It
// returns the number of messages; the error wraps ErrLost and names the first message
// that is missing or differs.
func CheckAcknowledged(s *Script, results, answers io.Reader) (messages int, err error) {
	records, err := readRecords(answers)
	if err != nil {
		return 0, err
	}
	for d := json.NewDecoder(results); ; {
		var r Result
		if err := d.Decode(&r); err == io.EOF {
			return messages, nil
		} else if err != nil {
			return messages, fmt.Errorf("decode the result behind %d messages: %w", messages, err)
		}
		if r.Number < 0 || r.Number >= len(s.Operations) || r.Status != "PUT_OK" {
			return messages, fmt.Errorf("result of operation %d: status %s, want PUT_OK and one of the %d operations of the script", r.Number, r.Status, len(s.Operations))
		}
		for i, at := 0, r.Offset; i < len(s.Operations[r.Number].Messages); i++ {
			got, ok := records[at]
			if !ok {
				return messages, fmt.Errorf("%w: message %d of operation %d: no record at offset %d", ErrLost, i, r.Number, at)
			}
			have, haveErr := json.Marshal(got)
			want, wantErr := json.Marshal(expected(&s.Operations[r.Number].Messages[i], got))
			if fields, err := differing(have, want), errors.Join(haveErr, wantErr); len(fields) > 0 || err != nil {
				return messages, fmt.Errorf("%w: message %d of operation %d, record at offset %d: %q differ: have %s, want %s (%v)", ErrLost, i, r.Number, at, fields, have, want, err)
			}
			at += int64(got.Size)
			messages++
		}
	}
}

// readRecords returns the records of a text of answers by their offsets.
func readRecords(answers io.Reader) (map[int64]recordLine, error) {
	records := make(map[int64]recordLine)
	s := newScanner(answers)
	for s.Scan() {
		var line recordLine
		if err := json.Unmarshal(s.Bytes(), &line); err != nil {
			return nil, fmt.Errorf("decode answers: %w", err)
		}
		if line.Kind == "record" {
			records[line.Offset] = line
		}
	}
	return records, s.Err()
}

// highestLevel is that of the usual table of delays.
const highestLevel = 18

// expected returns the record of a message, with what the store assigns from the one
// that is there. A delayed message waits in the queue of its level.
func expected(m *Message, got recordLine) recordLine {
	e, want := m.Encode(), got
	want.Topic, want.QueueID, want.Flag, want.SysFlag = m.Topic, m.QueueID, m.Flag, m.SysFlag
	want.BornMs, want.BornHost, want.StoreHost = m.BornMs, m.BornHost, m.StoreHost
	want.ReconsumeTimes, want.PreparedOffset = m.ReconsumeTimes, m.PreparedOffset
	want.BodyBytes, want.BodyCRC, want.Properties = len(e.Body), crc32.ChecksumIEEE(e.Body)&0x7fffffff, propertyMap(e.Properties)
	if e.BornHost.Addr().Is6() {
		want.SysFlag |= message.FlagBornHostV6
	}
	if e.StoreHost.Addr().Is6() {
		want.SysFlag |= message.FlagStoreHostV6
	}
	if _, light := want.Properties[message.PropertyLightQueues]; light {
		want.Properties[message.PropertyLightOffsets] = got.Properties[message.PropertyLightOffsets]
	}
	if crc, ok := got.Properties[message.PropertyRecordCRC]; ok { // a store with appendCRC adds it
		want.Properties[message.PropertyRecordCRC] = crc
	}
	level, err := strconv.Atoi(want.Properties[message.PropertyDelay])
	if err != nil || level <= 0 || !message.TransactionOf(want.SysFlag).Queued() {
		return want
	}
	level = min(level, highestLevel)
	want.Properties[message.PropertyDelay] = strconv.Itoa(level)
	want.Properties[message.PropertyRealTopic] = want.Topic
	want.Properties[message.PropertyRealQueue] = strconv.Itoa(int(want.QueueID))
	want.Topic, want.QueueID = message.ScheduleTopic, int32(level-1)
	return want
}
