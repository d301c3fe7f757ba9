package measure

import (
	"testing"
	"time"

	"commitlab/bench/result"
)

func TestCauses_OfABrokersDelays(t *testing.T) {
	const ms = time.Millisecond
	wakeUp := slowOp{times: times{start: 10 * ms, end: 20 * ms}, wakeUp: true}
	fault := slowOp{times: times{start: 10 * ms, end: 20 * ms, own: 10 * ms, account: reading{voluntary: 1, minor: 1}}}
	lock := fault
	lock.account.minor = 0
	hiccup := func(from, to time.Duration) concurrentEvents {
		return concurrentEvents{during: map[string][]timeRange{result.MachineHiccup: {{from, to}}}}
	}
	for name, c := range map[string]struct {
		op     slowOp
		during concurrentEvents
		want   string
	}{
		"late on a quiet machine":     {wakeUp, concurrentEvents{}, result.WaitingForP},
		"late during a hiccup":        {wakeUp, hiccup(9*ms, 19*ms), result.MachineHiccup},
		"much later than a hiccup":    {wakeUp, hiccup(10*ms, 12*ms), result.WaitingForP},
		"fault while memory is short": {fault, concurrentEvents{memoryWait: 9 * ms}, result.Reclaim},
		"fault with little reclaim":   {fault, concurrentEvents{memoryWait: ms}, result.BlockedDisk},
		"fault with many dirty pages": {fault, concurrentEvents{tooDirty: true}, result.DirtyThrottling},
		"lock while memory is short":  {lock, concurrentEvents{memoryWait: 9 * ms, tooDirty: true}, result.BlockedLock},
	} {
		var all tail
		all.add(&c.op, &c.during)
		if got := all.heldUp(); len(got.Classes) != 1 || got.Classes[0].Cause != c.want || got.Classes[0].Share != 1 {
			t.Errorf("%s: got %+v, want only %q", name, got.Classes, c.want)
		}
	}
}
