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
	maySkip        bool  // active has changed since the last skipUnneeded
	operationsLeft int   // file operations left in the current Step
}

func newPass(members map[commitlog.QueueKey]*member) *pass {
	list := slices.Collect(maps.Values(members))
	return &pass{active: members, unexamined: list, unfilled: list, maySkip: true}
}

// memberMissing returns the active member with the given key if it may be missing the record at a
// log offset. Otherwise it returns nil.
func (p *pass) memberMissing(key commitlog.QueueKey, offset int64) *member {
	m := p.active[key]
	if m == nil || offset < m.missingFrom {
		return nil
	}
	return m
}

// drop makes the rest of the pass ignore a member.
func (p *pass) drop(key commitlog.QueueKey) {
	delete(p.active, key)
	p.maySkip = true
}

// work calls step repeatedly for each pending member, until step reports that the member is done.
// It skips members that have left the pass. It stops when step has used up p.operationsLeft, and
// returns the members that are still pending.
func (p *pass) work(pending []*member, step func(*member) (done bool)) []*member {
	for len(pending) > 0 && p.operationsLeft > 0 {
		done := true
		if p.active[pending[0].key] != nil {
			done = step(pending[0])
		}
		if done {
			pending = pending[1:]
		}
	}
	return pending
}

// skipUnneeded advances the replay to the first record that an active member may be missing, but
// not past the log offset limit.
func (p *pass) skipUnneeded(limit int64) {
	if !p.maySkip {
		return
	}
	firstNeeded := limit
	for _, m := range p.active {
		firstNeeded = min(firstNeeded, m.missingFrom)
	}
	p.replayedTo = max(p.replayedTo, firstNeeded)
	p.maySkip = false
}
