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
	arrived int64 // the offset below which all messages can be read
	waiting []waitingMessage
}

// A waitingMessage has been appended, but not yet dispatched.
type waitingMessage struct {
	offset int64
	since  time.Time
}

// answered is called by the goroutine that has handled a request.
func (m *marks) answered(request, reply *Frame, start time.Time) {
	took := time.Duration(reply.ServiceNs)
	switch request.Op {
	case OpQuery:
		calltrace.Mark("lookup", start, took)
	case OpPut:
		calltrace.Mark("append", start, took)
		if request.Flags&Delayed == 0 && !reply.Failed() {
			m.appended(request.Queue, waitingMessage{reply.Offset, start.Add(took)})
		}
	}
}

func (m *marks) appended(queue uint32, message waitingMessage) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if q := m.queues[queue]; q != nil && message.offset >= q.arrived {
		q.waiting = append(q.waiting, message)
	}
}

// arrived is called by the dispatcher, which is charged with the wait of the oldest message.
func (m *marks) arrived(queue uint32, end int64, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	q := m.queues[queue]
	if q == nil {
		q = new(markedQueue)
		m.queues[queue] = q
	}
	q.arrived = end
	var longest time.Duration
	for len(q.waiting) > 0 && q.waiting[0].offset < end {
		longest = max(longest, now.Sub(q.waiting[0].since))
		q.waiting = q.waiting[1:]
	}
	calltrace.Mark("dispatch", now.Add(-longest), longest)
}
