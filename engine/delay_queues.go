package engine

import (
	"errors"
	"log/slog"
	"math"
	"slices"
	"strconv"
	"strings"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// delayQueues implements [schedule.Store]: it reads the queues of delayed messages and puts due
// messages into their real queues. Its methods are called by one goroutine at a time.
type delayQueues struct {
	dir      storedir.Layout
	log      *commitlog.Log
	queues   *consumequeue.Table
	dispatch *dispatch.Dispatcher
	reader   logReader
	writer   logWriter
	delays   message.DelayLevels
	logger   *slog.Logger

	saves int64     // number of calls to Save
	last  PutResult // the most recently delivered message
}

// newDelivery returns the service that delivers delayed messages. It serves all configured delay
// levels, and any higher level that has a queue. Delivery resumes at the saved offsets. The
// parameter "delivered" lists, by level, the log offsets of later messages that recovery found to
// be already delivered.
func newDelivery(d *delayQueues, saved storedir.DelayOffsets, delivered map[int][]int64) *schedule.Service {
	var levels []int
	for i := range d.delays {
		levels = append(levels, i+1)
	}
	for _, e := range d.queues.All() {
		if level := int(e.ID) + 1; e.Topic == message.ScheduleTopic && level > len(d.delays) {
			levels = append(levels, level)
		}
	}
	return schedule.New(d, levels, saved, delivered)
}

// Bounds implements schedule.Store.
func (d *delayQueues) Bounds(level int) (first, next int64) {
	return queueBounds(d.queues.Get(message.ScheduleTopic, int32(level-1)), d.log)
}

// End implements schedule.Store. It also consults the commit log, because the queue may be
// incomplete after a start on a full disk.
func (d *delayQueues) End(level int) int64 {
	_, next := d.Bounds(level)
	return max(next, d.log.NextQueueOffset(message.ScheduleTopic, int32(level-1)))
}

// Entry implements schedule.Store.
func (d *delayQueues) Entry(level int, offset int64) (schedule.Entry, bool) {
	q := d.queues.Get(message.ScheduleTopic, int32(level-1))
	if q == nil {
		return schedule.Entry{}, false
	}
	u, ok := q.Read(offset)
	if !ok {
		return lostEntry, d.isLost(q, level, offset)
	}
	if ext, extended := q.Extended(u.TagsCode); extended {
		u.TagsCode = ext.TagsCode
	}
	if u.TagsCode <= math.MaxInt32 {
		u.TagsCode = d.due(u)
	}
	return schedule.Entry{PhysicalOffset: u.PhysicalOffset, DeliverAtMs: u.TagsCode}, true
}

// lostEntry represents a delayed message that recovery did not find in the log. It is due
// immediately, and Deliver skips it like a message that retention has deleted.
var lostEntry = schedule.Entry{PhysicalOffset: -1}

// isLost reports whether a delayed message is permanently lost, which is so if its queue entry is a
// placeholder. If the entry is merely missing, isLost asks the dispatcher to rebuild it from the
// log and returns false.
func (d *delayQueues) isLost(q *consumequeue.Queue, level int, offset int64) bool {
	entries, err := q.Entries(offset, 1)
	if err != nil {
		d.dispatch.QuarantineIfTruncated(q, message.ScheduleTopic, int32(level-1), offset)
		return false
	}
	defer entries.Release()
	if isMissing(q, &entries, offset, entries.At(0)) {
		_ = restore(d.dispatch, message.ScheduleTopic, int32(level-1), offset)
	}
	return entries.At(0).IsPrefill()
}

// due computes the delivery time from the record, for a queue entry that holds a tag hash instead
// of a time. RocketMQ 4.9 writes such entries during recovery, before it has loaded its delay
// levels, and then delivers the messages immediately.
func (d *delayQueues) due(u consumequeue.Entry) int64 {
	var m StoredMessage
	view, err := d.reader.at(&m, u.PhysicalOffset, 0)
	if err != nil {
		return u.TagsCode
	}
	defer view.Release()
	return m.TagsCode(d.delays)
}

// StoredMs implements schedule.Store.
func (d *delayQueues) StoredMs(u schedule.Entry) int64 {
	var m StoredMessage
	view, err := d.reader.at(&m, u.PhysicalOffset, 0)
	if err != nil {
		return 0
	}
	defer view.Release()
	return m.StoreTimestamp
}

// Deliver implements schedule.Store by putting the message into its real topic and queue. It stores
// the log offset of the original record in PreparedOffset, which otherwise only transactions use,
// so that recovery can tell which messages were delivered.
//
// A record that is corrupt or has no destination is skipped with a warning. If the record cannot be
// read or the put fails, Deliver returns an error, and later messages of the level wait. A message
// is not delivered to a topic or light queue that was deleted after it was put.
func (d *delayQueues) Deliver(level int, offset int64, u schedule.Entry) error {
	skip := func(why any) error {
		d.logger.Warn("skipping a delayed message that cannot be delivered", "level", level, "queueOffset", offset, "reason", why)
		return nil
	}
	q := consumequeue.NamedQueue{Topic: message.ScheduleTopic, ID: int32(level - 1)}
	if q.Queue = d.queues.Get(q.Topic, q.ID); u == lostEntry || q.Queue == nil {
		return nil // the loss has already been logged
	}
	var stored StoredMessage
	view, err := d.reader.queued(&stored, q, offset, u.PhysicalOffset)
	if errors.Is(err, ErrNotFound) && u.PhysicalOffset < d.log.Min() {
		return nil // so has the deletion
	}
	if errors.Is(err, ErrUnreadable) || err != nil && d.reader.isClosing() {
		return err // the schedule service retries the delivery
	}
	if err != nil {
		return skip(err)
	}
	defer view.Release()
	// Verify even a recent record, because the copy gets a new checksum.
	if _, _, err := message.Check(stored.bytes, message.CheckOptions{}); err != nil {
		return skip(d.log.Corruption(u.PhysicalOffset, err))
	}
	m := stored.Message()
	topic, ok := m.Properties.Get(message.PropertyRealTopic)
	if !ok {
		return skip("no " + message.PropertyRealTopic)
	}
	queue, _ := m.Properties.Get(message.PropertyRealQueue)
	id, err := strconv.ParseInt(string(queue), 10, 32)
	if err != nil {
		return skip(err)
	}
	if string(topic) == message.HalfTopic || string(topic) == message.ScheduleTopic {
		return skip("the destination is the system topic " + string(topic))
	}
	m.Topic, m.QueueID, m.PreparedOffset = string(topic), int32(id), u.PhysicalOffset
	if err := d.dispatch.Failure(); err != nil {
		return err // back-pressure no longer limits the deliveries
	}
	return d.dispatch.WithDeletions(func(deleted storedir.DeletedTopics) error {
		isDeleted := func(topic string) bool { return u.PhysicalOffset < deleted[topic].Before }
		if isDeleted(m.Topic) || u.PhysicalOffset < d.log.Min() { // older deletions are forgotten
			return nil
		}
		if len(deleted) > 0 {
			dropLightQueues(&m, isDeleted)
		}
		pos, err := d.putAgain(&m)
		if errors.Is(err, ErrIllegalMessage) {
			return skip(err)
		}
		if err == nil {
			d.last = pos
		}
		return err
	})
}

// dropLightQueues removes the light queues for which drop returns true from the list in m.
func dropLightQueues(m *message.Message, drop func(topic string) bool) {
	all := m.LightQueues()
	if kept := slices.DeleteFunc(all, drop); len(kept) < len(all) {
		m.Properties = m.Properties.Delete(message.PropertyLightQueues)
		if p, err := m.Properties.Set(message.PropertyLightQueues, strings.Join(kept, ",")); err == nil && len(kept) > 0 {
			m.Properties = p
		}
	}
}

// putAgain delivers a delayed message whose delay has elapsed, by appending it to the log under its
// destination topic. It does not wait for a flush. It ignores the body size limit, because the
// message has already been accepted once.
//
// The new record can exceed the record size limit, for example because the destination topic has a
// longer name. To make it fit, putAgain first drops the properties that held the destination
// (REAL_TOPIC and REAL_QID), and then the property that lists its light message queues (LMQ). It
// also drops that list if it is invalid, which RocketMQ 4.9 does not check.
func (d *delayQueues) putAgain(m *message.Message) (PutResult, error) {
	pos, err := d.putWithout(m)
	if isRejected(err) {
		pos, err = d.putWithout(m, message.PropertyRealTopic, message.PropertyRealQueue)
	}
	if reason := err; isRejected(reason) {
		if pos, err = d.putWithout(m, message.PropertyLightQueues); err == nil {
			d.logger.Warn("a delayed message was delivered to its main queue but not to its light message queues (LMQ)", "topic", m.Topic, "queue", m.QueueID, "reason", reason)
		}
	}
	return pos, err
}

// putWithout deletes the given properties from m and appends it.
func (d *delayQueues) putWithout(m *message.Message, properties ...string) (PutResult, error) {
	for _, name := range properties {
		m.Properties = m.Properties.Delete(name)
	}
	limits := d.writer.limits
	limits.MaxBodyBytes = math.MaxInt32
	plan, err := message.Prepare(m, limits)
	if err != nil {
		return PutResult{}, err
	}
	plan.NoWait = true
	return d.writer.put(noContext, m, &plan)
}

// isRejected reports whether a put failed because of the message itself, so that no retry succeeds.
func isRejected(err error) bool {
	return errors.Is(err, ErrIllegalMessage) || errors.Is(err, ErrRecordTooLarge) || errors.Is(err, ErrPropertiesTooLong)
}

// Sync implements schedule.Store.
func (d *delayQueues) Sync() error {
	if !d.writer.durable {
		return nil
	}
	return d.writer.awaitDurable(noContext, d.last)
}

// Save implements schedule.Store. It flushes the delivered messages before it saves the progress,
// so a power failure can lose progress but never a message.
func (d *delayQueues) Save(offsets map[int]int64, nowMs int64) error {
	if err := d.log.Flush(); err != nil { // unlike Store.Flush, this works during Close
		return classify(err)
	}
	d.saves++
	return d.dir.SaveDelayOffsets(storedir.DelayOffsets(offsets), d.saves, nowMs)
}

// LogEnd implements schedule.Store.
func (d *delayQueues) LogEnd() int64 { return d.log.Appended() }
