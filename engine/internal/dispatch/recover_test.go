package dispatch

import (
	"testing"

	"commitlab/engine/internal/consumequeue"
	"commitlab/engine/internal/storedir"
	"commitlab/engine/message"
)

func TestRecover_ResumesAtThePlannedOffset(t *testing.T) {
	f := newFixture(t)
	old := f.put("a")
	f.step()
	missed := f.put("a")
	f.restart(Plan{From: missed})
	f.wantNumber("Records", f.Records(), 1)
	fresh := f.put("a")
	f.step()
	f.wantQueue("a", old, missed, fresh)
}

func TestRecover_AddsNothingTwice(t *testing.T) {
	f := newFixture(t)
	first := f.put("a", message.PropertyKeys, "k")
	second := f.put("a", message.PropertyKeys, "k")
	f.step()
	f.restart(Plan{})
	f.wantQueue("a", first, second)
	f.wantNumber("the number of index items", f.index.Snapshot().Items, 2)
	f.wantComplete()
}

func TestRecover_ReplacesAnEntryThatContradictsTheLog(t *testing.T) {
	f := newFixture(t)
	records := []int64{f.put("a"), f.put("a"), f.put("a")}
	f.step()
	f.must(f.queues.Get("a", 0).Replace(1, consumequeue.Entry{PhysicalOffset: records[1] + 1, Size: 1}))
	f.restart(Plan{From: records[1]})
	f.wantQueue("a", records...)
	f.wantComplete()
}

func TestRecover_DistrustsAnImpossibleQueueOffset(t *testing.T) {
	f := newFixture(t)
	records := []int64{f.put("a"), f.put("a"), f.put("a")}
	f.flip(records[1] + queueOffsetAt + 6) // queue offset 1 becomes 257
	f.restart(Plan{})
	f.wantQueue("a", records...)
}

func TestRecover_ContinuesTheOffsetsOfEachQueue(t *testing.T) {
	f := newFixture(t)
	f.put("other")
	f.restart(Plan{ExpiredEnds: []storedir.QueueEnd{{Topic: "a", NextOffset: 42, LogEnd: 1}}})
	f.wantNumber("the next queue offset", f.log.NextQueueOffset("a", 0), 42)
}
