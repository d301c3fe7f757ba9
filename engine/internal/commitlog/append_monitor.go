package commitlog

import (
	"time"

	"commitlab/engine/internal/segment"
	"commitlab/engine/internal/service"
)

const (
	// PulseInterval is how often the pulse runs while records are being appended.
	PulseInterval = time.Millisecond
	// growingFor is how long the log counts as growing after each segment.StrideBytes.
	growingFor = 100 * time.Millisecond
)

// pulse is the background service that does periodic housekeeping, to keep it off the append path.
// It wakes the services whose work depends on the growth of the log, which costs tens of
// microseconds on a virtual machine. It also detects an append that has held the append lock for
// too long, so that other appends fail with ErrOverloaded.
//
// After an interval without an append, the pulse sleeps until the next append wakes it.
type pulse struct {
	log   *Log
	limit time.Duration

	grewTo int64 // appended offset at grewAt
	grewAt time.Time

	last  int64     // appended offset at the last Step
	since time.Time // when the append lock was first seen held at that offset
}

// Name implements service.Service.
func (p *pulse) Name() string { return "pulse" }

// Step does the periodic housekeeping once. It measures how long the append lock has been held with
// the monotonic clock, so that a wall clock adjustment is not mistaken for a slow append.
func (p *pulse) Step(now time.Time) (int, error) {
	l := p.log
	lockWasFree := l.lock.TryLock()
	end := l.Appended()
	grew := end != p.last
	if lockWasFree {
		l.pulsing.Store(grew)
		l.lock.Unlock()
		p.since = time.Time{}
	} else {
		sameAppend := !p.since.IsZero() && !grew && l.pulsing.Load()
		if !sameAppend {
			p.since = now
		}
	}
	stalled := !lockWasFree && now.Sub(p.since) > p.limit
	l.busy.Store(stalled)
	if grew && l.policy.due(l.flushState()) {
		l.services.Flush.Waker.Wake()
	}
	p.last = end
	p.announceGrowth(end, now)
	return 0, nil
}

// idle implements service.Options.Idle.
func (p *pulse) idle() time.Duration {
	if !p.log.pulsing.Load() {
		return service.Forever
	}
	return 0
}

// announceGrowth wakes other services if the log, which ends at the given offset, has entered a new
// stride of the window or a new file.
func (p *pulse) announceGrowth(at int64, now time.Time) {
	l := p.log
	stride := min(segment.StrideBytes, l.opt.Files.FileBytes)
	if at/stride == p.grewTo/stride {
		l.growing.Store(now.Sub(p.grewAt) < growingFor)
		return
	}
	p.grewTo = at
	p.grewAt = now
	l.growing.Store(true)
	for _, w := range l.opt.Growth {
		w.WakeIfIdle()
	}
	l.services.Prealloc.Waker.Wake()
	l.services.Window.Waker.Wake()
}
