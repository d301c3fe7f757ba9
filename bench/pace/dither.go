package pace

import "time"

// Dither adds a small, slowly varying delay to a constant or stepped schedule, so that operations
// do not fall into step with the kernel's timer interrupt. Other schedules are returned unchanged.
//
// The timer interrupts each CPU every 1, 4 or 10 ms, and takes about 40 µs on a virtual machine. At
// a round rate such as 200,000 per second, either every interrupt hits an operation or none does,
// depending on when the benchmark starts. That would decide p99.9 and p99.99.
//
// The delay is at most 100 µs and never reorders operations. The gap between consecutive operations
// changes by at most 0.2 %, and the average rate stays the same.
func Dither(p Pacer) Pacer {
	switch p.(type) {
	case Constant, step:
		return dithered{p}
	}
	return p
}

// dithered wraps a schedule and delays each operation slightly, so that operations do not fall into
// step with timer interrupts. It prints as the original schedule.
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
