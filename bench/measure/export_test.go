package measure

import (
	"time"

	"commitlab/bench/pace"
	"commitlab/bench/result"
)

// InVirtualTime adapts a plan to testing/synctest. The kernel's thread accounting does not follow
// virtual time, so it is replaced by a fake in which own time always equals service time.
func (p Plan) InVirtualTime() Plan {
	p.Wait = pace.Timer
	p.threads = func() threadSource { return new(blocking) }
	return p
}

// blocking is a fake threadSource that reports a voluntary context switch at every reading.
type blocking struct{ voluntary int64 }

func (b *blocking) read(clock *pace.Clock, _ reading) reading {
	b.voluntary++
	return reading{at: clock.Now(), cpu: time.Microsecond, voluntary: b.voluntary}
}

func (*blocking) close() {}

// TickSystem reads the system counters and page cache usage that a run samples at each tick.
func TickSystem(files map[string]string) *result.System {
	s := sample().since(sampled{})
	s.Cache = pageCache(files)
	return s
}
