package generator

import (
	"fmt"
	"slices"
	"sort"
	"time"

	"commitlab/bench/target"
)

// The ledger records what the store has promised: which message is at which offset of each queue.
type ledger struct {
	queues []queue
	// These are sums over the queues.
	ackedMessages, visibleMessages int64
	undispatchedPuts               int // length of queue.awaitingDispatch
}

// A queue is the ledger of one queue.
type queue struct {
	firstOffset int64    // messages below this offset may have been deleted, and are forgotten
	chunks      []*chunk // chunks[0] holds the entry of firstOffset

	ackedMessages     int64
	uncertainMessages int64 // messages that may have been stored, although their put failed or had no reply

	visibleEnd       int64        // offset below which the store has said that messages can be read
	readEnd          int64        // offset below which a group has read the messages
	awaitingDispatch []waitingPut // acknowledged, but not yet visible

	// The reply to a put can follow several events, so the events are kept until their puts have
	// been acknowledged.
	arrivals []arrival // sorted by offset
	ackedEnd int64     // offset below which every message is acknowledged or forgotten
}

// An arrival is the store's event that the messages below endOffset can be read.
type arrival struct {
	endOffset int64
	timeNs    int64 // on the store's clock
}

// Entries are kept in small chunks, so that a long queue is never copied.
type chunk [64]entry

const chunkEntries = int64(len(chunk{}))

// An entry identifies a message. Its fields are stored plus one, so that zero means unknown.
type entry struct {
	sequencePlus1 uint64
	positionPlus1 int64 // in the log; unknown until the put is acknowledged
}

func (e entry) hasSequence() bool { return e.sequencePlus1 != 0 }

func (e entry) hasPosition() bool { return e.positionPlus1 > 0 }

// sequence returns the sequence number of the message, which must be known.
func (e entry) sequence() uint64 { return e.sequencePlus1 - 1 }

// position returns the log position of the message, or -1 if it is unknown.
func (e entry) position() int64 { return e.positionPlus1 - 1 }

type waitingPut struct {
	endOffset  int64         // offset after its last message
	returnedNs int64         // on the store's clock
	answeredAt time.Duration // on the session's clock
}

// chunkIndex returns the index in q.chunks that an offset has, or would have.
func (q *queue) chunkIndex(offset int64) int64 {
	return offset/chunkEntries - q.firstOffset/chunkEntries
}

// entryAt returns the entry of an offset, which is zero if nothing is known about it.
func (q *queue) entryAt(offset int64) entry {
	i := q.chunkIndex(offset)
	if offset < q.firstOffset || i >= int64(len(q.chunks)) {
		return entry{}
	}
	return q.chunks[i][offset%chunkEntries]
}

// recordEntry records in the ledger which message is at an offset. Both the reply to the put and
// the replies to gets report this, in any order. It is an error if they report different messages.
func (s *Session) recordEntry(queue int, offset int64, e entry) error {
	q := &s.ledger.queues[queue]
	if err := s.checkOffset(queue, offset); err != nil {
		return err
	}
	if offset < q.firstOffset { // the ledger has already forgotten this part of the queue
		return nil
	}
	i := q.chunkIndex(offset)
	for int64(len(q.chunks)) <= i {
		q.chunks = append(q.chunks, new(chunk))
	}
	recorded := &q.chunks[i][offset%chunkEntries]
	if recorded.hasSequence() && recorded.sequence() != e.sequence() {
		return fmt.Errorf("%w: offset %d of queue %s has message %d, but had message %d before",
			errWrongResult, offset, s.queueName(queue), e.sequence(), recorded.sequence())
	}
	recorded.sequencePlus1 = e.sequencePlus1
	// A get reports no position (0), which must not replace the position from the put.
	recorded.positionPlus1 = max(e.positionPlus1, recorded.positionPlus1)
	return nil
}

// checkOffset returns an error if an offset is negative or exceeds the number of messages sent.
func (s *Session) checkOffset(queue int, offset int64) error {
	if offset < 0 || offset > int64(s.producer.nextSequence) {
		return fmt.Errorf("%w: queue %s has the offset %d, but only %d messages were sent",
			errWrongResult, s.queueName(queue), offset, s.producer.nextSequence)
	}
	return nil
}

// retainedQueue returns the ledger of a queue. It first drops the entries of the messages that the
// store has been asked to delete.
func (s *Session) retainedQueue(queue int) *queue {
	q := &s.ledger.queues[queue]
	q.forgetBefore(s.retention.deleteSentBelow)
	return q
}

// forgetBefore frees the entries of deleted messages. It advances q.firstOffset to the first
// message that is known to be at or after logPosition, but not beyond q.visibleEnd. It uses a
// binary search, because a scan of millions of entries would delay the load.
func (q *queue) forgetBefore(logPosition int64) {
	if logPosition <= 0 { // nothing has been deleted yet
		return
	}
	// One search is enough, unless it stops at an entry whose position is unknown. position returns
	// -1 for such an entry, so the loop then searches again after it.
	for q.firstOffset < q.visibleEnd && q.entryAt(q.firstOffset).position() < logPosition {
		startOffset := q.firstOffset + 1
		skippedEntries := sort.Search(int(q.visibleEnd-startOffset), func(i int) bool {
			e := q.entryAt(startOffset + int64(i))
			unknown := e.positionPlus1 == 0
			return unknown || e.position() >= logPosition
		})
		q.dropEntriesBelow(startOffset + int64(skippedEntries))
	}
}

// dropEntriesBelow makes offset the queue's first offset, and frees the chunks before it.
func (q *queue) dropEntriesBelow(offset int64) {
	droppedChunks := min(q.chunkIndex(offset), int64(len(q.chunks)))
	clear(q.chunks[:droppedChunks]) // lets the garbage collector free them
	q.chunks = q.chunks[droppedChunks:]
	q.firstOffset = offset
}

// handleArrived handles the event that a queue can be read up to event.Offset. It updates the
// ledger, records the dispatch latencies and schedules the groups' gets.
func (s *Session) handleArrived(event *target.Frame, now time.Duration) error {
	if int(event.Queue) >= len(s.ledger.queues) {
		return fmt.Errorf("%w: a message arrived in queue %d, but there are only %d",
			target.ErrProtocol, event.Queue, len(s.ledger.queues))
	}
	q := &s.ledger.queues[event.Queue]
	if err := s.checkOffset(int(event.Queue), event.Offset); err != nil {
		return err
	}
	if event.Offset <= q.visibleEnd { // already known
		return nil
	}
	s.lastProgressAt = now
	s.ledger.setVisibleEnd(int(event.Queue), event.Offset)
	q.arrivals = append(q.arrivals, arrival{endOffset: event.Offset, timeNs: event.TimeNs})
	q.dropAckedArrivals()
	s.recordDispatched(q, event.TimeNs)
	for _, g := range s.groups {
		g.scheduleIfUnread(int(event.Queue))
	}
	return nil
}

// dropAckedArrivals drops the oldest arrivals, up to the first that a reply may still need. A
// message that is never acknowledged at its offset, such as a delayed one, keeps the later arrivals
// until it is deleted.
func (q *queue) dropAckedArrivals() {
	q.ackedEnd = max(q.ackedEnd, q.firstOffset)
	for q.entryAt(q.ackedEnd).hasPosition() {
		q.ackedEnd++
	}
	q.arrivals = slices.Delete(q.arrivals, 0, q.arrivalIndex(q.ackedEnd))
}

// arrivalIndex returns the index of the arrival that made an offset readable, or len(q.arrivals) if
// there is none.
func (q *queue) arrivalIndex(offset int64) int {
	return sort.Search(len(q.arrivals), func(i int) bool { return q.arrivals[i].endOffset > offset })
}

// setVisibleEnd sets the offset below which a queue can be read, and updates the sum of all queues.
func (l *ledger) setVisibleEnd(queue int, end int64) {
	q := &l.queues[queue]
	l.visibleMessages += end - q.visibleEnd
	q.visibleEnd = end
}

// recordDispatched removes from q.awaitingDispatch the puts whose messages have become readable.
// For each, it records the dispatch latency: the time from the put's return until the store
// announced the messages. Both times are on the store's clock.
func (s *Session) recordDispatched(q *queue, arrivedNs int64) {
	dispatchedPuts := 0
	for _, put := range q.awaitingDispatch {
		if put.endOffset > q.visibleEnd {
			break
		}
		s.recorder.record(dispatch, time.Duration(arrivedNs-put.returnedNs))
		dispatchedPuts++
	}
	s.ledger.undispatchedPuts -= dispatchedPuts
	if dispatchedPuts == len(q.awaitingDispatch) {
		q.awaitingDispatch = q.awaitingDispatch[:0] // keeps the capacity
	} else {
		q.awaitingDispatch = q.awaitingDispatch[dispatchedPuts:]
	}
}

// addWaiting inserts a put into q.awaitingDispatch, which is sorted by offset.
func (q *queue) addWaiting(p waitingPut) {
	q.awaitingDispatch = append(q.awaitingDispatch, p)
	// Replies can arrive out of order, so move p in front of the puts with higher offsets.
	for i := len(q.awaitingDispatch) - 1; i > 0 && q.awaitingDispatch[i-1].endOffset > p.endOffset; i-- {
		q.awaitingDispatch[i-1], q.awaitingDispatch[i] = p, q.awaitingDispatch[i-1]
	}
}

// forgetUndispatched stops waiting for the events of a store that was killed.
func (l *ledger) forgetUndispatched() {
	for i := range l.queues {
		l.queues[i].awaitingDispatch = nil
		l.queues[i].arrivals = nil
	}
	l.undispatchedPuts = 0
}
