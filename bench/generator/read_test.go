package generator

import (
	"testing"
	"time"

	"commitlab/bench/result"
	"commitlab/bench/target"
)

// Every store here needs 1 µs for a message of queue 0, and 3 µs for one of queue 1.
func TestReads_TakeTheSameTimeForAnySizeOfReply(t *testing.T) {
	const messagesPerQueue = 30 * messagesPerGet
	for _, perReply := range []int64{1, 8, 12, 20, 32} {
		g := &group{Session: new(Session), reads: make([]read, 2)}
		g.recorder.beginStep(0, 0, time.Hour, lenient)
		for range messagesPerQueue / perReply {
			for queue, each := range []int64{1000, 3000} {
				g.recordGet(&request{queue: queue}, &target.Frame{ServiceNs: perReply * each}, perReply, 0)
			}
		}
		got := g.recorder.summarize(time.Second)[result.ReadService]
		if got.Count != 60 || got.P50.Round(time.Microsecond) != 32*time.Microsecond || got.Max != 96*time.Microsecond {
			t.Errorf("replies of %d: got %+v, want 30 reads each of 32 and 96 µs", perReply, got)
		}
		if want := (read{messages: 2 * messagesPerQueue, service: messagesPerQueue * 4000}); g.reading != want {
			t.Errorf("replies of %d: got the totals %+v, want %+v", perReply, g.reading, want)
		}
	}
}
