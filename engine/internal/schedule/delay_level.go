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
	// delivered lists the commit log offsets of messages that were delivered before the store was
	// opened, but that the saved progress still shows as waiting. searched is the queue offset up
	// to which skipDelivered has looked for these messages. Only Step uses the two fields.
	delivered []int64
	searched  int64
	// nextMs is the time before which the last call of deliver saw no further work; guarded by mu.
	nextMs int64
}

// A run is a range of consecutive undelivered messages in the queue of one delay level. Delivery
// times never decrease within the range, so only its first message needs to be checked. A level
// normally has a single range, which extends to the end of the queue.
type run struct {
	at, end int64 // queue offsets [at, end)
	// ordered is the queue offset up to which the delivery times are known to be in ascending
	// order. dueMs is the delivery time of the message just before that offset.
	ordered, dueMs int64
	// These two fields cache the store time of one message: read is its queue offset, and storedMs
	// is the time.
	read, storedMs int64
}

func newRun(at, end int64) run { return run{at: at, end: end, ordered: at, read: -1} }

// openEnd is an end offset that means "up to the end of the queue, however far it grows".
const openEnd = math.MaxInt64

// newLevel returns the delivery state of one delay level. The parameter "saved" is the queue offset
// before which all messages have been delivered. The parameter "delivered" lists the commit log
// offsets of later messages that have also been delivered.
func newLevel(store Store, number int, saved int64, delivered []int64) *level {
	first, next := store.Bounds(number)
	at := min(max(saved, first), store.End(number))
	l := &level{store: store, number: number, runs: []run{newRun(at, openEnd)}, delivered: delivered, searched: at}
	l.skipDelivered(first, next)
	return l
}

// skipDelivered marks the messages that were delivered before the store was opened, so that they
// are not delivered again. It looks for them at the queue offsets [first, next).
//
// It returns the queue offset that it reached. It stops early at a missing queue entry, which
// recovery or a rebuild has yet to restore.
func (l *level) skipDelivered(first, next int64) (known int64) {
	l.searched = max(l.searched, first)
	for ; l.searched < next && len(l.delivered) > 0; l.searched++ {
		at := l.searched
		e, ok := l.store.Entry(l.number, at)
		if !ok {
			return at
		}
		for len(l.delivered) > 0 && l.delivered[0] < e.PhysicalOffset { // before the saved offset
			l.delivered = l.delivered[1:]
		}
		if len(l.delivered) > 0 && l.delivered[0] == e.PhysicalOffset {
			l.exclude(at)
		}
	}
	return next
}

// exclude removes the message at a queue offset from the last run.
func (l *level) exclude(at int64) {
	last := &l.runs[len(l.runs)-1]
	rest := newRun(at+1, openEnd)
	if last.at == at {
		*last = rest
		return
	}
	last.end = at
	l.runs = append(l.runs, rest)
}

// offset returns the queue offset of the level's first undelivered message.
func (l *level) offset() int64 { return l.runs[0].at }

// outOfOrder reports whether a message has been delivered while an earlier one in the same queue is
// still waiting.
func (l *level) outOfOrder() bool {
	for i := 1; i < len(l.runs); i++ {
		if l.runs[i-1].end != l.runs[i].at {
			return true
		}
	}
	return false
}

// deliver delivers the due messages of one delay level and returns their number. If a delivery
// fails, the messages that are queued after that one wait for the next call.
func (l *level) deliver(nowMs int64) (worked int, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	first, next := l.store.Bounds(l.number)
	next = l.skipDelivered(first, next)
	l.nextMs = math.MaxInt64
	for i := 0; i < len(l.runs); i++ {
		r := &l.runs[i]
		r.at = min(max(r.at, first), r.end) // retention may have deleted waiting messages
		l.split(i, next)
		r = &l.runs[i] // split may have moved the runs
		n, failed := l.deliverRun(r, min(r.end, next), nowMs, stepDeliveries-worked)
		worked += n
		err = errors.Join(err, failed)
	}
	l.runs = slices.DeleteFunc(l.runs, func(r run) bool { return r.at == r.end })
	return worked, err
}

// splitEntries is the maximum number of queue entries that one call to split examines.
const splitEntries = 1 << 16

// split keeps the range of waiting messages l.runs[i] sorted by delivery time. If a message is due
// earlier than the one before it, split divides the range in two at that message. The parameter
// "next" is the end offset of the queue.
func (l *level) split(i int, next int64) {
	r := &l.runs[i]
	if r.ordered < r.at {
		r.ordered = r.at
		r.dueMs = 0
	}
	end := min(r.end, next, r.ordered+splitEntries)
	for ; r.ordered < end; r.ordered++ {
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
	if r.ordered < min(r.end, next) {
		l.nextMs = 0 // entries remain to be examined, so the service must not sleep
	}
}

// deliverRun delivers messages from the start of the range r for as long as they are due. It stops
// at the queue offset end or after limit messages, and returns the number delivered.
func (l *level) deliverRun(r *run, end, nowMs int64, limit int) (worked int, err error) {
	for ; worked < limit && r.at < end; worked++ {
		e, ok := l.store.Entry(l.number, r.at)
		if !ok || !l.isDue(r, e, nowMs) {
			l.nextMs = min(l.nextMs, e.DeliverAtMs)
			return worked, nil // not due yet, or being deleted
		}
		if err := l.store.Deliver(l.number, r.at, e); err != nil {
			return worked, fmt.Errorf("queue offset %d: %w", r.at, err)
		}
		r.at++
	}
	return worked, nil
}

// isDue reports whether e, the first message in the range r, must be delivered now.
func (l *level) isDue(r *run, e Entry, nowMs int64) bool {
	return e.DeliverAtMs <= nowMs || l.storedInFuture(r, e, nowMs)
}

// setBack is how far the system clock must be set back before waiting messages are delivered
// immediately. After a smaller change they are merely late by that amount.
const setBack = time.Minute

// storedInFuture reports whether e, the first message in the range r, appears to have been stored
// in the future. This happens when the system clock has been set back. The caller then delivers the
// message at once, because it would otherwise wait longer than its delay.
func (l *level) storedInFuture(r *run, e Entry, nowMs int64) bool {
	if r.read != r.at {
		r.read = r.at
		r.storedMs = l.store.StoredMs(e)
	}
	return r.storedMs > nowMs+setBack.Milliseconds()
}

// oldest returns a log offset from minPhysical on, before which the level has no undelivered
// message. ok is false if it has none at all. If an entry cannot be read, its message may be
// anywhere, so the result is minPhysical.
func (l *level) oldest(minPhysical int64) (physical int64, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	first, next := l.store.Bounds(l.number)
	for _, r := range l.runs {
		for at := max(r.at, first); at < min(r.end, next); at++ {
			e, ok := l.store.Entry(l.number, at)
			if !ok {
				return minPhysical, true
			}
			if e.PhysicalOffset >= minPhysical { // otherwise the message is lost or deleted
				return e.PhysicalOffset, true
			}
		}
	}
	return 0, false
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

// search does a binary search of the queue offsets [at, end). It returns the first one whose
// message has a commit log offset of at least physical, or end if there is none. The entry of a
// lost message has no log offset, so the preceding entry is compared instead.
func (l *level) search(at, end, physical int64) int64 {
	reached := func(i int) bool {
		for ; i >= 0; i-- {
			if e, ok := l.store.Entry(l.number, at+int64(i)); ok && e.PhysicalOffset >= 0 {
				return e.PhysicalOffset >= physical
			}
		}
		return false
	}
	entries := int(max(end-at, 0))
	return at + int64(sort.Search(entries, reached))
}
