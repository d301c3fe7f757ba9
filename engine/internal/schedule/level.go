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

// A level tracks which messages in the queue of one delay level have been delivered.
type level struct {
	store  Store
	number int // starts at 1

	mu   sync.Mutex
	runs []run // in queue order, never empty; guarded by mu and written only by Step
	// delivered lists the log offsets of messages past the saved queue offset that were delivered
	// before the store was opened. skipDelivered has matched them against the queue up to the queue
	// offset searched. Only Step uses these fields.
	delivered []int64
	searched  int64
}

// A run is a range of undelivered messages in a delay level's queue whose delivery times are in
// ascending order. The last run of a level extends to the end of the queue.
type run struct {
	at, end int64 // queue offsets [at, end)
	// ordered is the queue offset up to which split has verified that delivery times ascend, and
	// dueMs is the delivery time of the last message verified.
	ordered, dueMs int64
	// storedMs caches the store time of the message at queue offset read, for storedInFuture.
	read, storedMs int64
}

func newRun(at, end int64) run { return run{at: at, end: end, ordered: at, read: -1} }

// openEnd is the end offset of a level's last run, which grows with the queue.
const openEnd = math.MaxInt64

// newLevel returns the state of a delay level. All messages before the queue offset saved have been
// delivered, and so have the later ones whose log offsets are listed in delivered.
func newLevel(store Store, number int, saved int64, delivered []int64) *level {
	first, next := store.Bounds(number)
	at := min(max(saved, first), store.End(number))
	l := &level{store: store, number: number, runs: []run{newRun(at, openEnd)}, delivered: delivered, searched: at}
	l.skipDelivered(first, next)
	return l
}

// skipDelivered removes the messages listed in l.delivered from the runs, looking at the queue
// offsets [first, next). It returns the queue offset up to which it could check. That is less than
// next if the queue is missing entries that recovery or a rebuild has yet to restore.
func (l *level) skipDelivered(first, next int64) (known int64) {
	for l.searched = max(l.searched, first); l.searched < next && len(l.delivered) > 0; l.searched++ {
		at := l.searched
		e, ok := l.store.Entry(l.number, at)
		if !ok {
			return at
		}
		for len(l.delivered) > 0 && l.delivered[0] < e.PhysicalOffset { // before the saved offset
			l.delivered = l.delivered[1:]
		}
		if len(l.delivered) == 0 || l.delivered[0] != e.PhysicalOffset {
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

// offset returns the queue offset of the level's first undelivered message.
func (l *level) offset() int64 { return l.runs[0].at }

// outOfOrder reports whether a message has been delivered while an earlier one in the same queue is
// still waiting.
func (l *level) outOfOrder() bool {
	for i, r := range l.runs[1:] {
		if l.runs[i].end != r.at {
			return true
		}
	}
	return false
}

// deliver delivers the level's due messages and returns their number. A failed delivery blocks the
// later messages of the same run.
func (l *level) deliver(nowMs int64) (worked int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	first, next := l.store.Bounds(l.number)
	next = l.skipDelivered(first, next)
	for i := 0; i < len(l.runs); i++ {
		r := &l.runs[i]
		r.at = min(max(r.at, first), r.end) // retention may have deleted waiting messages
		l.split(i, next)
		n, failed := l.deliverRun(&l.runs[i], min(l.runs[i].end, next), nowMs, stepDeliveries-worked)
		worked += n
		err = errors.Join(err, failed)
	}
	l.runs = slices.DeleteFunc(l.runs, func(r run) bool { return r.at == r.end })
	return worked, err
}

// splitEntries is the maximum number of queue entries that one call to split examines.
const splitEntries = 1 << 16

// split divides run i at the first message whose delivery time is earlier than that of its
// predecessor. That message starts a new run. Each message is examined only once.
func (l *level) split(i int, next int64) {
	r := &l.runs[i]
	if r.ordered < r.at {
		r.ordered, r.dueMs = r.at, 0
	}
	for end := min(r.end, next, r.ordered+splitEntries); r.ordered < end; r.ordered++ {
		e, ok := l.store.Entry(l.number, r.ordered)
		if !ok {
			return
		}
		if e.DeliverAtMs < r.dueMs {
			rest := newRun(r.ordered, r.end)
			r.end = r.ordered
			l.runs = slices.Insert(l.runs, i+1, rest)
			return
		}
		r.dueMs = e.DeliverAtMs
	}
}

// deliverRun delivers up to limit due messages of a run, stopping at the queue offset end.
func (l *level) deliverRun(r *run, end, nowMs int64, limit int) (worked int, err error) {
	for ; worked < limit && r.at < end; worked++ {
		e, ok := l.store.Entry(l.number, r.at)
		if !ok || e.DeliverAtMs > nowMs && !l.storedInFuture(r, e, nowMs) {
			return worked, nil // not due yet, or being deleted
		}
		if err := l.store.Deliver(l.number, r.at, e); err != nil {
			return worked, fmt.Errorf("queue offset %d: %w", r.at, err)
		}
		r.at++
	}
	return worked, nil
}

// setBack is the smallest backward clock step that causes waiting messages to be delivered
// immediately. A smaller step just delays them by its size.
const setBack = time.Minute

// storedInFuture reports whether the first message of a run has a store time in the future, which
// means that the clock was set back. Such a message is delivered immediately, because waiting for
// its delivery time would exceed the delay of its level.
func (l *level) storedInFuture(r *run, e Entry, nowMs int64) bool {
	if r.read != r.at {
		r.read, r.storedMs = r.at, l.store.StoredMs(e)
	}
	return r.storedMs > nowMs+setBack.Milliseconds()
}

// waiting summarizes the level's undelivered messages whose log offsets are in [from, to).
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
		e, _ := l.store.Entry(l.number, at)
		if w.Messages == 0 {
			w.First = e
		}
		w.Messages += n
		w.DueMs = min(w.DueMs, e.DeliverAtMs)
	}
	return w
}

// search returns the first queue offset in [at, end) whose message is at or after the log offset
// physical, or end if there is none. An entry whose message was lost is treated like the entry
// before it.
func (l *level) search(at, end, physical int64) int64 {
	return at + int64(sort.Search(int(max(end-at, 0)), func(i int) bool {
		for ; i >= 0; i-- {
			if e, ok := l.store.Entry(l.number, at+int64(i)); ok && e.PhysicalOffset >= 0 {
				return e.PhysicalOffset >= physical
			}
		}
		return false
	}))
}
