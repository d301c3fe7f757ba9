package interop

import (
	"bufio"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"commitlab/engine"
	"commitlab/engine/message"
)

// WriteDump writes the contents of a store to w as JSON lines, in the format that the package
// comment describes. It omits queries for which the given RocketMQ release has different semantics.
// It does not modify the store, and the caller must not put messages until it returns.
func WriteDump(s *engine.Store, r Release, w io.Writer) error {
	buffered := bufio.NewWriter(w)
	d := &dumper{store: s, release: r, out: json.NewEncoder(buffered), keys: make(map[topicKey]bool)}
	d.out.SetEscapeHTML(false)
	err := d.writeAll()
	return errors.Join(err, d.writeErr, buffered.Flush())
}

type topicKey struct{ topic, key string }

// queryLimit exceeds the number of messages that share a key in any test store, so that key queries
// return all matches.
const queryLimit = 1 << 20

// A dumper writes the contents of one store as JSON lines.
type dumper struct {
	store    *engine.Store
	release  Release
	out      *json.Encoder
	writeErr error             // first write error
	keys     map[topicKey]bool // keys of all records seen so far
}

// write writes one JSON line. It keeps the first error in d.writeErr, and then writes nothing more.
func (d *dumper) write(line any) {
	if d.writeErr == nil {
		d.writeErr = d.out.Encode(line)
	}
}

// writeAll writes the records, the queues and the keys.
func (d *dumper) writeAll() error {
	if err := d.writeRecords(); err != nil {
		return err
	}
	for _, q := range d.store.Queues() {
		if err := d.writeQueue(q); err != nil {
			return err
		}
	}
	return d.writeKeys()
}

// writeRecords writes the offset range of the commit log, followed by one line per record.
func (d *dumper) writeRecords() error {
	log := d.store.Snapshot().CommitLog
	d.write(logLine{Kind: "log", Min: log.MinOffset, End: log.AppendedOffset})
	fileBytes := d.store.Options().CommitLogFileBytes
	for offset := log.MinOffset; offset < log.AppendedOffset; {
		view, err := d.store.At(offset)
		if errors.Is(err, engine.ErrNotFound) { // a blank record pads the end of the file
			offset = (offset/fileBytes + 1) * fileBytes // the start of the next file
			continue
		}
		if err != nil {
			return err
		}
		d.writeRecord(&view.StoredMessage)
		offset += int64(view.Size)
	}
	return nil
}

// writeRecord writes the line for one record, and remembers the record's keys for writeKeys.
func (d *dumper) writeRecord(stored *engine.StoredMessage) {
	line := recordLine{
		Kind:           "record",
		Offset:         stored.PhysicalOffset,
		Size:           stored.Size,
		Topic:          string(stored.Topic),
		QueueID:        stored.QueueID,
		QueueOffset:    stored.QueueOffset,
		Flag:           stored.Flag,
		SysFlag:        stored.SysFlag,
		BornMs:         stored.BornTimestamp,
		BornHost:       Host(stored.BornHost),
		StoreMs:        stored.StoreTimestamp,
		StoreHost:      Host(stored.StoreHost),
		ReconsumeTimes: stored.ReconsumeTimes,
		PreparedOffset: stored.PreparedOffset,
		BodyBytes:      len(stored.Body),
		BodyCRC:        stored.BodyCRC,
		Properties:     propertyMap(stored.Properties),
		MsgID:          message.OffsetID(stored.StoreHost, stored.PhysicalOffset),
		SHA256:         recordSHA256(stored),
	}
	if stored.CRCRequired { // RocketMQ lists the checksum as a property
		const digits = 10
		record := stored.Bytes()
		end := len(record) - 1 // before the final separator
		line.Properties[message.PropertyRecordCRC] = string(record[end-digits : end])
	}
	for key := range stored.Properties.Keys() {
		d.keys[topicKey{line.Topic, string(key)}] = true
	}
	if unique := line.Properties[message.PropertyUniqueKey]; unique != "" {
		d.keys[topicKey{line.Topic, unique}] = true
	}
	d.write(line)
}

// propertyMap decodes message properties into a map, as a consumer would see them.
func propertyMap(p message.Properties) map[string]string {
	properties := make(map[string]string)
	for name, value := range p.All() {
		properties[string(name)] = string(value)
	}
	return properties
}

func recordSHA256(v *engine.StoredMessage) string {
	sum := sha256.Sum256(v.Bytes())
	return hex.EncodeToString(sum[:])
}

// writeQueue writes the dump lines for one consume queue. They give its offset range, its entries,
// the results of reads near its first and last offset, and the results of searches by store time.
func (d *dumper) writeQueue(q engine.QueueName) error {
	first, next := d.store.QueueBounds(q.Topic, q.ID)
	if next == 0 { // it never held a message; RocketMQ does not list such queues consistently
		return nil
	}
	d.write(queueLine{queueHeader: headerOf("queue", q), Min: first, Max: next})
	storeTimes, err := d.writeMessages(q, first, next)
	if err != nil {
		return err
	}
	if err := d.writeReadsAtEnds(q, first, next); err != nil {
		return err
	}
	// A search by time in RocketMQ 4 returns the nearest message, so it cannot be compared.
	if d.release == V4 || len(storeTimes) == 0 {
		return nil
	}
	return d.writeSearchesByTime(q, storeTimes)
}

func headerOf(kind string, q engine.QueueName) queueHeader { return queueHeader{kind, q.Topic, q.ID} }

// writeMessages writes a line for each queue offset in [first, next), and returns the store times.
func (d *dumper) writeMessages(q engine.QueueName, first, next int64) (storeTimes []int64, err error) {
	const messagesPerGet = 32
	var got engine.GetResult
	for queueOffset := first; queueOffset < next; {
		var codes tagsCodes // a filter that accepts all entries and collects their tags codes
		err := d.store.Get(&got, q.Topic, q.ID, queueOffset, messagesPerGet, &codes)
		for i := range got.Messages {
			stored := &got.Messages[i]
			d.write(messageLine{
				queueHeader: headerOf("message", q),
				QueueOffset: queueOffset,
				Offset:      stored.PhysicalOffset,
				Size:        int32(stored.Size),
				TagsCode:    codes[i],
				SHA256:      recordSHA256(stored),
			})
			storeTimes = append(storeTimes, stored.StoreTimestamp)
			queueOffset++
		}
		// The read must succeed, make progress, and skip no entry.
		complete := err == nil && len(got.Messages) > 0 && got.Next == queueOffset
		if !complete {
			return nil, fmt.Errorf("read queue %s/%d: unexpected status %s (read up to queue offset %d, next offset %d, error: %v)",
				q.Topic, q.ID, got.Status, queueOffset, got.Next, err)
		}
	}
	return storeTimes, nil
}

// writeReadsAtEnds writes the results of reads at and just outside both ends of a queue.
func (d *dumper) writeReadsAtEnds(q engine.QueueName, first, next int64) error {
	var got engine.GetResult
	for _, at := range []int64{first - 1, first, next - 1, next, next + 1} {
		if at < 0 {
			continue
		}
		err := d.store.Get(&got, q.Topic, q.ID, at, 1, nil)
		// RocketMQ reports an offset outside the queue only by its status.
		if outside := got.Status == engine.OffsetTooSmall || got.Status == engine.OffsetOverflowBadly; err != nil && !outside {
			return err
		}
		d.write(getLine{queueHeader: headerOf("get", q), QueueOffset: at, Status: string(got.Status), Next: got.Next})
	}
	return nil
}

// writeSearchesByTime searches the queue for its first, middle and last store time, and for the
// milliseconds just before and after each. It writes a line for each search.
func (d *dumper) writeSearchesByTime(q engine.QueueName, storeTimes []int64) error {
	slices.Sort(storeTimes)
	storeTimes = slices.Compact(storeTimes)
	var searchTimes []int64
	for _, ms := range []int64{storeTimes[0], storeTimes[len(storeTimes)/2], storeTimes[len(storeTimes)-1]} {
		searchTimes = append(searchTimes, ms-1, ms, ms+1)
	}
	slices.Sort(searchTimes)
	for _, ms := range slices.Compact(searchTimes) {
		lower, lowerErr := d.store.OffsetByTime(q.Topic, q.ID, ms, engine.Lower)
		upper, upperErr := d.store.OffsetByTime(q.Topic, q.ID, ms, engine.Upper)
		if err := errors.Join(lowerErr, upperErr); err != nil {
			return err
		}
		d.write(timeLine{queueHeader: headerOf("time", q), Ms: ms, Lower: lower, Upper: upper})
	}
	return nil
}

// tagsCodes is an engine.Filter that accepts every queue entry and records its tags code.
type tagsCodes []int64

// MatchEntry implements engine.Filter.
func (c *tagsCodes) MatchEntry(tagsCode int64) bool {
	*c = append(*c, tagsCode)
	return true
}

// MatchRecord implements engine.Filter.
func (c *tagsCodes) MatchRecord(*message.Record) bool { return true }

// writeKeys queries the index for every message key in the commit log and writes the log offsets
// that each query returns.
func (d *dumper) writeKeys() error {
	keys := slices.SortedFunc(maps.Keys(d.keys), func(x, y topicKey) int {
		return cmp.Or(cmp.Compare(x.topic, y.topic), cmp.Compare(x.key, y.key))
	})
	for _, k := range keys {
		var found engine.QueryResult
		err := d.store.Query(&found, engine.Query{Topic: k.topic, Key: k.key, Limit: queryLimit})
		if err != nil {
			return fmt.Errorf("query key %q in topic %s: %w", k.key, k.topic, err)
		}
		// Offsets is not nil, so that JSON shows [] instead of null if nothing is found.
		line := keyLine{Kind: "key", Topic: k.topic, Key: k.key, Offsets: []int64{}}
		for i := range found.Messages {
			line.Offsets = append(line.Offsets, found.Messages[i].PhysicalOffset)
		}
		slices.Sort(line.Offsets)
		d.write(line)
	}
	return nil
}
