package dispatch

import (
	"maps"
	"slices"

	"commitlab/engine/internal/commitlog"
)

// A pass is one attempt to repair the members of the quarantine. It examines their files, replays
// the log into them, and fills the holes that remain. Members that are quarantined meanwhile wait
// for the next pass. It is guarded by Dispatcher.mu.
type pass struct {
	active     map[commitlog.QueueKey]*member // the members that have not failed during the pass
	unexamined []*member                      // those that have yet to finish the first phase
	unfilled   []*member                      // likewise for the last phase

	replayedTo     int64 // log offset that the replay has reached
	activeChanged  bool  // since the last skipUnneeded
	operationsLeft int   // file operations left in the current Step
}

func newPass(members map[commitlog.QueueKey]*member) *pass {
	list := slices.Collect(maps.Values(members))
	return &pass{active: members, unexamined: list, unfilled: list, activeChanged: true}
}

// memberNeeding returns the queue or index with the given key, if p is repairing it and it may be
// missing the record at the given log offset. Otherwise it returns nil.
func (p *pass) memberNeeding(key commitlog.QueueKey, offset int64) *member {
	m := p.active[key]
	if m == nil || offset < m.missingFrom {
		return nil
	}
	return m
}

// drop excludes a queue or the index from the rest of this repair attempt.
func (p *pass) drop(key commitlog.QueueKey) {
	delete(p.active, key)
	p.activeChanged = true
}

// runPhase runs one phase of a repair on the pending members, which are quarantined queues or the
// index. It calls step for the first member until step reports done, and then continues with the
// next.
//
// step decrements the budget p.operationsLeft. When that reaches 0, runPhase returns the
// unfinished members, which the caller passes in again later.
func (p *pass) runPhase(pending []*member, step func(*member) (done bool)) []*member {
	for len(pending) > 0 && p.operationsLeft > 0 {
		done := true // skip a member whose repair has failed or was canceled
		if p.active[pending[0].key] != nil {
			done = step(pending[0])
		}
		if done {
			pending = pending[1:]
		}
	}
	return pending
}

// skipUnneeded advances p.replayedTo to the first record that a queue or index under repair may be
// missing, but not past the log offset limit.
func (p *pass) skipUnneeded(limit int64) {
	if !p.activeChanged {
		return
	}
	firstNeeded := limit
	for _, m := range p.active {
		firstNeeded = min(firstNeeded, m.missingFrom)
	}
	p.replayedTo = max(p.replayedTo, firstNeeded)
	p.activeChanged = false
}
