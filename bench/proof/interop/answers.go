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

// WriteAnswers writes all answers of a store, in the form of a release. It only reads
// the store; nothing may be put into it meanwhile.
func WriteAnswers(s *engine.Store, r Release, w io.Writer) error {
	buffered := bufio.NewWriter(w)
	a := &answers{store: s, release: r, out: json.NewEncoder(buffered), keys: make(map[topicKey]bool)}
	a.out.SetEscapeHTML(false)
	err := a.records()
	for _, q := range s.Queues() {
		if err == nil {
			err = a.queue(q)
		}
	}
	if err == nil {
		err = a.allKeys()
	}
	return errors.Join(err, a.failed, buffered.Flush())
}

type topicKey struct{ topic, key string }

// everything is above the number of records that any query here returns.
const everything = 1 << 20

// answers writes what one store answers, as lines of JSON.
type answers struct {
	store   *engine.Store
	release Release
	out     *json.Encoder
	failed  error             // the first error of out
	keys    map[topicKey]bool // that some record has
}

func (a *answers) write(line any) {
	if a.failed == nil {
		a.failed = a.out.Encode(line)
	}
}

// records writes the bounds of the log and every record in it.
func (a *answers) records() error {
	log := a.store.Snapshot().CommitLog
	a.write(logLine{Kind: "log", Min: log.MinOffset, End: log.AppendedOffset})
	fileBytes := a.store.Options().CommitLogFileBytes
	for at := log.MinOffset; at < log.AppendedOffset; {
		view, err := a.store.At(at)
		if errors.Is(err, engine.ErrNotFound) { // the blank that ends a file
			at = (at/fileBytes + 1) * fileBytes
			continue
		}
		if err != nil {
			return err
		}
		a.record(&view.StoredMessage)
		at += int64(view.Size)
		view.Release()
	}
	return nil
}

func (a *answers) record(v *engine.StoredMessage) {
	line := recordLine{
		Kind: "record", Offset: v.PhysicalOffset, Size: v.Size, Topic: string(v.Topic), QueueID: v.QueueID, QueueOffset: v.QueueOffset,
		Flag: v.Flag, SysFlag: v.SysFlag, BornMs: v.BornTimestamp, BornHost: Host(v.BornHost), StoreMs: v.StoreTimestamp,
		StoreHost: Host(v.StoreHost), ReconsumeTimes: v.ReconsumeTimes, PreparedOffset: v.PreparedOffset,
		BodyBytes: len(v.Body), BodyCRC: v.BodyCRC, Properties: propertyMap(v.Properties),
		MsgID: message.OffsetID(v.StoreHost, v.PhysicalOffset), SHA256: sum(v),
	}
	for key := range v.Properties.Keys() {
		a.keys[topicKey{line.Topic, string(key)}] = true
	}
	if unique := line.Properties[message.PropertyUniqueKey]; unique != "" {
		a.keys[topicKey{line.Topic, unique}] = true
	}
	a.write(line)
}

// propertyMap returns properties as a reader of the message sees them.
func propertyMap(p message.Properties) map[string]string {
	properties := make(map[string]string)
	for name, value := range p.All() {
		properties[string(name)] = string(value)
	}
	return properties
}

func sum(v *engine.StoredMessage) string {
	sum := sha256.Sum256(v.Bytes())
	return hex.EncodeToString(sum[:])
}

// queue writes what a consumer reads of a queue.
func (a *answers) queue(q engine.QueueName) error {
	first, next := a.store.QueueBounds(q.Topic, q.ID)
	if next == 0 {
		return nil
	}
	head := func(kind string) queueHead { return queueHead{kind, q.Topic, q.ID} }
	a.write(queueLine{queueHead: head("queue"), Min: first, Max: next})
	var times []int64 // of the records
	var got engine.GetResult
	for at := first; at < next; {
		var units tagsCodes
		err := a.store.Get(&got, q.Topic, q.ID, at, 32, &units)
		for i := range got.Messages {
			v := &got.Messages[i]
			a.write(messageLine{queueHead: head("message"), At: at, Offset: v.PhysicalOffset, Size: int32(v.Size), TagsCode: units[i], SHA256: sum(v)})
			times = append(times, v.StoreTimestamp)
			at++
		}
		complete := err == nil && len(got.Messages) > 0 && got.Next == at
		got.Release()
		if !complete {
			return fmt.Errorf("get of queue %s/%d: %s, read up to %d, next is %d: %v", q.Topic, q.ID, got.Status, at, got.Next, err)
		}
	}
	for _, at := range []int64{first - 1, first, next - 1, next, next + 1} {
		if at < 0 {
			continue
		}
		err := a.store.Get(&got, q.Topic, q.ID, at, 1, nil)
		if err != nil {
			return err
		}
		a.write(getLine{queueHead: head("get"), At: at, Status: string(got.Status), Next: got.Next})
		got.Release()
	}
	if a.release == V4 || len(times) == 0 {
		return nil
	}
	slices.Sort(times)
	times = slices.Compact(times)
	var searched []int64
	for _, ms := range []int64{times[0], times[len(times)/2], times[len(times)-1]} {
		searched = append(searched, ms-1, ms, ms+1)
	}
	slices.Sort(searched)
	for _, ms := range slices.Compact(searched) {
		lower, lowerErr := a.store.OffsetByTime(q.Topic, q.ID, ms, engine.Lower)
		upper, err := a.store.OffsetByTime(q.Topic, q.ID, ms, engine.Upper)
		if err := errors.Join(lowerErr, err); err != nil {
			return err
		}
		a.write(timeLine{queueHead: head("time"), Ms: ms, Lower: lower, Upper: upper})
	}
	return nil
}

// tagsCodes is a filter that passes everything and collects the tags codes of the units.
type tagsCodes []int64

// MatchEntry implements engine.Filter.
func (c *tagsCodes) MatchEntry(tagsCode int64) bool {
	*c = append(*c, tagsCode)
	return true
}

// MatchRecord implements engine.Filter.
func (c *tagsCodes) MatchRecord(*message.Record) bool { return true }

// allKeys writes the records that are found by the keys of all records.
func (a *answers) allKeys() error {
	keys := slices.SortedFunc(maps.Keys(a.keys), func(x, y topicKey) int {
		return cmp.Or(cmp.Compare(x.topic, y.topic), cmp.Compare(x.key, y.key))
	})
	for _, k := range keys {
		var found engine.QueryResult
		err := a.store.Query(&found, engine.Query{Topic: k.topic, Key: k.key, Limit: everything})
		if err != nil {
			return fmt.Errorf("query by key %q of %s: %w", k.key, k.topic, err)
		}
		line := keyLine{Kind: "key", Topic: k.topic, Key: k.key, Offsets: []int64{}}
		for i := range found.Messages {
			line.Offsets = append(line.Offsets, found.Messages[i].PhysicalOffset)
		}
		found.Release()
		slices.Sort(line.Offsets)
		a.write(line)
	}
	return nil
}
