package pace

import "time"

// Dither returns a schedule with the rates of p, Constant or Step, that does not keep step with
// the kernel's timer tick. Any other schedule is returned as it is.
//
// A tick interrupts a processor every 1, 4 or 10 ms, on a virtual machine for some 40 µs. At a round
// rate a whole number of operations lies between two ticks. By the chance of when a run begins,
// every tick then hits an operation or none does, and at 200,000 per second that decides p99.9 and
// p99.99.
//
// So each operation is due a little later, by less than the time to the next one and by at most
// 100 µs. That delay rises and falls about ten times a second: neighbours keep their distance
// within 0.2 %, and a window of whole periods has as many operations as before.
func Dither(p Pacer) Pacer {
	switch p.(type) {
	case Constant, step:
		return dithered{p}
	}
	return p
}

// dithered has the notation of the schedule that it delays.
type dithered struct{ Pacer }

const (
	maxDither = 100 * time.Microsecond
	// sweep is how long the delay takes to rise, and to fall again. It is no multiple of a tick.
	sweep = 51_713 * time.Microsecond
)

// Due delays that of the schedule by a triangle wave.
func (d dithered) Due(n uint64) time.Duration {
	due, next := d.Pacer.Due(n), d.Pacer.Due(n+1)
	room := max(min(next-due, maxDither)-1, 0)
	phase := due % (2 * sweep)
	return due + room*min(phase, 2*sweep-phase)/sweep
}
