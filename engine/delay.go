package engine

import (
	"errors"
	"fmt"
	"math"
	"strconv"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/schedule"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

// delayed returns what is stored for a message with a delay level: the same
// under the schedule topic, with its destination in properties. A level beyond the table
// counts as the highest, and is stored as that. A message without a level, or of a
// transaction that is not committed, stays as it is. An exact time of delivery gives way to
// a level, as in RocketMQ, and is refused without one.
func (s *Store) delayed(m *message.Message, timed bool) (*message.Message, error) {
	given := 0 // also of an empty property, which counts as absent
	if value, ok := m.Properties.Get(message.PropertyDelay); ok {
		var err error
		if given, err = strconv.Atoi(string(value)); err != nil {
			return nil, fmt.Errorf("%w: delay level %q is not a number", ErrIllegalMessage, value)
		}
	}
	level := s.delays.Cap(given)
	if !message.TransactionOf(m.SysFlag).Queued() || m.Topic == message.ScheduleTopic {
		return m, nil
	}
	if level <= 0 {
		if timed && m.Topic != message.TimerTopic {
			return nil, ErrNoTimer
		}
		return m, nil
	}
	d, err := *m, error(nil)
	if timed {
		d.Properties = d.Properties.Delete(message.PropertyDeliverMs).Delete(message.PropertyDelaySec).Delete(message.PropertyDelayMs)
	}
	if level != given {
		d.Properties, err = d.Properties.Set(message.PropertyDelay, strconv.Itoa(level))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrIllegalMessage, err)
	}
	if d.Properties, err = d.Properties.Set(message.PropertyRealTopic, m.Topic); err == nil {
		d.Properties, err = d.Properties.Set(message.PropertyRealQueue, strconv.Itoa(int(m.QueueID)))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrIllegalMessage, err)
	}
	d.Topic, d.QueueID = message.ScheduleTopic, int32(level-1)
	return &d, nil
}

// waitingDelayed counts the delayed messages that wait in a part of the log, [from, to).
// behind is one more than the log offset of the first, and dueMs the earliest time at which
// one is due.
func (s *Store) waitingDelayed(from, to int64) (n, behind, dueMs int64) {
	if s.delivery == nil {
		return 0, 0, 0
	}
	for i, w := range s.delivery.Waiting(from, to) {
		n += w.Messages
		if i == 0 || w.First.PhysicalOffset < behind {
			behind = w.First.PhysicalOffset + 1
		}
		if i == 0 || w.DueMs < dueMs {
			dueMs = w.DueMs
		}
	}
	return n, behind, dueMs
}

// delayQueues is the store as the delivery of delayed messages needs it. It implements
// [schedule.Store]; its methods are called by one goroutine at a time.
type delayQueues struct {
	store *Store
	saves int64     // of the progress
	last  PutResult // of the last delivery
}

// newDelivery returns the service that delivers delayed messages. It goes on where the
// saved progress is, and leaves out what was delivered behind it: delivered has, by level,
// the log offsets of records of the schedule topic, as recovery found them. It serves the
// levels of the table, and others in which messages wait.
func newDelivery(s *Store, saved storedir.DelayOffsets, delivered map[int][]int64) *schedule.Service {
	var levels []int
	for i := range s.delays {
		levels = append(levels, i+1)
	}
	for _, e := range s.queues.All() {
		if level := int(e.ID) + 1; e.Topic == message.ScheduleTopic && level > len(s.delays) {
			levels = append(levels, level)
		}
	}
	return schedule.New(&delayQueues{store: s}, levels, saved, delivered)
}

// warnDelayed names the levels in which messages wait for another time than the table of
// delays has for them, and messages that wait for a timer.
func (s *Store) warnDelayed() {
	if first, next := s.QueueBounds(message.TimerTopic, 0); first < next {
		s.opt.Logger.Warn("the store has messages with an exact time of delivery; those that still wait are delivered by RocketMQ 5 only: this engine has no timer",
			"topic", message.TimerTopic, "messages", next-first)
	}
	if s.offline != nil && s.offline.job.Options.DelayLevels == "" { // there is no table to compare with
		return
	}
	for _, w := range s.delivery.Waiting(0, math.MaxInt64) {
		view, err := s.At(w.First.PhysicalOffset)
		if err != nil {
			continue // met when it is due
		}
		delay := w.First.DeliverAtMs - view.StoreTimestamp
		view.Release()
		if w.Level <= len(s.delays) && delay == s.delays[w.Level-1] {
			continue
		}
		s.opt.Logger.Warn("delayed messages were put under another table of delays; they are delivered at the time stored with them",
			"level", w.Level, "messages", w.Messages, "delay", ms(delay), "delayLevels", s.opt.DelayLevels)
	}
}

// Bounds implements schedule.Store.
func (d *delayQueues) Bounds(level int) (first, next int64) {
	return d.store.QueueBounds(message.ScheduleTopic, int32(level-1))
}

// End implements schedule.Store. A start on a full disk may leave a queue incomplete, but the
// log has its end.
func (d *delayQueues) End(level int) int64 {
	_, next := d.Bounds(level)
	_, offsets := d.store.log.QueueOffsets(message.ScheduleTopic)
	return max(next, offsets[int32(level-1)])
}

// Entry implements schedule.Store.
func (d *delayQueues) Entry(level int, offset int64) (schedule.Entry, bool) {
	q := d.store.queues.Get(message.ScheduleTopic, int32(level-1))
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
	units, err := q.Entries(offset, 1)
	if err != nil {
		d.store.dispatch.suspectCut(q, message.ScheduleTopic, int32(level-1), offset)
		return false
	}
	defer units.Release()
	if isMissing(q, &units, offset, units.At(0)) {
		_ = d.store.restore(message.ScheduleTopic, int32(level-1), offset)
	}
	return units.At(0).IsPrefill()
}

// due is the time of delivery that the record of a unit gives, for a unit with the
// hash of the tags in place of a time. RocketMQ 4.9 writes such units when it recovers,
// before it has read its table of delays, and then delivers at once.
func (d *delayQueues) due(u consumequeue.Entry) int64 {
	view, err := d.store.At(u.PhysicalOffset)
	if err != nil {
		return u.TagsCode
	}
	defer view.Release()
	return view.TagsCode(d.store.delays)
}

// StoredMs implements schedule.Store.
func (d *delayQueues) StoredMs(u schedule.Entry) int64 {
	view, err := d.store.At(u.PhysicalOffset)
	if err != nil {
		return 0
	}
	defer view.Release()
	return view.StoreTimestamp
}

// Deliver implements schedule.Store: it puts the message again under its real
// topic and queue. The prepared offset, which only transactions use, is the log offset
// of the record that it came from, so that recovery knows what was delivered. A record
// that names no destination, or that is damaged, is skipped with a warning; one that
// cannot be read from the disk or be put now is an error, and those behind it wait.
func (d *delayQueues) Deliver(level int, offset int64, u schedule.Entry) error {
	skip := func(why any) error {
		d.store.opt.Logger.Warn("delayed message cannot be delivered and is skipped", "level", level, "queueOffset", offset, "reason", why)
		return nil
	}
	if u.PhysicalOffset < d.store.log.Min() {
		return nil // deleted or lost, and logged then
	}
	var stored StoredMessage
	view, err := d.store.queued(&stored, u.PhysicalOffset, message.ScheduleTopic, int32(level-1), offset)
	if errors.Is(err, ErrUnreadable) || err != nil && d.store.isClosing() {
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
	pos, err := d.store.putAgain(&m)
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
func (s *Store) putAgain(m *message.Message) (pos PutResult, err error) {
	limits := s.limits
	limits.MaxBodyBytes = math.MaxInt32
	for _, dispensable := range [][]string{nil, {message.PropertyRealTopic, message.PropertyRealQueue}, {message.PropertyLightQueues}} {
		for _, name := range dispensable {
			m.Properties = m.Properties.Delete(name)
		}
		var plan message.Plan
		if plan, err = message.Prepare(m, limits); err == nil {
			plan.NoWait = true
			pos, err = s.put(m, &plan)
		}
		if !errors.Is(err, ErrRecordTooLarge) && !errors.Is(err, ErrPropertiesTooLong) {
			break
		}
		if dispensable != nil && plan.Light {
			s.opt.Logger.Warn("light queues do not get a delayed message: its record has no room for their offsets", "topic", m.Topic, "queue", m.QueueID, "err", err)
		}
	}
	return pos, err
}

// Sync implements schedule.Store.
func (d *delayQueues) Sync() error {
	if !d.store.durable {
		return nil
	}
	return d.store.awaitDurable(d.last)
}

// Save implements schedule.Store. What the progress counts as delivered is made durable
// first: a power cut may take the progress back, but never a message.
func (d *delayQueues) Save(offsets map[int]int64, nowMs int64) error {
	if err := d.store.log.Flush(); err != nil { // also during Close
		return classify(err)
	}
	d.saves++
	return d.store.dir.SaveDelayOffsets(storedir.DelayOffsets(offsets), d.saves, nowMs)
}

// LogEnd implements schedule.Store.
func (d *delayQueues) LogEnd() int64 { return d.store.log.Appended() }
