package consumer

import (
	"sync/atomic"

	"commitlab/engine/internal/storedir"
)

// A Position is the place of one consumer in its queue. Its exported methods are for the caller
// that has acquired it.
type Position struct {
	table *Positions

	next atomic.Int64 // has no meaning unless known is set
	// noted lets Advance skip the lock. It is set only while known and listed are, and is written
	// under table.mu.
	noted atomic.Bool

	// These are guarded by table.mu.
	known    bool // the consumer has a position
	acquired bool
	listed   bool // in table.unsaved
	// workFrom is the queue offset at which the consumer started as a new one, or must continue after
	// the deletion of its topic. It has handled nothing to get there.
	workFrom       int64
	topicDeletedAt int64    // see storedir.ConsumerPosition
	samples        []sample // that wait for a flush: none, one, or the oldest and the newest
	saved          storedir.ConsumerPosition
}

// A sample is a position that may be saved once the log is flushed up to logEnd.
type sample struct{ next, logEnd int64 }

// Release ends the use that Acquire has begun.
func (p *Position) Release() {
	p.table.mu.Lock()
	defer p.table.mu.Unlock()
	p.acquired = false
	if !p.known {
		p.list() // the next save removes it from memory
	}
}

// Next returns the queue offset of the consumer's next message, and whether it has a position. If
// its topic was deleted while it was running, it has none, and next is past the deleted messages.
func (p *Position) Next() (next int64, known bool) {
	if p.noted.Load() {
		return p.next.Load(), true
	}
	p.table.mu.Lock()
	defer p.table.mu.Unlock()
	if !p.known {
		return p.workFrom, false
	}
	return p.next.Load(), true
}

// Advance moves the position forward, and leaves the saving to the background loop. It reports false
// if the topic was deleted with the messages before next. The caller must then drop the messages that
// it has read, and continue at [Position.Next].
func (p *Position) Advance(next int64) bool {
	p.next.Store(next)
	return p.noted.Load() || p.note()
}

// note is the slow path of Advance.
func (p *Position) note() bool {
	p.table.mu.Lock()
	defer p.table.mu.Unlock()
	if !p.known && p.next.Load() <= p.workFrom {
		return false
	}
	p.known = true
	p.list()
	p.noted.Store(true)
	return true
}

// Start gives a new consumer its position at the oldest message of its queue. Saving that needs no
// flush.
func (p *Position) Start(oldest int64) { p.move(oldest, oldest) }

// Restart gives the consumer a position again, because its deleted topic has a new message at next. It
// reports false and does nothing if the consumer has one, or if that message was deleted too.
func (p *Position) Restart(next int64) bool {
	if p.noted.Load() {
		return false
	}
	p.table.mu.Lock()
	defer p.table.mu.Unlock()
	if p.known || next != p.workFrom {
		return false
	}
	p.next.Store(next)
	p.known, p.samples = true, nil
	p.list()
	return true
}

// Set moves the position, and saves it.
func (p *Position) Set(next int64) error {
	p.move(next, 0)
	return p.Save()
}

// Forget removes the position, and saves that.
func (p *Position) Forget() error { return p.Set(none) }

func (p *Position) move(next, workFrom int64) {
	p.table.mu.Lock()
	defer p.table.mu.Unlock()
	p.noted.Store(false)
	p.next.Store(next)
	p.known, p.workFrom, p.samples = next != none, workFrom, nil
	p.list()
}

// Save saves the position, after a flush of the log if that is necessary. Concurrent calls share
// the flush and the write. After an error, the background loop keeps trying.
func (p *Position) Save() error {
	t := p.table
	t.mu.Lock()
	logEnd := p.takeSample()
	t.mu.Unlock()

	t.file.mu.Lock()
	defer t.file.mu.Unlock()
	t.mu.Lock()
	listed := p.listed
	t.mu.Unlock()
	if !listed { // another save has included it
		return t.Err()
	}
	return t.flushAndSave(logEnd)
}

// The callers of the following methods hold table.mu.

func (p *Position) list() {
	if !p.listed {
		p.listed = true
		p.table.unsaved = append(p.table.unsaved, p)
	}
}

// current returns the position, or none.
func (p *Position) current() int64 {
	if !p.known {
		return none
	}
	return p.next.Load()
}

// takeSample samples the position, and returns how far the log must be flushed to save it.
//
// The oldest sample is kept until it is saved, or a consumer would never be saved while the flushes
// lag. The newest is kept so that a rare flush saves a recent position.
func (p *Position) takeSample() (logEnd int64) {
	if !p.listed {
		return 0
	}
	s := sample{next: p.current()}
	if n := len(p.samples); n > 0 && p.samples[n-1].next == s.next {
		return p.samples[n-1].logEnd
	}
	if s.next > max(p.saved.Next, p.workFrom) { // otherwise it implies no new work
		s.logEnd = p.table.cfg.Log.Appended()
	}
	if len(p.samples) == 2 {
		if p.samples[1].logEnd <= p.table.cfg.Log.Flushed() { // it is ready, so the older one is useless
			p.samples[0] = p.samples[1]
		}
		p.samples = p.samples[:1]
	}
	p.samples = append(p.samples, s)
	return s.logEnd
}

// takeDurable removes the samples that a log flushed up to an offset allows to be saved. It returns
// the newest of them, or else the saved position.
func (p *Position) takeDurable(flushed int64) (next int64) {
	for i := len(p.samples) - 1; i >= 0; i-- {
		if s := p.samples[i]; s.logEnd <= flushed {
			p.samples = append(p.samples[:0], p.samples[i+1:]...)
			return s.next
		}
	}
	return p.saved.Next
}
