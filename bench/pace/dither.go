package pace

import "time"

// Dither returns a schedule with the same rates as p that does not run in lockstep with the
// kernel's timer interrupt. Only constant and step schedules are changed.
//
// The timer interrupts each CPU every 1, 4 or 10 ms, and takes about 40 µs on a virtual machine. At
// a round rate, a whole number of operations fits between two interrupts. Depending on when the run
// starts, either every interrupt hits an operation or none does. At 200,000 operations per second,
// that determines p99.9 and p99.99.
//
// Dither therefore delays each operation by at most 100 µs, and by less than the gap to the next
// operation. The delay rises and falls about ten times per second. The gap between consecutive
// operations changes by at most 0.2 %, and a window of whole periods contains as many operations as
// before.
func Dither(p Pacer) Pacer {
	switch p.(type) {
	case Constant, step:
		return dithered{p}
	}
	return p
}

// dithered is a schedule with slightly delayed due times. Its String method returns the notation of
// the original schedule.
type dithered struct{ Pacer }

const (
	maxDither = 100 * time.Microsecond
	// sweep is the time that the dither delay takes to rise from zero to its maximum, and also to
	// fall back. It is deliberately not a multiple of the kernel's timer period.
	sweep = 51_713 * time.Microsecond
)

// Due returns the original due time plus a delay that follows a triangle wave.
func (d dithered) Due(n uint64) time.Duration {
	due, next := d.Pacer.Due(n), d.Pacer.Due(n+1)
	room := max(min(next-due, maxDither)-1, 0)
	phase := due % (2 * sweep)
	return due + room*min(phase, 2*sweep-phase)/sweep
}
