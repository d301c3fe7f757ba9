package target

import (
	"sync"
	"time"

	"commitlab/bench/explain/calltrace"
)

// marks finds the slow calls for "loadgen explain". It is used only during a trace, and is safe for
// concurrent use.
type marks struct {
	mu     sync.Mutex
	queues map[uint32]*markedQueue // guarded by mu; those that have had an arrival
}

type markedQueue struct {
	readableBelow int64 // the offset below which all messages can be read
	waiting       []waitingMessage
}

// A waitingMessage has been appended, but not yet dispatched.
type waitingMessage struct {
	offset int64
	since  time.Time
}

// markCall logs a finished lookup or append in Go's execution trace, if it was slow. It also
// remembers when an append ended, so that markDispatch can time the message's dispatch. It must run
// on the goroutine that handled the request.
func (m *marks) markCall(request, reply *Frame, start time.Time) {
	took := time.Duration(reply.ServiceNs)
	switch request.Op {
	case OpQuery:
		calltrace.Mark("lookup", start, took)
	case OpPut:
		calltrace.Mark("append", start, took)
		if request.Flags&Delayed == 0 && !reply.Failed() {
			m.addWaiting(request.Queue, waitingMessage{offset: reply.Offset, since: start.Add(took)})
		}
	}
}

// addWaiting records that a message waits for dispatch. It skips a message that is already
// dispatched, or whose queue markDispatch has not seen yet.
func (m *marks) addWaiting(queue uint32, message waitingMessage) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if q := m.queues[queue]; q != nil && message.offset >= q.readableBelow {
		q.waiting = append(q.waiting, message)
	}
}

// markDispatch records that a queue's messages below the offset end have been dispatched, and
// removes them from q.waiting. It passes the longest time from append to dispatch to Go's
// execution trace, which logs it if it was slow. It must run on the dispatcher's goroutine.
func (m *marks) markDispatch(queue uint32, end int64, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	q := m.queues[queue]
	if q == nil {
		q = new(markedQueue)
		m.queues[queue] = q
	}
	q.readableBelow = end
	var longestWait time.Duration
	for len(q.waiting) > 0 && q.waiting[0].offset < end {
		longestWait = max(longestWait, now.Sub(q.waiting[0].since))
		q.waiting = q.waiting[1:]
	}
	calltrace.Mark("dispatch", now.Add(-longestWait), longestWait)
}
