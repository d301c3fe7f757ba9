package scenario

import (
	"math/rand/v2"
	"testing"

	"commitlab/bench/measure"
)

func endingAt(end int64) recentMessage {
	return recentMessage{awaited: awaited{end: end}, appended: appended{physicalOffset: end - 1}}
}

// Each sampled message is recorded exactly once, after it has been dispatched, even if the ring
// fills up.
func TestRecent_RecordsEachMessageOnce(t *testing.T) {
	var r recent
	w := measure.NewWorker(0, 1, "append", opDispatch)
	observed := func(dispatched int64) int64 {
		r.observe(w, dispatched)
		return w.Observed()[1].Service.Count()
	}
	for end := range int64(2 * recentMessages) {
		r.add(endingAt(end + 1)) // the second half is dropped because the ring is full
	}
	if first := r.first.Load(); first != 1 {
		t.Errorf("the oldest message ends at offset %d, want 1", first)
	}
	for _, c := range []struct{ dispatched, want int64 }{{0, 0}, {1, 1}, {100, 99}, {100, 0}, {1 << 40, recentMessages - 100}, {1 << 40, 0}} {
		if got := observed(c.dispatched); got != c.want {
			t.Errorf("dispatched up to offset %d: %d messages were recorded, want %d", c.dispatched, got, c.want)
		}
	}
}

func TestRecent_PickReportsWhetherDispatched(t *testing.T) {
	var r recent
	random := rand.New(rand.NewPCG(1, 2))
	if _, ok := r.pick(random, 1<<40); ok {
		t.Error("pick returned a message from an empty ring")
	}
	for end := range int64(10) {
		r.add(endingAt(end + 1))
	}
	for range 200 {
		if m, ok := r.pick(random, 5); ok != (m.end <= 5) {
			t.Fatalf("dispatched up to offset 5: pick of the message that ends at %d returned %v", m.end, ok)
		}
	}
}
