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
	err := d.all()
	return errors.Join(err, d.failed, buffered.Flush())
}

type topicKey struct{ topic, key string }

// queryLimit exceeds the number of messages that share a key in any test store, so that key queries
// return all matches.
const queryLimit = 1 << 20

// A dumper writes the contents of one store as JSON lines.
type dumper struct {
	store   *engine.Store
	release Release
	out     *json.Encoder
	failed  error             // first write error
	keys    map[topicKey]bool // keys of all records seen so far
}

func (d *dumper) write(line any) {
	if d.failed == nil {
		d.failed = d.out.Encode(line)
	}
}

// all writes the records, the queues and the keys.
func (d *dumper) all() error {
	if err := d.records(); err != nil {
		return err
	}
	for _, q := range d.store.Queues() {
		if err := d.queue(q); err != nil {
			return err
		}
	}
	return d.allKeys()
}

// records writes the offset range of the commit log, followed by one line per record.
func (d *dumper) records() error {
	log := d.store.Snapshot().CommitLog
	d.write(logLine{Kind: "log", Min: log.MinOffset, End: log.AppendedOffset})
	fileBytes := d.store.Options().CommitLogFileBytes
	for at := log.MinOffset; at < log.AppendedOffset; {
		view, err := d.store.At(at)
		if errors.Is(err, engine.ErrNotFound) { // a blank record pads the end of the file
			at = (at/fileBytes + 1) * fileBytes
			continue
		}
		if err != nil {
			return err
		}
		d.record(&view.StoredMessage)
		at += int64(view.Size)
		view.Release()
	}
	return nil
}

func (d *dumper) record(v *engine.StoredMessage) {
	line := recordLine{
		Kind:           "record",
		Offset:         v.PhysicalOffset,
		Size:           v.Size,
		Topic:          string(v.Topic),
		QueueID:        v.QueueID,
		QueueOffset:    v.QueueOffset,
		Flag:           v.Flag,
		SysFlag:        v.SysFlag,
		BornMs:         v.BornTimestamp,
		BornHost:       Host(v.BornHost),
		StoreMs:        v.StoreTimestamp,
		StoreHost:      Host(v.StoreHost),
		ReconsumeTimes: v.ReconsumeTimes,
		PreparedOffset: v.PreparedOffset,
		BodyBytes:      len(v.Body),
		BodyCRC:        v.BodyCRC,
		Properties:     propertyMap(v.Properties),
		MsgID:          message.OffsetID(v.StoreHost, v.PhysicalOffset),
		SHA256:         recordSHA256(v),
	}
	for key := range v.Properties.Keys() {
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

// queue writes the dump lines for one consume queue. They give its offset range, its entries, the
// results of reads near its first and last offset, and the results of searches by store time.
func (d *dumper) queue(q engine.QueueName) error {
	first, next := d.store.QueueBounds(q.Topic, q.ID)
	if next == 0 {
		return nil
	}
	d.write(queueLine{queueHeader: headerOf("queue", q), Min: first, Max: next})
	times, err := d.messages(q, first, next)
	if err != nil {
		return err
	}
	if err := d.readsAtEnds(q, first, next); err != nil {
		return err
	}
	if d.release == V4 || len(times) == 0 {
		return nil
	}
	return d.searchesByTime(q, times)
}

func headerOf(kind string, q engine.QueueName) queueHeader { return queueHeader{kind, q.Topic, q.ID} }

// messages writes a line for each queue offset in [first, next), and returns the store times.
func (d *dumper) messages(q engine.QueueName, first, next int64) (times []int64, err error) {
	const messagesPerGet = 32
	var got engine.GetResult
	for at := first; at < next; {
		var codes tagsCodes
		err := d.store.Get(&got, q.Topic, q.ID, at, messagesPerGet, &codes)
		for i := range got.Messages {
			v := &got.Messages[i]
			d.write(messageLine{
				queueHeader: headerOf("message", q),
				At:          at,
				Offset:      v.PhysicalOffset,
				Size:        int32(v.Size),
				TagsCode:    codes[i],
				SHA256:      recordSHA256(v),
			})
			times = append(times, v.StoreTimestamp)
			at++
		}
		complete := err == nil && len(got.Messages) > 0 && got.Next == at
		got.Release()
		if !complete {
			return nil, fmt.Errorf("read queue %s/%d: unexpected status %s (read up to queue offset %d, next offset %d, error: %v)",
				q.Topic, q.ID, got.Status, at, got.Next, err)
		}
	}
	return times, nil
}

// readsAtEnds writes the results of reads at and just outside both ends of a queue.
func (d *dumper) readsAtEnds(q engine.QueueName, first, next int64) error {
	var got engine.GetResult
	for _, at := range []int64{first - 1, first, next - 1, next, next + 1} {
		if at < 0 {
			continue
		}
		err := d.store.Get(&got, q.Topic, q.ID, at, 1, nil)
		if err != nil {
			return err
		}
		d.write(getLine{queueHeader: headerOf("get", q), At: at, Status: string(got.Status), Next: got.Next})
		got.Release()
	}
	return nil
}

// searchesByTime writes the results of searches around the first, middle and last of the times.
func (d *dumper) searchesByTime(q engine.QueueName, times []int64) error {
	slices.Sort(times)
	times = slices.Compact(times)
	var searched []int64
	for _, ms := range []int64{times[0], times[len(times)/2], times[len(times)-1]} {
		searched = append(searched, ms-1, ms, ms+1)
	}
	slices.Sort(searched)
	for _, ms := range slices.Compact(searched) {
		lower, lowerErr := d.store.OffsetByTime(q.Topic, q.ID, ms, engine.Lower)
		upper, err := d.store.OffsetByTime(q.Topic, q.ID, ms, engine.Upper)
		if err := errors.Join(lowerErr, err); err != nil {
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

// allKeys queries the index for every message key in the commit log and writes the log offsets that
// each query returns.
func (d *dumper) allKeys() error {
	keys := slices.SortedFunc(maps.Keys(d.keys), func(x, y topicKey) int {
		return cmp.Or(cmp.Compare(x.topic, y.topic), cmp.Compare(x.key, y.key))
	})
	for _, k := range keys {
		var found engine.QueryResult
		err := d.store.Query(&found, engine.Query{Topic: k.topic, Key: k.key, Limit: queryLimit})
		if err != nil {
			return fmt.Errorf("query key %q in topic %s: %w", k.key, k.topic, err)
		}
		line := keyLine{Kind: "key", Topic: k.topic, Key: k.key, Offsets: []int64{}}
		for i := range found.Messages {
			line.Offsets = append(line.Offsets, found.Messages[i].PhysicalOffset)
		}
		found.Release()
		slices.Sort(line.Offsets)
		d.write(line)
	}
	return nil
}
