package measure

import (
	"time"

	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// Virtually makes a plan fit for virtual time, which the kernel's accounting knows
// nothing of: threads that are switched voluntarily all the time, so that own times
// are service times.
func (p Plan) InVirtualTime() Plan {
	p.Wait = pace.Timer
	p.threads = func() threadSource { return new(blocking) }
	return p
}

// blocking is a thread that is blocked at each operation.
type blocking struct{ voluntary int64 }

func (b *blocking) read(clock *pace.Clock, _ reading) reading {
	b.voluntary++
	return reading{at: clock.Now(), cpu: time.Microsecond, voluntary: b.voluntary}
}

func (*blocking) close() {}

// TickSystem reads what a tick has beside the operations.
func TickSystem(files map[string]string) *result.System {
	s := sample().since(sampled{})
	s.Cache = pageCache(files)
	return s
}
