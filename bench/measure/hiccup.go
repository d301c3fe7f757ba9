package measure

import (
	"math/rand/v2"
	"time"

	"commitlab/bench/pace"
)

// hiccupPeriod is how often a background goroutine samples scheduling delay, by sleeping and
// checking how late it wakes up.
const hiccupPeriod = time.Millisecond

// hiccupsKept limits how many long scheduling delays are stored per reporting interval. They are
// stored to explain slow operations that ran at the same time.
const hiccupsKept = 1 << 10

// meterHiccups measures the machine's scheduling delay until the stop channel is closed. Once per
// hiccupPeriod (1 ms) it sleeps in the kernel and records how late it woke up. Every missed period
// gets a sample, so a 50 ms delay produces fifty. Delays longer than one period are also stored to
// explain slow operations.
//
// The wake-up time within each period is random. Each wake-up interrupts a CPU for about 20 µs, and
// a fixed time could fall into step with a constant load and bias its latency.
func meterHiccups(clock *pace.Clock, mode pace.Mode, rec *recorder, stop <-chan struct{}) {
	waiter := pace.NewWaiter(clock, mode, 1, stop)
	due := clock.Now()
	for {
		within := time.Duration(rand.Int64N(int64(hiccupPeriod)))
		now, ok := waiter.Sleep(due + within)
		now -= within
		if !ok || isClosed(stop) {
			return
		}
		b := rec.open()
		if now-due > hiccupPeriod && len(b.slow) < cap(b.slow) {
			b.slow = append(b.slow, slowOp{times: times{start: due + within, end: now + within}})
		}
		lateness := b.ops[0][service]
		for ; due <= now; due += hiccupPeriod {
			lateness.Record(int64(now - due))
		}
		rec.gate.Store(gateIdle)
	}
}

func isClosed(stop <-chan struct{}) bool {
	select {
	case <-stop:
		return true
	default:
		return false
	}
}
