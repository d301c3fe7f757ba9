// Package schedule delivers delayed messages. A message with a delay level waits
// in the queue level-1 of the topic SCHEDULE_TOPIC_XXXX, whose units carry the
// time of delivery in place of a tags code; when it is due it is put again,
// under its real topic and queue.
//
//	Put with DELAY ─► SCHEDULE_TOPIC_XXXX/level-1 ─► unit (deliver time) ─► due ─► Put under REAL_TOPIC
//	                                                   └── offset of the next unit, saved ──┘
//
// Within a level messages are due in the order in which they were put, so only
// the first undelivered unit of each level is looked at. Where a level has become
// shorter, or the clock was set back, a message is due before the one ahead of it: there
// the queue is split into runs, and the first unit of each is looked at.
//
// # Once
//
// The offsets are saved every few seconds and when the store closes. After a
// crash the saved ones are behind what was delivered; the store then looks for what
// the log holds, and the service leaves that out: nothing is delivered twice.
package schedule

import (
	"errors"
	"fmt"
	"maps"
	"sync/atomic"
	"time"
)

// A Entry is the place of one delayed message.
type Entry struct {
	PhysicalOffset int64
	DeliverAtMs    int64
}

// Store is what delivery needs of the store. Levels count from 1.
type Store interface {
	// Bounds are the first and the next queue offset of a level; equal when it
	// holds nothing.
	Bounds(level int) (first, next int64)
	// End is the queue offset behind all messages of a level, also those that the queue
	// does not have yet.
	End(level int) int64
	// Entry reads one unit; ok is false if it has been removed.
	Entry(level int, offset int64) (u Entry, ok bool)
	// StoredMs is when the message of a unit was put; 0 if that cannot be read.
	StoredMs(u Entry) int64
	// Deliver puts the message of a unit under its real topic and queue. It does not
	// wait for the disk.
	Deliver(level int, offset int64, u Entry) error
	// Sync returns when all that was delivered is as durable as a put.
	Sync() error
	// Save makes the progress durable.
	Save(offsets map[int]int64, nowMs int64) error
	// LogEnd is the log offset behind everything that Deliver has put.
	LogEnd() int64
}

// saveInterval is how often the progress is saved while it moves.
const saveInterval = 10 * time.Second

// stepDeliveries bounds the messages of one level that one Step delivers. They share a
// sync.
const stepDeliveries = 256

// A Service delivers what is due. It is a service of the store. Step and Finish must
// not be called concurrently.
type Service struct {
	store   Store
	levels  []*level
	offsets map[int]int64 // of the first message not delivered, by level
	saved   map[int]int64 // as last saved
	savedAt time.Time

	covered atomic.Pointer[Covered]
}

// Covered is the part of the log whose deliveries are in the saved progress: those
// below LogOffset. Sum is the sum of the saved offsets of all levels, by which recovery
// recognises a progress file that is older.
type Covered struct{ LogOffset, Sum int64 }

// New returns a service that delivers the messages of the given levels from the saved
// offsets on, brought within the bounds of the queues. delivered has, by level, the log
// offsets of messages behind the saved offset that were delivered all the same, ascending.
func New(store Store, levels []int, saved map[int]int64, delivered map[int][]int64) *Service {
	s := &Service{store: store, offsets: make(map[int]int64), saved: maps.Clone(saved)}
	maps.Copy(s.offsets, saved)
	for _, number := range levels {
		l := newLevel(store, number, saved[number], delivered[number])
		s.levels = append(s.levels, l)
		s.note(l)
	}
	return s
}

// note takes over how far a level is. One that nothing ever waited in has no offset.
func (s *Service) note(l *level) {
	if at := l.offset(); at != s.offsets[l.number] {
		s.offsets[l.number] = at
	}
}

// Name implements service.Service.
func (s *Service) Name() string { return "schedule" }

// Step delivers what is due at now and returns how many messages that were. An
// error leaves the message where it is, for the next Step, and those behind it; other
// levels go on.
func (s *Service) Step(now time.Time) (worked int, err error) {
	defer s.cover()
	for _, l := range s.levels {
		n, failed := l.deliver(now.UnixMilli())
		if failed != nil {
			err = errors.Join(err, fmt.Errorf("deliver delayed messages of level %d: %w", l.number, failed))
		}
		worked += n
		s.note(l)
	}
	if worked > 0 {
		err = errors.Join(err, s.store.Sync())
	}
	if now.Sub(s.savedAt) >= saveInterval {
		s.savedAt = now
		err = errors.Join(err, s.save(now.UnixMilli()))
	}
	return worked, err
}

// Finish saves the progress of a service that has stopped.
func (s *Service) Finish() error {
	defer s.cover()
	return s.save(time.Now().UnixMilli())
}

// Covered returns how far the saved progress covers the log, as of the last Step; nil
// if that is not known. Safe for concurrent use.
func (s *Service) Covered() *Covered { return s.covered.Load() }

// Waiting are the messages of one level that are not delivered.
type Waiting struct {
	Level    int
	Messages int64
	First    Entry // in the log
	DueMs    int64 // when the first of them is due
}

// Waiting returns what waits in a part of the log, [from, to), for each level that has
// any. Safe for concurrent use.
func (s *Service) Waiting(from, to int64) (all []Waiting) {
	for _, l := range s.levels {
		if w := l.waiting(from, to); w.Messages > 0 {
			all = append(all, w)
		}
	}
	return all
}

// cover notes that the saved progress covers the whole log, if nothing was delivered
// that it lacks. Nobody delivers meanwhile.
func (s *Service) cover() {
	if !maps.Equal(s.offsets, s.saved) {
		return
	}
	for _, l := range s.levels {
		if l.overtaken() { // only the log has what was delivered behind the saved offset
			return
		}
	}
	c := Covered{LogOffset: s.store.LogEnd()}
	for _, offset := range s.saved {
		c.Sum += offset
	}
	s.covered.Store(&c)
}

// save makes the progress durable if it has moved.
func (s *Service) save(nowMs int64) error {
	if maps.Equal(s.offsets, s.saved) {
		return nil
	}
	if err := s.store.Save(s.offsets, nowMs); err != nil {
		return err
	}
	s.saved = maps.Clone(s.offsets)
	return nil
}
