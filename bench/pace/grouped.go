package pace

import "time"

// Grouped makes all operations that p schedules within one interval due at the start of that
// interval, like requests that a server reads from the network together. The result has the same
// text form as p. A closed loop is returned unchanged.
func Grouped(p Pacer, interval time.Duration) Pacer {
	if IsClosed(p) {
		return p
	}
	return grouped{p, interval}
}

type grouped struct {
	Pacer
	interval time.Duration
}

func (g grouped) Due(n uint64) time.Duration { return g.Pacer.Due(n).Truncate(g.interval) }
