package generator

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"commitlab/bench/result"
	"commitlab/bench/target"
	"commitlab/bench/target/targettest"
	"commitlab/bench/workload"
)

// A stallingStore answers gets in virtual time. It needs 1 µs for each message, and answers nothing from
// 300 to 400 ms.
type stallingStore struct {
	store
	perReply int
	bodies   map[uint32][][]byte // by queue
	now      time.Duration
	waiting  []target.Frame             // Position holds the time of the request
	readAt   map[[2]int64]time.Duration // by queue and offset
}

func (s *stallingStore) Send(get *target.Frame) {
	get.Position = int64(s.now)
	s.waiting = append(s.waiting, *get)
}

func (s *stallingStore) answer(t *testing.T, session *Session) {
	for len(s.waiting) > 0 && (s.now < 300*time.Millisecond || s.now >= 400*time.Millisecond) {
		get := s.waiting[0]
		s.waiting = s.waiting[1:]
		reply := target.Frame{Op: get.Op, ID: get.ID, Offset: get.Offset, ServiceNs: int64(s.now) - get.Position}
		for _, body := range s.bodies[get.Queue][get.Offset:][:min(s.perReply, int(get.Count))] {
			s.readAt[[2]int64{int64(get.Queue), reply.Offset}] = s.now
			reply.Payload = target.Record{Offset: reply.Offset, Body: body}.Append(reply.Payload)
			reply.Offset++
			reply.ServiceNs += 1000
		}
		if err := session.receive(&reply, time.Now()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestReads_AreTheSameForAnySizeOfReply(t *testing.T) {
	type outcome struct {
		ReadAt  map[[2]int64]time.Duration
		Total   time.Duration
		Summary result.Summary
	}
	catchUp := func(perReply int) outcome {
		s := newSession(tinyPlan(t, targettest.Store{}, nil))
		store := &stallingStore{perReply: perReply, bodies: map[uint32][][]byte{}, readAt: map[[2]int64]time.Duration{}}
		s.store = store
		for ; s.producer.nextSequence < 4000; s.producer.nextSequence++ {
			queue := s.messages.Queue(s.producer.nextSequence)
			body := s.messages.Body(make([]byte, s.plan.Workload.BodySizes.Max()), s.producer.nextSequence, 0)
			store.bodies[uint32(queue)] = append(store.bodies[uint32(queue)], body)
			s.ledger.queues[queue].visibleEnd++
		}
		g := newGroup(s, workload.Group{Topics: 2, Lag: workload.Lag{Oldest: true}})
		g.begin(result.Load{CatchUpOffered: 2000 * g.meanBodyBytes}, 0)
		s.recorder.beginStep(0, 0, time.Hour, lenient)
		for ; store.now < time.Second; store.now += time.Millisecond {
			g.sendDueGets(store.now)
			store.answer(t, s)
		}
		return outcome{store.readAt, s.reading.service, s.recorder.summarize(time.Second)[result.ReadService]}
	}
	want := catchUp(messagesPerGet)
	if len(want.ReadAt) < 1900 || want.Summary.Max < 50*time.Millisecond {
		t.Fatalf("got %d messages and %+v, want about 2,000 and the stall", len(want.ReadAt), want.Summary)
	}
	for _, perReply := range []int{1, 8, 12} {
		if diff := cmp.Diff(want, catchUp(perReply)); diff != "" {
			t.Errorf("replies of %d differ from those of 32:\n%.1000s", perReply, diff)
		}
	}
}
