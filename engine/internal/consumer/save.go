package consumer

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"commitlab/engine/internal/commitlog"
	"commitlab/engine/internal/service"
	"commitlab/engine/internal/storedir"
)

// RetryInterval is how soon the loop returns to a position that waits for a flush of the log.
// Otherwise it saves once a second.
const RetryInterval = 500 * time.Millisecond

// spareAppends is how many more positions the file may list than twice the number of consumers.
// It is then rewritten.
const spareAppends = 1000

// file is the state of the file of positions. Its lock comes before that of Positions.
type file struct {
	mu          sync.Mutex
	appendsLeft int  // before it must be rewritten; 0 at first, because a crash may have torn its end
	appended    bool // since it was last rewritten
	closed      bool

	err atomic.Pointer[error] // see Err; written under mu
}

// Err returns the error of the last write, or nil. After an error, the next save rewrites the file.
func (t *Positions) Err() error {
	if err := t.file.err.Load(); err != nil {
		return *err
	}
	return nil
}

// Name implements service.Service.
func (t *Positions) Name() string { return "positions" }

// Step saves what the flushed log allows. It implements service.Service.
func (t *Positions) Step(time.Time) (int, error) {
	t.file.mu.Lock()
	defer t.file.mu.Unlock()
	return 0, t.save()
}

// Idle implements service.Options.Idle.
func (t *Positions) Idle() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.unsaved) > 0 {
		return 0
	}
	return service.Forever
}

// Finish saves the positions for the last time, and leaves the file without appended lines.
func (t *Positions) Finish() error {
	t.file.mu.Lock()
	defer t.file.mu.Unlock()
	t.file.closed = true
	if changes := t.collect(); len(changes) == 0 && !t.file.appended && t.Err() == nil {
		return nil
	}
	return t.rewrite()
}

// SaveAll saves all positions as they are now, after a flush of the log if that is necessary.
func (t *Positions) SaveAll() error {
	t.file.mu.Lock()
	defer t.file.mu.Unlock()
	_, logEnd := t.sampleMoved()
	return t.flushAndSave(logEnd)
}

// SavePassed saves the positions before the log is deleted up to an offset, if a consumer has moved
// past a message there since it was last saved. After a crash, that message would count as missed.
//
// A failure must not keep the file, whose space may be what the save needs. It shows in Err.
func (t *Positions) SavePassed(logOffset int64) {
	t.file.mu.Lock()
	defer t.file.mu.Unlock()
	moved, logEnd := t.sampleMoved()
	resumesBelow := func(saved storedir.ConsumerPosition) bool {
		q := t.cfg.Queues.Get(saved.Topic, saved.QueueID)
		if q == nil {
			return false
		}
		entry, ok := q.Read(max(saved.Next, 0))
		return !ok || entry.PhysicalOffset < logOffset
	}
	if t.Err() != nil || slices.ContainsFunc(moved, resumesBelow) {
		_ = t.flushAndSave(logEnd)
	}
}

// sampleMoved samples the positions that are past their saved values. It returns those values, and
// how far the log must be flushed to save the samples.
func (t *Positions) sampleMoved() (saved []storedir.ConsumerPosition, logEnd int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.unsaved {
		if p.current() > p.saved.Next {
			saved = append(saved, p.saved)
			logEnd = max(logEnd, p.takeSample())
		}
	}
	return saved, logEnd
}

// flushAndSave is like save, but first flushes the log up to an offset, and fails after Finish.
func (t *Positions) flushAndSave(logEnd int64) error {
	if t.file.closed {
		return commitlog.ErrClosing
	}
	if t.cfg.Log.Flushed() < logEnd {
		if err := t.cfg.Log.Flush(); err != nil {
			return err
		}
	}
	return t.save()
}

// save writes the positions that the flushed log allows. The caller holds file.mu.
func (t *Positions) save() error {
	changes := t.collect()
	if len(changes) == 0 && t.Err() == nil {
		return nil
	}
	if t.Err() == nil && len(changes) <= t.file.appendsLeft {
		t.file.appendsLeft -= len(changes)
		t.file.appended = true
		if t.cfg.Dir.AppendConsumers(changes) == nil {
			return nil
		}
	}
	return t.rewrite() // which can use the space of the spare files
}

// collect samples the unsaved positions, moves their saved values as far as the flushed log allows,
// and returns the new values. The caller holds file.mu.
func (t *Positions) collect() (changes []storedir.ConsumerPosition) {
	t.mu.Lock()
	defer t.mu.Unlock()
	unsaved := t.unsaved
	t.unsaved = nil
	for _, p := range unsaved {
		p.noted.Store(false) // before the sample, or a concurrent Advance could go unnoticed
		p.takeSample()
		flushed := t.cfg.Log.Flushed()
		next := p.takeDurable(flushed)
		if next != p.saved.Next || next != none && p.topicDeletedAt != p.saved.TopicDeletedAt {
			p.saved.Next, p.saved.LogEnd, p.saved.TopicDeletedAt = next, flushed, p.topicDeletedAt
			changes = append(changes, p.saved)
		}
		p.listed = false
		if len(p.samples) > 0 {
			p.list()
		} else if !p.known && !p.acquired {
			t.remove(p.saved.ConsumerKey)
		}
	}
	return changes
}

// rewrite replaces the file with all saved values. The caller holds file.mu.
func (t *Positions) rewrite() error {
	var all []storedir.ConsumerPosition
	t.mu.Lock()
	for _, positions := range t.byTopic {
		for _, p := range positions {
			if p.saved.Next != none {
				all = append(all, p.saved)
			}
		}
	}
	t.mu.Unlock()
	err := t.cfg.Dir.SaveConsumers(all)
	t.file.err.Store(&err)
	t.file.appended = false
	t.file.appendsLeft = 0
	if len(all) > 0 { // otherwise there is no file
		t.file.appendsLeft = len(all) + spareAppends
	}
	return err
}
