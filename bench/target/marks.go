package target

import (
	"sync"
	"time"

	"commitlab/bench/internal/calltrace"
)

// marks finds the slow calls for "loadgen explain". It is used only during a trace, and is safe for
// concurrent use.
type marks struct {
	mu     sync.Mutex
	queues map[uint32]*markedQueue // guarded by mu; those that have had an arrival
}

type markedQueue struct {
	readableBelow int64 // the offset below which all messages can be read
	undispatched  []waitingMessage
}

// A waitingMessage has been appended, but not yet dispatched.
type waitingMessage struct {
	offset     int64
	appendedAt time.Time
}

// markCall logs a finished lookup or append in Go's execution trace, if it was slow. It also
// remembers when an append ended, so that markDispatch can time the message's dispatch. It must run
// on the goroutine that handled the request.
func (m *marks) markCall(request, reply *Frame, start time.Time) {
	took := time.Duration(reply.ServiceNs)
	switch request.Op {
	case OpQuery:
		calltrace.MarkIfSlow("lookup", start, took)
	case OpPut:
		calltrace.MarkIfSlow("append", start, took)
		if request.Flags&Delayed == 0 && !reply.Failed() {
			m.addUndispatched(request.Queue, waitingMessage{offset: reply.Offset, appendedAt: start.Add(took)})
		}
	}
}

// addUndispatched records that a message waits for dispatch. It skips a message that is already
// dispatched, or whose queue markDispatch has not seen yet.
func (m *marks) addUndispatched(queue uint32, message waitingMessage) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if q := m.queues[queue]; q != nil && message.offset >= q.readableBelow {
		q.undispatched = append(q.undispatched, message)
	}
}

// markDispatch records that a queue's messages below the offset end have been dispatched, and
// removes them from q.undispatched. It passes the longest time from append to dispatch to Go's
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
	for len(q.undispatched) > 0 && q.undispatched[0].offset < end {
		longestWait = max(longestWait, now.Sub(q.undispatched[0].appendedAt))
		q.undispatched = q.undispatched[1:]
	}
	calltrace.MarkIfSlow("dispatch", now.Add(-longestWait), longestWait)
}
