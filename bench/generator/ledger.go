package generator

import (
	"fmt"
	"sort"
	"time"

	"commitlab/bench/target"
)

// The ledger records what the store has promised: which message is at which offset of each queue.
type ledger struct {
	queues []queue
	// These are sums over the queues.
	acknowledged, visible int64
	undispatched          int // length of queue.waiting
}

// A queue is the ledger of one queue.
type queue struct {
	first  int64    // messages below this offset may have been deleted, and are forgotten
	chunks []*chunk // chunks[0] holds the entry of the offset first

	acknowledged int64 // messages
	uncertain    int64 // messages that may have been stored, although their put failed or had no reply

	visible   int64        // offset below which the store has said that messages can be read
	arrivedNs int64        // when it said so, on its own clock
	read      int64        // offset below which a group has read the messages
	waiting   []waitingPut // acknowledged, but not yet visible
}

// Entries are kept in small chunks, so that a long queue is never copied.
type chunk [64]entry

const chunkEntries = int64(len(chunk{}))

// An entry identifies a message. Its fields are stored plus one, so that zero means unknown.
type entry struct {
	sequence uint64
	position int64 // in the log; unknown until the put is acknowledged
}

type waitingPut struct {
	end        int64         // offset after its last message
	returnedNs int64         // on the store's clock
	answered   time.Duration // on the session's clock
}

// chunkIndex returns the index in q.chunks that an offset has, or would have.
func (q *queue) chunkIndex(offset int64) int64 { return offset/chunkEntries - q.first/chunkEntries }

// at returns the entry of an offset, which is zero if nothing is known about it.
func (q *queue) at(offset int64) entry {
	i := q.chunkIndex(offset)
	if offset < q.first || i >= int64(len(q.chunks)) {
		return entry{}
	}
	return q.chunks[i][offset%chunkEntries]
}

// place records that a message is at an offset. A consumer may see a message before its put is
// acknowledged, so either of them may come first, and the other must agree.
func (s *Session) place(queue int, offset int64, e entry) error {
	q := &s.ledger.queues[queue]
	if err := s.checkOffset(queue, offset); err != nil {
		return err
	}
	if offset < q.first {
		return nil
	}
	i := q.chunkIndex(offset)
	for int64(len(q.chunks)) <= i {
		q.chunks = append(q.chunks, new(chunk))
	}
	known := &q.chunks[i][offset%chunkEntries]
	if known.sequence != 0 && known.sequence != e.sequence {
		return fmt.Errorf("%w: offset %d of queue %s has message %d, but had message %d before",
			errWrong, offset, s.queueName(queue), e.sequence-1, known.sequence-1)
	}
	known.sequence = e.sequence
	known.position = max(e.position, known.position)
	return nil
}

// checkOffset returns an error if no queue can have reached an offset.
func (s *Session) checkOffset(queue int, offset int64) error {
	if offset < 0 || offset > int64(s.producer.sequence) {
		return fmt.Errorf("%w: queue %s has the offset %d, but only %d messages were sent",
			errWrong, s.queueName(queue), offset, s.producer.sequence)
	}
	return nil
}

// retained returns a queue after forgetting the messages that the store has been asked to delete.
func (s *Session) retained(queue int) *queue {
	q := &s.ledger.queues[queue]
	q.forgetBefore(s.retention.deletable)
	return q
}

// forgetBefore forgets the visible messages before a position in the log. One file can hold
// millions, and visiting each would delay the load.
func (q *queue) forgetBefore(limit int64) {
	for limit > 0 && q.first < q.visible && q.at(q.first).position <= limit {
		// An unknown position can only end the search too early, and the loop then continues.
		next := q.first + 1
		next += int64(sort.Search(int(q.visible-next), func(i int) bool {
			position := q.at(next + int64(i)).position
			return position == 0 || position > limit
		}))
		passed := min(q.chunkIndex(next), int64(len(q.chunks)))
		clear(q.chunks[:passed])
		q.chunks = q.chunks[passed:]
		q.first = next
	}
}

// arrived handles the event that messages can be read.
func (s *Session) arrived(event *target.Frame, now time.Duration) error {
	if int(event.Queue) >= len(s.ledger.queues) {
		return fmt.Errorf("%w: a message arrived in queue %d, but there are only %d",
			target.ErrProtocol, event.Queue, len(s.ledger.queues))
	}
	q := &s.ledger.queues[event.Queue]
	if err := s.checkOffset(int(event.Queue), event.Offset); err != nil {
		return err
	}
	if event.Offset <= q.visible {
		return nil
	}
	s.moved = now
	s.ledger.visible += event.Offset - q.visible
	q.visible = event.Offset
	q.arrivedNs = event.TimeNs
	s.recordDispatched(q)
	for _, g := range s.groups {
		g.wake(int(event.Queue))
	}
	return nil
}

// recordDispatched removes the waiting puts that are now visible, and records their dispatch
// latency.
func (s *Session) recordDispatched(q *queue) {
	n := 0
	for n < len(q.waiting) && q.waiting[n].end <= q.visible {
		s.recorder.record(dispatch, time.Duration(q.arrivedNs-q.waiting[n].returnedNs))
		n++
	}
	s.ledger.undispatched -= n
	if n == len(q.waiting) {
		q.waiting = q.waiting[:0] // keeps the capacity
	} else {
		q.waiting = q.waiting[n:]
	}
}

// wait adds a put to those that wait for dispatch, which are sorted by offset.
func (q *queue) wait(p waitingPut) {
	q.waiting = append(q.waiting, p)
	for i := len(q.waiting) - 1; i > 0 && q.waiting[i-1].end > p.end; i-- {
		q.waiting[i-1], q.waiting[i] = p, q.waiting[i-1]
	}
}

// forgetUndispatched stops waiting for the events of a store that was killed.
func (l *ledger) forgetUndispatched() {
	for i := range l.queues {
		l.queues[i].waiting = nil
	}
	l.undispatched = 0
}
