package schedule

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
	"sync"
	"time"
)

// A level is the queue of one delay level, with what of it is delivered.
type level struct {
	store  Store
	number int // from 1

	mu   sync.Mutex
	runs []run // guarded by mu; in the order of the queue, never none. Written by Step only
	// delivered are the log offsets of messages that were delivered behind the saved queue
	// offset, as far as they are not found below the queue offset searched. Of Step only.
	delivered []int64
	searched  int64
}

// A run is a part of a queue that is not delivered and whose messages are due in the order
// of the queue. The last run of a level ends where the queue does.
type run struct {
	at, end int64 // queue offsets [at, end)
	// Below the queue offset ordered the messages were seen to be due in order, the last of
	// them at dueMs; see split.
	ordered, dueMs int64
	// The message at the queue offset read was put at storedMs; see fromTheFuture.
	read, storedMs int64
}

func newRun(at, end int64) run { return run{at: at, end: end, ordered: at, read: -1} }

// openEnd is the end of the last run.
const openEnd = math.MaxInt64

// newLevel returns a level of which these messages are delivered: all below the queue
// offset saved, and behind it those whose records lie at the given log offsets.
func newLevel(store Store, number int, saved int64, delivered []int64) *level {
	first, next := store.Bounds(number)
	at := min(max(saved, first), store.End(number))
	l := &level{store: store, number: number, runs: []run{newRun(at, openEnd)}, delivered: delivered, searched: at}
	l.leaveOut(first, next)
	return l
}

// leaveOut passes over what was delivered behind the saved offset, of the messages at the
// queue offsets [first, next). It returns up to where that is known: a queue that recovery
// could not complete, or that has lost units, gets them later.
func (l *level) leaveOut(first, next int64) (known int64) {
	for l.searched = max(l.searched, first); l.searched < next && len(l.delivered) > 0; l.searched++ {
		at := l.searched
		u, ok := l.store.Entry(l.number, at)
		if !ok {
			return at
		}
		for len(l.delivered) > 0 && l.delivered[0] < u.PhysicalOffset { // in front of the saved offset
			l.delivered = l.delivered[1:]
		}
		if len(l.delivered) == 0 || l.delivered[0] != u.PhysicalOffset {
			continue
		}
		last := &l.runs[len(l.runs)-1]
		if last.at == at {
			*last = newRun(at+1, openEnd)
		} else {
			last.end = at
			l.runs = append(l.runs, newRun(at+1, openEnd))
		}
	}
	return next
}

// offset is that of the first message not delivered.
func (l *level) offset() int64 { return l.runs[0].at }

// overtaken reports whether a message was delivered before one ahead of it in the queue.
func (l *level) overtaken() bool {
	for i, r := range l.runs[1:] {
		if l.runs[i].end != r.at {
			return true
		}
	}
	return false
}

// deliver delivers what is due, and returns how many messages that were. A message that
// cannot be delivered holds up its run.
func (l *level) deliver(nowMs int64) (worked int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	first, next := l.store.Bounds(l.number)
	next = l.leaveOut(first, next)
	for i := 0; i < len(l.runs); i++ {
		r := &l.runs[i]
		r.at = min(max(r.at, first), r.end) // retention may have deleted messages that waited
		l.split(i, next)
		n, failed := l.deliverRun(&l.runs[i], min(l.runs[i].end, next), nowMs, stepDeliveries-worked)
		worked += n
		err = errors.Join(err, failed)
	}
	l.runs = slices.DeleteFunc(l.runs, func(r run) bool { return r.at == r.end })
	return worked, err
}

// splitEntries bounds how many units split looks at.
const splitEntries = 1 << 16

// split ends run i in front of the first message that is due before the one ahead of it; the
// rest becomes a run of its own. Each message is looked at once.
func (l *level) split(i int, next int64) {
	r := &l.runs[i]
	if r.ordered < r.at {
		r.ordered, r.dueMs = r.at, 0
	}
	for end := min(r.end, next, r.ordered+splitEntries); r.ordered < end; r.ordered++ {
		u, ok := l.store.Entry(l.number, r.ordered)
		if !ok {
			return
		}
		if u.DeliverAtMs < r.dueMs {
			behind := newRun(r.ordered, r.end)
			r.end = r.ordered
			l.runs = slices.Insert(l.runs, i+1, behind)
			return
		}
		r.dueMs = u.DeliverAtMs
	}
}

// deliverRun delivers the messages of a run that are due and lie in front of the queue offset
// end. most is the largest number of them.
func (l *level) deliverRun(r *run, end, nowMs int64, most int) (worked int, err error) {
	for ; worked < most && r.at < end; worked++ {
		u, ok := l.store.Entry(l.number, r.at)
		if !ok || u.DeliverAtMs > nowMs && !l.fromTheFuture(r, u, nowMs) {
			return worked, nil // not due, or just being removed
		}
		if err := l.store.Deliver(l.number, r.at, u); err != nil {
			return worked, fmt.Errorf("queue offset %d: %w", r.at, err)
		}
		r.at++
	}
	return worked, nil
}

// setBack is how far the clock must have been set back for messages to be delivered at
// once. After a smaller step they wait longer, by the step.
const setBack = time.Minute

// fromTheFuture reports whether the first message of a run was put before the clock was set
// back. It is delivered at once, since by its time it would wait for longer than the delay
// of its level.
func (l *level) fromTheFuture(r *run, u Entry, nowMs int64) bool {
	if r.read != r.at {
		r.read, r.storedMs = r.at, l.store.StoredMs(u)
	}
	return r.storedMs > nowMs+setBack.Milliseconds()
}

// waiting returns what waits in a part of the log, [from, to).
func (l *level) waiting(from, to int64) Waiting {
	l.mu.Lock()
	defer l.mu.Unlock()
	w := Waiting{Level: l.number, DueMs: math.MaxInt64}
	first, next := l.store.Bounds(l.number)
	for _, r := range l.runs {
		at, end := max(r.at, first), min(r.end, next)
		at = l.search(at, end, from)
		n := l.search(at, end, to) - at
		if n <= 0 {
			continue
		}
		u, _ := l.store.Entry(l.number, at)
		if w.Messages == 0 {
			w.First = u
		}
		w.Messages += n
		w.DueMs = min(w.DueMs, u.DeliverAtMs)
	}
	return w
}

// search returns the first of the queue offsets [at, end) whose message lies at a log
// offset or behind it; end if there is none. A place whose message is lost counts as the one
// before it.
func (l *level) search(at, end, physical int64) int64 {
	return at + int64(sort.Search(int(max(end-at, 0)), func(i int) bool {
		for ; i >= 0; i-- {
			if u, ok := l.store.Entry(l.number, at+int64(i)); ok && u.PhysicalOffset >= 0 {
				return u.PhysicalOffset >= physical
			}
		}
		return false
	}))
}
