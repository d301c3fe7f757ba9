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
	content    *content
	store      *engine.Store
	ledger     *ledger
	counts     *Checks
	corruption logRange // what checkCorruption has overwritten, if anything
}

// Checks counts the verifications that the crash test performed.
type Checks struct {
	Records int64 // records read by log offset and compared byte for byte
	ByQueue int64 // messages read by topic, queue and queue offset
	ByTag   int64
	ByKey   int64 // queries by key or unique key
	Audits  int64

	Backups, InterruptedBackups int64

	// These count the messages that consumers have passed: by handling them, or by skipping them after
	// an error.
	Handled, Missed, Corrupt int64
	Results                  int64 // results of handlers that were found, because a position had passed their message
	SavedInTime              int64 // steps of consumers that had to be saved before a crash
	Unsaved                  int64 // messages that were handled too shortly before a crash, or were not flushed
}

// errLogLimitTooSmall means that retention deleted records before they could be checked. It
// indicates a bad Options.MaxLogBytes, not a defect in the store.
var errLogLimitTooSmall = errors.New("the commit log size limit is smaller than the data written in one round")

// checkLogStart checks that retention has not deleted too much of the commit log, and remembers the
// log's new start offset. Files may be deleted only if maxLogBytes is set, and only to meet that
// limit. It returns errLogLimitTooSmall if records were deleted before they could be checked.
func (c *checker) checkLogStart(maxLogBytes int64) error {
	log := c.store.Snapshot().CommitLog
	logStart := log.MinOffset
	fileBytes := c.store.Options().CommitLogFileBytes
	filesDeleted := logStart > c.ledger.Min // the ledger has the start at the previous check
	leastKeptBytes := maxLogBytes / 2       // a loose bound, because retention deletes whole files
	switch {
	case logStart < c.ledger.Min || logStart%fileBytes != 0:
		c.failf("the commit log starts at offset %d, want a file boundary at or after its previous start, %d",
			logStart, c.ledger.Min)
	case filesDeleted && maxLogBytes == 0:
		c.failf("unexpired messages were deleted: the commit log starts at offset %d, want %d", logStart, c.ledger.Min)
	case filesDeleted && log.AppendedOffset-logStart < leastKeptBytes:
		c.failf("retention deleted too much: the commit log covers only [%d, %d), but maxLogBytes is %d",
			logStart, log.AppendedOffset, maxLogBytes)
	case filesDeleted && logStart > c.ledger.logEnd():
		return fmt.Errorf("%w: records from offset %d to %d were deleted before they were checked; use a limit above %d bytes",
			errLogLimitTooSmall, c.ledger.logEnd(), logStart, maxLogBytes)
	}
	c.ledger.Min = logStart
	return nil
}

// deliveryTimeout is how long a check waits for the store to deliver all delayed messages.
const deliveryTimeout = 20 * time.Second

// waitForDeliveries waits until the store has delivered every delayed message and therefore appends
// nothing more. It returns the records added since the previous check of the store. A message that
// is not delivered in time is a violation, not an error.
func (c *checker) waitForDeliveries(ctx context.Context) (records []storedRecord, err error) {
	deadline := time.Now().Add(deliveryTimeout)
	nextOffset := c.ledger.logEnd()
	for {
		if err := c.waitForDispatch(ctx, deadline); err != nil {
			return records, err
		}
		var newRecords []storedRecord
		newRecords, nextOffset, err = c.readLogFrom(nextOffset)
		if err != nil {
			return records, err
		}
		records = append(records, newRecords...)
		undelivered := undeliveredOffsets(records)
		if len(undelivered) == 0 { // Wait again, because the last delivery may not have been dispatched yet.
			return records, c.waitForDispatch(ctx, deadline)
		}
		if time.Now().After(deadline) {
			for offset := range undelivered {
				c.failf("the delayed message at log offset %d was not delivered within %v", offset, deliveryTimeout)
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
		case kindScheduled:
			undelivered[r.Offset] = true
		case kindDelivered:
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

// readLogFrom reads every record from the given offset to the end of the commit log and compares it
// with the message that was put. It returns the records and the offset at which to continue. It
// first checks that the log's offsets are consistent and that its start has not moved.
func (c *checker) readLogFrom(from int64) (records []storedRecord, next int64, err error) {
	log := c.store.Snapshot().CommitLog
	if err := log.CheckWatermarks(); err != nil {
		c.failf("%v", err)
	}
	if log.MinOffset != c.ledger.Min {
		c.failf("the commit log starts at offset %d, want %d", log.MinOffset, c.ledger.Min)
	}
	fileBytes := c.store.Options().CommitLogFileBytes
	for offset := from; offset < log.CommittedOffset; {
		nextFile := (offset/fileBytes + 1) * fileBytes
		insideFullFile := offset%fileBytes != 0 && nextFile <= log.CommittedOffset
		r, err := c.readAndVerify(offset)
		switch {
		case err == nil:
			records = append(records, r)
			offset = r.end()
		case errors.Is(err, engine.ErrNotFound) && insideFullFile:
			offset = nextFile // skip the blank record that pads the file
		default:
			return records, offset, fmt.Errorf("cannot read a record at offset %d of the commit log [%d, %d): %w",
				offset, log.MinOffset, log.CommittedOffset, err)
		}
	}
	return records, log.CommittedOffset, nil
}

// readAndVerify reads the record at a log offset and adds a violation if it differs from the
// message that was put. It returns an error only if the store cannot read the record.
func (c *checker) readAndVerify(offset int64) (storedRecord, error) {
	view, err := c.store.At(offset)
	if err != nil {
		return storedRecord{}, err
	}
	c.counts.Records++
	r, err := c.content.verifyRecord(&view.Record)
	if err != nil {
		c.failf("record at log offset %d: %v", offset, err)
	}
	return r, nil
}

// recheckRecord reads the i-th previously verified record again, by log offset and by its keys. If
// retention has deleted the record, the read must fail with ErrNotFound.
func (c *checker) recheckRecord(i int) {
	want := c.ledger.Records[i]
	got, err := c.readAndVerify(want.Offset)
	switch {
	case want.Offset < c.ledger.Min:
		if !errors.Is(err, engine.ErrNotFound) {
			c.failf("%v was deleted (the commit log starts at %d), but reading its offset %d returned %v, want ErrNotFound",
				want.ID, c.ledger.Min, want.Offset, err)
		}
		return
	case err != nil:
		c.failf("%v: %v", want.ID, err)
	case got != want:
		c.failf("the record at log offset %d changed: got %+v, want %+v", want.Offset, got, want)
	}
	c.checkKeys(want)
}

// checkQueues checks that records can be read through their consume queues. It reads the unexpired
// records of c.ledger.Records[firstNewRecord:], with and without a tag filter. It also reads a
// random sample of the older records in each queue.
func (c *checker) checkQueues(firstNewRecord int, rng *rand.Rand) {
	firstRetainedRecord := c.ledger.firstRetainedIndex()
	for queue, ledgerIndexes := range c.ledger.indexesByQueue {
		// The message at queue offset n is c.ledger.Records[ledgerIndexes[n]]. Find the queue
		// offsets of the first unexpired message and of the first new one.
		minOffset, _ := slices.BinarySearch(ledgerIndexes, firstRetainedRecord)
		firstNewOffset, _ := slices.BinarySearch(ledgerIndexes, max(firstNewRecord, firstRetainedRecord))
		c.checkEntries(queue, ledgerIndexes, minOffset, firstNewOffset, len(ledgerIndexes))
		if firstNewOffset > minOffset {
			sampleBegin := minOffset + rng.IntN(firstNewOffset-minOffset)
			sampleEnd := min(firstNewOffset, sampleBegin+sampledEntries)
			c.checkEntries(queue, ledgerIndexes, minOffset, sampleBegin, sampleEnd)
		}
		if queue.Topic != message.ScheduleTopic {
			c.checkTagFilter(queue, ledgerIndexes, firstNewOffset)
		}
	}
}

// sampledEntries is the number of older entries per queue that each check reads again.
const sampledEntries = 20

// checkEntries checks that reading the queue offsets [begin, end) returns the expected records in
// order. ledgerIndexes maps each queue offset to a record in the ledger. The queue must report the
// offset range [minOffset, len(ledgerIndexes)).
func (c *checker) checkEntries(queue engine.QueueName, ledgerIndexes []int, minOffset, begin, end int) {
	for queueOffset := begin; queueOffset < end; {
		var result engine.GetResult
		err := c.store.Get(&result, queue.Topic, queue.ID, int64(queueOffset), end-queueOffset, nil)
		rightBounds := result.Min == int64(minOffset) && result.Max == int64(len(ledgerIndexes))
		if err != nil || result.Status != engine.Found || !rightBounds {
			c.failf("read of queue %v at offset %d returned status %v, offset range %d to %d, error %v; want range %d to %d",
				queue, queueOffset, result.Status, result.Min, result.Max, err, minOffset, len(ledgerIndexes))
			return
		}
		for i := range result.Messages {
			view := &result.Messages[i]
			want := c.ledger.Records[ledgerIndexes[queueOffset]]
			if view.PhysicalOffset != want.Offset || view.QueueOffset != int64(queueOffset) {
				c.failf("reading queue %v at offset %d returned the record at log offset %d with queue offset %d, want the record at log offset %d",
					queue, queueOffset, view.PhysicalOffset, view.QueueOffset, want.Offset)
			}
			c.counts.ByQueue++
			queueOffset++
		}
		if result.Next != int64(queueOffset) {
			c.failf("read of queue %v returned next offset %d, want %d", queue, result.Next, queueOffset)
		}
	}
}

// checkTagFilter reads a queue from offset begin with a tag filter, and checks that it returns
// exactly the messages with that tag. ledgerIndexes maps each queue offset to the index of the
// expected record in c.ledger.Records.
func (c *checker) checkTagFilter(queue engine.QueueName, ledgerIndexes []int, begin int) {
	tag := fmt.Sprintf("tag-%d", (int(queue.ID)+begin)%tagCount) // any tag will do; this varies it
	var want, got []int64                                        // log offsets
	for _, i := range ledgerIndexes[begin:] {
		r := c.ledger.Records[i]
		value, _ := c.content.message(r.ID).Properties.Get(message.PropertyTags)
		if string(value) == tag {
			want = append(want, r.Offset)
		}
	}
	for at := int64(begin); at < int64(len(ledgerIndexes)); {
		var result engine.GetResult
		err := c.store.Get(&result, queue.Topic, queue.ID, at, len(ledgerIndexes), engine.Tags(tag))
		for i := range result.Messages {
			got = append(got, result.Messages[i].PhysicalOffset)
		}
		if err != nil || result.Next <= at {
			c.failf("read of queue %v at offset %d with a tag filter failed or made no progress: status %v, next offset %d, error %v",
				queue, at, result.Status, result.Next, err)
			return
		}
		at = result.Next
	}
	c.counts.ByTag += int64(len(got))
	if !slices.Equal(got, want) {
		c.failf("read of queue %v from offset %d with tag %s returned the records at log offsets %v, want %v",
			queue, begin, tag, got, want)
	}
}

// checkKeys checks that a query by the message's unique key returns only that message, and that a
// query by each shared key returns it exactly once.
func (c *checker) checkKeys(want storedRecord) {
	properties := c.content.message(want.ID).Properties
	uniqueKey, _ := properties.Get(message.PropertyUniqueKey) // every generated message has one
	offsets := c.queryOffsets(want, string(uniqueKey), 0, want.StoreMs+1)
	if len(offsets) != 1 || offsets[0] != want.Offset {
		c.failf("%v at log offset %d: a query by its unique key returned the offsets %v, want only this message",
			want.ID, want.Offset, offsets)
	}
	for key := range properties.Keys() {
		matches := 0
		for _, offset := range c.queryOffsets(want, string(key), want.StoreMs, want.StoreMs) {
			if offset == want.Offset {
				matches++
			}
		}
		if matches != 1 {
			c.failf("%v at log offset %d: a query by its key %s returned it %d times, want once",
				want.ID, want.Offset, key, matches)
		}
	}
}

// queryLimit exceeds the number of messages in a topic that share a key, so that key queries return
// all matches.
const queryLimit = 100_000

// queryOffsets returns the log offsets of the messages in want's topic that have the key and were
// stored in the given time range. A failed query is a violation.
func (c *checker) queryOffsets(want storedRecord, key string, beginMs, endMs int64) (offsets []int64) {
	var found engine.QueryResult
	err := c.store.Query(&found, engine.Query{
		Topic:   want.Queue.Topic,
		Key:     key,
		Limit:   queryLimit,
		BeginMs: beginMs,
		EndMs:   endMs,
	})
	c.counts.ByKey++
	if err != nil {
		c.failf("%v: query by key %s: %v", want.ID, key, err)
	}
	for i := range found.Messages {
		offsets = append(offsets, found.Messages[i].PhysicalOffset)
	}
	return offsets
}
