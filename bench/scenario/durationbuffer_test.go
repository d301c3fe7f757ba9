package scenario

import (
	"sync"
	"testing"
	"time"

	"commitlab/bench/measure"
)

// With concurrent writers and workers, each duration is recorded exactly once or counted as
// dropped.
func TestDurationBuffer_RecordsEachDurationOnce(t *testing.T) {
	a := durationBuffer{op: opTailGet}
	workers := []*measure.Worker{measure.NewWorker(0, 1, opMix, opTailGet), measure.NewWorker(1, 1, opMix, opTailGet)}
	var adding, observing sync.WaitGroup
	const each = 20_000
	stop := make(chan struct{})
	for range 2 {
		adding.Go(func() {
			for i := range each {
				a.add(time.Duration(i))
			}
		})
	}
	for _, w := range workers {
		observing.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
					a.observe(w)
				}
			}
		})
	}
	adding.Wait()
	close(stop)
	observing.Wait()
	a.observe(workers[0])
	recorded := a.dropped()
	for _, w := range workers {
		recorded += w.Observed()[1].Service.Count()
	}
	if recorded != 2*each {
		t.Errorf("%d durations recorded or lost, want %d", recorded, 2*each)
	}

	for range maxBuffered + 5 {
		a.add(1)
	}
	a.observe(workers[0])
	if got := workers[0].Observed()[1].Service.Count(); got != maxBuffered {
		t.Errorf("%d durations recorded after overfilling the buffer, want %d", got, maxBuffered)
	}
}
