package schedule

import (
	"fmt"
	"log/slog"
	"math"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/deleted"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// Config holds the parts of a store that a Service uses, and its settings.
type Config struct {
	Dir      storedir.Layout
	Log      *commitlog.Log
	Table    *consumequeue.Table
	Dispatch *dispatch.Dispatcher
	Deleted  *deleted.Topics
	Reader   Reader
	Limits   message.Limits
	Delays   message.DelayLevels
	Logger   *slog.Logger
	// OnUnreadable is called for a queue entry that cannot be read as a message.
	OnUnreadable func(q consumequeue.NamedQueue, offset int64)
	// Put appends a message without waiting for back-pressure.
	Put func(*message.Message, *message.Plan) (commitlog.Position, error)
	// AwaitDurable waits until a record is as durable as an acknowledged put.
	AwaitDurable func(commitlog.Position) error
}

// delayQueues implements store: it reads the queues of delayed messages and puts due messages into
// their real queues. Only one goroutine at a time may deliver, sync or save.
type delayQueues struct {
	Config
	faults        *faults
	saveCount     int64
	lastDelivered commitlog.Position
	buffer        commitlog.Buffer // for the record that Times or Deliver reads
}

// A Reader reads the messages of a store. It copies each record to a buffer, which may be nil.
type Reader interface {
	// Bounds returns the range of offsets that can be read from q, which may be nil.
	Bounds(q *consumequeue.Queue) (first, next int64)
	// ReadRecord reads the record at a log offset. likelyBytes is 0 if its size is unknown.
	ReadRecord(rec *message.Record, to *commitlog.Buffer, offset, likelyBytes int64) ([]byte, error)
	// ReadQueued reads the record at a log offset, and checks it against its queue entry.
	ReadQueued(
		rec *message.Record, to *commitlog.Buffer, q consumequeue.NamedQueue, queueOffset int64, e consumequeue.Entry,
	) ([]byte, error)
	// IsClosing reports whether reads may fail because the store is closing.
	IsClosing() bool
}

// queueID returns the queue of the schedule topic in which the messages of a delay level wait.
func queueID(level int) int32 { return int32(level - 1) }

// LevelOf returns the delay level of a queue of the schedule topic.
func LevelOf(queueID int32) int { return int(queueID) + 1 }

// queue returns the queue of a delay level, or nil if it does not exist.
func (d *delayQueues) queue(level int) *consumequeue.Queue {
	return d.Table.Get(message.ScheduleTopic, queueID(level))
}

// namedQueue is like queue, but adds the queue's name.
func (d *delayQueues) namedQueue(level int) consumequeue.NamedQueue {
	return consumequeue.NamedQueue{Topic: message.ScheduleTopic, ID: queueID(level), Queue: d.queue(level)}
}

// levels returns all configured delay levels, and any higher level that has a queue.
func (d *delayQueues) levels() []int {
	var levels []int
	for i := range d.Delays {
		levels = append(levels, i+1)
	}
	for _, q := range d.Table.All() {
		if q.Topic == message.ScheduleTopic && LevelOf(q.ID) > len(d.Delays) {
			levels = append(levels, LevelOf(q.ID))
		}
	}
	return levels
}

// Bounds implements store. It returns the range of readable offsets in a level's queue.
func (d *delayQueues) Bounds(level int) (first, next int64) {
	return d.Reader.Bounds(d.queue(level))
}

// End implements store. It also consults the commit log, because the queue may be
// incomplete after a start on a full disk.
func (d *delayQueues) End(level int) int64 {
	_, next := d.Bounds(level)
	return max(next, d.Log.NextQueueOffset(message.ScheduleTopic, queueID(level)))
}

// Entry implements store. It returns the log offset and the delivery time of a delayed
// message. For a permanently lost message it returns lostEntry and true. It returns false if the
// queue entry cannot be read.
func (d *delayQueues) Entry(level int, offset int64) (Entry, bool) {
	q := d.queue(level)
	if q == nil {
		return Entry{}, false
	}
	entry, err := q.Entry(offset)
	if err == nil && entry.IsPrefill() {
		return lostEntry, true
	}
	if err != nil || !entry.IsMessage() {
		d.OnUnreadable(d.namedQueue(level), offset)
		return lostEntry, false
	}
	return Entry{PhysicalOffset: entry.PhysicalOffset, Size: entry.Size, DeliverAtMs: d.deliverAtMs(q, entry)}, true
}

// deliverAtMs returns the delivery time of a delayed message. That is normally the TagsCode of its
// queue entry, or of the extension entry to which the queue entry points.
func (d *delayQueues) deliverAtMs(q *consumequeue.Queue, entry consumequeue.Entry) int64 {
	if ext, extended := q.ReadExt(entry.TagsCode); extended {
		entry.TagsCode = ext.TagsCode
	}
	// RocketMQ 4.9 may have written a 32-bit tag hash instead. A real time in ms is far larger.
	isTagHash := entry.TagsCode <= math.MaxInt32
	if isTagHash {
		return d.dueMsFromRecord(entry)
	}
	return entry.TagsCode
}

// lostEntry represents a delayed message that recovery did not find in the log. It is due
// immediately, and Deliver skips it.
var lostEntry = Entry{PhysicalOffset: -1}

// dueMsFromRecord computes the delivery time from the record, for a queue entry that holds a tag
// hash instead of a time. RocketMQ 4.9 writes such entries during recovery, before it has loaded
// its delay levels, and then delivers the messages immediately.
func (d *delayQueues) dueMsFromRecord(entry consumequeue.Entry) int64 {
	var rec message.Record
	_, err := d.Reader.ReadRecord(&rec, nil, entry.PhysicalOffset, 0)
	if err != nil {
		// Read as a time, the hash is long past. The message is thus due at once, and Deliver
		// handles the unreadable record.
		return entry.TagsCode
	}
	return rec.TagsCode(d.Delays) // for a delayed message, this is its delivery time
}

// Times implements store. A delivery time is the store time plus whole seconds, so no changed bit
// goes unnoticed. Times reports a corrupt one, and computes the time again from the record.
func (d *delayQueues) Times(level int, offset int64, entry Entry) times {
	q := d.namedQueue(level)
	if entry == lostEntry || q.Queue == nil {
		return times{dueMs: entry.DeliverAtMs}
	}
	var rec message.Record
	_, err := d.Reader.ReadQueued(&rec, &d.buffer, q, offset, entry.queueEntry())
	if err != nil { // Deliver handles the error when the message is due
		return times{dueMs: entry.DeliverAtMs}
	}
	if rec.IsTagsCode(entry.DeliverAtMs) {
		return times{storedMs: rec.StoreTimestamp, dueMs: entry.DeliverAtMs}
	}
	file, position := q.FilePosition(offset)
	err = commitlog.Corruption(file, position,
		fmt.Errorf("the delivery time %d ms is impossible for a message that was stored at %d ms", entry.DeliverAtMs, rec.StoreTimestamp))
	d.faults.add(err, 0)
	d.Logger.Error("the queue entry of a delayed message is corrupt; the message is delivered after the delay that its level has now", "err", err)
	return times{storedMs: rec.StoreTimestamp, dueMs: rec.TagsCode(d.Delays)}
}

// Sync implements store. With synchronous flush, it waits until the last delivered message
// is on disk.
func (d *delayQueues) Sync() error {
	return d.AwaitDurable(d.lastDelivered)
}

// Save implements store. It flushes the delivered messages before it saves the progress,
// so a power failure can lose progress but never a message.
func (d *delayQueues) Save(offsets map[int]int64, nowMs int64) error {
	if err := d.Log.Flush(); err != nil { // unlike Store.Flush, this works during Close
		return err
	}
	d.saveCount++
	return d.Dir.SaveDelayOffsets(storedir.DelayOffsets(offsets), d.saveCount, nowMs)
}

// LogEnd implements store.
func (d *delayQueues) LogEnd() int64 { return d.Log.Appended() }
