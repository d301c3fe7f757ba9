package engine

import (
	"errors"
	"log/slog"
	"math"
	"strconv"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/dispatch"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// delayQueues is the store as the delivery of delayed messages needs it. It implements
// [schedule.Store]; its methods are called by one goroutine at a time.
type delayQueues struct {
	dir      storedir.Layout
	log      *commitlog.Log
	queues   *consumequeue.Table
	dispatch *dispatch.Dispatcher
	reader   logReader
	writer   logWriter
	delays   message.DelayLevels
	logger   *slog.Logger

	saves int64     // of the progress
	last  PutResult // of the last delivery
}

// newDelivery returns the service that delivers delayed messages. It goes on where the
// saved progress is, and leaves out what was delivered behind it: delivered has, by level,
// the log offsets of records of the schedule topic, as recovery found them. It serves the
// levels of the table, and others in which messages wait.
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

// End implements schedule.Store. A start on a full disk may leave a queue incomplete, but the
// log has its end.
func (d *delayQueues) End(level int) int64 {
	_, next := d.Bounds(level)
	_, offsets := d.log.QueueOffsets(message.ScheduleTopic)
	return max(next, offsets[int32(level-1)])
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

// lostEntry stands for a message that recovery did not find in the log. It is due at once, and
// Deliver passes over it as over what retention has deleted.
var lostEntry = schedule.Entry{PhysicalOffset: -1}

// isLost reports whether the queue of a level has a place for a message that the log lacks. A
// unit that is only missing in the queue is soon restored from the log.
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

// due is the time of delivery that the record of a unit gives, for a unit with the
// hash of the tags in place of a time. RocketMQ 4.9 writes such units when it recovers,
// before it has read its table of delays, and then delivers at once.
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

// Deliver implements schedule.Store: it puts the message again under its real
// topic and queue. The prepared offset, which only transactions use, is the log offset
// of the record that it came from, so that recovery knows what was delivered. A record
// that names no destination, or that is damaged, is skipped with a warning; one that
// cannot be read from the disk or be put now is an error, and those behind it wait.
func (d *delayQueues) Deliver(level int, offset int64, u schedule.Entry) error {
	skip := func(why any) error {
		d.logger.Warn("delayed message cannot be delivered and is skipped", "level", level, "queueOffset", offset, "reason", why)
		return nil
	}
	if u.PhysicalOffset < d.log.Min() {
		return nil // deleted or lost, and logged then
	}
	var stored StoredMessage
	view, err := d.reader.queued(&stored, u.PhysicalOffset, message.ScheduleTopic, int32(level-1), offset)
	if errors.Is(err, ErrUnreadable) || err != nil && d.reader.isClosing() {
		return err // the next Step tries again
	}
	if err != nil {
		return skip(err)
	}
	defer view.Release()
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
		return skip("destination " + string(topic))
	}
	m.Topic, m.QueueID, m.PreparedOffset = string(topic), int32(id), u.PhysicalOffset
	pos, err := d.putAgain(&m)
	if errors.Is(err, ErrIllegalMessage) {
		return skip(err)
	}
	if err == nil {
		d.last = pos
	}
	return err
}

// putAgain puts a message that was accepted when it was put first: limits that have changed
// since do not bind it. It does not wait for the disk; Sync does, for all that a Step delivers.
//
// If there is no room for what the record has more than the one that waited, a longer topic, a
// checksum or offsets in light queues, the properties with the destination are left out. If
// that is not enough for the offsets, the light queues do not get the message.
func (d *delayQueues) putAgain(m *message.Message) (pos PutResult, err error) {
	limits := d.writer.limits
	limits.MaxBodyBytes = math.MaxInt32
	for _, dispensable := range [][]string{nil, {message.PropertyRealTopic, message.PropertyRealQueue}, {message.PropertyLightQueues}} {
		for _, name := range dispensable {
			m.Properties = m.Properties.Delete(name)
		}
		var plan message.Plan
		if plan, err = message.Prepare(m, limits); err == nil {
			plan.NoWait = true
			pos, err = d.writer.put(m, &plan)
		}
		if !errors.Is(err, ErrRecordTooLarge) && !errors.Is(err, ErrPropertiesTooLong) {
			break
		}
		if dispensable != nil && plan.Light {
			d.logger.Warn("light queues do not get a delayed message: its record has no room for their offsets", "topic", m.Topic, "queue", m.QueueID, "err", err)
		}
	}
	return pos, err
}

// Sync implements schedule.Store.
func (d *delayQueues) Sync() error {
	if !d.writer.durable {
		return nil
	}
	return d.writer.awaitDurable(d.last)
}

// Save implements schedule.Store. What the progress counts as delivered is made durable
// first: a power cut may take the progress back, but never a message.
func (d *delayQueues) Save(offsets map[int]int64, nowMs int64) error {
	if err := d.log.Flush(); err != nil { // also during Close
		return classify(err)
	}
	d.saves++
	return d.dir.SaveDelayOffsets(storedir.DelayOffsets(offsets), d.saves, nowMs)
}

// LogEnd implements schedule.Store.
func (d *delayQueues) LogEnd() int64 { return d.log.Appended() }
