package generator

import (
	"bytes"
	"fmt"
	"math"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/target"
	"commitlab/bench/workload"
)

// A group is a consumer group. It has at most one get in flight for each queue, and takes its
// queues in turn. A tailing group reads a queue when a message has arrived. A lagging group reads
// its backlog at the step's rate, and moves back to its lag when only a third of that is left. If
// it went on into the page cache, the step in which it happened to get there would be much easier.
type group struct {
	*Session
	workload.Group
	number        int64 // in the workload
	filter        []byte
	meanBodyBytes float64
	readsAll      bool // the group reads everything once, and discovers the ends of the queues by itself

	nextOffsets        []int64 // by queue: the offset of the next get
	minLags            []int64 // by queue: how close to the end a lagging group gets, in messages
	getScheduled       []bool  // the queue is in readyQueues or has a get in flight
	readyQueues        ring
	getsInFlight       int
	expectedReplyBytes int // bytes of the replies to a tailing group's gets in flight
	receivedMessages   int64
	reads              []read // by queue: the read in progress, for a lagging group

	// These are used only with long polling.
	catchUpOffsets    []int64 // by queue: the offset that the group must reach
	queuesNotCaughtUp int     // number of queues in which it has not reached that offset

	load          result.Load
	stepStart     time.Duration
	jitter        jitter
	pacedReads    int64 // begun in this step
	pacedBytes    int64 // of the bodies in the reads that were completed in this step
	lastReadBytes int64 // of the bodies in the last read
	receivedBytes int64 // of the bodies received in this step
}

const (
	// messagesPerGet is the batch size of RocketMQ's consumers.
	messagesPerGet = 32
	// These bound a group's gets in flight, and so the memory that the store needs for their
	// replies. That memory counts toward the store's limit, and a runtime keeps it long after an
	// overload.
	maxTailGets       = 64
	maxLagGets        = 8
	maxTailReplyBytes = 2 << 20
	// maxReplyBytes is the size at which a store ends a reply.
	maxReplyBytes = 256 << 10
)

// newGroup returns a group that subscribes to the first spec.Topics topics and filters for the
// first spec.Tags tags. It starts at offset 0 of each queue, with no get scheduled.
func newGroup(s *Session, spec workload.Group) *group {
	queues := spec.Topics * s.plan.Workload.QueuesPerTopic
	var tags [][]byte
	for tag := range spec.Tags {
		tags = append(tags, s.messages.TagName(tag))
	}
	return &group{
		Session:       s,
		Group:         spec,
		filter:        bytes.Join(tags, []byte("||")),
		meanBodyBytes: s.plan.Workload.BodySizes.Mean(),
		nextOffsets:   make([]int64, queues),
		minLags:       make([]int64, queues),
		getScheduled:  make([]bool, queues),
		reads:         make([]read, queues),
		readyQueues:   ring{items: make([]int, queues)},
	}
}

// startGroups creates the workload's groups at the ends of their queues. A long-polling group
// schedules its gets at once, without waiting for a message to arrive.
func (s *Session) startGroups() {
	s.groups = nil
	for i, spec := range s.plan.Workload.Groups {
		g := newGroup(s, spec)
		g.number = int64(i)
		g.catchUpOffsets = make([]int64, len(g.nextOffsets))
		for queue := range g.nextOffsets {
			g.nextOffsets[queue] = s.ledger.queues[queue].visibleEnd
			if g.longPolls() {
				g.scheduleGet(queue)
			}
		}
		s.groups = append(s.groups, g)
	}
}

// newReadAllGroup returns a group that reads every retained message once.
func newReadAllGroup(s *Session) *group {
	g := newGroup(s, workload.Group{Name: "check", Topics: s.plan.Workload.Topics, Lag: workload.Lag{Oldest: true}})
	g.readsAll = true
	for queue := range g.nextOffsets {
		g.scheduleGet(queue)
	}
	return g
}

// tailing reports whether the group reads new messages as they arrive, unlike a lagging group.
func (g *group) tailing() bool { return g.Lag.IsZero() }

// longPolls reports whether the group uses long polling, which keeps a get in flight for each
// queue.
func (g *group) longPolls() bool { return g.isBroker && g.tailing() }

// subscribesTo reports whether the queue belongs to one of the group's topics.
func (g *group) subscribesTo(queue int) bool { return queue < len(g.nextOffsets) }

// expectMessage tells a long-polling group about a newly acknowledged message that it must read.
// Such a group always has gets in flight, so these do not show whether it has caught up.
func (g *group) expectMessage(queue int, offset int64, sequence uint64) {
	if !g.longPolls() || !g.subscribesTo(queue) {
		return
	}
	alreadyReadOrAwaited := offset < max(g.nextOffsets[queue], g.catchUpOffsets[queue])
	// A broker does not answer a long poll for a message that the filter rejects.
	if alreadyReadOrAwaited || !g.matchesFilter(sequence) {
		return
	}
	wasCaughtUp := g.catchUpOffsets[queue] <= g.nextOffsets[queue]
	if wasCaughtUp {
		g.queuesNotCaughtUp++
	}
	g.catchUpOffsets[queue] = offset + 1
}

// begin starts a step.
func (g *group) begin(load result.Load, start time.Duration) {
	g.load = load
	g.stepStart = start
	g.jitter = g.jitterOf(firstGroupActor + g.number)
	g.pacedReads = 0
	g.receivedBytes = 0
	g.pacedBytes = 0
}

// scheduleIfUnread schedules a get for a queue in which a message has arrived, if the group tails
// that queue and has not scheduled one already.
func (g *group) scheduleIfUnread(queue int) {
	if !g.tailing() || !g.subscribesTo(queue) {
		return
	}
	hasUnread := g.nextOffsets[queue] < g.ledger.queues[queue].visibleEnd
	if hasUnread && !g.getScheduled[queue] {
		g.scheduleGet(queue)
	}
}

// scheduleGet adds a queue to the list of queues that are ready for a get.
func (g *group) scheduleGet(queue int) {
	g.getScheduled[queue] = true
	g.readyQueues.push(queue)
}

// sendDueGets sends the group's gets that are due, and returns the next due time, or never.
func (g *group) sendDueGets(now time.Duration) (next time.Duration) {
	if g.longPolls() {
		g.sendGets(len(g.nextOffsets)) // one for each queue
		return never
	}
	if g.tailing() {
		g.sendGets(maxTailGets)
		return never
	}
	return g.sendPacedGets(now)
}

// sendPacedGets begins a lagging group's reads, no faster than the step's catch-up rate in bytes per
// second. It returns the due time of the next get, or never if no get is waiting for its time.
func (g *group) sendPacedGets(now time.Duration) (next time.Duration) {
	if g.load.CatchUpOffered == 0 { // lagging groups pause in this step
		return never
	}
	if nothingLeftToRead := g.readyQueues.len() == 0 && g.getsInFlight == 0; nothingLeftToRead {
		g.rewindToLag()
	}
	for g.getsInFlight < maxLagGets && g.readyQueues.len() > 0 {
		// The next read is due when a reader at the catch-up rate would have read all bytes
		// requested so far, and a random part of that read. Assume that each read returns as
		// much as the last one.
		reads := float64(g.getsInFlight) + g.jitter.at(g.pacedReads)
		secondsToRead := (float64(g.pacedBytes) + reads*float64(g.lastReadBytes)) / g.load.CatchUpOffered
		due := g.stepStart + time.Duration(secondsToRead*float64(time.Second))
		if due > now {
			return due
		}
		g.sendGets(g.getsInFlight + 1) // one more get
		g.pacedReads++
	}
	return never
}

// rewindToLag moves a lagging group back in every queue, so that it has its configured lag again.
// For example, if that lag is a quarter of the retained log, the group restarts at the last quarter
// of each queue.
func (g *group) rewindToLag() {
	lagShare := 1.0 // the whole retained log
	if !g.Lag.Oldest {
		// The lag is given either as a time or in bytes. The other field is 0.
		lagMessages := time.Duration(g.Lag.Time).Seconds() * g.load.Offered
		lagBytes := float64(g.Lag.Bytes) + lagMessages*g.plan.Workload.RecordBytes()
		retainedBytes := float64(g.retention.logEnd - g.retention.deleteSentBelow)
		lagShare = min(lagBytes/retainedBytes, 1)
	}
	for queue := range g.nextOffsets {
		q := g.retainedQueue(queue)
		lag := int64(math.Ceil(lagShare * float64(q.visibleEnd-q.firstOffset)))
		g.nextOffsets[queue] = q.visibleEnd - lag
		// The newest third of the lag stays unread, because it may be in the page cache.
		g.minLags[queue] = lag / 3
		if lag > 0 {
			g.scheduleGet(queue)
		}
	}
}

// sendGets sends gets for the ready queues, until maxInFlight gets are in flight or their expected
// replies reach maxTailReplyBytes.
func (g *group) sendGets(maxInFlight int) {
	for g.getsInFlight < maxInFlight && g.expectedReplyBytes < maxTailReplyBytes && g.readyQueues.len() > 0 {
		g.sendGet(g.readyQueues.pop())
	}
}

// sendGet asks the store for the group's next messages in a queue.
func (g *group) sendGet(queue int) {
	// In a get, the field Position carries the number of the group.
	get := target.Frame{Op: target.OpGet, Count: messagesPerGet, Position: g.number, Payload: g.filter}
	replyBytes := 0
	if !g.tailing() {
		// A lagging group reads old messages, and must skip those that have been deleted.
		get.Flags = target.Old
		get.Count = uint16(g.messagesPerRead() - g.reads[queue].messages)
		g.nextOffsets[queue] = max(g.nextOffsets[queue], g.oldestToRead(queue))
	} else if !g.longPolls() {
		// Estimate the size of the reply, so that sendGets can limit the bytes in flight. A long
		// poll has no estimate, because it waits for future messages.
		messages := min(g.ledger.queues[queue].visibleEnd-g.nextOffsets[queue], messagesPerGet)
		replyBytes = min(int(float64(messages)*g.meanBodyBytes), maxReplyBytes)
	}
	get.Offset = g.nextOffsets[queue]
	g.send(&get, request{queue: queue, due: g.now(), offset: get.Offset, group: g, bytes: replyBytes})
	g.expectedReplyBytes += replyBytes
	g.getsInFlight++
}

// oldestToRead returns the lowest queue offset that a lagging group may ask for. That is normally
// the offset of the oldest retained message.
//
// The very first record of the log is skipped, because RocketMQ returns a wrong record if that one
// is deleted during the get. ReadAll must see every message, and so does not skip it.
func (g *group) oldestToRead(queue int) int64 {
	q := g.retainedQueue(queue)
	startsLog := q.entryAt(q.firstOffset).position() == 0
	if startsLog && !g.readsAll {
		return q.firstOffset + 1
	}
	return q.firstOffset
}

// handleReply verifies the reply to a get, advances the group, and schedules another get if the
// queue has more to read. A get that the store has refused is repeated. In ReadAll it is an error,
// because the store is idle and has no reason to refuse.
func (g *group) handleReply(r *request, reply *target.Frame, now time.Duration) error {
	g.getsInFlight--
	g.expectedReplyBytes -= r.bytes
	if reply.Failed() && g.readsAll {
		return fmt.Errorf("%w: offset %d of queue %s cannot be read: %s",
			errWrongResult, r.offset, g.queueName(r.queue), reply.Payload)
	}
	messagesBefore, bytesBefore := g.receivedMessages, g.receivedBytes
	if reply.Failed() {
		g.failedGets++
		g.lastRefusal = string(reply.Payload)
	} else if err := g.consumeReply(r, reply, now); err != nil {
		return fmt.Errorf("group %s: %w (a get at offset %d returned %d messages and the next offset %d)",
			g.Name, err, r.offset, reply.Count, reply.Offset)
	}
	advanced := !reply.Failed() && reply.Offset > r.offset
	if advanced {
		g.advance(r.queue, r.offset, reply.Offset)
		g.lastProgressAt = now
	}
	if !reply.Failed() && !g.tailing() && !g.readsAll {
		g.extendRead(r.queue, read{
			messages: g.receivedMessages - messagesBefore,
			bytes:    g.receivedBytes - bytesBefore,
			service:  time.Duration(reply.ServiceNs),
			response: now - r.due,
		})
		if advanced && g.readNeedsMore(r.queue) {
			g.sendGet(r.queue)
			return nil
		}
		g.finishRead(r.queue)
	}

	var readAgain bool
	switch {
	case !g.readsAll:
		readAgain = g.longPolls() || g.hasMoreToRead(r.queue)
	case advanced: // ReadAll continues until a get finds the end of the queue
		readAgain = true
	default:
		g.ledger.setVisibleEnd(r.queue, reply.Offset)
	}
	g.getScheduled[r.queue] = readAgain
	if readAgain {
		g.readyQueues.push(r.queue)
	}
	return nil
}

// hasMoreToRead reports whether the group's lag in a queue exceeds its minimum lag, which is 0 for
// a tailing group.
func (g *group) hasMoreToRead(queue int) bool {
	lag := g.ledger.queues[queue].visibleEnd - g.nextOffsets[queue]
	return lag > g.minLags[queue]
}

// advance records that the group has read the offsets [from, to) of a queue.
func (g *group) advance(queue int, from, to int64) {
	justCaughtUp := g.longPolls() && from < g.catchUpOffsets[queue] && g.catchUpOffsets[queue] <= to
	if justCaughtUp {
		g.queuesNotCaughtUp--
	}
	q := &g.ledger.queues[queue]
	q.readEnd = max(q.readEnd, to)
	g.nextOffsets[queue] = to
}

// consumeReply verifies and consumes the records in the reply to a get. Every offset that the reply
// skips must belong to a message that was deleted or filtered out.
func (g *group) consumeReply(r *request, reply *target.Frame, now time.Duration) error {
	if err := g.checkOffset(r.queue, reply.Offset); err != nil {
		return err
	}
	nextOffset := r.offset
	for payload := reply.Payload; len(payload) > 0; {
		record, rest, err := target.CutRecord(payload)
		if err != nil {
			return err
		}
		if record.Offset < nextOffset || record.Offset >= reply.Offset {
			return fmt.Errorf("%w: queue %s: got offset %d, want one from %d to %d",
				errWrongResult, g.queueName(r.queue), record.Offset, nextOffset, reply.Offset-1)
		}
		if err := g.checkSkipped(r.queue, nextOffset, record.Offset); err != nil {
			return err
		}
		if err := g.consumeRecord(r.queue, record, now); err != nil {
			return err
		}
		nextOffset = record.Offset + 1
		payload = rest
	}
	return g.checkSkipped(r.queue, nextOffset, reply.Offset)
}

// consumeRecord verifies a record, enters it in the ledger and counts it. A tailing group also
// records the end-to-end latency, unless the message was delayed on purpose.
func (g *group) consumeRecord(queue int, record target.Record, now time.Duration) error {
	sequence, due, err := workload.ReadBody(record.Body)
	if err != nil {
		return fmt.Errorf("%w: offset %d of queue %s: %w", errWrongResult, record.Offset, g.queueName(queue), err)
	}
	if g.messages.Queue(sequence) != queue || !g.matchesFilter(sequence) {
		return fmt.Errorf("%w: offset %d of queue %s: message %d was sent to another queue or does not match the filter",
			errWrongResult, record.Offset, g.queueName(queue), sequence)
	}
	if err := g.recordEntry(queue, record.Offset, entry{sequencePlus1: sequence + 1}); err != nil {
		return err
	}
	if g.tailing() && !g.messages.Delayed(sequence) {
		g.recorder.record(endToEnd, now-due)
	}
	g.receivedMessages++
	g.receivedBytes += int64(len(record.Body))
	return nil
}

// matchesFilter reports whether a message matches the group's filter. A group without tags has no
// filter.
func (g *group) matchesFilter(sequence uint64) bool {
	return g.Tags == 0 || g.messages.Tag(sequence) < g.Tags
}

// checkSkipped verifies that a get was right to skip the offsets [from, to) of a queue. A message
// may be skipped only if the store was asked to delete it, or if the group's filter rejects it.
func (g *group) checkSkipped(queue int, from, to int64) error {
	if from >= to {
		return nil
	}
	q := g.retainedQueue(queue)
	for offset := max(from, q.firstOffset); offset < to; offset++ {
		e := q.entryAt(offset)
		deleted := e.hasPosition() && e.position() < g.retention.deleteSentBelow
		// Without the sequence number, the message's tag is unknown, so any filter may reject it.
		mayBeFiltered := g.Tags > 0 && (!e.hasSequence() || !g.matchesFilter(e.sequence()))
		if !deleted && !mayBeFiltered {
			return fmt.Errorf("%w: the message at offset %d of queue %s is missing; its position is %d, and deletions end at %d",
				errWrongResult, offset, g.queueName(queue), e.position(), g.retention.deleteSentBelow)
		}
	}
	return nil
}

// A ring is a first-in, first-out queue with a fixed capacity.
type ring struct {
	items      []int
	head, tail int
}

func (r *ring) len() int { return r.tail - r.head }

func (r *ring) push(item int) {
	r.items[r.tail%len(r.items)] = item
	r.tail++
}

func (r *ring) pop() int {
	item := r.items[r.head%len(r.items)]
	r.head++
	return item
}
