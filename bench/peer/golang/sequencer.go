package main

import (
	"runtime"
	"sync"
)

// sequencer provides group commit for a store that allows only one appender. The records of all
// waiting writers form one batch, which one of those writers appends. Raft and etcd batch their log
// writes in the same way. Without it, 64 writers would measure 64 consecutive syncs.
type sequencer struct {
	commit  func([]record) error // never called concurrently
	writers int

	mu             sync.Mutex
	finished       sync.Cond // signalled when a batch has been committed
	waiting, spare []record  // guarded by mu, like the fields below
	taken, done    uint64    // batches started and finished
	leading        bool
	err            error // the first failure, after which nothing is committed
}

func newSequencer(writers int, commit func([]record) error) *sequencer {
	s := &sequencer{commit: commit, writers: writers}
	s.finished.L = &s.mu
	return s
}

// put adds body to the next batch and waits until that batch is committed.
func (s *sequencer) put(body []byte) error {
	if s.writers == 1 { // a single writer needs no lock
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

// lead commits one batch. It first yields for as long as more writers arrive, so that those
// released by the previous batch can join. Otherwise the writers would split into two groups that
// each need a sync.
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
