package measure

import (
	"math/rand/v2"
	"time"

	"commitlab/bench/pace"
)

// hiccupPeriod is the interval at which the hiccup meter sleeps and checks how late it woke up.
const hiccupPeriod = time.Millisecond

// hiccupsKept is the maximum number of late wake-ups per tick that are kept to explain slow
// operations.
const hiccupsKept = 1 << 10

// meterHiccups measures scheduling noise until stop is closed. Once per hiccupPeriod it sleeps in
// the kernel and records how late it woke up. If it oversleeps several periods, it records a value
// for each of them, so a 50 ms hiccup produces fifty values. Wake-ups that are more than one period
// late are also kept to explain slow operations.
//
// The wake-up time within each period is random. A wake-up interrupts a CPU for about 20 µs, so at
// a constant operation rate a fixed time would hit either one operation in every period or none.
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
