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

// A group is a consumer group. It has at most one get in flight for each queue, and takes its queues
// in turn. A tailing group reads a queue when a message has arrived. A lagging group reads its
// backlog at the step's rate, and moves back to its lag when only a third of that is left. If it went
// on into the page cache, the step in which it happened to get there would be much easier.
type group struct {
	*Session
	workload.Group
	number    int64 // in the workload
	filter    []byte
	meanBytes float64 // of a body
	checking  bool    // the group reads everything once, and discovers the ends of the queues by itself

	next     []int64 // by queue
	unread   []int64 // by queue: how close to the end a lagging group gets, in messages
	claimed  []bool  // the queue is in ready or has a get in flight
	ready    ring
	inFlight int
	expected int   // bytes of the replies to a tailing group's gets in flight
	received int64 // messages

	// A group that polls must get as far as awaited in each queue, and has not in awaitedQueues.
	awaited       []int64
	awaitedQueues int

	load      result.Load
	start     time.Duration // of the step
	bytes     int64         // of the bodies received in this step
	lastBytes int64         // of the bodies in the last reply
}

const (
	// getMessages is the batch size of RocketMQ's consumers.
	getMessages = 32
	// These bound a group's gets in flight, and so the memory that the store needs for their replies.
	// That memory counts toward the store's limit, and a runtime keeps it long after an overload.
	maxTailGets, maxLagGets = 64, 8
	maxTailBytes            = 2 << 20
	// getBytes is the size at which a store ends a reply.
	getBytes = 256 << 10
)

func newGroup(s *Session, spec workload.Group) *group {
	queues := spec.Topics * s.plan.Workload.Queues
	g := &group{Session: s, Group: spec, meanBytes: s.plan.Workload.Size.Mean(), ready: ring{items: make([]int, queues)}}
	g.next, g.unread, g.claimed = make([]int64, queues), make([]int64, queues), make([]bool, queues)
	var tags [][]byte
	for tag := range spec.Tags {
		tags = append(tags, s.messages.TagName(tag))
	}
	g.filter = bytes.Join(tags, []byte("||"))
	return g
}

// startGroups creates the workload's groups at the ends of their queues.
func (s *Session) startGroups() {
	s.groups = nil
	for i, spec := range s.plan.Workload.Groups {
		g := newGroup(s, spec)
		g.number, g.awaited = int64(i), make([]int64, len(g.next))
		for queue := range g.next {
			g.next[queue] = s.ledger.queues[queue].visible
			if g.polls() {
				g.claim(queue)
			}
		}
		s.groups = append(s.groups, g)
	}
}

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

// await tells a group that polls where a message has been acknowledged. The end of the queue would
// not do, because a broker does not answer for messages that the filter rejects.
func (g *group) await(queue int, offset int64, sequence uint64) {
	if !g.polls() || queue >= len(g.next) || offset < max(g.next[queue], g.awaited[queue]) || !g.accepts(sequence) {
		return
	}
	if g.awaited[queue] <= g.next[queue] {
		g.awaitedQueues++
	}
	g.awaited[queue] = offset + 1
}

func (g *group) begin(load result.Load, start time.Duration) {
	g.load, g.start, g.bytes = load, start, 0
}

// wake tells the group that a message has arrived.
func (g *group) wake(queue int) {
	if g.tailing() && queue < len(g.next) && !g.claimed[queue] && g.next[queue] < g.ledger.queues[queue].visible {
		g.claim(queue)
	}
}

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
		expected := float64(g.bytes + int64(g.inFlight)*g.lastBytes)
		if due := g.start + time.Duration(expected/g.load.CatchUpOffered*float64(time.Second)); due > now {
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
	if w := &g.plan.Workload; !g.Lag.Oldest {
		lag := float64(g.Lag.Bytes) + time.Duration(g.Lag.Time).Seconds()*g.load.Offered*w.RecordBytes()
		share = min(lag/float64(g.retention.logEnd-g.retention.deletable), 1)
	}
	for queue := range g.next {
		q := g.retained(queue)
		lag := int64(math.Ceil(share * float64(q.visible-q.first)))
		if g.next[queue], g.unread[queue] = q.visible-lag, lag/3; lag > 0 {
			g.claim(queue)
		}
	}
}

// fetch sends gets until the given number is in flight, or no queue is ready.
func (g *group) fetch(limit int) {
	for ; g.inFlight < limit && g.expected < maxTailBytes && g.ready.len() > 0; g.inFlight++ {
		queue, flags, bytes := g.ready.pop(), target.Flags(0), 0
		if !g.tailing() {
			g.next[queue], flags = max(g.next[queue], g.oldestToRead(queue)), target.Old
		} else if !g.polls() {
			messages := min(g.ledger.queues[queue].visible-g.next[queue], getMessages)
			bytes = min(int(float64(messages)*g.meanBytes), getBytes)
		}
		g.expected += bytes
		get := target.Frame{Op: target.OpGet, Flags: flags, Count: getMessages, Offset: g.next[queue], Position: g.number, Payload: g.filter}
		g.send(&get, request{queue: queue, offset: get.Offset, group: g, bytes: bytes})
	}
}

// oldestToRead returns the lowest offset that a lagging group asks for. It leaves out the very first
// record of the log. If that is deleted during the get, RocketMQ returns the first record of the
// oldest remaining file in its place.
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
	q, failed := &g.ledger.queues[r.queue], reply.Flags&target.Failed != 0
	if failed {
		g.refusal = string(reply.Payload)
	} else if err := g.check(r, reply, now); err != nil {
		return fmt.Errorf("group %s: %w (a get at offset %d returned %d messages and the next offset %d)",
			g.Name, err, r.offset, reply.Count, reply.Offset)
	}
	advanced := !failed && reply.Offset > r.offset
	if advanced {
		if g.polls() && r.offset < g.awaited[r.queue] && g.awaited[r.queue] <= reply.Offset {
			g.awaitedQueues--
		}
		q.read = max(q.read, reply.Offset)
		g.next[r.queue], g.moved = reply.Offset, now
	}
	more := g.polls() || g.next[r.queue] < q.visible-g.unread[r.queue]
	if g.checking {
		if more = advanced || failed; !more { // after a restart, no event says where the queue ends
			g.ledger.visible += reply.Offset - q.visible
			q.visible = reply.Offset
		}
	}
	if g.claimed[r.queue] = more; more {
		g.ready.push(r.queue)
	}
	return nil
}

// check verifies the records of a reply, and that the store had a reason to leave out the others.
func (g *group) check(r *request, reply *target.Frame, now time.Duration) error {
	if err := g.checkOffset(r.queue, reply.Offset); err != nil {
		return err
	}
	offset, before := r.offset, g.bytes
	for rest := reply.Payload; len(rest) > 0; offset++ {
		var record target.Record
		var err error
		if record, rest, err = target.CutRecord(rest); err != nil {
			return err
		}
		if record.Offset < offset || record.Offset >= reply.Offset {
			return fmt.Errorf("%w: queue %s: got offset %d, want one from %d to %d", errWrong, g.queueName(r.queue), record.Offset, offset, reply.Offset-1)
		}
		if err := g.checkSkipped(r.queue, offset, record.Offset); err != nil {
			return err
		}
		offset = record.Offset
		sequence, due, err := workload.ReadBody(record.Body)
		if err == nil && (g.messages.Queue(sequence) != r.queue || !g.accepts(sequence)) {
			err = fmt.Errorf("message %d was sent to another queue or does not match the filter", sequence)
		}
		if err != nil {
			return fmt.Errorf("%w: offset %d of queue %s: %w", errWrong, offset, g.queueName(r.queue), err)
		}
		if err := g.place(r.queue, offset, entry{sequence: sequence + 1}); err != nil {
			return err
		}
		if g.tailing() && !g.messages.Delayed(sequence) {
			g.recorder.record(endToEnd, now-due)
		}
		g.received++
		g.bytes += int64(len(record.Body))
	}
	g.lastBytes = g.bytes - before
	return g.checkSkipped(r.queue, offset, reply.Offset)
}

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
		if filtered := g.Tags > 0 && (e.sequence == 0 || !g.accepts(e.sequence-1)); !deleted && !filtered {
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
	r.head++
	return r.items[(r.head-1)%len(r.items)]
}
