package generator

import (
	"context"
	"fmt"
	"math"
	"time"

	"commitlab/bench/target"
)

// never is the due time of an actor that has nothing to do until the store answers.
const never = time.Duration(math.MaxInt64)

// maxWait is the longest time for which the loop does not check for an interruption.
const maxWait = 50 * time.Millisecond

func (s *Session) now() time.Duration { return time.Since(s.origin) }

// loop alternates between calling act and handling the store's frames, until act is done. The
// function act sends the requests that are due, and returns when it wants to be called at the
// latest.
func (s *Session) loop(ctx context.Context, act func(now time.Duration) (next time.Duration, done bool)) error {
	receive := s.receive
	s.moved = s.now()
	for ctx.Err() == nil {
		now := s.now()
		s.recorder.advance(now)
		s.takeSnapshot(now)
		next, done := act(now)
		if done {
			return nil
		}
		if s.idle() && !s.retention.deleting() {
			s.moved = now
		} else if now-s.moved > s.plan.Timeout {
			return s.hung()
		}
		if err := s.store.Exchange(min(next-s.now(), maxWait), receive); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// idle reports whether every request is answered, and every acknowledged message has been
// dispatched and read by the tailing groups. Delayed messages, deletions and long polls may be
// outstanding.
func (s *Session) idle() bool {
	inFlight := s.requests.inFlight
	for _, g := range s.groups {
		if g.polls() {
			inFlight -= g.inFlight
		}
		hasUnread := g.ready.len() > 0 || g.awaitedQueues > 0
		if g.tailing() && hasUnread {
			return false
		}
	}
	return inFlight == 0 && s.ledger.undispatched == 0
}

// hung returns the error for a store that has made no progress within the timeout.
func (s *Session) hung() error {
	err := fmt.Errorf("%w: no progress for %v, with %d requests unanswered and %d appends not dispatched",
		errHung, s.plan.Timeout, s.requests.inFlight, s.ledger.undispatched)
	if s.refusal != "" {
		err = fmt.Errorf("%w; its last error was: %s", err, s.refusal)
	}
	return err
}

// A request is what the generator remembers of a frame that it has sent.
type request struct {
	op       target.Op // 0 if the ID is free
	queue    int
	due      time.Duration
	sequence uint64 // of the first message of a put, or of the message that a query asks for
	offset   int64  // at which a get starts, or of the message that a query asks for
	bytes    int    // of a put, or as expected of the reply to a get
	delayed  bool
	indexed  bool   // the message that a query asks for must be in the index
	group    *group // of a get, except in findDelayed
}

// requests holds the unanswered requests, indexed by their IDs.
type requests struct {
	byID     []request
	free     []uint32
	inFlight int
}

// newID returns an unused ID.
func (t *requests) newID() uint32 {
	if len(t.free) == 0 {
		t.byID = append(t.byID, request{})
		return uint32(len(t.byID) - 1)
	}
	last := len(t.free) - 1
	id := t.free[last]
	t.free = t.free[:last]
	return id
}

// send gives a frame an ID and sends it.
func (s *Session) send(f *target.Frame, r request) {
	f.ID = s.requests.newID()
	s.resend(f, r)
}

// resend sends a frame with an ID that has not been freed.
func (s *Session) resend(f *target.Frame, r request) {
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
		return s.arrived(f, now)
	case target.OpDestroyed:
		s.retention.destroyed(f, now)
		return nil
	}
	return s.receiveReply(f, now)
}

// receiveReply finds the request that a frame answers, and passes both to the actor that sent it.
func (s *Session) receiveReply(f *target.Frame, now time.Duration) error {
	t := &s.requests
	if int(f.ID) >= len(t.byID) || t.byID[f.ID].op != f.Op {
		return fmt.Errorf("%w: got a reply to %v with ID %d, but no such request is unanswered",
			target.ErrProtocol, f.Op, f.ID)
	}
	r := t.byID[f.ID]
	t.byID[f.ID] = request{}
	t.inFlight--
	if f.Op == target.OpHold { // the release uses the same ID
		s.retention.held(f, now)
		return nil
	}
	t.free = append(t.free, f.ID)
	switch f.Op {
	case target.OpOpen:
		return s.opened(f)
	case target.OpPut:
		return s.producer.answered(&r, f, now)
	case target.OpGet:
		if s.isBroker {
			if err := s.sawReadable(r.queue, f.Offset, now); err != nil {
				return err
			}
			if r.group == nil { // sent by findDelayed
				return nil
			}
		}
		return r.group.answered(&r, f, now)
	case target.OpQuery:
		return s.lookups.answered(&r, f, now)
	case target.OpStatus:
		return s.gotStatus(f)
	case target.OpBacklog:
		return s.backlog.answered(f, now)
	case target.OpDelete:
		s.retention.answered(f, now)
	}
	return nil
}

// queueName returns the topic and ID of a queue, for errors.
func (s *Session) queueName(queue int) string {
	return fmt.Sprintf("topic-%d/%d", queue/s.plan.Workload.Queues, queue%s.plan.Workload.Queues)
}
