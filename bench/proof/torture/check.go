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

// A checker compares a store that was opened again with the ledger.
type checker struct {
	*violations
	content *content
	store   *engine.Store
	ledger  *ledger
	counts  *Checks
}

// Checks counts what was compared.
type Checks struct {
	Records int64 `json:"records"` // read at their offset, each byte compared
	ByQueue int64 `json:"byQueue"` // read by topic, queue and queue offset
	ByTag   int64 `json:"byTag"`
	ByKey   int64 `json:"byKey"` // queries by key or unique key
	Audits  int64 `json:"audits"`
}

// errSmallLimit: nothing is wrong with the store, but not all of it can be checked.
var errSmallLimit = errors.New("the limit of the log is less than a round writes")

// logBegin enters into the ledger where the log begins: where it did, or, if its size is
// limited, later, but not by more than the limit asks for. If the limit let
// the store delete records that were not checked yet, it returns errSmallLimit.
func (c *checker) logBegin(maxLogBytes int64) error {
	log := c.store.Snapshot().CommitLog
	first := log.MinOffset
	switch fileBytes := c.store.Options().CommitLogFileBytes; {
	case first < c.ledger.Min || first%fileBytes != 0:
		c.add("the log begins at offset %d, where it began at %d before", first, c.ledger.Min)
	case first > c.ledger.Min && maxLogBytes == 0:
		c.add("the log begins at offset %d, want %d", first, c.ledger.Min)
	case first > c.ledger.Min && log.AppendedOffset-first < maxLogBytes/2:
		c.add("the log has been cut down to [%d, %d), maxLogBytes is %d", first, log.AppendedOffset, maxLogBytes)
	case first > max(c.ledger.Min, c.ledger.end()):
		return fmt.Errorf("%w: records from offset %d to %d were deleted before they were checked; use a greater one than %d bytes",
			errSmallLimit, c.ledger.end(), first, maxLogBytes)
	}
	c.ledger.Min = first
	return nil
}

// deliveryPatience is how long delayed messages may take beyond their delay.
const deliveryPatience = 20 * time.Second

// quiesce waits until nothing more is appended by the store itself: every delayed
// message was delivered. It returns the records that follow those of the ledger.
func (c *checker) quiesce(ctx context.Context) (records []stored, err error) {
	deadline := time.Now().Add(deliveryPatience)
	for next := c.ledger.end(); ; time.Sleep(5 * time.Millisecond) {
		if err := c.settle(ctx, deadline); err != nil {
			return records, err
		}
		var more []stored
		if more, next, err = c.walk(next); err != nil {
			return records, err
		}
		records = append(records, more...)
		undelivered := make(map[int64]bool)
		for _, r := range records {
			switch r.Kind {
			case waiting:
				undelivered[r.Offset] = true
			case delivered:
				delete(undelivered, r.Source)
			}
		}
		if len(undelivered) == 0 { // the last one may have been delivered after settle
			return records, c.settle(ctx, deadline)
		}
		if time.Now().After(deadline) {
			for offset := range undelivered {
				c.add("the delayed message at offset %d was not delivered in %v", offset, deliveryPatience)
			}
			return records, nil
		}
	}
}

// settle waits until all that was appended can be read by queue and key.
func (c *checker) settle(ctx context.Context, deadline time.Time) error {
	if err := c.store.Flush(); err != nil {
		return fmt.Errorf("flush: %w", err)
	}
	for {
		at, end := c.store.Dispatched(), c.store.Snapshot().CommitLog.CommittedOffset
		switch {
		case at >= end:
			return nil
		case ctx.Err() != nil:
			return ctx.Err()
		case time.Now().After(deadline):
			return fmt.Errorf("dispatch stands at offset %d, the log ends at %d", at, end)
		}
		time.Sleep(time.Millisecond)
	}
}

// walk reads every record from an offset to the end of the log and compares each
// byte with what was put. It returns where the log goes on.
func (c *checker) walk(from int64) (records []stored, next int64, err error) {
	log := c.store.Snapshot().CommitLog
	if err := log.CheckWatermarks(); err != nil {
		c.add("%v", err)
	}
	if log.MinOffset != c.ledger.Min {
		c.add("the log begins at offset %d, want %d", log.MinOffset, c.ledger.Min)
	}
	fileBytes := c.store.Options().CommitLogFileBytes
	for at := from; at < log.CommittedOffset; {
		r, err := c.read(at)
		switch nextFile := (at/fileBytes + 1) * fileBytes; {
		case err == nil:
			records = append(records, r)
			at = r.end()
		case errors.Is(err, engine.ErrNotFound) && at%fileBytes != 0 && nextFile <= log.CommittedOffset:
			at = nextFile // behind a blank record
		default:
			return records, at, fmt.Errorf("walk: no record at offset %d of [%d, %d): %w", at, log.MinOffset, log.CommittedOffset, err)
		}
	}
	return records, log.CommittedOffset, nil
}

// read reads and checks the record at an offset. The error is that of the store.
func (c *checker) read(offset int64) (stored, error) {
	view, err := c.store.At(offset)
	if err != nil {
		return stored{}, err
	}
	defer view.Release()
	c.counts.Records++
	r, err := c.content.identify(&view.Record)
	if err != nil {
		c.add("offset %d: %v", offset, err)
	}
	return r, nil
}

// again reads a record of the ledger once more, and looks it up by its keys. One that was
// deleted must not be found.
func (c *checker) again(i int) {
	want := c.ledger.Records[i]
	got, err := c.read(want.Offset)
	switch {
	case want.Offset < c.ledger.Min:
		if !errors.Is(err, engine.ErrNotFound) {
			c.add("%v was deleted with the log up to %d, but reading its offset %d returns %v", want.ID, c.ledger.Min, want.Offset, err)
		}
		return
	case err != nil:
		c.add("%v: %v", want.ID, err)
	case got != want:
		c.add("offset %d: have %+v; had %+v", want.Offset, got, want)
	}
	c.byKey(want)
}

// byQueue reads the units of all queues: those of the ledger's records from the given
// one on, and of each queue some before it.
func (c *checker) byQueue(from int, rng *rand.Rand) {
	live := c.ledger.live()
	for queue, indexes := range c.ledger.queues {
		oldest, _ := slices.BinarySearch(indexes, live)
		first, _ := slices.BinarySearch(indexes, max(from, live))
		c.units(queue, indexes, oldest, first, len(indexes))
		if first > oldest {
			begin := oldest + rng.IntN(first-oldest)
			c.units(queue, indexes, oldest, begin, min(first, begin+sampledEntries))
		}
		if queue.Topic != message.ScheduleTopic {
			c.byTag(queue, indexes, first)
		}
	}
}

// sampledEntries of each queue that were checked before are checked again.
const sampledEntries = 20

// units demands that a queue has exactly the messages of the ledger from the
// oldest on, and returns those of a range of queue offsets one after the other.
func (c *checker) units(queue engine.QueueName, indexes []int, oldest, begin, end int) {
	for at := begin; at < end; {
		var result engine.GetResult
		err := c.store.Get(&result, queue.Topic, queue.ID, int64(at), end-at, nil)
		if err != nil || result.Status != engine.Found || result.Min != int64(oldest) || result.Max != int64(len(indexes)) {
			c.add("queue %v at %d: %v, offsets %d to %d, %v; want %d to %d", queue, at, result.Status, result.Min, result.Max, err, oldest, len(indexes))
			result.Release()
			return
		}
		for i := range result.Messages {
			view := &result.Messages[i]
			want := c.ledger.Records[indexes[at]]
			if view.PhysicalOffset != want.Offset || view.QueueOffset != int64(at) {
				c.add("queue %v at %d: the record at offset %d with queue offset %d, want the one at %d", queue, at, view.PhysicalOffset, view.QueueOffset, want.Offset)
			}
			c.counts.ByQueue++
			at++
		}
		if result.Next != int64(at) {
			c.add("queue %v: goes on at %d, want %d", queue, result.Next, at)
		}
		result.Release()
	}
}

// byTag demands that a filter by a tag passes exactly the messages of a queue that have it,
// from a queue offset on.
func (c *checker) byTag(queue engine.QueueName, indexes []int, begin int) {
	tag := fmt.Sprintf("tag-%d", (int(queue.ID)+begin)%tags)
	var want, got []int64
	for _, i := range indexes[begin:] {
		r := c.ledger.Records[i]
		if value, _ := c.content.message(r.ID).Properties.Get(message.PropertyTags); string(value) == tag {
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
			c.add("queue %v at %d by tag: %v, goes on at %d: %v", queue, at, result.Status, result.Next, err)
			return
		}
		at = result.Next
	}
	c.counts.ByTag += int64(len(got))
	if !slices.Equal(got, want) {
		c.add("queue %v from %d on: tag %s passes the records at %v, want %v", queue, begin, tag, got, want)
	}
}

// byKey demands that a message is found under each of its keys: alone under its
// unique key, once under those it shares.
func (c *checker) byKey(want stored) {
	properties := c.content.message(want.ID).Properties
	unique, _ := properties.Get(message.PropertyUniqueKey)
	if offsets := c.query(want, string(unique), 0, want.StoreMs+1); len(offsets) != 1 || offsets[0] != want.Offset {
		c.add("%v at offset %d: the query by its unique key returns %v", want.ID, want.Offset, offsets)
	}
	for key := range properties.Keys() {
		offsets := c.query(want, string(key), want.StoreMs, want.StoreMs)
		others := slices.DeleteFunc(slices.Clone(offsets), func(offset int64) bool { return offset == want.Offset })
		if times := len(offsets) - len(others); times != 1 {
			c.add("%v at offset %d: the query by its key %s returns it %d times", want.ID, want.Offset, key, times)
		}
	}
}

// manyAnswers is above the number of messages of a topic that share a key.
const manyAnswers = 100_000

func (c *checker) query(want stored, key string, beginMs, endMs int64) (offsets []int64) {
	var found engine.QueryResult
	defer found.Release()
	err := c.store.Query(&found, engine.Query{Topic: want.Queue.Topic, Key: key, Limit: manyAnswers, BeginMs: beginMs, EndMs: endMs})
	c.counts.ByKey++
	if err != nil {
		c.add("%v: query by key %s: %v", want.ID, key, err)
	}
	for i := range found.Messages {
		offsets = append(offsets, found.Messages[i].PhysicalOffset)
	}
	return offsets
}
