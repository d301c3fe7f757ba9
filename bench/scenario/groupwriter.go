package scenario

import (
	"runtime"
	"sync"
)

// A groupWriter implements group commit: it makes concurrent records durable with few syncs. A
// writer that finds no open group starts one and becomes its leader. Other writers join the group
// while the leader waits for the previous sync. The leader then writes all the group's records with
// one call and syncs once, and all members return together.
//
//	writers   A ──join──┐              C ─join─┐
//	          B ──join──┤              A ─join─┤
//	group 1   lead ─────┴─ write+sync ─┐       │
//	group 2                  lead ─────┴ wait ─┴─ write+sync ─
//
// The write function is called by one leader at a time, in group order.
type groupWriter struct {
	write func(records []byte) error

	mu   sync.Mutex
	open *group   // guarded by mu; the group that writers can join, or nil
	free []*group // guarded by mu; finished groups for reuse

	turn chan struct{} // holds a token while a leader writes
}

func newGroupWriter(write func(records []byte) error) *groupWriter {
	return &groupWriter{write: write, turn: make(chan struct{}, 1)}
}

// A group holds the records that one sync makes durable.
type group struct {
	records []byte
	members int           // writers that have not returned yet
	done    chan struct{} // closed after err is set
	err     error
}

// append adds a record to the open group and waits until that group is on disk.
func (w *groupWriter) append(record []byte) error {
	w.mu.Lock()
	g, leads := w.open, w.open == nil
	if leads {
		g = w.newGroup()
		w.open = g
	}
	g.records = append(g.records, record...)
	g.members++
	w.mu.Unlock()

	if leads {
		w.lead(g)
	} else {
		<-g.done
	}
	err := g.err
	w.leave(g)
	return err
}

func (w *groupWriter) lead(g *group) {
	w.turn <- struct{}{}
	// Yield so that the writers of the previous group can join this one. Otherwise every second
	// group would have only one member.
	runtime.Gosched()
	w.mu.Lock()
	w.open = nil
	w.mu.Unlock()
	g.err = w.write(g.records)
	<-w.turn
	close(g.done)
}

// newGroup returns an empty group, reusing a finished one if possible. The caller must hold mu.
func (w *groupWriter) newGroup() *group {
	if n := len(w.free); n > 0 {
		g := w.free[n-1]
		w.free = w.free[:n-1]
		g.records, g.done, g.err = g.records[:0], make(chan struct{}), nil
		return g
	}
	return &group{done: make(chan struct{})}
}

func (w *groupWriter) leave(g *group) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if g.members--; g.members == 0 {
		w.free = append(w.free, g)
	}
}
