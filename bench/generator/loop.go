package generator

import (
	"context"
	"fmt"
	"math"
	"time"

	"commitlab/bench/machine"
	"commitlab/bench/target"
)

// never is the due time of an actor that has nothing to do until the store answers.
const never = time.Duration(math.MaxInt64)

// maxWait is the longest time for which the loop does not check for an interruption.
const maxWait = 50 * time.Millisecond

func (s *Session) now() time.Duration { return time.Since(s.origin) }

// loop alternates between calling act and handling the store's frames, until act reports done. The
// callback sends the requests that are due, and returns the next due time. The loop fails if the
// store has work but makes no progress for the plan's timeout.
func (s *Session) loop(ctx context.Context, act func(now time.Duration) (next time.Duration, done bool)) error {
	restoreTimers := machine.UsePreciseTimers()
	defer restoreTimers()
	receive := s.receive // allocate the method value once, outside the loop
	s.lastProgressAt = s.now()
	for ctx.Err() == nil {
		now := s.now()
		s.recorder.endIntervalIfDue(now)
		s.takeSnapshot(now)
		next, done := act(now)
		if done {
			return nil
		}
		if s.idle() && !s.retention.deleting() {
			s.lastProgressAt = now // the timeout does not run while the store has no work
		} else if now-s.lastProgressAt > s.timeout() {
			return s.hungError()
		}
		if err := s.store.Exchange(min(next-s.now(), maxWait), receive); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// timeout returns how long the store may make no progress. A JVM gets more time to open its store,
// because a broker starts slowly on a busy machine.
func (s *Session) timeout() time.Duration {
	if isStartingJVM := s.plan.Program.WarmUp > 0 && s.run.Store.Name == ""; isStartingJVM {
		return 6 * s.plan.Timeout
	}
	return s.plan.Timeout
}

// idle reports whether the store has finished the work that it was given: every request is
// answered, and every acknowledged message is dispatched and read by the tailing groups. It does
// not consider delayed messages, or deleted files whose space is not yet free.
func (s *Session) idle() bool {
	inFlight := s.requests.inFlight
	for _, g := range s.groups {
		if g.longPolls() {
			inFlight -= g.getsInFlight // these gets wait for future messages, so they are not work
		}
		hasUnread := g.readyQueues.len() > 0 || g.queuesNotCaughtUp > 0
		if g.tailing() && hasUnread {
			return false
		}
	}
	return inFlight == 0 && s.ledger.undispatchedPuts == 0
}

// hungError returns the error for a store that has made no progress within the timeout.
func (s *Session) hungError() error {
	err := fmt.Errorf("%w: no progress for %v, with %d requests unanswered and %d appends not dispatched",
		errHung, s.timeout(), s.requests.inFlight, s.ledger.undispatchedPuts)
	if s.lastRefusal != "" {
		err = fmt.Errorf("%w; its last error was: %s", err, s.lastRefusal)
	}
	return err
}

// A request is what the generator remembers of a frame that it has sent.
type request struct {
	op            target.Op // 0 if the ID is free
	queue         int
	due           time.Duration
	sequence      uint64 // of the first message of a put, or of the message that a query asks for
	offset        int64  // at which a get starts, or of the message that a query asks for
	bytes         int    // of a put, or as expected of the reply to a get
	delayed       bool
	surelyIndexed bool   // the message that a query asks for must be in the index
	group         *group // of a get, except in pollForDelayed
}

// requests holds the unanswered requests, indexed by their IDs.
type requests struct {
	byID     []request
	freeIDs  []uint32
	inFlight int
}

// newID returns an unused ID.
func (t *requests) newID() uint32 {
	if len(t.freeIDs) == 0 {
		t.byID = append(t.byID, request{})
		return uint32(len(t.byID) - 1)
	}
	last := len(t.freeIDs) - 1
	id := t.freeIDs[last]
	t.freeIDs = t.freeIDs[:last]
	return id
}

// send gives a frame an ID and sends it.
func (s *Session) send(f *target.Frame, r request) {
	f.ID = s.requests.newID()
	s.sendWithID(f, r)
}

// sendWithID sends a frame under the ID that it already has, and records the request as in flight.
func (s *Session) sendWithID(f *target.Frame, r request) {
	r.op = f.Op
	f.Queue = uint32(r.queue)
	s.requests.byID[f.ID] = r
	s.requests.inFlight++
	s.store.Send(f)
}

// receive handles one frame from the store.
func (s *Session) receive(f *target.Frame, at time.Time) error {
	now := at.Sub(s.origin)
	switch f.Op {
	case target.OpArrived:
		return s.handleArrived(f, now)
	case target.OpDestroyed:
		s.retention.handleDestroyed(f, now)
		return nil
	}
	return s.receiveReply(f, now)
}

// receiveReply finds the request that f answers, removes it from the requests in flight, and calls
// the handler for its operation.
func (s *Session) receiveReply(f *target.Frame, now time.Duration) error {
	table := &s.requests
	if int(f.ID) >= len(table.byID) || table.byID[f.ID].op != f.Op {
		return fmt.Errorf("%w: got a reply to %v with ID %d, but no such request is unanswered",
			target.ErrProtocol, f.Op, f.ID)
	}
	r := table.byID[f.ID]
	table.byID[f.ID] = request{}
	table.inFlight--
	if f.Op == target.OpHold {
		// The ID stays in use, because a later OpRelease identifies the held record by it.
		s.retention.handleHoldReply(f, now)
		return nil
	}
	table.freeIDs = append(table.freeIDs, f.ID)
	switch f.Op {
	case target.OpOpen:
		return s.handleOpenReply(f)
	case target.OpPut:
		return s.producer.handleReply(&r, f, now)
	case target.OpGet:
		return s.handleGetReply(&r, f, now)
	case target.OpQuery:
		return s.lookups.handleReply(&r, f, now)
	case target.OpStatus:
		return s.handleStatusReply(f)
	case target.OpBacklog:
		return s.backlog.handleReply(f, now)
	case target.OpDelete:
		s.retention.handleReply(f, now)
	}
	return nil
}

// handleGetReply passes the reply to a get to the consumer group that sent it.
func (s *Session) handleGetReply(r *request, reply *target.Frame, now time.Duration) error {
	if s.isBroker {
		// A broker does not announce new messages, so learn of them from the reply.
		if err := s.markVisible(r.queue, reply.Offset, now); err != nil {
			return err
		}
		if r.group == nil { // pollForDelayed sent this get, only to learn of new messages
			return nil
		}
	}
	s.answeredGets++
	return r.group.handleReply(r, reply, now)
}

// queueName returns the topic and ID of a queue, for errors.
func (s *Session) queueName(queue int) string {
	return fmt.Sprintf("topic-%d/%d", queue/s.plan.Workload.QueuesPerTopic, queue%s.plan.Workload.QueuesPerTopic)
}
