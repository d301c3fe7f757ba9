package generator

import "testing"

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
