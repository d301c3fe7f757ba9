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

// markCall marks a finished lookup or append in the trace, and starts timing the dispatch of an
// appended message. It must run on the goroutine that handled the request.
func (m *marks) markCall(request, reply *Frame, start time.Time) {
	took := time.Duration(reply.ServiceNs)
	switch request.Op {
	case OpQuery:
		calltrace.Mark("lookup", start, took)
	case OpPut:
		calltrace.Mark("append", start, took)
		if request.Flags&Delayed == 0 && !reply.Failed() {
			m.addWaiting(request.Queue, waitingMessage{reply.Offset, start.Add(took)})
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

// markDispatch removes a queue's waiting messages below the offset end, and marks their longest
// wait as a dispatch in the trace. It must run on the dispatcher's goroutine.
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
