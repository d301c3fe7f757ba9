// Package schedule delivers delayed messages. A message with delay level n waits in queue n-1 of
// the topic SCHEDULE_TOPIC_XXXX, whose queue entries hold the delivery time in place of the tags
// code. When the message is due, it is put again under its real topic and queue.
//
//	Put with DELAY ─► SCHEDULE_TOPIC_XXXX ─► delivery time reached ─► Put under REAL_TOPIC
//
// Within a level, messages normally become due in queue order, so only the first undelivered entry
// needs to be checked. That order breaks if the level's delay is reduced or the clock is set back.
// The queue is then split into runs of ascending delivery times, and the first entry of each run is
// checked.
//
// # Exactly-once delivery
//
// The delivery offset of each level is saved every few seconds and when the store closes. After a
// crash, the saved offsets may be out of date. The store then searches the commit log for later
// deliveries and the service skips those messages, so none is delivered twice.
package schedule

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/consumequeue"
)

// An Entry holds the commit log offset, the size and the delivery time of a delayed message.
type Entry struct {
	PhysicalOffset int64
	Size           int32
	DeliverAtMs    int64
}

func (e Entry) queueEntry() consumequeue.Entry {
	return consumequeue.Entry{PhysicalOffset: e.PhysicalOffset, Size: e.Size, TagsCode: e.DeliverAtMs}
}

// times holds the store time and the delivery time of a delayed message. The store time is 0 if the
// message cannot be read.
type times struct{ storedMs, dueMs int64 }

// store is the part of the message store that the delivery service uses. Delay levels start at 1.
type store interface {
	// Bounds returns the range [first, next) of queue offsets in a delay level's queue.
	Bounds(level int) (first, next int64)
	// End returns the queue offset after the last message of a level, including messages that have
	// not been dispatched to the queue yet.
	End(level int) int64
	// Entry reads one queue entry. ok is false if the entry has been deleted or cannot be read.
	Entry(level int, offset int64) (e Entry, ok bool)
	// Times checks the entry at a queue offset against its record, and returns the times of the message.
	Times(level int, offset int64, e Entry) times
	// Deliver writes a delayed message to its destination topic and queue, without waiting for a
	// flush.
	Deliver(level int, offset int64, e Entry) error
	// Sync waits until all delivered messages are as durable as an acknowledged put.
	Sync() error
	// Save durably stores the queue offset of each delay level's first undelivered message.
	Save(offsets map[int]int64, nowMs int64) error
	// LogEnd returns a commit log offset that is past all messages delivered so far. It must be
	// safe for concurrent use.
	LogEnd() int64
}

// Changed delivery offsets are saved every saveInterval, and whenever the log has grown by
// saveIntervalBytes. That limits how much of the log recovery must search for deliveries.
const (
	saveInterval      = 10 * time.Second
	saveIntervalBytes = 64 << 20
)

// maxStepDeliveries is the maximum number of messages per level that one Step delivers. All
// deliveries of a Step share one sync.
const maxStepDeliveries = 256

// A Service is the background service that delivers delayed messages when they are due. Step and
// Finish must not be called concurrently.
type Service struct {
	store        store
	levels       []*level
	offsets      map[int]int64 // queue offset of each level's first undelivered message
	savedOffsets map[int]int64

	savedAt     time.Time
	savedLogEnd int64 // end of the log at savedAt

	covered  atomic.Pointer[coverage]
	savedSum atomic.Int64 // see SavedSum
	faults   faults
}

// A coverage is the state from which [Service.Covered] computes its result.
type coverage struct {
	Covered
	// followsLogEnd means that all deliveries are saved, so LogOffset is the end of the log.
	followsLogEnd bool
}

// Covered tells recovery where to start searching the commit log for deliveries of delayed
// messages. All deliveries before LogOffset are already reflected in the progress file.
// QueueOffsetSum is the sum of the offsets in that file, which reveals an older version of it.
type Covered struct{ LogOffset, QueueOffsetSum int64 }

// New returns a service that delivers the delayed messages of all delay levels.
//
// Each level resumes at the queue offset saved[level], clamped to the bounds of its queue. Some
// messages from there on may have been delivered already, and are skipped. delivered[level] lists
// their commit log offsets in ascending order.
func New(c Config, saved map[int]int64, delivered map[int][]int64) *Service {
	queues := &delayQueues{Config: c}
	s := newService(queues, queues.levels(), saved, delivered)
	queues.faults = &s.faults
	return s
}

func newService(store store, levels []int, saved map[int]int64, delivered map[int][]int64) *Service {
	s := &Service{store: store, offsets: make(map[int]int64), savedOffsets: maps.Clone(saved)}
	maps.Copy(s.offsets, saved)
	for _, number := range levels {
		l := newLevel(store, number, saved[number], delivered[number])
		s.levels = append(s.levels, l)
		s.updateOffset(l)
	}
	return s
}

// updateOffset records in s.offsets the queue offset of a delay level's first undelivered message.
// A level that has never had a message is left out of the map.
func (s *Service) updateOffset(l *level) {
	if offset := l.firstUndelivered(); offset != s.offsets[l.number] { // a missing level reads as 0
		s.offsets[l.number] = offset
	}
}

// Name implements service.Service.
func (s *Service) Name() string { return "schedule" }

// Step delivers the messages that are due at now and returns their number. It also saves the
// delivery offsets periodically. If a delivery fails, that message waits for the next Step. No
// error ends the Step early; all are returned together.
func (s *Service) Step(now time.Time) (worked int, err error) {
	s.freezeCovered()
	defer s.updateCovered()
	for _, l := range s.levels {
		delivered, levelErr := l.deliverDue(now.UnixMilli())
		if levelErr != nil {
			err = errors.Join(err, fmt.Errorf("deliver delayed messages of level %d: %w", l.number, levelErr))
		}
		worked += delivered
		s.updateOffset(l)
	}
	s.faults.setBlocked(err)
	if worked > 0 {
		err = errors.Join(err, s.store.Sync())
	}
	logEnd := s.store.LogEnd()
	if now.Sub(s.savedAt) >= saveInterval || logEnd-s.savedLogEnd >= saveIntervalBytes {
		s.savedAt = now
		s.savedLogEnd = logEnd
		err = errors.Join(err, s.save(now.UnixMilli()))
	}
	return worked, err
}

// Idle returns the time until the next message is due, as of the last Step, but at most an hour.
func (s *Service) Idle() time.Duration {
	nextWorkMs := neverMs
	for _, l := range s.levels {
		l.mu.Lock()
		nextWorkMs = min(nextWorkMs, l.nextWorkMs)
		l.mu.Unlock()
	}
	idleMs := min(nextWorkMs-time.Now().UnixMilli(), time.Hour.Milliseconds())
	return time.Duration(idleMs) * time.Millisecond
}

// SaveIfLowered saves the offsets if one was past the end of its queue, as in a slave or in a copy of
// a running store. The old value would hide new messages after a crash. Call it before the first put.
func (s *Service) SaveIfLowered(logger *slog.Logger) {
	lowered := false
	for _, l := range s.levels {
		if saved := s.savedOffsets[l.number]; saved > s.offsets[l.number] {
			lowered = true
			logger.Warn("the delivery progress of delayed messages is past the end of their queue; all that are in it count as delivered",
				"level", l.number, "progress", saved, "queueEnd", s.offsets[l.number])
		}
	}
	if lowered {
		_ = s.save(time.Now().UnixMilli()) // Step retries, and reports the error
	}
}

// Finish saves the delivery offsets. Call it after the last Step.
func (s *Service) Finish() error {
	defer s.updateCovered()
	return s.save(time.Now().UnixMilli())
}

// Covered returns the commit log offset before which all deliveries are reflected in the saved
// progress file, or nil if that is unknown. Covered is safe for concurrent use.
func (s *Service) Covered() *Covered {
	// Read the end of the log first. Otherwise a Step could begin between the two reads, and logEnd
	// would include its unsaved deliveries.
	logEnd := s.store.LogEnd()
	c := s.covered.Load()
	if c == nil {
		return nil
	}
	if c.followsLogEnd { // every delivery so far is saved
		return &Covered{LogOffset: logEnd, QueueOffsetSum: c.QueueOffsetSum}
	}
	return &c.Covered
}

// SavedSum returns the sum of the saved offsets, or 0 before the first Step. It can be ahead of
// Covered, after deliveries out of order. It is safe for concurrent use.
func (s *Service) SavedSum() int64 { return s.savedSum.Load() }

// OldestUndelivered returns the log offset of the oldest undelivered message, from which the commit
// log must be kept. ok is false if there is none. If a level's queue cannot be read, the result is
// logStart, the start of the log. It is safe for concurrent use.
func (s *Service) OldestUndelivered(logStart int64) (logOffset int64, ok bool) {
	for _, l := range s.levels {
		levelOldest, hasUndelivered := l.oldestLogOffset(logStart)
		if !hasUndelivered {
			continue
		}
		if !ok || levelOldest < logOffset {
			logOffset, ok = levelOldest, true
		}
	}
	return logOffset, ok
}

// DeliveredBelow returns a log offset past all copies that this Service has delivered, or 0 if there
// are none. It is safe for concurrent use.
func (s *Service) DeliveredBelow() (logOffset int64) {
	for _, l := range s.levels {
		l.mu.Lock()
		logOffset = max(logOffset, l.deliveredBelow)
		l.mu.Unlock()
	}
	return logOffset
}

// Waiting summarizes the undelivered messages of one delay level.
type Waiting struct {
	Level         int
	Messages      int64
	First         Entry // the message with the lowest log offset
	EarliestDueMs int64
}

// Waiting summarizes the undelivered messages whose log offsets are in [from, to), with one element
// for each level that has any. It is meant for reports, and may miss messages whose entries cannot
// be read. It is safe for concurrent use.
func (s *Service) Waiting(from, to int64) (all []Waiting) {
	for _, l := range s.levels {
		if w := l.waiting(from, to); w.Messages > 0 {
			all = append(all, w)
		}
	}
	return all
}

// CountWaiting is like Waiting, but sums up all levels.
func (s *Service) CountWaiting(from, to int64) (messages, earliestDueMs int64) {
	earliestDueMs = neverMs
	for _, w := range s.Waiting(from, to) {
		messages += w.Messages
		earliestDueMs = min(earliestDueMs, w.EarliestDueMs)
	}
	return messages, earliestDueMs
}

// freezeCovered stops the result of Covered, the log offset up to which all deliveries are saved,
// from following the end of the log. Call it before making new deliveries.
func (s *Service) freezeCovered() {
	if covered := s.Covered(); covered != nil {
		s.covered.Store(&coverage{Covered: *covered, followsLogEnd: false})
	}
}

// updateCovered checks whether the saved queue offsets account for every delivery so far. If so,
// recovery need not search the log for deliveries, and Covered returns the current end of the log
// until the next Step. No delivery may be in progress during the call.
func (s *Service) updateCovered() {
	var sum int64
	for _, offset := range s.savedOffsets {
		sum += offset
	}
	s.savedSum.Store(sum)
	if !maps.Equal(s.offsets, s.savedOffsets) {
		return
	}
	for _, l := range s.levels {
		// The saved offset is that of the level's first undelivered message. In these two cases,
		// later messages may have been delivered, and only the log shows that.
		if l.deliveredOutOfOrder() || l.stillSearching() {
			return
		}
	}
	s.covered.Store(&coverage{Covered: Covered{QueueOffsetSum: sum}, followsLogEnd: true})
}

// save durably stores the delivery offsets if they have changed.
func (s *Service) save(nowMs int64) error {
	if maps.Equal(s.offsets, s.savedOffsets) {
		return nil
	}
	if err := s.store.Save(s.offsets, nowMs); err != nil {
		return err
	}
	s.savedOffsets = maps.Clone(s.offsets)
	return nil
}
