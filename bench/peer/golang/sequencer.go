package main

import (
	"runtime"
	"sync"
)

// sequencer is group commit for a store with a single appender: the records of all writers that
// wait become one batch, which one of them appends. Raft and etcd batch in front of their logs
// too; without it 64 writers would measure 64 syncs in a row.
type sequencer struct {
	commit  func([]record) error // calls do not overlap
	writers int

	mu             sync.Mutex
	finished       sync.Cond // a batch has
	waiting, spare []record  // guarded by mu, as is all below
	taken, done    uint64    // batches; they differ while one is committed
	leading        bool
	err            error // the first failure; nothing is committed after it
}

func newSequencer(writers int, commit func([]record) error) *sequencer {
	s := &sequencer{commit: commit, writers: writers}
	s.finished.L = &s.mu
	return s
}

// put returns when the batch with this body is committed.
func (s *sequencer) put(body []byte) error {
	if s.writers == 1 { // a single writer pays for no lock
		s.waiting = append(s.waiting[:0], record{body: body})
		return s.commit(s.waiting)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiting = append(s.waiting, record{body: body})
	for batch := s.taken + 1; s.done < batch && s.err == nil; {
		if s.leading {
			s.finished.Wait()
		} else {
			s.lead()
		}
	}
	return s.err
}

// lead commits one batch. It first yields to the writers that the last batch has released, for as
// long as more arrive: otherwise the writers would split into two groups with a sync each.
func (s *sequencer) lead() {
	s.leading = true
	for seen := 0; seen < len(s.waiting) && len(s.waiting) < s.writers; {
		seen = len(s.waiting)
		s.mu.Unlock()
		runtime.Gosched()
		s.mu.Lock()
	}
	batch := s.waiting
	s.waiting, s.spare = s.spare[:0], batch
	s.taken++
	s.mu.Unlock()
	err := s.commit(batch)
	s.mu.Lock()
	s.done, s.leading, s.err = s.taken, false, err
	s.finished.Broadcast()
}
