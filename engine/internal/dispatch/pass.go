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

	at      int64 // log offset that the replay has reached
	maySkip bool  // active has changed since the last skipUnneeded
	budget  int   // file operations left in the current Step
}

func newPass(members map[commitlog.QueueKey]*member) *pass {
	list := slices.Collect(maps.Values(members))
	return &pass{active: members, unexamined: list, unfilled: list, maySkip: true}
}

// drop makes the rest of the pass ignore a member.
func (p *pass) drop(key commitlog.QueueKey) {
	delete(p.active, key)
	p.maySkip = true
}

// work calls step for each active member of a list until step reports that the member is done. It
// stops when the budget is spent, and returns the rest of the list.
func (p *pass) work(list []*member, step func(*member) (done bool)) []*member {
	for len(list) > 0 && p.budget > 0 {
		done := true
		if p.active[list[0].key] != nil {
			done = step(list[0])
		}
		if done {
			list = list[1:]
		}
	}
	return list
}

// skipUnneeded advances the replay to the first record that an active member may be missing, but
// not past the log offset limit.
func (p *pass) skipUnneeded(limit int64) {
	if !p.maySkip {
		return
	}
	for _, m := range p.active {
		limit = min(limit, m.missingFrom)
	}
	p.at = max(p.at, limit)
	p.maySkip = false
}
