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
	number    int64 // in the workload
	filter    []byte
	meanBytes float64 // of a body
	checking  bool    // the group reads everything once, and discovers the ends of the queues by itself

	next     []int64 // by queue: the offset of the next get
	unread   []int64 // by queue: how close to the end a lagging group gets, in messages
	claimed  []bool  // the queue is in ready or has a get in flight
	ready    ring
	inFlight int
	expected int   // bytes of the replies to a tailing group's gets in flight
	received int64 // messages

	// These are used only if the group polls.
	awaited       []int64 // by queue: the offset that the group must reach
	awaitedQueues int     // number of queues in which it has not reached that offset

	load      result.Load
	start     time.Duration // of the step
	bytes     int64         // of the bodies received in this step
	lastBytes int64         // of the bodies in the last reply
}

const (
	// getMessages is the batch size of RocketMQ's consumers.
	getMessages = 32
	// These bound a group's gets in flight, and so the memory that the store needs for their
	// replies. That memory counts toward the store's limit, and a runtime keeps it long after an
	// overload.
	maxTailGets  = 64
	maxLagGets   = 8
	maxTailBytes = 2 << 20
	// getBytes is the size at which a store ends a reply.
	getBytes = 256 << 10
)

func newGroup(s *Session, spec workload.Group) *group {
	queues := spec.Topics * s.plan.Workload.Queues
	var tags [][]byte
	for tag := range spec.Tags {
		tags = append(tags, s.messages.TagName(tag))
	}
	return &group{
		Session:   s,
		Group:     spec,
		filter:    bytes.Join(tags, []byte("||")),
		meanBytes: s.plan.Workload.Size.Mean(),
		next:      make([]int64, queues),
		unread:    make([]int64, queues),
		claimed:   make([]bool, queues),
		ready:     ring{items: make([]int, queues)},
	}
}

// startGroups creates the workload's groups at the ends of their queues.
func (s *Session) startGroups() {
	s.groups = nil
	for i, spec := range s.plan.Workload.Groups {
		g := newGroup(s, spec)
		g.number = int64(i)
		g.awaited = make([]int64, len(g.next))
		for queue := range g.next {
			g.next[queue] = s.ledger.queues[queue].visible
			if g.polls() {
				g.claim(queue)
			}
		}
		s.groups = append(s.groups, g)
	}
}

// newCheckingGroup returns a group that reads every retained message once.
func newCheckingGroup(s *Session) *group {
	g := newGroup(s, workload.Group{Name: "check", Topics: s.plan.Workload.Topics, Lag: workload.Lag{Oldest: true}})
	g.checking = true
	for queue := range g.next {
		g.claim(queue)
	}
	return g
}

func (g *group) tailing() bool { return g.Lag.IsZero() }

// polls reports whether the group always has a get in flight for each queue.
func (g *group) polls() bool { return g.isBroker && g.tailing() }

// subscribesTo reports whether the queue belongs to one of the group's topics.
func (g *group) subscribesTo(queue int) bool { return queue < len(g.next) }

// await tells a group that polls where a message has been acknowledged. The end of the queue would
// not do, because a broker does not answer for messages that the filter rejects.
func (g *group) await(queue int, offset int64, sequence uint64) {
	if !g.polls() || !g.subscribesTo(queue) {
		return
	}
	covered := offset < max(g.next[queue], g.awaited[queue])
	if covered || !g.accepts(sequence) {
		return
	}
	if g.awaited[queue] <= g.next[queue] {
		g.awaitedQueues++
	}
	g.awaited[queue] = offset + 1
}

// begin starts a step.
func (g *group) begin(load result.Load, start time.Duration) {
	g.load = load
	g.start = start
	g.bytes = 0
}

// wake tells the group that a message has arrived.
func (g *group) wake(queue int) {
	if !g.tailing() || !g.subscribesTo(queue) {
		return
	}
	hasUnread := g.next[queue] < g.ledger.queues[queue].visible
	if hasUnread && !g.claimed[queue] {
		g.claim(queue)
	}
}

// claim makes a queue ready for a get.
func (g *group) claim(queue int) {
	g.claimed[queue] = true
	g.ready.push(queue)
}

// act sends the gets that are due.
func (g *group) act(now time.Duration) (next time.Duration) {
	if g.polls() {
		g.fetch(len(g.next))
		return never
	}
	if g.tailing() {
		g.fetch(maxTailGets)
		return never
	}
	if g.load.CatchUpOffered == 0 {
		return never
	}
	if g.ready.len() == 0 && g.inFlight == 0 {
		g.fallBehind()
	}
	for g.inFlight < maxLagGets && g.ready.len() > 0 {
		requestedBytes := float64(g.bytes + int64(g.inFlight)*g.lastBytes)
		due := g.start + time.Duration(requestedBytes/g.load.CatchUpOffered*float64(time.Second))
		if due > now {
			return due
		}
		g.fetch(g.inFlight + 1)
	}
	return never
}

// fallBehind moves a lagging group back to its lag. Traffic is spread evenly over the log, so a
// share of the log is the same share of each queue.
func (g *group) fallBehind() {
	share := 1.0
	if !g.Lag.Oldest {
		lagMessages := time.Duration(g.Lag.Time).Seconds() * g.load.Offered
		lagBytes := float64(g.Lag.Bytes) + lagMessages*g.plan.Workload.RecordBytes()
		share = min(lagBytes/float64(g.retention.logEnd-g.retention.deletable), 1)
	}
	for queue := range g.next {
		q := g.retained(queue)
		lag := int64(math.Ceil(share * float64(q.visible-q.first)))
		g.next[queue] = q.visible - lag
		g.unread[queue] = lag / 3
		if lag > 0 {
			g.claim(queue)
		}
	}
}

// fetch sends gets until the given number is in flight, or no queue is ready.
func (g *group) fetch(limit int) {
	for g.inFlight < limit && g.expected < maxTailBytes && g.ready.len() > 0 {
		g.sendGet(g.ready.pop())
	}
}

// sendGet asks for the next messages of a queue.
func (g *group) sendGet(queue int) {
	get := target.Frame{Op: target.OpGet, Count: getMessages, Position: g.number, Payload: g.filter}
	replyBytes := 0
	if !g.tailing() {
		get.Flags = target.Old
		g.next[queue] = max(g.next[queue], g.oldestToRead(queue))
	} else if !g.polls() {
		messages := min(g.ledger.queues[queue].visible-g.next[queue], getMessages)
		replyBytes = min(int(float64(messages)*g.meanBytes), getBytes)
	}
	get.Offset = g.next[queue]
	g.send(&get, request{queue: queue, offset: get.Offset, group: g, bytes: replyBytes})
	g.expected += replyBytes
	g.inFlight++
}

// oldestToRead returns the lowest offset that a lagging group asks for. It leaves out the very
// first record of the log. If that is deleted during the get, RocketMQ returns the first record of
// the oldest remaining file in its place.
func (g *group) oldestToRead(queue int) int64 {
	q := g.retained(queue)
	startsLog := q.at(q.first).position == 1 // stored plus one
	if startsLog && !g.checking {
		return q.first + 1
	}
	return q.first
}

// answered handles the reply to a get. A get that fails or makes no progress is repeated.
func (g *group) answered(r *request, reply *target.Frame, now time.Duration) error {
	g.inFlight--
	g.expected -= r.bytes
	if reply.Failed() {
		g.refusal = string(reply.Payload)
	} else if err := g.check(r, reply, now); err != nil {
		return fmt.Errorf("group %s: %w (a get at offset %d returned %d messages and the next offset %d)",
			g.Name, err, r.offset, reply.Count, reply.Offset)
	}
	advanced := !reply.Failed() && reply.Offset > r.offset
	if advanced {
		g.advance(r.queue, r.offset, reply.Offset)
		g.moved = now
	}

	q := &g.ledger.queues[r.queue]
	readAgain := g.polls() || g.next[r.queue] < q.visible-g.unread[r.queue]
	if g.checking {
		readAgain = advanced || reply.Failed()
		if !readAgain { // after a restart, no event says where the queue ends
			g.ledger.visible += reply.Offset - q.visible
			q.visible = reply.Offset
		}
	}
	g.claimed[r.queue] = readAgain
	if readAgain {
		g.ready.push(r.queue)
	}
	return nil
}

// advance notes that the group has read a range of offsets of a queue.
func (g *group) advance(queue int, from, to int64) {
	if g.polls() && from < g.awaited[queue] && g.awaited[queue] <= to {
		g.awaitedQueues--
	}
	q := &g.ledger.queues[queue]
	q.read = max(q.read, to)
	g.next[queue] = to
}

// check verifies the records of a reply, and that the store had a reason to leave out the others.
func (g *group) check(r *request, reply *target.Frame, now time.Duration) error {
	if err := g.checkOffset(r.queue, reply.Offset); err != nil {
		return err
	}
	offset := r.offset
	bytesBefore := g.bytes
	for payload := reply.Payload; len(payload) > 0; {
		record, rest, err := target.CutRecord(payload)
		if err != nil {
			return err
		}
		if record.Offset < offset || record.Offset >= reply.Offset {
			return fmt.Errorf("%w: queue %s: got offset %d, want one from %d to %d",
				errWrong, g.queueName(r.queue), record.Offset, offset, reply.Offset-1)
		}
		if err := g.checkSkipped(r.queue, offset, record.Offset); err != nil {
			return err
		}
		if err := g.consume(r.queue, record, now); err != nil {
			return err
		}
		offset = record.Offset + 1
		payload = rest
	}
	g.lastBytes = g.bytes - bytesBefore
	return g.checkSkipped(r.queue, offset, reply.Offset)
}

// consume checks a record against the ledger, counts it and records its end-to-end latency.
func (g *group) consume(queue int, record target.Record, now time.Duration) error {
	sequence, due, err := workload.ReadBody(record.Body)
	if err != nil {
		return fmt.Errorf("%w: offset %d of queue %s: %w", errWrong, record.Offset, g.queueName(queue), err)
	}
	if g.messages.Queue(sequence) != queue || !g.accepts(sequence) {
		return fmt.Errorf("%w: offset %d of queue %s: message %d was sent to another queue or does not match the filter",
			errWrong, record.Offset, g.queueName(queue), sequence)
	}
	if err := g.place(queue, record.Offset, entry{sequence: sequence + 1}); err != nil {
		return err
	}
	if g.tailing() && !g.messages.Delayed(sequence) {
		g.recorder.record(endToEnd, now-due)
	}
	g.received++
	g.bytes += int64(len(record.Body))
	return nil
}

// accepts reports whether a message matches the group's filter.
func (g *group) accepts(sequence uint64) bool {
	return g.Tags == 0 || g.messages.Tag(sequence) < g.Tags
}

// checkSkipped returns an error if an acknowledged message in a range of offsets should have been
// delivered: it matches the filter, and the store has not been asked to delete it.
func (g *group) checkSkipped(queue int, from, to int64) error {
	if from >= to {
		return nil
	}
	q := g.retained(queue)
	for offset := max(from, q.first); offset < to; offset++ {
		e := q.at(offset)
		deleted := e.position > 0 && e.position <= g.retention.deletable
		mayBeFiltered := g.Tags > 0 && (e.sequence == 0 || !g.accepts(e.sequence-1))
		if !deleted && !mayBeFiltered {
			return fmt.Errorf("%w: the message at offset %d of queue %s is missing; its position is %d, and deletions end at %d",
				errWrong, offset, g.queueName(queue), e.position-1, g.retention.deletable)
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
