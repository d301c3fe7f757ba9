package torture

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"commitlab/engine"
	"commitlab/engine/message"
)

// A checker verifies that a store reopened after a crash holds all the records that it should.
type checker struct {
	*violations
	content *content
	store   *engine.Store
	ledger  *ledger
	counts  *Checks
}

// Checks counts the verifications that the crash test performed.
type Checks struct {
	Records int64 `json:"records"` // records read by log offset and compared byte for byte
	ByQueue int64 `json:"byQueue"` // messages read by topic, queue and queue offset
	ByTag   int64 `json:"byTag"`
	ByKey   int64 `json:"byKey"` // queries by key or unique key
	Audits  int64 `json:"audits"`
}

// errSmallLimit means that retention deleted records before they could be checked. It indicates a
// bad Options.MaxLogBytes, not a defect in the store.
var errSmallLimit = errors.New("the commit log size limit is smaller than the data written in one round")

// checkLogStart checks that retention has not deleted too much of the commit log, and remembers the
// log's new start offset. Files may be deleted only if maxLogBytes is set, and only to meet that
// limit. It returns errSmallLimit if records were deleted before they could be checked.
func (c *checker) checkLogStart(maxLogBytes int64) error {
	log := c.store.Snapshot().CommitLog
	first := log.MinOffset
	fileBytes := c.store.Options().CommitLogFileBytes
	switch {
	case first < c.ledger.Min || first%fileBytes != 0:
		c.add("the commit log starts at offset %d, want a file boundary at or after its previous start, %d",
			first, c.ledger.Min)
	case first > c.ledger.Min && maxLogBytes == 0:
		c.add("the commit log starts at offset %d, want %d", first, c.ledger.Min)
	case first > c.ledger.Min && log.AppendedOffset-first < maxLogBytes/2:
		c.add("retention deleted too much: the commit log covers only [%d, %d), but maxLogBytes is %d",
			first, log.AppendedOffset, maxLogBytes)
	case first > max(c.ledger.Min, c.ledger.end()):
		return fmt.Errorf("%w: records from offset %d to %d were deleted before they were checked; use a limit above %d bytes",
			errSmallLimit, c.ledger.end(), first, maxLogBytes)
	}
	c.ledger.Min = first
	return nil
}

// deliveryTimeout is how long a check waits for the store to deliver all delayed messages.
const deliveryTimeout = 20 * time.Second

// waitForDeliveries waits until the store has delivered every delayed message and therefore appends
// nothing more. It returns the records added since the previous check of the store.
func (c *checker) waitForDeliveries(ctx context.Context) (records []storedRecord, err error) {
	deadline := time.Now().Add(deliveryTimeout)
	next := c.ledger.end()
	for {
		if err := c.waitForDispatch(ctx, deadline); err != nil {
			return records, err
		}
		var more []storedRecord
		more, next, err = c.walk(next)
		if err != nil {
			return records, err
		}
		records = append(records, more...)
		undelivered := undeliveredOffsets(records)
		if len(undelivered) == 0 { // Wait again, because the last delivery may not have been dispatched yet.
			return records, c.waitForDispatch(ctx, deadline)
		}
		if time.Now().After(deadline) {
			for offset := range undelivered {
				c.add("the delayed message at log offset %d was not delivered within %v", offset, deliveryTimeout)
			}
			return records, nil
		}
		time.Sleep(5 * time.Millisecond)
	}
}

// undeliveredOffsets returns the log offsets of the delayed messages whose delivery is not among the
// records.
func undeliveredOffsets(records []storedRecord) map[int64]bool {
	undelivered := make(map[int64]bool)
	for _, r := range records {
		switch r.Kind {
		case waiting:
			undelivered[r.Offset] = true
		case delivered:
			delete(undelivered, r.Source)
		}
	}
	return undelivered
}

// waitForDispatch flushes the store and waits until every appended message can be read by queue and
// by key.
func (c *checker) waitForDispatch(ctx context.Context, deadline time.Time) error {
	if err := c.store.Flush(); err != nil {
		return fmt.Errorf("flush: %w", err)
	}
	for {
		at := c.store.Dispatched()
		end := c.store.Snapshot().CommitLog.CommittedOffset
		switch {
		case at >= end:
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case time.Now().After(deadline):
			return fmt.Errorf("dispatch is stuck at log offset %d, but the commit log ends at %d", at, end)
		}
		time.Sleep(time.Millisecond)
	}
}

// walk reads every record from the given offset to the end of the commit log and compares it with
// the message that was put. It returns the records and the offset at which to continue.
func (c *checker) walk(from int64) (records []storedRecord, next int64, err error) {
	log := c.store.Snapshot().CommitLog
	if err := log.CheckWatermarks(); err != nil {
		c.add("%v", err)
	}
	if log.MinOffset != c.ledger.Min {
		c.add("the commit log starts at offset %d, want %d", log.MinOffset, c.ledger.Min)
	}
	fileBytes := c.store.Options().CommitLogFileBytes
	for at := from; at < log.CommittedOffset; {
		r, err := c.read(at)
		nextFile := (at/fileBytes + 1) * fileBytes
		switch {
		case err == nil:
			records = append(records, r)
			at = r.end()
		case errors.Is(err, engine.ErrNotFound) && at%fileBytes != 0 && nextFile <= log.CommittedOffset:
			at = nextFile // skip the blank record that pads the file
		default:
			return records, at, fmt.Errorf("cannot read a record at offset %d of the commit log [%d, %d): %w",
				at, log.MinOffset, log.CommittedOffset, err)
		}
	}
	return records, log.CommittedOffset, nil
}

// read reads the record at a log offset and adds a violation if it differs from the message that
// was put. It returns an error only if the store cannot read the record.
func (c *checker) read(offset int64) (storedRecord, error) {
	view, err := c.store.At(offset)
	if err != nil {
		return storedRecord{}, err
	}
	defer view.Release()
	c.counts.Records++
	r, err := c.content.identify(&view.Record)
	if err != nil {
		c.add("record at log offset %d: %v", offset, err)
	}
	return r, nil
}

// recheck reads the i-th previously verified record again, by log offset and by its keys. If
// retention has deleted the record, the read must fail with ErrNotFound.
func (c *checker) recheck(i int) {
	want := c.ledger.Records[i]
	got, err := c.read(want.Offset)
	switch {
	case want.Offset < c.ledger.Min:
		if !errors.Is(err, engine.ErrNotFound) {
			c.add("%v was deleted (the commit log starts at %d), but reading its offset %d returned %v, want ErrNotFound",
				want.ID, c.ledger.Min, want.Offset, err)
		}
		return
	case err != nil:
		c.add("%v: %v", want.ID, err)
	case got != want:
		c.add("the record at log offset %d changed: got %+v, want %+v", want.Offset, got, want)
	}
	c.byKey(want)
}

// byQueue checks that records can be read through their consume queues. It reads all expected
// records from the given index onward, and a random sample of older ones.
func (c *checker) byQueue(from int, rng *rand.Rand) {
	live := c.ledger.firstLive()
	for queue, indexes := range c.ledger.queues {
		oldest, _ := slices.BinarySearch(indexes, live)
		first, _ := slices.BinarySearch(indexes, max(from, live))
		c.checkEntries(queue, indexes, oldest, first, len(indexes))
		if first > oldest {
			begin := oldest + rng.IntN(first-oldest)
			c.checkEntries(queue, indexes, oldest, begin, min(first, begin+sampledEntries))
		}
		if queue.Topic != message.ScheduleTopic {
			c.byTag(queue, indexes, first)
		}
	}
}

// sampledEntries is the number of older entries per queue that each check reads again.
const sampledEntries = 20

// checkEntries checks that reading the queue offsets [begin, end) returns the expected records in
// order. indexes holds the position in the ledger of each record of the queue. The queue must report
// oldest as its first offset and len(indexes) as its next.
func (c *checker) checkEntries(queue engine.QueueName, indexes []int, oldest, begin, end int) {
	for at := begin; at < end; {
		var result engine.GetResult
		err := c.store.Get(&result, queue.Topic, queue.ID, int64(at), end-at, nil)
		rightBounds := result.Min == int64(oldest) && result.Max == int64(len(indexes))
		if err != nil || result.Status != engine.Found || !rightBounds {
			c.add("read of queue %v at offset %d returned status %v, offset range %d to %d, error %v; want range %d to %d",
				queue, at, result.Status, result.Min, result.Max, err, oldest, len(indexes))
			result.Release()
			return
		}
		for i := range result.Messages {
			view := &result.Messages[i]
			want := c.ledger.Records[indexes[at]]
			if view.PhysicalOffset != want.Offset || view.QueueOffset != int64(at) {
				c.add("reading queue %v at offset %d returned the record at log offset %d with queue offset %d, want the record at log offset %d",
					queue, at, view.PhysicalOffset, view.QueueOffset, want.Offset)
			}
			c.counts.ByQueue++
			at++
		}
		if result.Next != int64(at) {
			c.add("read of queue %v returned next offset %d, want %d", queue, result.Next, at)
		}
		result.Release()
	}
}

// byTag reads a queue from offset begin with a tag filter, and checks that it returns exactly the
// messages with that tag.
func (c *checker) byTag(queue engine.QueueName, indexes []int, begin int) {
	tag := fmt.Sprintf("tag-%d", (int(queue.ID)+begin)%tags)
	var want, got []int64
	for _, i := range indexes[begin:] {
		r := c.ledger.Records[i]
		value, _ := c.content.message(r.ID).Properties.Get(message.PropertyTags)
		if string(value) == tag {
			want = append(want, r.Offset)
		}
	}
	for at := int64(begin); at < int64(len(indexes)); {
		var result engine.GetResult
		err := c.store.Get(&result, queue.Topic, queue.ID, at, len(indexes), engine.Tags(tag))
		for i := range result.Messages {
			got = append(got, result.Messages[i].PhysicalOffset)
		}
		result.Release()
		if err != nil || result.Next <= at {
			c.add("read of queue %v at offset %d with a tag filter failed or made no progress: status %v, next offset %d, error %v",
				queue, at, result.Status, result.Next, err)
			return
		}
		at = result.Next
	}
	c.counts.ByTag += int64(len(got))
	if !slices.Equal(got, want) {
		c.add("read of queue %v from offset %d with tag %s returned the records at log offsets %v, want %v",
			queue, begin, tag, got, want)
	}
}

// byKey checks that a query by the message's unique key returns only that message, and that a query
// by each shared key returns it exactly once.
func (c *checker) byKey(want storedRecord) {
	properties := c.content.message(want.ID).Properties
	unique, _ := properties.Get(message.PropertyUniqueKey)
	offsets := c.query(want, string(unique), 0, want.StoreMs+1)
	if len(offsets) != 1 || offsets[0] != want.Offset {
		c.add("%v at log offset %d: a query by its unique key returned the offsets %v, want only this message",
			want.ID, want.Offset, offsets)
	}
	for key := range properties.Keys() {
		times := 0
		for _, offset := range c.query(want, string(key), want.StoreMs, want.StoreMs) {
			if offset == want.Offset {
				times++
			}
		}
		if times != 1 {
			c.add("%v at log offset %d: a query by its key %s returned it %d times, want once",
				want.ID, want.Offset, key, times)
		}
	}
}

// queryLimit exceeds the number of messages in a topic that share a key, so that key queries return
// all matches.
const queryLimit = 100_000

func (c *checker) query(want storedRecord, key string, beginMs, endMs int64) (offsets []int64) {
	var found engine.QueryResult
	defer found.Release()
	err := c.store.Query(&found, engine.Query{
		Topic:   want.Queue.Topic,
		Key:     key,
		Limit:   queryLimit,
		BeginMs: beginMs,
		EndMs:   endMs,
	})
	c.counts.ByKey++
	if err != nil {
		c.add("%v: query by key %s: %v", want.ID, key, err)
	}
	for i := range found.Messages {
		offsets = append(offsets, found.Messages[i].PhysicalOffset)
	}
	return offsets
}
