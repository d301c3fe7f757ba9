package generator

import (
	"errors"
	"testing"
	"time"

	"commitlab/bench/target"
)

// Whatever the limit, the first message that remains is the first one known to lie after it.
func TestQueue_ForgetsExactlyTheDeletedMessages(t *testing.T) {
	const messages, visible = 5 * chunkEntries, 4*chunkEntries + 9
	acknowledged := func(offset int64) bool { return offset%7 > 1 }
	for limit := int64(1); limit <= messages; limit++ {
		q := queue{visibleEnd: visible}
		for offset := range messages {
			if offset%chunkEntries == 0 {
				q.chunks = append(q.chunks, new(chunk))
			}
			e := &q.chunks[offset/chunkEntries][offset%chunkEntries]
			e.sequencePlus1 = uint64(offset + 1)
			if acknowledged(offset) {
				e.positionPlus1 = offset + 1
			}
		}
		want := min(limit, visible)
		for want < visible && !acknowledged(want) {
			want++
		}
		q.forgetBefore(limit)
		if q.firstOffset != want || q.entryAt(want).sequencePlus1 != uint64(want+1) {
			t.Fatalf("limit %d: the first offset is %d with %+v, want %d",
				limit, q.firstOffset, q.entryAt(q.firstOffset), want)
		}
	}
}

func TestGroup_OnlyReadAllReadsTheFirstRecordOfTheLog(t *testing.T) {
	s := new(Session)
	s.ledger.queues = []queue{{chunks: []*chunk{{{positionPlus1: 1}}}}, {chunks: []*chunk{{{positionPlus1: 500}}}}}
	lagging, checking := &group{Session: s}, &group{Session: s, readsAll: true}
	got := [...]int64{lagging.oldestToRead(0), lagging.oldestToRead(1), checking.oldestToRead(0)}
	if want := [...]int64{1, 0, 0}; got != want {
		t.Errorf("got the offsets %v, want %v", got, want)
	}
}

// With several producers, the reply to a put can follow the events of later puts.
func TestDispatchLatency_EndsAtTheFirstEventThatCoversThePut(t *testing.T) {
	const puts, latencyNs = 100, 7
	returnedNs := func(offset int64) int64 { return 1000 * offset }
	s := new(Session)
	s.ledger.queues = make([]queue, 1)
	s.producer = producer{Session: s, nextSequence: puts}
	s.recorder.intervalLength = time.Second
	arrive := func(offset int64) error {
		return s.handleArrived(&target.Frame{Offset: offset + 1, TimeNs: returnedNs(offset) + latencyNs}, 0)
	}
	reply := func(offset int64) error {
		entryErr := s.recordEntry(0, offset, entry{sequencePlus1: uint64(offset + 1), positionPlus1: offset + 1})
		put := waitingPut{endOffset: offset + 1, returnedNs: returnedNs(offset)}
		return errors.Join(entryErr, s.producer.awaitDispatch(0, put))
	}
	const producers = 4
	for i := int64(0); i < puts; i += producers {
		err := errors.Join(
			arrive(i), arrive(i+1), reply(i+1), arrive(i+2),
			reply(i+3), arrive(i+3), reply(i+2), reply(i))
		if err != nil {
			t.Fatal(err)
		}
	}
	got := &s.recorder.stepValues[dispatch]
	least, _ := got.Percentile(1)
	if got.Count() != puts || least != latencyNs || got.Max() != latencyNs {
		t.Errorf("got %d latencies from %d to %d ns, want %d of %d ns",
			got.Count(), least, got.Max(), puts, latencyNs)
	}
	if kept := len(s.ledger.queues[0].arrivals); kept > producers {
		t.Errorf("the ledger keeps %d events, want at most %d", kept, producers)
	}
}
